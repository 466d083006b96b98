/*
 * Partitions the examples of a data set among the workers. Their shards are IID, or non-IID with
 * label skew from a Dirichlet distribution or a fixed number of classes. The order of random draws
 * decides the shards, so changing it changes the results of stored runs.
 */

import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import { LabError } from '../base/errors.ts'
import { createGammaSampler, type RandomSource, randomStream, shuffle } from '../base/random.ts'
import { sum } from '../base/sums.ts'

/** Consecutive examples of one class: positions [start, start + count) among those of the class. */
export interface Piece {
  class: number
  start: number
  count: number
}

/**
 * Which images each worker has. Shards are disjoint, and together they contain all images except
 * the remainder of an uneven division.
 */
export interface Partition {
  /** The mean number of examples in a shard, rounded down. */
  shardSize: number
  /** counts[worker][class] */
  counts: number[][]
  /** The examples of each worker. */
  pieces: Piece[][]
  /** Set if each worker has all examples of some owners, such as writers (owners.ts). */
  isByOwner?: true
  /** Set if most pieces may be single examples, as with a user's own indices. */
  isScattered?: true
}

/** How images are divided among workers. */
export const partitionNames = [
  'iid',
  'dirichlet',
  'dirichlet-uneven',
  'classes',
  'owners',
  'own-indices',
] as const
export type PartitionName = (typeof partitionNames)[number]

export interface PartitionOptions {
  /** The number of examples of each class. */
  classCounts: number[]
  workers: number
  /** The schemes `owners` and `own-indices` are handled in owners.ts and shard.ts. */
  scheme: Exclude<PartitionName, 'owners' | 'own-indices'>
  /** The Dirichlet concentration: large values give nearly IID shards, small ones skewed shards. */
  alpha: number
  seed: number
  /** The number of classes for each worker, in the scheme `classes`. */
  classesPerWorker?: number
  /**
   * The Dirichlet concentration of the shards' sizes (quantity skew), for the schemes `iid` and
   * `dirichlet`. With 0, all shards are equally large.
   */
  sizeAlpha?: number
  /** How the scheme `dirichlet` divides the workers into groups. Default: `balanced`. */
  dirichletGroups?: DirichletGroups
  /** The plural noun for the examples in messages. Default: "images". */
  exampleNoun?: string
}

export const dirichletGroupNames = ['balanced', 'tens'] as const
type DirichletGroups = (typeof dirichletGroupNames)[number]

/**
 * The number of workers among which one Dirichlet draw divides a class ("auxiliary workers" in the
 * code of Lin et al. 2021).
 */
const DIRICHLET_GROUP_SIZE = 10
const MAX_TRIES = 10_000
/**
 * The most random numbers that `dirichlet-uneven` draws before it gives up. Drawing blocks the
 * page, and this many draws take about half a second.
 */
const MAX_DRAWS = 2_000_000
/**
 * Below this alpha, nearly all Gamma samples underflow to 0, and drawing them again takes forever.
 */
export const MIN_ALPHA = 0.001

/**
 * Divides images among workers. The same seed gives the same shards on every peer.
 *
 * `dirichlet` is the procedure of Lin et al. 2021 (`build_non_iid_by_dirichlet`). For each group of
 * at most ten workers and each class, it draws proportions ~ Dirichlet(alpha), leaving out the
 * workers that are already full. The examples that a worker gets from these draws are its chunk.
 * The draws are repeated until the smallest chunk is at least half the mean. Then all chunks are
 * concatenated and cut into equal shards. Only balanced groups depart from the published
 * procedure: see `listGroupSizes`.
 *
 * The draw only decides how many images of a class a shard gets. Which ones they are follows from a
 * seeded rotation of the class's list. So a shard consists of a few contiguous parts of a file
 * sorted by class, and a tab fetches only those.
 * @throws LabError `partition` if alpha is smaller than MIN_ALPHA, or if there are more workers
 * than images
 */
export function drawPartition(options: PartitionOptions): Partition {
  const { classCounts, workers, scheme, alpha, seed, exampleNoun = 'images' } = options
  const total = sum(classCounts)
  if (!(workers >= 1))
    throw new LabError('partition', `workers: got ${workers}; at least 1 is needed`)
  if (workers > total)
    throw new LabError(
      'partition',
      `workers: got ${workers} for ${total} ${exampleNoun}; take at most ${total} workers, or more ${exampleNoun}`,
    )
  if (scheme.startsWith('dirichlet') && !(alpha >= MIN_ALPHA))
    throw new LabError(
      'partition',
      `alpha: got ${alpha}; a Dirichlet parameter is at least ${MIN_ALPHA} here (0.1 is very skewed, 100 nearly even)`,
    )
  const random = randomStream(seed, 'partition')
  const counts = drawClassCounts(options, random)
  return {
    shardSize: Math.floor(sum(counts.map(sum)) / workers),
    counts,
    pieces: assignPieces(counts, classCounts, random),
  }
}

