/* Loads only those images of a data set that a worker learns from. */

import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import { type Dataset, imageBytes, recordsIn } from './dataset.ts'
import { type OwnIndices, ownIndicesOf } from './own-indices.ts'
import { NOBODY, partitionByOwner, placesByOwner } from './owners.ts'
import {
  type Partition,
  type PartitionName,
  type PartitionOptions,
  type Piece,
  partition,
} from './partition.ts'
import { readScattered, SCATTERED_GAP } from './scattered.ts'
import { datasetFormats, isFormatName } from './sets/index.ts'

/**
 * Examples of any modality. `images` has their features as bytes, [count, height, width, channels],
 * under the name that recordings store.
 */
export interface Examples {
  images: Uint8Array
  labels: Uint8Array
  /** what the backbone has made of own pictures, if it has seen them already */
  rows?: Uint8Array
  /** own images in the size that the backbone takes, if it has not */
  detailed?: Uint8Array
  /** for regression: the standardized targets, whose bins the labels are */
  targets?: Float32Array
  /**
   * for tables: four bytes of a hash of each row's numbers, because rows that are only rounded to
   * the same features are no duplicates
   */
  fingerprints?: Uint8Array
  /** 1 for each test example, if the split is given. Copies of some examples do not inherit it */
  isTest?: Uint8Array
}

/** Returns copies of the images at these positions. */
export function examplesAt(
  { images, labels, rows, detailed, targets, fingerprints }: Examples,
  positions: number[],
): Examples {
  const chosenFrom = (all: Uint8Array) => {
    const bytes = all.length / labels.length
    const chosen = new Uint8Array(positions.length * bytes)
    for (const [i, position] of positions.entries())
      chosen.set(all.subarray(position * bytes, (position + 1) * bytes), i * bytes)
    return chosen
  }
  return {
    images: chosenFrom(images),
    labels: new Uint8Array(positions.length).map((_, i) => labels[positions[i]]),
    ...(rows && { rows: chosenFrom(rows) }),
    ...(detailed && { detailed: chosenFrom(detailed) }),
    ...(fingerprints && { fingerprints: chosenFrom(fingerprints) }),
    ...(targets && {
      targets: new Float32Array(positions.length).map((_, i) => targets[positions[i]]),
    }),
  }
}

export interface PartitionChoice {
  /** use only original records below this number */
  trainImages: number
  /** how many of these, from the end, are held out to evaluate on; default 0 */
  heldOutImages?: number
  workers: number
  /** if there are any, they get the images instead of the workers */
  clients?: number
  partition: PartitionName
  /** as in the settings */
  indices?: string
  alpha: number
  seed: number
  classesPerWorker?: number
  sizeAlpha?: number
}

/** As `partitionOf`, among `workers`, and each time anew. */
export async function makePartition(
  dataset: Dataset,
  choice: PartitionChoice & Pick<PartitionOptions, 'variesTinyShards' | 'balancesGroups'>,
): Promise<Partition> {
  const { trainImages, heldOutImages = 0, partition: scheme } = choice
  const first = trainImages - heldOutImages
  if (scheme === 'own-indices') return partitionByIndices(dataset, ownIndicesOf(choice), first)
  refuseMore(dataset, trainImages)
  if (scheme === 'owners')
    return partitionByOwner(await ownersOf(dataset, first, trainImages), {
      ...choice,
      enough: first,
      records: recordsIn(dataset.manifest),
    })
  const stretches = await recordsBetween(dataset, 0, first)
  return partition({
    ...choice,
    classCounts: stretches.map(({ count }) => count),
    scheme,
    records: recordsIn(dataset.manifest),
  })
}

/**
 * Finds the user's indices in the file that is sorted by class. Those from `end` on are held out.
 */
