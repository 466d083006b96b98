/*
 * Divides the images of a data set among the workers. Their shards are IID, or non-IID with label
 * skew from a Dirichlet distribution or fixed classes.
 */

import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import { LabError } from '../base/errors.ts'
import { gamma, type RandomSource, randomStream, shuffle } from '../base/random.ts'
import { sum } from '../base/sums.ts'

/** Consecutive images of one class: positions [start, start + count) in the class's list. */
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
  /** mean number of images in a shard, and the size of all shards where they are equal */
  shardSize: number
  /** counts[worker][class] */
  counts: number[][]
  pieces: Piece[][]
  /** whether workers have whole owners */
  isByOwner?: true
  /** whether most pieces may be single images */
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
  /** number of images of each class */
  classCounts: number[]
  workers: number
  /**
   * `owners` needs to know whose each image is: see partitionByOwner. `own-indices` is not drawn
   */
  scheme: Exclude<PartitionName, 'owners' | 'own-indices'>
  /** Dirichlet parameter: large values give even shards, small ones skewed shards */
  alpha: number
  seed: number
  /** only for `classes`: how many classes each worker has */
  classesPerWorker?: number
  /**
   * Dirichlet parameter of the shards' sizes, where the scheme makes them equal; 0 leaves them
   * equal
   */
  sizeAlpha?: number
  /** whether shards of ten images or fewer can differ in size; default: yes */
  variesTinyShards?: boolean
  /** whether the groups of a Dirichlet draw are about equally large; default: no, as published */
  balancesGroups?: boolean
  /** what to call the images in messages; default: pictures */
  records?: string
}

/**
 * Number of workers among which one Dirichlet draw divides a class ("auxiliary workers" in the
 * source).
 */
export const GROUP_SIZE = 10
const MAX_TRIES = 10_000
/**
 * Most random numbers that are drawn for uneven shards. The page waits for them too, and this many
 * take about half a second.
 */
const MAX_DRAWS = 2_000_000
/**
 * Below this alpha, nearly all weights are too small for a number, and drawing them again takes
 * forever.
 */
export const MIN_ALPHA = 0.001

/**
 * Divides images among workers. The same seed gives the same shards on every peer.
 *
 * `dirichlet` is the procedure of Lin et al. 2021 (`build_non_iid_by_dirichlet`). For each group of
 * at most ten workers and each class, it draws proportions ~ Dirichlet(alpha), with none for
 * workers that are already full. It repeats this until the smallest chunk is at least half the
 * mean, and then cuts the sequence of all chunks into equal shards. Only `balancesGroups` departs
 * from the source: see `listGroupSizes`.
 *
 * The draw only decides how many images of a class a shard gets. Which ones they are follows from a
 * seeded rotation of the class's list. So a shard consists of a few contiguous parts of a file
 * sorted by class, and a tab fetches only those.
 * @throws LabError `partition` if alpha is smaller than MIN_ALPHA, or if there are more workers
 * than images
 */
export function partition(options: PartitionOptions): Partition {
  const { classCounts, workers, scheme, alpha, seed, records = 'images' } = options
  const total = sum(classCounts)
  if (!(workers >= 1))
    throw new LabError('partition', `workers: got ${workers}; at least 1 is needed`)
  if (workers > total)
    throw new LabError(
      'partition',
      `workers: got ${workers} for ${total} ${records}; take at most ${total} workers, or more ${records}`,
    )
  if (scheme.startsWith('dirichlet') && !(alpha >= MIN_ALPHA))
    throw new LabError(
      'partition',
      `alpha: got ${alpha}; a Dirichlet parameter is at least ${MIN_ALPHA} here (0.1 is very skewed, 100 nearly even)`,
    )
  const random = randomStream(seed, 'partition')
  const counts = countsOf(options, random)
  return {
    shardSize: Math.floor(sum(counts.map(sum)) / workers),
    counts,
    pieces: piecesOf(counts, classCounts, random),
  }
}