/** Decides how many examples of each class each worker gets, as counts[worker][class]. */
function drawClassCounts(
  {
    classCounts,
    workers,
    scheme,
    alpha,
    seed,
    classesPerWorker = 2,
    sizeAlpha = 0,
    dirichletGroups = 'balanced',
    exampleNoun = 'images',
  }: PartitionOptions,
  random: RandomSource,
) {
  if (scheme === 'classes')
    return drawFixedClassCounts(classCounts, workers, classesPerWorker, random)
  if (scheme === 'dirichlet-uneven')
    return drawUnevenDirichletCounts(classCounts, workers, alpha, random, exampleNoun)
  const total = sum(classCounts)
  const labels = new Uint16Array(total)
  let filledCount = 0
  classCounts.forEach((count, label) => {
    labels.fill(label, filledCount, filledCount + count)
    filledCount += count
  })
  shuffle(labels, random)
  const groupSizes = listGroupSizes(workers, dirichletGroups)
  const sequence =
    scheme === 'iid'
      ? toRunsOfOne(labels)
      : drawDirichletSequence(labels, classCounts.length, groupSizes, alpha, random, exampleNoun)
  return cutIntoShards(
    sequence,
    classCounts.length,
    drawShardSizes(Math.floor(total / workers), workers, sizeAlpha, seed),
  )
}

/** Consecutive examples with the same label in a run-length encoded sequence. */
interface LabelRun {
  class: number
  count: number
}

function toRunsOfOne(labels: Uint16Array): LabelRun[] {
  return Array.from(labels, (label) => ({ class: label, count: 1 }))
}

/**
 * Returns the number of workers in each group. The published procedure fills groups of ten. With 11
 * workers, the last worker is then alone in its group, and gets an IID shard at any alpha. The
 * two `balanced` groups have 6 and 5 workers.
 */
function listGroupSizes(workers: number, groups: DirichletGroups): number[] {
  const groupCount = Math.ceil(workers / DIRICHLET_GROUP_SIZE)
  return Array.from({ length: groupCount }, (_, group) =>
    groups === 'balanced'
      ? Math.ceil((workers - group) / groupCount)
      : Math.min(DIRICHLET_GROUP_SIZE, workers - group * DIRICHLET_GROUP_SIZE),
  )
}

/** Returns whether `dirichletGroups` changes the shards of this many workers. */
export function hasUnequalGroups(partition: string, workers: number): boolean {
  const lastGroupSize = workers % DIRICHLET_GROUP_SIZE
  const isLastGroupSmall = lastGroupSize > 0 && lastGroupSize < DIRICHLET_GROUP_SIZE - 1
  return partition === 'dirichlet' && workers > DIRICHLET_GROUP_SIZE && isLastGroupSmall
}

/**
 * Divides the shuffled labels among the groups, and concatenates the Dirichlet chunks of all their
 * workers. The chunks differ in size; the caller cuts the sequence into shards.
 */
function drawDirichletSequence(
  labels: Uint16Array,
  classCount: number,
  groupSizes: number[],
  alpha: number,
  random: RandomSource,
  exampleNoun: string,
): LabelRun[] {
  const workers = sum(groupSizes)
  const sequence: LabelRun[] = []
  let assignedCount = 0
  for (const [group, groupWorkers] of groupSizes.entries()) {
    const isLastGroup = group === groupSizes.length - 1
    const end = isLastGroup
      ? labels.length
      : assignedCount + Math.floor((labels.length * groupWorkers) / workers)
    const counts = new Array<number>(classCount).fill(0)
    for (let i = assignedCount; i < end; i++) counts[labels[i]]++
    assignedCount = end
    for (const chunk of drawDirichletChunks(counts, groupWorkers, alpha, random, exampleNoun))
      chunk.forEach((count, label) => {
        if (count > 0) sequence.push({ class: label, count })
      })
  }
  return sequence
}

