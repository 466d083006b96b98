/*
 * Loads only those examples of a data set that a worker trains or is evaluated on. The training
 * file is sorted by class. A record number is an example's index in the original order, a position
 * is its index in the sorted file, and a piece is a range of consecutive examples of one class.
 */

import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import { countImageBytes, type Dataset, getExampleNoun } from './dataset.ts'
import { getOwnIndices, type OwnIndices } from './own-indices.ts'
import { computeOwnerSortPositions, NO_OWNER, partitionByOwner } from './owners.ts'
import {
  drawPartition,
  type Partition,
  type PartitionName,
  type PartitionOptions,
  type Piece,
} from './partition.ts'
import { readScattered, SCATTERED_GAP } from './scattered.ts'
import { isPublishedDatasetName, publishedDatasets } from './sets/index.ts'

/**
 * Examples of any modality. `images` has their features as bytes, [count, height, width, channels],
 * also for text and tables, because recordings store them under that name.
 */
export interface Examples {
  images: Uint8Array
  labels: Uint8Array
  /** The backbone's embeddings of a user's own images, if they have been computed already. */
  embeddings?: Uint8Array
  /**
   * A user's own images at the backbone's input size, if their embeddings are still to be computed.
   */
  backboneImages?: Uint8Array
  /** For regression: the standardized targets. `labels` then has their bins. */
  targets?: Float32Array
  /**
   * For tables: a four-byte hash of each row's values before quantization. It tells true duplicates
   * from different rows that quantize to the same features.
   */
  fingerprints?: Uint8Array
  /**
   * For tables: a four-byte hash of each row's cells, which decides its side of the split. Unlike
   * the features, it does not depend on the scales of the columns.
   */
  contentHashes?: Uint8Array
  /**
   * 1 for each test example, if the user's files give a split. `selectExamples` drops this field.
   */
  isTest?: Uint8Array
}

/** Returns copies of the examples at these positions. */
export function selectExamples(
  { images, labels, embeddings, backboneImages, targets, fingerprints, contentHashes }: Examples,
  positions: number[],
): Examples {
  const selectFrom = (source: Uint8Array) => {
    const exampleBytes = source.length / labels.length
    const selection = new Uint8Array(positions.length * exampleBytes)
    for (const [i, position] of positions.entries())
      selection.set(
        source.subarray(position * exampleBytes, (position + 1) * exampleBytes),
        i * exampleBytes,
      )
    return selection
  }
  return {
    images: selectFrom(images),
    labels: new Uint8Array(positions.length).map((_, i) => labels[positions[i]]),
    ...(embeddings && { embeddings: selectFrom(embeddings) }),
    ...(backboneImages && { backboneImages: selectFrom(backboneImages) }),
    ...(fingerprints && { fingerprints: selectFrom(fingerprints) }),
    ...(contentHashes && { contentHashes: selectFrom(contentHashes) }),
    ...(targets && {
      targets: new Float32Array(positions.length).map((_, i) => targets[positions[i]]),
    }),
  }
}

export interface PartitionSettings {
  /** The number of training examples to use, counted from the start of the original order. */
  trainImages: number
  /** How many of the last `trainImages` are held out for evaluation. Default: 0. */
  heldOutImages?: number
  workers: number
  /**
   * The number of simulated clients in cross-device federated learning. If there are clients, the
   * data is partitioned among them instead of among the workers.
   */
  clients?: number
  partition: PartitionName
  /** The user's own partition; see own-indices.ts. */
  indices?: string
  /** The Dirichlet concentration of the classes in each shard. */
  alpha: number
  seed: number
  classesPerWorker?: number
  sizeAlpha?: number
  dirichletGroups?: PartitionOptions['dirichletGroups']
}