async function partitionByIndices(
  dataset: Dataset,
  own: OwnIndices | null,
  end: number,
): Promise<Partition> {
  if (!own)
    throw new LabError(
      'partition',
      'partition: got own-indices without indices; allowed: a list of them for each worker',
    )
  const { manifest } = dataset
  const records = await dataset.trainRecords()
  if (own.end > records.length)
    throw new LabError(
      'partition',
      `partition: got the index ${own.end - 1}; allowed: 0 to ${records.length - 1}, the training ${recordsIn(manifest)} of ${manifest.title} here`,
    )
  const [labelOf, startOf] = [new Uint8Array(records.length), new Uint32Array(records.length)]
  let place = 0
  for (const [label, count] of manifest.trainClassCounts.entries())
    for (let start = 0; start < count; start++, place++)
      [labelOf[records[place]], startOf[records[place]]] = [label, start]
  const counts = own.shards.map(() => manifest.trainClassCounts.map(() => 0))
  const pieces = own.shards.map((shard, rank) => {
    const found: Piece[] = []
    for (const index of shard.filter((index) => index < end)) {
      const last = found.at(-1)
      if (last?.class === labelOf[index] && last.start + last.count === startOf[index]) last.count++
      else found.push({ class: labelOf[index], start: startOf[index], count: 1 })
      counts[rank][labelOf[index]]++
    }
    if (found.length > 0) return found
    throw new LabError(
      'partition',
      `partition: all indices of worker ${rank} are held out, as are all from ${end} on. Hold out fewer`,
    )
  })
  return {
    shardSize: Math.floor(sum(counts.map(sum)) / counts.length),
    counts,
    pieces,
    isScattered: true,
  }
}

/** The examples on which the user's partition tests a worker; undefined if it names none. */
export async function loadTestSplit(
  dataset: Dataset,
  choice: PartitionChoice,
  rank: number,
): Promise<Examples | undefined> {
  const own = ownIndicesOf(choice)
  return (
    own?.tests &&
    loadShard(
      dataset,
      await partitionByIndices(dataset, { ...own, shards: [own.tests[rank]] }, own.end),
      0,
    )
  )
}

/**
 * The way back: the original record numbers of each shard, in the order in which its worker has
 * them.
 */
export async function indicesOfPartition(
  dataset: Dataset,
  { pieces }: Partition,
): Promise<number[][]> {
  const records = await dataset.trainRecords()
  return pieces.map((own) =>
    Array.from(placesOfPieces(dataset, own).places, (place) => records[place]),
  )
}

/**
 * The owner of each image, class by class. Records [from, to) are held out, so they are nobody's.
 */
async function ownersOf(
  { trainOwners, trainRecords, manifest }: Dataset,
  from: number,
  to: number,
): Promise<Uint32Array[]> {
  if (!trainOwners) {
    const file = isFormatName(manifest.name) && datasetFormats[manifest.name].ownersFile
    const advice = file
      ? `prepare it from ${file}, which does, or choose another partition`
      : 'choose another'
    throw new LabError(
      'partition',
      `partition: got owners, but ${manifest.title} here does not say whose its images are; ${advice}`,
    )
  }
  const [owners, records] = await Promise.all([trainOwners(), trainRecords()])
  const known = owners.map((owner, i) => (records[i] >= from && records[i] < to ? NOBODY : owner))
  let next = 0
  return manifest.trainClassCounts.map((count) => {
    next += count
    return known.subarray(next - count, next)
  })
}

function refuseMore({ manifest }: Dataset, trainImages: number): void {
  const { trainClassCounts, title } = manifest
  const available = trainClassCounts.reduce((a, b) => a + b, 0)
  if (trainImages > available)
    throw new LabError(
      'dataset',
      `trainImages: got ${trainImages}; ${title} here has ${available} training ${recordsIn(manifest)}`,
    )
}

/** For each class, finds the original records [from, to) in the file sorted by class. */
async function recordsBetween(
  dataset: Dataset,
  from: number,
  to: number,
): Promise<{ start: number; count: number }[]> {
  const records = await dataset.trainRecords()
  let next = 0
  return dataset.manifest.trainClassCounts.map((count) => {
    const end = next + count
    let start = next
    while (start < end && records[start] < from) start++
    let used = start
    while (used < end && records[used] < to) used++
    next = end
    return { start, count: used - start }
  })
}

/**
 * Returns where the images of these pieces are in the file that is sorted by class, and their
 * labels.
 */
export function placesOfPieces(
  { manifest }: Dataset,
  pieces: Partition['pieces'][number],
): { places: Uint32Array; labels: Uint8Array } {
  const classStart = [0]
  for (const count of manifest.trainClassCounts)
    classStart.push(classStart[classStart.length - 1] + count)
  const places = new Uint32Array(pieces.reduce((sum, { count }) => sum + count, 0))
  const labels = new Uint8Array(places.length)
  let filled = 0
  for (const { class: label, start, count } of pieces)
    for (let i = 0; i < count; i++, filled++) {
      places[filled] = classStart[label] + start + i
      labels[filled] = label
    }
  return { places, labels }
}