/** Returns chunk[worker][class] for one group. */
function drawDirichletChunks(
  counts: number[],
  workers: number,
  alpha: number,
  random: RandomSource,
  exampleNoun: string,
): number[][] {
  const size = sum(counts)
  const drawGamma = createGammaSampler(random, alpha)
  for (let attempt = 0; attempt < MAX_TRIES; attempt++) {
    const chunks = Array.from({ length: workers }, () => new Array<number>(counts.length).fill(0))
    const chunkSizes = new Array<number>(workers).fill(0)
    for (let label = 0; label < counts.length; label++) {
      const proportions = drawProportionsBelowCapacity(drawGamma, chunkSizes, size / workers)
      let cumulativeShare = 0
      let previousBoundary = 0
      for (let worker = 0; worker < workers; worker++) {
        cumulativeShare += proportions[worker]
        const boundary =
          worker === workers - 1
            ? counts[label]
            : Math.min(counts[label], Math.floor(cumulativeShare * counts[label]))
        chunks[worker][label] = boundary - previousBoundary
        chunkSizes[worker] += boundary - previousBoundary
        previousBoundary = boundary
      }
    }
    if (Math.min(...chunkSizes) >= Math.floor((0.5 * size) / workers)) return chunks
  }
  throw new LabError(
    'partition',
    `alpha: got ${alpha} with ${workers} workers and ${size} ${exampleNoun} of ${counts.length} classes; no split left every worker at least half a share. Raise alpha, or use fewer workers or more ${exampleNoun}`,
  )
}

/**
 * Draws Dirichlet proportions for the workers that are not full. If all the weight falls on full
 * workers, it draws again.
 */
function drawProportionsBelowCapacity(
  drawGamma: () => number,
  chunkSizes: number[],
  capacity: number,
): number[] {
  // If all workers are full, there are no images left to divide.
  if (chunkSizes.every((count) => count >= capacity)) return chunkSizes.map(() => 0)
  for (;;) {
    const weights = chunkSizes.map((count) => {
      const weight = drawGamma()
      return count < capacity ? weight : 0
    })
    const total = sum(weights)
    if (total > 0) return weights.map((weight) => weight / total)
  }
}

/**
 * The minimum size of a shard when sizes are drawn at random. It is lowered to half of the mean
 * size where that is smaller.
 */
const MIN_SHARD_SIZE = 10

/**
 * Returns the size of each shard. With alpha > 0, each gets a minimum, and the rest is divided in
 * proportions ~ Dirichlet(alpha).
 */
function drawShardSizes(shardSize: number, workers: number, alpha: number, seed: number): number[] {
  if (alpha === 0) return new Array<number>(workers).fill(shardSize)
  const drawGamma = createGammaSampler(randomStream(seed, 'sizes'), alpha)
  const weights = drawDirichletWeights(drawGamma, workers)
  const halfShardSize = Math.max(1, Math.floor(shardSize / 2))
  const minSize = Math.min(MIN_SHARD_SIZE, halfShardSize)
  const remainingCount = (shardSize - minSize) * workers
  const total = sum(weights)
  let cumulativeShare = 0
  let assignedCount = 0
  return weights.map((weight, worker) => {
    cumulativeShare += weight
    const boundary =
      worker === workers - 1
        ? remainingCount
        : Math.floor((cumulativeShare / total) * remainingCount)
    const size = minSize + boundary - assignedCount
    assignedCount = boundary
    return size
  })
}

/**
 * Draws the unnormalized weights of a Dirichlet distribution. With a small alpha, all of them may
 * underflow to 0; then it draws again.
 */
function drawDirichletWeights(drawGamma: () => number, count: number): number[] {
  for (;;) {
    const weights = Array.from({ length: count }, drawGamma)
    if (sum(weights) > 0) return weights
  }
}

/** Cuts a sequence of labels into shards of these sizes. Returns counts[worker][class]. */
function cutIntoShards(sequence: LabelRun[], classCount: number, sizes: number[]): number[][] {
  const counts = sizes.map(() => new Array<number>(classCount).fill(0))
  let worker = 0
  let freeInShard = sizes[0]
  for (const run of sequence) {
    let leftInRun = run.count
    while (leftInRun > 0 && worker < sizes.length) {
      const count = Math.min(leftInRun, freeInShard)
      counts[worker][run.class] += count
      leftInRun -= count
      freeInShard -= count
      if (freeInShard === 0) {
        worker++
        freeInShard = sizes[worker]
      }
    }
  }
  return counts
}

/**
 * Gives every worker exactly `classesPerWorker` classes, as Li et al. 2022 do. (In McMahan et al.
 * 2017, the number is only approximate.) Each class is divided evenly among the workers that have
 * it. If there are more classes than `workers * classesPerWorker`, some belong to nobody.
 */
