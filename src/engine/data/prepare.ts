/*
 * Turns official files into the form that tabs can load in parts: images sorted by class, in files
 * of limited size, with a description.
 */

import { LabError } from '../base/errors.ts'
import {
  type DatasetManifest,
  imageBytes,
  type OfficialFiles,
  type PublishedSet,
  type Records,
} from './dataset.ts'
import { findOfficialOrder } from './official-order.ts'
import { placesByOwner } from './owners.ts'
import { fileFormatOf } from './sets/index.ts'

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
  /** whether to accept any number of complete records, for a part of the data set */
  partial: boolean
  /** origin of the records, shown to the user */
  source: string
  onProgress?: (fraction: number) => void
  /**
   * called after every thousand images, so that a server can answer requests in between; throws to
   * cancel
   */
  pause?: () => Promise<void>
}

const IMAGES_PER_PAUSE = 1_000
/** Two black images of CIFAR in a row, or eight of MNIST. */
const MIN_HOLE_BYTES = 6_144

/**
 * Checks the official files and rearranges them. Images get the order height, width, channel.
 * Training images are sorted by class and, within a class, by original record number, so that a
 * worker's shard is a few contiguous parts of one file.
 * @throws LabError `dataset` that names the file and the byte offset of the first mistake
 */
export async function prepareImages(
  format: PublishedSet,
  files: OfficialFiles,
  options: PrepareOptions,
): Promise<PreparedDataset> {
  if (files.train.length === 0)
    throw new LabError(
      'dataset',
      `${format.title}: no training file (expected ${format.trainFiles.join(', ')}).`,
    )
  const { train, test } = fileFormatOf(format).recordsOf(format, files, options.partial)
  const trainRecords = countOf(train)
  const testRecords = countOf(test)

  const trainClassCounts = format.classNames.map(() => 0)
  for (const records of train)
    for (let record = 0; record < records.count; record++)
      trainClassCounts[records.labelOf(record)]++
  const nextOfClass = startsOf(trainClassCounts)

  const size = imageBytes(format.imageShape)
  const total = trainRecords + testRecords
  let done = 0
  const step = async () => {
    if (++done % IMAGES_PER_PAUSE !== 0) return
    options.onProgress?.(done / total)
    await options.pause?.()
  }

  const trainBytes = new Uint8Array(trainRecords * size)
  const originalRecords = new Uint8Array(trainRecords * 4)
  const originalRecordsView = new DataView(originalRecords.buffer)
  const owners = train.every(({ ownerOf }) => ownerOf) ? new Uint32Array(trainRecords) : null
  /** Owners are numbered in the order in which they appear. */
  const numberOf = new Map<number, number>()
  let firstRecord = 0
  for (const file of findOfficialOrder(format, train)) {
    const records = train[file]
    const checkImage = watchForHoles(files.train[file]?.name ?? format.title, options)
    for (let record = 0; record < records.count; record++) {
      const position = nextOfClass[records.labelOf(record)]++
      records.copyImage(record, trainBytes, position * size)
      checkImage(record, trainBytes.subarray(position * size, (position + 1) * size))
      originalRecordsView.setUint32(position * 4, firstRecord + record, true)
      if (owners) {
        const owner = records.ownerOf?.(record) ?? 0
        if (!numberOf.has(owner)) numberOf.set(owner, numberOf.size)
        owners[position] = numberOf.get(owner) ?? 0
      }
      await step()
    }
    firstRecord += records.count
  }

  const testBytes = new Uint8Array(testRecords * size)
  const testLabels = new Uint8Array(testRecords)
  let position = 0
  for (const [file, records] of test.entries()) {
    const checkImage = watchForHoles(files.test[file]?.name ?? format.title, options)
    for (let record = 0; record < records.count; record++, position++) {
      records.copyImage(record, testBytes, position * size)
      checkImage(record, testBytes.subarray(position * size, (position + 1) * size))
      testLabels[position] = records.labelOf(record)
      await step()
    }
  }

  const part = options.partial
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
    ...(owners && { owners: numberOf.size }),
    source: `${options.source}${part}; ${format.credit}`,
  }
  return {
    manifest,
    files: {
      'train.bin': trainBytes,
      'train-records.bin': originalRecords,
      ...(owners && ownersFiles(owners, trainBytes)),
      'test.bin': testBytes,
      'test-labels.bin': testLabels,
    },
  }
}

/**
 * An interrupted copy can leave a file at its full size, with zeros where it was not written.
 * Returns a check for the file's images, in their order.
 */
function watchForHoles(
  fileName: string,
  { partial }: PrepareOptions,
): (record: number, image: Uint8Array) => void {
  let blackImages = 0
  return (record, image) => {
    blackImages = image.some((value) => value !== 0) ? 0 : blackImages + 1
    if (partial || blackImages * image.length < MIN_HOLE_BYTES) return
    const advice = 'Copy it again, or pass --part if black images are meant.'
    throw new LabError(
      'dataset',
      `${fileName}: damaged: several images from record ${record + 1 - blackImages} on are all zeros. ${advice}`,
    )
  }
}

/**
 * Stores the images a second time, sorted by owner, so that a worker finds those of its owners
 * together.
 */
function ownersFiles(owners: Uint32Array, images: Uint8Array): Record<OwnersFileName, Uint8Array> {
  const size = images.length / owners.length
  const sorted = new Uint8Array(images.length)
  for (const [position, place] of placesByOwner(owners).entries())
    sorted.set(images.subarray(position * size, (position + 1) * size), place * size)
  const numbers = new DataView(new ArrayBuffer(owners.length * 4))
  for (const [position, owner] of owners.entries()) numbers.setUint32(position * 4, owner, true)
  return { 'train-owners.bin': new Uint8Array(numbers.buffer), 'train-by-owner.bin': sorted }
}

const countOf = (records: Records[]) => records.reduce((sum, { count }) => sum + count, 0)

function startsOf(counts: number[]): number[] {
  let start = 0
  return counts.map((count) => {
    const mine = start
    start += count
    return mine
  })
}
