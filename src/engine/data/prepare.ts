/*
 * Converts the official files of a data set into the prepared form, from which a tab can load just
 * its shard: training images sorted by class, and a manifest. Some data sets also know each image's
 * owner, the person (such as a writer) to whom it belongs.
 */

import { LabError } from '../base/errors.ts'
import {
  countImageBytes,
  type DatasetManifest,
  type ImageRecords,
  type OfficialFiles,
  type PublishedDataset,
} from './dataset.ts'
import { findOfficialOrder } from './official-order.ts'
import { computeOwnerSortPositions } from './owners.ts'
import { getFileFormat } from './sets/index.ts'

/** A prepared data set: its manifest, and its files by name. */
export interface PreparedDataset {
  manifest: DatasetManifest
  files: Record<Exclude<PreparedFileName, OwnersFileName>, Uint8Array> &
    Partial<Record<OwnersFileName, Uint8Array>>
}

/** Files that are only there if the owners of the images are known. */
const ownersFileNames = ['train-owners.bin', 'train-by-owner.bin'] as const
type OwnersFileName = (typeof ownersFileNames)[number]
export const preparedFileNames = [
  'train.bin',
  'train-records.bin',
  ...ownersFileNames,
  'test.bin',
  'test-labels.bin',
] as const
export type PreparedFileName = (typeof preparedFileNames)[number]

export interface PrepareOptions {
  /** Whether to accept any number of complete records, for a subset of the data set. */
  partial: boolean
  /** The origin of the records, shown to the user. */
  source: string
  onProgress?: (fraction: number) => void
  /**
   * Called after every thousand images, so that a server can answer requests. It throws to cancel.
   */
  pause?: () => Promise<void>
}

const IMAGES_PER_PAUSE = 1_000
/**
 * This many consecutive zeros count as damage. They are two black images of CIFAR, or eight of
 * MNIST.
 */
const MIN_ZERO_RUN_BYTES = 6_144

/**
 * Checks the official files and rearranges them. Images get the order height, width, channel.
 * Training images are sorted by class and, within a class, by original record number, so that a
 * worker's shard is a few contiguous parts of one file.
 * @throws LabError `dataset` that names the file and the byte offset of the first mistake
 */
