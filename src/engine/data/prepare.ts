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
   * Awaited after every thousand images, so that a server can answer requests in between. The
   * callback may throw to cancel the preparation.
   */
  pause?: () => Promise<void>
}

const IMAGES_PER_PAUSE = 1_000
const UINT32_BYTES = 4
const LITTLE_ENDIAN = true
/**
 * This many consecutive zero bytes count as damage. That is two black images of CIFAR, or eight of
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
  dataset: PublishedDataset,
  files: OfficialFiles,
  options: PrepareOptions,
): Promise<PreparedDataset> {
  if (files.train.length === 0)
    throw new LabError(
      'dataset',
      `${dataset.title}: no training file (expected ${dataset.trainFiles.join(', ')}).`,
    )
  const { train, test } = getFileFormat(dataset).readRecords(dataset, files, options.partial)
  const trainCount = countRecords(train)
  const testCount = countRecords(test)

  const trainClassCounts = dataset.classNames.map(() => 0)
  for (const records of train)
    for (let record = 0; record < records.count; record++)
      trainClassCounts[records.getLabel(record)]++
  const nextPositionByClass = computeStartOffsets(trainClassCounts)

  const exampleBytes = countImageBytes(dataset.imageShape)
  const totalCount = trainCount + testCount
  let copiedCount = 0
  const countCopiedImage = async () => {
    copiedCount++
    if (copiedCount % IMAGES_PER_PAUSE !== 0) return
    options.onProgress?.(copiedCount / totalCount)
    await options.pause?.()
  }

  const trainBytes = new Uint8Array(trainCount * exampleBytes)
  const recordNumbers = new Uint8Array(trainCount * UINT32_BYTES)
  const recordNumbersView = new DataView(recordNumbers.buffer)
  const owners = train.every(({ getOwner }) => getOwner) ? new Uint32Array(trainCount) : null
  /** Owners are numbered in the order in which they appear. */
  const indexByOwner = new Map<number, number>()
  let firstRecord = 0
  for (const fileIndex of findOfficialOrder(dataset, train)) {
    const records = train[fileIndex]
    const checkImage = createZeroRunCheck(files.train[fileIndex]?.name ?? dataset.title, options)
    for (let record = 0; record < records.count; record++) {
      const position = nextPositionByClass[records.getLabel(record)]++
      records.copyImage(record, trainBytes, position * exampleBytes)
      checkImage(
        record,
        trainBytes.subarray(position * exampleBytes, (position + 1) * exampleBytes),
      )
      recordNumbersView.setUint32(position * UINT32_BYTES, firstRecord + record, LITTLE_ENDIAN)
      if (owners) {
        const owner = records.getOwner?.(record) ?? 0
        if (!indexByOwner.has(owner)) indexByOwner.set(owner, indexByOwner.size)
        owners[position] = indexByOwner.get(owner) ?? 0
      }
      await countCopiedImage()
    }
    firstRecord += records.count
  }

  const testBytes = new Uint8Array(testCount * exampleBytes)
  const testLabels = new Uint8Array(testCount)
  let position = 0
  for (const [fileIndex, records] of test.entries()) {
    const checkImage = createZeroRunCheck(files.test[fileIndex]?.name ?? dataset.title, options)
    for (let record = 0; record < records.count; record++, position++) {
      records.copyImage(record, testBytes, position * exampleBytes)
      checkImage(record, testBytes.subarray(position * exampleBytes, (position + 1) * exampleBytes))
      testLabels[position] = records.getLabel(record)
      await countCopiedImage()
    }
  }

  const subsetNote = options.partial
    ? ` (a part: ${trainCount} training and ${testCount} test images)`
    : ''
  const manifest: DatasetManifest = {
    schema: 'tabswarm/dataset/1',
    name: dataset.name,
    title: dataset.title,
    classes: dataset.classNames.length,
    classNames: dataset.classNames,
    imageShape: dataset.imageShape,
    mean: dataset.mean,
    std: dataset.std,
    canFlip: dataset.canFlip,
    trainClassCounts,
    testRecords: testCount,
    ...(owners && { owners: indexByOwner.size }),
    source: `${options.source}${subsetNote}; ${dataset.credit}`,
  }
  return {
    manifest,
    files: {
      'train.bin': trainBytes,
      'train-records.bin': recordNumbers,
      ...(owners && buildOwnersFiles(owners, trainBytes)),
      'test.bin': testBytes,
      'test-labels.bin': testLabels,
    },
  }
}

/**
 * Returns a function that is called with each image of a file, in order, and throws at a long run
 * of zeros. An interrupted copy can leave a file at its full size, with zeros where nothing was
 * written.
 */
function createZeroRunCheck(
  fileName: string,
  { partial }: PrepareOptions,
): (record: number, image: Uint8Array) => void {
  let consecutiveBlackImages = 0
  return (record, image) => {
    consecutiveBlackImages = image.some((value) => value !== 0) ? 0 : consecutiveBlackImages + 1
    if (partial || consecutiveBlackImages * image.length < MIN_ZERO_RUN_BYTES) return
    const advice = 'Copy it again, or pass --part if black images are meant.'
    throw new LabError(
      'dataset',
      `${fileName}: damaged: several images from record ${record + 1 - consecutiveBlackImages} on are all zeros. ${advice}`,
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
  const ownersView = new DataView(new ArrayBuffer(owners.length * UINT32_BYTES))
  for (const [position, owner] of owners.entries())
    ownersView.setUint32(position * UINT32_BYTES, owner, LITTLE_ENDIAN)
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