/** Fetches one worker's shard: only its parts of the file sorted by class, or by owner. */
export async function loadShard(
  dataset: Dataset,
  { pieces, isByOwner, isScattered }: Partition,
  rank: number,
  onProgress?: (fraction: number) => void,
): Promise<Examples> {
  const { places, labels } = placesOfPieces(dataset, pieces[rank])
  const { trainOwners, trainImagesByOwner, trainImages } = dataset
  if (!isByOwner || !trainOwners || !trainImagesByOwner)
    return {
      labels,
      images: await readScattered(dataset, places, {
        read: trainImages,
        gap: isScattered ? SCATTERED_GAP : 0,
        onProgress,
      }),
    }
  // In the file that is sorted by class, an owner's images would need a request each.
  const placeOf = placesByOwner(await trainOwners())
  const byOwner = places.map((place) => placeOf[place])
  return {
    labels,
    images: await readScattered(dataset, byOwner, { read: trainImagesByOwner, gap: 0, onProgress }),
  }
}

/**
 * Fetches up to `mostOf(class)` of the images that a worker has of each class, as `images[class]`.
 */
export async function loadShardSample(
  dataset: Dataset,
  { pieces }: Partition,
  rank: number,
  mostOf: (label: number) => number,
): Promise<Uint8Array[][]> {
  const { trainClassCounts, imageShape } = dataset.manifest
  const size = imageBytes(imageShape)
  let next = 0
  return Promise.all(
    trainClassCounts.map(async (available, label) => {
      const classStart = next
      next += available
      const images: Uint8Array[] = []
      for (const piece of pieces[rank]) {
        const count = Math.min(
          mostOf(label) - images.length,
          piece.class === label ? piece.count : 0,
        )
        if (count === 0) continue
        const some = await dataset.trainImages(classStart + piece.start, count)
        for (let i = 0; i < count; i++) images.push(some.subarray(i * size, (i + 1) * size))
      }
      return images
    }),
  )
}

const evaluationSets = new WeakMap<Dataset, { name: string; images: Promise<Examples> }>()

/**
 * Returns the images that a run is evaluated on: the first `testImages` test images, or the
 * training images that are held out for it. All workers of a simulation share them, so they must
 * not be changed.
 * @throws LabError `dataset` if there are fewer
 */
export function loadEvaluationSet(dataset: Dataset, choice: EvaluationChoice): Promise<Examples> {
  const { testImages, trainImages, heldOutImages } = choice
  const name =
    heldOutImages > 0 ? `${trainImages - heldOutImages} to ${trainImages}` : `test ${testImages}`
  const known = evaluationSets.get(dataset)
  if (known?.name === name) return known.images
  const images = heldOutImages > 0 ? readHeldOut(dataset, choice) : readTestSet(dataset, testImages)
  evaluationSets.set(dataset, { name, images })
  images.catch(() => evaluationSets.delete(dataset))
  return images
}

interface EvaluationChoice {
  testImages: number
  trainImages: number
  heldOutImages: number
}

async function readTestSet(dataset: Dataset, count: number): Promise<Examples> {
  const { testRecords, title } = dataset.manifest
  if (count > testRecords)
    throw new LabError(
      'dataset',
      `testImages: got ${count}; ${title} here has ${testRecords} test ${recordsIn(dataset.manifest)}`,
    )
  const [images, labels] = await Promise.all([dataset.testImages(count), dataset.testLabels()])
  return { images, labels: labels.slice(0, count) }
}

/**
 * Reads the held-out images in their original order, like test images. Sorted by class, each worker
 * would test the averaged model on a few classes only.
 */
async function readHeldOut(
  dataset: Dataset,
  { trainImages, heldOutImages }: EvaluationChoice,
): Promise<Examples> {
  refuseMore(dataset, trainImages)
  const first = trainImages - heldOutImages
  const stretches = await recordsBetween(dataset, first, trainImages)
  const records = await dataset.trainRecords()
  const size = imageBytes(dataset.manifest.imageShape)
  const images = new Uint8Array(heldOutImages * size)
  const labels = new Uint8Array(heldOutImages)
  for (const [label, { start, count }] of stretches.entries()) {
    const bytes = await dataset.trainImages(start, count)
    for (let i = 0; i < count; i++) {
      const place = records[start + i] - first
      images.set(bytes.subarray(i * size, (i + 1) * size), place * size)
      labels[place] = label
    }
  }
  return { images, labels }
}

/** Counts the examples of each class. */
export function classCountsOf(labels: Uint8Array, classes: number): number[] {
  const counts = new Array<number>(classes).fill(0)
  for (const label of labels) counts[label]++
  return counts
}