/** Partitions a data set among `workers`. Unlike `getRunPartition`, it caches nothing. */
export async function buildPartition(
  dataset: Dataset,
  settings: PartitionSettings,
): Promise<Partition> {
  const { trainImages, heldOutImages = 0, partition: scheme } = settings
  const heldOutStart = trainImages - heldOutImages
  if (scheme === 'own-indices')
    return partitionByIndices(dataset, getOwnIndices(settings), heldOutStart)
  checkTrainCount(dataset, trainImages)
  if (scheme === 'owners')
    return partitionByOwner(await readOwnersByClass(dataset, heldOutStart, trainImages), {
      ...settings,
      targetExampleCount: heldOutStart,
      exampleNoun: getExampleNoun(dataset.manifest),
    })
  const classRanges = await findRecordRanges(dataset, 0, heldOutStart)
  return drawPartition({
    ...settings,
    classCounts: classRanges.map(({ count }) => count),
    scheme,
    exampleNoun: getExampleNoun(dataset.manifest),
  })
}

/** Converts the user's record numbers into pieces. Those from `heldOutStart` on are left out. */
async function partitionByIndices(
  dataset: Dataset,
  ownIndices: OwnIndices | null,
  heldOutStart: number,
): Promise<Partition> {
  if (!ownIndices)
    throw new LabError(
      'partition',
      'partition: got own-indices without indices; allowed: a list of them for each worker',
    )
  const { manifest } = dataset
  const recordNumbers = await dataset.trainRecords()
  if (ownIndices.end > recordNumbers.length)
    throw new LabError(
      'partition',
      `partition: got the index ${ownIndices.end - 1}; allowed: 0 to ${recordNumbers.length - 1}, the training ${getExampleNoun(manifest)} of ${manifest.title} here`,
    )
  const labelByRecord = new Uint8Array(recordNumbers.length)
  const offsetInClassByRecord = new Uint32Array(recordNumbers.length)
  let position = 0
  for (const [label, count] of manifest.trainClassCounts.entries())
    for (let offsetInClass = 0; offsetInClass < count; offsetInClass++, position++) {
      labelByRecord[recordNumbers[position]] = label
      offsetInClassByRecord[recordNumbers[position]] = offsetInClass
    }
  const classCountsByWorker = ownIndices.shards.map(() => manifest.trainClassCounts.map(() => 0))
  const pieces = ownIndices.shards.map((shard, rank) => {
    const shardPieces: Piece[] = []
    for (const recordNumber of shard.filter((recordNumber) => recordNumber < heldOutStart)) {
      const label = labelByRecord[recordNumber]
      const offsetInClass = offsetInClassByRecord[recordNumber]
      const lastPiece = shardPieces.at(-1)
      if (lastPiece?.class === label && lastPiece.start + lastPiece.count === offsetInClass)
        lastPiece.count++
      else shardPieces.push({ class: label, start: offsetInClass, count: 1 })
      classCountsByWorker[rank][label]++
    }
    if (shardPieces.length > 0) return shardPieces
    throw new LabError(
      'partition',
      `partition: all indices of worker ${rank} are held out, as are all from ${heldOutStart} on. Hold out fewer`,
    )
  })
  return {
    shardSize: Math.floor(sum(classCountsByWorker.map(sum)) / classCountsByWorker.length),
    counts: classCountsByWorker,
    pieces,
    isScattered: true,
  }
}

/** Loads a worker's own test split. Resolves with undefined if the user's partition has none. */
export async function loadTestSplit(
  dataset: Dataset,
  settings: PartitionSettings,
  rank: number,
): Promise<Examples | undefined> {
  const ownIndices = getOwnIndices(settings)
  if (!ownIndices?.tests?.[rank]?.length) return undefined
  // The split is loaded as the only shard of a partition.
  const partition = await partitionByIndices(
    dataset,
    { ...ownIndices, shards: [ownIndices.tests[rank]] },
    ownIndices.end,
  )
  return loadShard(dataset, partition, 0)
}

/** Returns the record numbers of each shard, in the order in which its worker has them. */
export async function listPartitionRecords(
  dataset: Dataset,
  { pieces }: Partition,
): Promise<number[][]> {
  const recordNumbers = await dataset.trainRecords()
  return pieces.map((shardPieces) =>
    Array.from(locatePieces(dataset, shardPieces).positions, (position) => recordNumbers[position]),
  )
}

/**
 * Reads the owner (such as the writer) of each example, class by class. The records [heldOutStart,
 * heldOutEnd) are held out, so they get no owner.
 */
