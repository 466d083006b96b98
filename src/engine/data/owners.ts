/*
 * The natural partition of a data set by its owners: the people, such as writers, to whom its
 * examples belong.
 */

import { LabError } from '../base/errors.ts'
import { randomStream, shuffle } from '../base/random.ts'
import type { Partition } from './partition.ts'

/** Marks examples that no worker may have, such as held-out ones. */
export const NO_OWNER = 0xffff_ffff

/**
 * Partitions examples by their owners, as LEAF (Caldas et al. 2018) gives each client the images of
 * a writer. The seed decides which owners are used, and no owner is split. Workers get the same
 * number of owners, give or take one, so their shards differ in size.
 * @param ownersByClass the owner of each example, as `ownersByClass[class][position]`
 * @param targetExampleCount no more owners are taken once they have this many examples; default: all
 * @param exampleNoun the plural noun for the examples in messages
 * @throws LabError `partition` if there are fewer owners than workers
 */
export function partitionByOwner(
  ownersByClass: readonly Uint32Array[],
  {
    workers,
    seed,
    targetExampleCount = Number.POSITIVE_INFINITY,
    exampleNoun = 'images',
  }: { workers: number; seed: number; targetExampleCount?: number; exampleNoun?: string },
): Partition {
  const countByOwner = new Map<number, number>()
  for (const classOwners of ownersByClass)
    for (const owner of classOwners)
      if (owner !== NO_OWNER) countByOwner.set(owner, (countByOwner.get(owner) ?? 0) + 1)
  const owners = [...countByOwner.keys()].sort((a, b) => a - b)
  const workerByOwner = new Map<number, number>()
  let exampleCount = 0
  for (const owner of shuffle(owners, randomStream(seed, 'owners'))) {
    if (exampleCount >= targetExampleCount) break
    exampleCount += countByOwner.get(owner) ?? 0
    workerByOwner.set(owner, workerByOwner.size % workers)
  }
  if (workerByOwner.size < workers)
    throw new LabError(
      'partition',
      `workers: got ${workers}, but the ${exampleCount} ${exampleNoun} belong to ${workerByOwner.size} owners, and each worker needs one; take at most ${workerByOwner.size} workers, or more ${exampleNoun}`,
    )
  const counts = Array.from({ length: workers }, () => ownersByClass.map(() => 0))
  const pieces: Partition['pieces'] = counts.map(() => [])
  // Each run of consecutive examples that go to the same worker becomes one piece.
  for (const [label, classOwners] of ownersByClass.entries())
    for (let start = 0, end = 0; start < classOwners.length; start = end) {
      const worker = workerByOwner.get(classOwners[start])
      while (end < classOwners.length && workerByOwner.get(classOwners[end]) === worker) end++
      if (worker === undefined) continue
      counts[worker][label] += end - start
      pieces[worker].push({ class: label, start, count: end - start })
    }
  return { shardSize: Math.floor(exampleCount / workers), counts, pieces, isByOwner: true }
}

/** Returns the position of each example after a stable sort by owner (a counting sort). */
export function computeOwnerSortPositions(owners: Uint32Array): Uint32Array {
  const countByOwner: number[] = []
  for (const owner of owners) countByOwner[owner] = (countByOwner[owner] ?? 0) + 1
  const nextPosition: number[] = []
  let start = 0
  for (const [owner, count = 0] of countByOwner.entries()) {
    nextPosition[owner] = start
    start += count
  }
  return owners.map((owner) => nextPosition[owner]++)
}