export async function prepareImages(
  format: PublishedDataset,
  files: OfficialFiles,
  options: PrepareOptions,
): Promise<PreparedDataset> {
  if (files.train.length === 0)
    throw new LabError(
      'dataset',
      `${format.title}: no training file (expected ${format.trainFiles.join(', ')}).`,
    )
  const { train, test } = getFileFormat(format).readRecords(format, files, options.partial)
  const trainRecords = countRecords(train)
  const testRecords = countRecords(test)

  const trainClassCounts = format.classNames.map(() => 0)
  for (const records of train)
    for (let record = 0; record < records.count; record++)
      trainClassCounts[records.getLabel(record)]++
  const nextPositionByClass = computeStartOffsets(trainClassCounts)

  const exampleBytes = countImageBytes(format.imageShape)
  const totalRecords = trainRecords + testRecords
  let doneRecords = 0
  const advanceProgress = async () => {
    doneRecords++
    if (doneRecords % IMAGES_PER_PAUSE !== 0) return
    options.onProgress?.(doneRecords / totalRecords)
    await options.pause?.()
  }

  const trainBytes = new Uint8Array(trainRecords * exampleBytes)
  const originalRecords = new Uint8Array(trainRecords * 4)
  const originalRecordsView = new DataView(originalRecords.buffer)
  const owners = train.every(({ getOwner }) => getOwner) ? new Uint32Array(trainRecords) : null
  /** Owners are numbered in the order in which they appear. */
  const indexByOwner = new Map<number, number>()
  let firstRecord = 0
  for (const fileIndex of findOfficialOrder(format, train)) {
    const records = train[fileIndex]
    const checkImage = createZeroRunCheck(files.train[fileIndex]?.name ?? format.title, options)
    for (let record = 0; record < records.count; record++) {
      const position = nextPositionByClass[records.getLabel(record)]++
      records.copyImage(record, trainBytes, position * exampleBytes)
      checkImage(
        record,
        trainBytes.subarray(position * exampleBytes, (position + 1) * exampleBytes),
      )
      originalRecordsView.setUint32(position * 4, firstRecord + record, true)
      if (owners) {
        const owner = records.getOwner?.(record) ?? 0
        if (!indexByOwner.has(owner)) indexByOwner.set(owner, indexByOwner.size)
        owners[position] = indexByOwner.get(owner) ?? 0
      }
      await advanceProgress()
    }
    firstRecord += records.count
  }

  const testBytes = new Uint8Array(testRecords * exampleBytes)
  const testLabels = new Uint8Array(testRecords)
  let position = 0
  for (const [fileIndex, records] of test.entries()) {
    const checkImage = createZeroRunCheck(files.test[fileIndex]?.name ?? format.title, options)
    for (let record = 0; record < records.count; record++, position++) {
      records.copyImage(record, testBytes, position * exampleBytes)
      checkImage(record, testBytes.subarray(position * exampleBytes, (position + 1) * exampleBytes))
      testLabels[position] = records.getLabel(record)
      await advanceProgress()
    }
  }

  const subsetNote = options.partial
    ? ` (a part: ${trainRecords} training and ${testRecords} test images)`
    : ''
  const manifest: DatasetManifest = {
    schema: 'tabswarm/dataset/1',
    name: format.name,
    title: format.title,
    classes: format.classNames.length,
    classNames: format.classNames,
    imageShape: format.imageShape,
    mean: format.mean,
    std: format.std,
    canFlip: format.canFlip,
    trainClassCounts,
    testRecords,
    ...(owners && { owners: indexByOwner.size }),
    source: `${options.source}${subsetNote}; ${format.credit}`,
  }
  return {
    manifest,
    files: {
      'train.bin': trainBytes,
      'train-records.bin': originalRecords,
      ...(owners && buildOwnersFiles(owners, trainBytes)),
      'test.bin': testBytes,
      'test-labels.bin': testLabels,
    },
  }
}

/**
 * An interrupted copy can leave a file at its full size, with zeros where it was not written.
 * Returns a check for the file's images, in their order.
 */
function createZeroRunCheck(
  fileName: string,
  { partial }: PrepareOptions,
): (record: number, image: Uint8Array) => void {
  let blackImages = 0
  return (record, image) => {
    blackImages = image.some((value) => value !== 0) ? 0 : blackImages + 1
    if (partial || blackImages * image.length < MIN_ZERO_RUN_BYTES) return
    const advice = 'Copy it again, or pass --part if black images are meant.'
    throw new LabError(
      'dataset',
      `${fileName}: damaged: several images from record ${record + 1 - blackImages} on are all zeros. ${advice}`,
    )
  }
}

/**
 * Builds the file of owners, and a second copy of the images that is sorted by owner, so that a
 * worker can read those of its owners in a few requests.
 */
function buildOwnersFiles(
  owners: Uint32Array,
  images: Uint8Array,
): Record<OwnersFileName, Uint8Array> {
  const exampleBytes = images.length / owners.length
  const sortedImages = new Uint8Array(images.length)
  for (const [position, sortedPosition] of computeOwnerSortPositions(owners).entries())
    sortedImages.set(
      images.subarray(position * exampleBytes, (position + 1) * exampleBytes),
      sortedPosition * exampleBytes,
    )
  const ownersView = new DataView(new ArrayBuffer(owners.length * 4))
  for (const [position, owner] of owners.entries()) ownersView.setUint32(position * 4, owner, true)
  return {
    'train-owners.bin': new Uint8Array(ownersView.buffer),
    'train-by-owner.bin': sortedImages,
  }
}

const countRecords = (records: ImageRecords[]) => records.reduce((sum, { count }) => sum + count, 0)

/** Returns the exclusive prefix sums. */
function computeStartOffsets(counts: number[]): number[] {
  let start = 0
  return counts.map((count) => {
    const offset = start
    start += count
    return offset
  })
}