async function readOwnersByClass(
  { trainOwners, trainRecords, manifest }: Dataset,
  heldOutStart: number,
  heldOutEnd: number,
): Promise<Uint32Array[]> {
  if (!trainOwners) {
    const ownersFile =
      isPublishedDatasetName(manifest.name) && publishedDatasets[manifest.name].ownersFile
    const advice = ownersFile
      ? `prepare it from ${ownersFile}, which does, or choose another partition`
      : 'choose another'
    throw new LabError(
      'partition',
      `partition: got owners, but ${manifest.title} here does not say whose its images are; ${advice}`,
    )
  }
  const [owners, recordNumbers] = await Promise.all([trainOwners(), trainRecords()])
  const usableOwners = owners.map((owner, i) =>
    recordNumbers[i] >= heldOutStart && recordNumbers[i] < heldOutEnd ? NO_OWNER : owner,
  )
  let nextClassStart = 0
  return manifest.trainClassCounts.map((count) => {
    nextClassStart += count
    return usableOwners.subarray(nextClassStart - count, nextClassStart)
  })
}

function checkTrainCount({ manifest }: Dataset, requestedCount: number): void {
  const { trainClassCounts, title } = manifest
  const availableCount = trainClassCounts.reduce((a, b) => a + b, 0)
  if (requestedCount > availableCount)
    throw new LabError(
      'dataset',
      `trainImages: got ${requestedCount}; ${title} here has ${availableCount} training ${getExampleNoun(manifest)}`,
    )
}

/** For each class, finds the range of positions that has the records [from, to). */
async function findRecordRanges(
  dataset: Dataset,
  from: number,
  to: number,
): Promise<{ start: number; count: number }[]> {
  const recordNumbers = await dataset.trainRecords()
  let nextClassStart = 0
  return dataset.manifest.trainClassCounts.map((count) => {
    const end = nextClassStart + count
    let start = nextClassStart
    while (start < end && recordNumbers[start] < from) start++
    let rangeEnd = start
    while (rangeEnd < end && recordNumbers[rangeEnd] < to) rangeEnd++
    nextClassStart = end
    return { start, count: rangeEnd - start }
  })
}

/** Returns the positions and the labels of the examples in these pieces. */
export function locatePieces(
  { manifest }: Dataset,
  pieces: Partition['pieces'][number],
): { positions: Uint32Array; labels: Uint8Array } {
  const startPositionsByClass = [0]
  for (const count of manifest.trainClassCounts)
    startPositionsByClass.push(startPositionsByClass[startPositionsByClass.length - 1] + count)
  const positions = new Uint32Array(pieces.reduce((sum, { count }) => sum + count, 0))
  const labels = new Uint8Array(positions.length)
  let index = 0
  for (const { class: label, start, count } of pieces)
    for (let i = 0; i < count; i++, index++) {
      positions[index] = startPositionsByClass[label] + start + i
      labels[index] = label
    }
  return { positions, labels }
}

/** Fetches one worker's shard: only its parts of the file sorted by class, or by owner. */
export async function loadShard(
  dataset: Dataset,
  { pieces, isByOwner, isScattered }: Partition,
  rank: number,
  onProgress?: (fraction: number) => void,
): Promise<Examples> {
  const { positions, labels } = locatePieces(dataset, pieces[rank])
  const { trainOwners, trainImagesByOwner, trainImages } = dataset
  if (!isByOwner || !trainOwners || !trainImagesByOwner)
    return {
      labels,
      images: await readScattered(dataset, positions, {
        read: trainImages,
        maxGap: isScattered ? SCATTERED_GAP : 0,
        onProgress,
      }),
    }
  // Read from the file that is sorted by owner. In the file that is sorted by class, an owner's
  // images are scattered, and each would need its own request.
  const ownerSortPositions = computeOwnerSortPositions(await trainOwners())
  const positionsInOwnerFile = positions.map((position) => ownerSortPositions[position])
  return {
    labels,
    images: await readScattered(dataset, positionsInOwnerFile, {
      read: trainImagesByOwner,
      maxGap: 0,
      onProgress,
    }),
  }
}