/** Decides how many images of each class each worker gets, as counts[worker][class]. */
function countsOf(
  {
    classCounts,
    workers,
    scheme,
    alpha,
    seed,
    classesPerWorker = 2,
    sizeAlpha = 0,
    variesTinyShards,
    balancesGroups = false,
    records = 'images',
  }: PartitionOptions,
  random: RandomSource,
) {
  if (scheme === 'classes') return fixedClasses(classCounts, workers, classesPerWorker, random)
  if (scheme === 'dirichlet-uneven')
    return unevenDirichlet(classCounts, workers, alpha, random, records)
  const total = sum(classCounts)
  const labels = new Uint16Array(total)
  let filled = 0
  classCounts.forEach((count, label) => {
    labels.fill(label, filled, filled + count)
    filled += count
  })
  shuffle(labels, random)
  const groupSizes = listGroupSizes(workers, { balancesGroups })
  const sequence =
    scheme === 'iid'
      ? runsOf(labels)
      : dirichletSequence(labels, classCounts.length, groupSizes, alpha, random, records)
  return cut(
    sequence,
    classCounts.length,
    shardSizes(Math.floor(total / workers), workers, sizeAlpha, seed, variesTinyShards),
  )
}

interface Run {
  class: number
  count: number
}

function runsOf(labels: Uint16Array): Run[] {
  return Array.from(labels, (label) => ({ class: label, count: 1 }))
}

/**
 * The published procedure fills groups of ten. Of 11 workers, the last is then alone in its group,
 * and gets an IID shard at any alpha. Balanced, the groups have 6 and 5 workers.
 */
function listGroupSizes(workers: number, options: { balancesGroups: boolean }): number[] {
  const groupCount = Math.ceil(workers / GROUP_SIZE)
  return Array.from({ length: groupCount }, (_, group) =>
    options.balancesGroups
      ? Math.ceil((workers - group) / groupCount)
      : Math.min(GROUP_SIZE, workers - group * GROUP_SIZE),
  )
}

/** Whether `balancesGroups` changes the shards of so many workers. */
export function hasUnequalGroups(partition: string, workers: number): boolean {
  const lastGroupSize = workers % GROUP_SIZE
  const isLastGroupSmall = lastGroupSize > 0 && lastGroupSize < GROUP_SIZE - 1
  return partition === 'dirichlet' && workers > GROUP_SIZE && isLastGroupSmall
}

function dirichletSequence(
  labels: Uint16Array,
  classes: number,
  groupSizes: number[],
  alpha: number,
  random: RandomSource,
  records: string,
): Run[] {
  const workers = sum(groupSizes)
  const sequence: Run[] = []
  let dealt = 0
  for (const [group, groupWorkers] of groupSizes.entries()) {
    const isLastGroup = group === groupSizes.length - 1
    const end = isLastGroup
      ? labels.length
      : dealt + Math.floor((labels.length * groupWorkers) / workers)
    const counts = new Array<number>(classes).fill(0)
    for (let i = dealt; i < end; i++) counts[labels[i]]++
    dealt = end
    for (const chunk of dirichletGroup(counts, groupWorkers, alpha, random, records))
      chunk.forEach((count, label) => {
        if (count > 0) sequence.push({ class: label, count })
      })
  }
  return sequence
}