function drawFixedClassCounts(
  classCounts: number[],
  workers: number,
  classesPerWorker: number,
  random: RandomSource,
): number[][] {
  const nonEmptyClasses = [...classCounts.keys()].filter((label) => classCounts[label] > 0)
  const slotsPerWorker = Math.min(classesPerWorker, nonEmptyClasses.length)
  const shuffledClasses = shuffle(nonEmptyClasses, random)
  const shuffledWorkers = shuffle([...Array(workers).keys()], random)
  const slotCount = workers * slotsPerWorker
  const classCount = shuffledClasses.length
  const workersByClass = new Map(shuffledClasses.map((label) => [label, [] as number[]]))
  // A slot is one class of one worker. The slots of a class are consecutive, and at most as many as
  // there are workers, so no worker gets a class twice.
  for (let slot = 0; slot < slotCount; slot++) {
    const label = shuffledClasses[Math.floor((slot * classCount) / Math.max(slotCount, classCount))]
    workersByClass.get(label)?.push(shuffledWorkers[slot % workers])
  }
  const counts = Array.from({ length: workers }, () => classCounts.map(() => 0))
  for (const [label, classWorkers] of workersByClass)
    classWorkers.forEach((worker, i) => {
      counts[worker][label] =
        Math.floor(((i + 1) * classCounts[label]) / classWorkers.length) -
        Math.floor((i * classCounts[label]) / classWorkers.length)
    })
  return counts
}

/**
 * Divides each class by its own Dirichlet draw over all workers, as Yurochkin et al. 2019 do.
 * Shards are not equally large.
 */
function drawUnevenDirichletCounts(
  classCounts: number[],
  workers: number,
  alpha: number,
  random: RandomSource,
  exampleNoun: string,
): number[][] {
  const drawGamma = createGammaSampler(random, alpha)
  const minSize = Math.min(MIN_SHARD_SIZE, Math.floor(sum(classCounts) / workers / 2))
  const maxTries = Math.min(MAX_TRIES, MAX_DRAWS / (workers * classCounts.length))
  for (let attempt = 0; attempt < maxTries; attempt++) {
    const counts = Array.from({ length: workers }, () => classCounts.map(() => 0))
    classCounts.forEach((count, label) => {
      const weights = drawDirichletWeights(drawGamma, workers)
      const total = sum(weights)
      let cumulativeShare = 0
      let assignedCount = 0
      for (let worker = 0; worker < workers; worker++) {
        cumulativeShare += weights[worker]
        const boundary =
          worker === workers - 1
            ? count
            : Math.min(count, Math.floor((cumulativeShare / total) * count))
        counts[worker][label] = boundary - assignedCount
        assignedCount = boundary
      }
    })
    if (counts.every((row) => sum(row) >= minSize)) return counts
  }
  throw new LabError(
    'partition',
    `alpha: got ${alpha} with ${workers} workers; no split left every worker at least ${minSize} ${exampleNoun}. Raise alpha, or use fewer workers or more ${exampleNoun}`,
  )
}

/**
 * Turns counts into pieces. Workers take consecutive examples of each class, from a random offset
 * on, and wrap around at the end of the class.
 */
function assignPieces(counts: number[][], classCounts: number[], random: RandomSource): Piece[][] {
  const startOffsets = classCounts.map((count) => (count > 0 ? random.integer(count) : 0))
  const assignedByClass = classCounts.map(() => 0)
  return counts.map((row) =>
    row.flatMap((count, label) => {
      const start = (startOffsets[label] + assignedByClass[label]) % (classCounts[label] || 1)
      assignedByClass[label] += count
      const countBeforeWrap = Math.min(count, classCounts[label] - start)
      return [
        { class: label, start, count: countBeforeWrap },
        { class: label, start: 0, count: count - countBeforeWrap },
      ].filter((piece) => piece.count > 0)
    }),
  )
}

/** The settings that decide the sizes of the shards. */
export interface ShardSizeSettings {
  dataset: string
  partition: string
  sizeAlpha: number
}

/**
 * Returns the effective number of classes of a shard: the exponential of its labels' entropy. It is
 * k for k classes with equal counts.
 */
export function computeEffectiveClasses(counts: readonly number[]): number {
  const total = sum(counts)
  if (!total) return total
  const entropy = sum(
    counts.map((count) => (count === 0 ? 0 : (count / total) * ln(total / count))),
  )
  return exp(entropy)
}

/**
 * Returns the labels that each make up at least a twentieth of a shard, the most frequent first.
 */
export function findMainClasses(counts: readonly number[]): number[] {
  const minCount = Math.max(1, sum(counts) / 20)
  return [...counts.keys()]
    .filter((label) => counts[label] >= minCount)
    .sort((a, b) => counts[b] - counts[a])
}