/** Fetches up to `getMaxCount(class)` of a worker's images of each class, as `images[class]`. */
export async function loadShardSample(
  dataset: Dataset,
  { pieces }: Partition,
  rank: number,
  getMaxCount: (label: number) => number,
): Promise<Uint8Array[][]> {
  const { trainClassCounts, imageShape } = dataset.manifest
  const exampleBytes = countImageBytes(imageShape)
  let nextClassStart = 0
  return Promise.all(
    trainClassCounts.map(async (availableCount, label) => {
      const classStartPosition = nextClassStart
      nextClassStart += availableCount
      const images: Uint8Array[] = []
      for (const piece of pieces[rank]) {
        const countInClass = piece.class === label ? piece.count : 0
        const count = Math.min(getMaxCount(label) - images.length, countInClass)
        if (count === 0) continue
        const bytes = await dataset.trainImages(classStartPosition + piece.start, count)
        for (let i = 0; i < count; i++)
          images.push(bytes.subarray(i * exampleBytes, (i + 1) * exampleBytes))
      }
      return images
    }),
  )
}

/** The evaluation set that was last loaded from each data set, with a key for its range. */
const evaluationSets = new WeakMap<Dataset, { rangeKey: string; examples: Promise<Examples> }>()

/**
 * Returns the images that a run is evaluated on: the first `testImages` test images, or the
 * training images that are held out for it. All workers of a simulation share them, so they must
 * not be changed.
 * @throws LabError `dataset` if the data set has too few images
 */
export function loadEvaluationSet(
  dataset: Dataset,
  settings: EvaluationSettings,
): Promise<Examples> {
  const { testImages, trainImages, heldOutImages } = settings
  const rangeKey =
    heldOutImages > 0 ? `${trainImages - heldOutImages} to ${trainImages}` : `test ${testImages}`
  const cached = evaluationSets.get(dataset)
  if (cached?.rangeKey === rangeKey) return cached.examples
  const examples =
    heldOutImages > 0 ? readHeldOut(dataset, settings) : readTestSet(dataset, testImages)
  evaluationSets.set(dataset, { rangeKey, examples })
  examples.catch(() => evaluationSets.delete(dataset))
  return examples
}

interface EvaluationSettings {
  testImages: number
  trainImages: number
  heldOutImages: number
}

async function readTestSet(dataset: Dataset, count: number): Promise<Examples> {
  const { testRecords, title } = dataset.manifest
  if (count > testRecords)
    throw new LabError(
      'dataset',
      `testImages: got ${count}; ${title} here has ${testRecords} test ${getExampleNoun(dataset.manifest)}`,
    )
  const [images, labels] = await Promise.all([dataset.testImages(count), dataset.testLabels()])
  return { images, labels: labels.slice(0, count) }
}

/**
 * Reads the held-out images in their original order, like test images. Each worker evaluates a
 * slice of them. If they were sorted by class, a slice would have only a few classes.
 */
async function readHeldOut(
  dataset: Dataset,
  { trainImages, heldOutImages }: EvaluationSettings,
): Promise<Examples> {
  checkTrainCount(dataset, trainImages)
  const heldOutStart = trainImages - heldOutImages
  const classRanges = await findRecordRanges(dataset, heldOutStart, trainImages)
  const recordNumbers = await dataset.trainRecords()
  const exampleBytes = countImageBytes(dataset.manifest.imageShape)
  const images = new Uint8Array(heldOutImages * exampleBytes)
  const labels = new Uint8Array(heldOutImages)
  for (const [label, { start, count }] of classRanges.entries()) {
    const bytes = await dataset.trainImages(start, count)
    for (let i = 0; i < count; i++) {
      const index = recordNumbers[start + i] - heldOutStart
      images.set(bytes.subarray(i * exampleBytes, (i + 1) * exampleBytes), index * exampleBytes)
      labels[index] = label
    }
  }
  return { images, labels }
}

/** Counts the examples of each class. */
export function countExamplesByClass(labels: Uint8Array, classCount: number): number[] {
  const counts = new Array<number>(classCount).fill(0)
  for (const label of labels) counts[label]++
  return counts
}

/** The share of the user's data that is set aside as the test set. */
export const USER_DATA_TEST_SHARE = 1 / 5