/** Returns chunk[worker][class] for one group. */
function dirichletGroup(
  counts: number[],
  workers: number,
  alpha: number,
  random: RandomSource,
  records: string,
): number[][] {
  const size = sum(counts)
  const draw = gamma(random, alpha)
  for (let attempt = 0; attempt < MAX_TRIES; attempt++) {
    const chunks = Array.from({ length: workers }, () => new Array<number>(counts.length).fill(0))
    const held = new Array<number>(workers).fill(0)
    for (let label = 0; label < counts.length; label++) {
      const proportions = openProportions(draw, held, size / workers)
      let share = 0
      let cut = 0
      for (let worker = 0; worker < workers; worker++) {
        share += proportions[worker]
        const next =
          worker === workers - 1
            ? counts[label]
            : Math.min(counts[label], Math.floor(share * counts[label]))
        chunks[worker][label] = next - cut
        held[worker] += next - cut
        cut = next
      }
    }
    if (Math.min(...held) >= Math.floor((0.5 * size) / workers)) return chunks
  }
  throw new LabError(
    'partition',
    `alpha: got ${alpha} with ${workers} workers and ${size} ${records} of ${counts.length} classes; no split left every worker at least half a share. Raise alpha, or use fewer workers or more ${records}`,
  )
}

/**
 * Draws Dirichlet proportions for the workers that are not full. If all the weight falls on full
 * workers, it draws again.
 */
function openProportions(draw: () => number, held: number[], capacity: number): number[] {
  // If all workers are full, there are no images left to divide.
  if (held.every((count) => count >= capacity)) return held.map(() => 0)
  for (;;) {
    const weights = held.map((count) => {
      const weight = draw()
      return count < capacity ? weight : 0
    })
    const total = sum(weights)
    if (total > 0) return weights.map((weight) => weight / total)
  }
}

/** Fewest images in a shard of uneven size, unless that is more than half of the mean. */
const MIN_SHARD_SIZE = 10

/**
 * Divides the images of equal shards unevenly: proportions ~ Dirichlet(alpha), with a few images
 * for everybody.
 */
function shardSizes(
  shardSize: number,
  workers: number,
  alpha: number,
  seed: number,
  variesTinyShards = true,
): number[] {
  if (alpha === 0) return new Array<number>(workers).fill(shardSize)
  const draw = gamma(randomStream(seed, 'sizes'), alpha)
  const weights = drawn(draw, workers)
  const fewest = Math.min(
    MIN_SHARD_SIZE,
    variesTinyShards ? Math.max(1, Math.floor(shardSize / 2)) : shardSize,
  )
  const rest = (shardSize - fewest) * workers
  const total = sum(weights)
  let share = 0
  let dealt = 0
  return weights.map((weight, worker) => {
    share += weight
    const next = worker === workers - 1 ? rest : Math.floor((share / total) * rest)
    const size = fewest + next - dealt
    dealt = next
    return size
  })
}

/**
 * Draws the weights of a Dirichlet distribution. With a small alpha, all of them may be too small
 * for a number; then it draws again.
 */
function drawn(draw: () => number, count: number): number[] {
  for (;;) {
    const weights = Array.from({ length: count }, draw)
    if (sum(weights) > 0) return weights
  }
}

/** Cuts a sequence of images into shards of these sizes. */
function cut(sequence: Run[], classes: number, sizes: number[]): number[][] {
  const counts = sizes.map(() => new Array<number>(classes).fill(0))
  let worker = 0
  let room = sizes[0]
  for (const run of sequence) {
    let left = run.count
    while (left > 0 && worker < sizes.length) {
      const count = Math.min(left, room)
      counts[worker][run.class] += count
      left -= count
      room -= count
      if (room === 0) {
        worker++
        room = sizes[worker]
      }
    }
  }
  return counts
}

/**
 * Gives every worker exactly this many classes (Li et al. 2022; in McMahan et al. 2017, about this
 * many). The classes are dealt like cards, and each is divided evenly among those that got it. If
 * there are more classes than cards, some belong to nobody.
 */
