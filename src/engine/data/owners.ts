import { LabError } from '../base/errors.ts'
import { randomStream, shuffle } from '../base/random.ts'
import type { Partition } from './partition.ts'

/** Stands for the owner of images that no worker may have. */
export const NOBODY = 0xffff_ffff

/**
 * Divides images by their owners, as LEAF (Caldas et al. 2018) gives each client the images of a
 * writer: whose images are used at all is drawn from the seed, and nobody's are split. The numbers
 * of owners differ by one at most; how many images a worker gets depends on whose they are.
 * @param ownersOf the owner of each image, as `ownersOf[class][position]`
 * @param enough no more owners are taken once they have so many images; default: all
 * @param records what to call the images in messages
 * @throws LabError `partition` if there are fewer owners than workers
 */
export function partitionByOwner(
  ownersOf: readonly Uint32Array[],
  {
    workers,
    seed,
    enough = Number.POSITIVE_INFINITY,
    records = 'images',
  }: { workers: number; seed: number; enough?: number; records?: string },
): Partition {
  const imagesOf = new Map<number, number>()
  for (const own of ownersOf)
    for (const owner of own)
      if (owner !== NOBODY) imagesOf.set(owner, (imagesOf.get(owner) ?? 0) + 1)
  const owners = [...imagesOf.keys()].sort((a, b) => a - b)
  const workerOf = new Map<number, number>()
  let images = 0
  for (const owner of shuffle(owners, randomStream(seed, 'owners'))) {
    if (images >= enough) break
    images += imagesOf.get(owner) ?? 0
    workerOf.set(owner, workerOf.size % workers)
  }
  if (workerOf.size < workers)
    throw new LabError(
      'partition',
      `workers: got ${workers}, but the ${images} ${records} belong to ${workerOf.size} owners, and each worker needs one; take at most ${workerOf.size} workers, or more ${records}`,
    )
  const counts = Array.from({ length: workers }, () => ownersOf.map(() => 0))
  const pieces: Partition['pieces'] = counts.map(() => [])
  for (const [label, own] of ownersOf.entries())
    for (let start = 0, end = 0; start < own.length; start = end) {
      const worker = workerOf.get(own[start])
      while (end < own.length && workerOf.get(own[end]) === worker) end++
      if (worker === undefined) continue
      counts[worker][label] += end - start
      pieces[worker].push({ class: label, start, count: end - start })
    }
  return { shardSize: Math.floor(images / workers), counts, pieces, isByOwner: true }
}

/**
 * Returns the place of each image when images are sorted by owner, and otherwise stay in their
 * order.
 */
export function placesByOwner(owners: Uint32Array): Uint32Array {
  const next: number[] = []
  for (const owner of owners) next[owner] = (next[owner] ?? 0) + 1
  let start = 0
  for (const [owner, count = 0] of next.entries()) {
    next[owner] = start
    start += count
  }
  return owners.map((owner) => next[owner]++)
}