function fixedClasses(
  classCounts: number[],
  workers: number,
  classesPerWorker: number,
  random: RandomSource,
): number[][] {
  const existing = [...classCounts.keys()].filter((label) => classCounts[label] > 0)
  const each = Math.min(classesPerWorker, existing.length)
  const [order, players] = [shuffle(existing, random), shuffle([...Array(workers).keys()], random)]
  const cards = workers * each
  const owners = new Map(order.map((label) => [label, [] as number[]]))
  // Cards of one class follow each other, and there are at most as many as workers, so nobody gets
  // a class twice.
  for (let card = 0; card < cards; card++)
    owners
      .get(order[Math.floor((card * order.length) / Math.max(cards, order.length))])
      ?.push(players[card % workers])
  const counts = Array.from({ length: workers }, () => classCounts.map(() => 0))
  for (const [label, own] of owners)
    own.forEach((worker, i) => {
      counts[worker][label] =
        Math.floor(((i + 1) * classCounts[label]) / own.length) -
        Math.floor((i * classCounts[label]) / own.length)
    })
  return counts
}

/**
 * Deals each class on its own, by a Dirichlet draw over all workers, as Yurochkin et al. 2019 do.
 * Shards are not equally large.
 */
function unevenDirichlet(
  classCounts: number[],
  workers: number,
  alpha: number,
  random: RandomSource,
  records: string,
): number[][] {
  const draw = gamma(random, alpha)
  const fewest = Math.min(MIN_SHARD_SIZE, Math.floor(sum(classCounts) / workers / 2))
  const tries = Math.min(MAX_TRIES, MAX_DRAWS / (workers * classCounts.length))
  for (let attempt = 0; attempt < tries; attempt++) {
    const counts = Array.from({ length: workers }, () => classCounts.map(() => 0))
    classCounts.forEach((count, label) => {
      const weights = drawn(draw, workers)
      const total = sum(weights)
      let share = 0
      let dealt = 0
      for (let worker = 0; worker < workers; worker++) {
        share += weights[worker]
        const next =
          worker === workers - 1 ? count : Math.min(count, Math.floor((share / total) * count))
        counts[worker][label] = next - dealt
        dealt = next
      }
    })
    if (counts.every((row) => sum(row) >= fewest)) return counts
  }
  throw new LabError(
    'partition',
    `alpha: got ${alpha} with ${workers} workers; no split left every worker at least ${fewest} ${records}. Raise alpha, or use fewer workers or more ${records}`,
  )
}

/**
 * Says which images of each class these are: parts of the class's list, one after the other, from a
 * seeded start.
 */
function piecesOf(counts: number[][], classCounts: number[], random: RandomSource): Piece[][] {
  const rotation = classCounts.map((count) => (count > 0 ? random.integer(count) : 0))
  const taken = classCounts.map(() => 0)
  return counts.map((row) =>
    row.flatMap((count, label) => {
      const start = (rotation[label] + taken[label]) % (classCounts[label] || 1)
      taken[label] += count
      const beforeEnd = Math.min(count, classCounts[label] - start)
      return [
        { class: label, start, count: beforeEnd },
        { class: label, start: 0, count: count - beforeEnd },
      ].filter((piece) => piece.count > 0)
    }),
  )
}

/** What decides how many images workers have. */
export interface Division {
  dataset: string
  partition: string
  sizeAlpha: number
}

/** Whether version 4 draws shards of other sizes. */
export const hasSmallUnevenShards = (
  { partition, sizeAlpha }: Pick<Division, 'partition' | 'sizeAlpha'>,
  meanSize: number,
): boolean =>
  ['iid', 'dirichlet'].includes(partition) && sizeAlpha > 0 && meanSize < 2 * MIN_SHARD_SIZE

/**
 * The effective number of classes of a shard: the exponential of its labels' entropy. It is k for k
 * classes with equal counts.
 */
export function effectiveClasses(counts: readonly number[]): number {
  const total = sum(counts)
  return total && exp(sum(counts.map((count) => count && (count / total) * ln(total / count))))
}

/** The labels that each make up at least a twentieth of a shard, the most frequent first. */
export function findMainClasses(counts: readonly number[]): number[] {
  const minCount = Math.max(1, sum(counts) / 20)
  return [...counts.keys()]
    .filter((label) => counts[label] >= minCount)
    .sort((a, b) => counts[b] - counts[a])
}
