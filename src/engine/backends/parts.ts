import type { Batch } from '../data/stored-images.ts'
import type { Model } from '../models/types.ts'
import { countOf } from './plans.ts'

/** Consecutive images of a batch. */
export interface BatchPart {
  /** position of the first one in the batch */
  first: number
  count: number
}

/**
 * Number of images whose gradient is computed at once. Every batch is computed in such parts, and
 * their gradients are added in order, so the sum is bitwise equal with any number of threads.
 * Smaller parts are less efficient, and larger ones do not fit into a core's cache.
 */
const LEARNED_TOGETHER = 8
/**
 * Some models have a dense layer so large that reading its weights and writing their gradient takes
 * longer than computing with them. That happens once for each part, so their parts are larger. (The
 * same number is in simd/assembly/conv.ts.)
 */
const MANY_WEIGHTS = 2 ** 20
const LEARNED_WITH_MANY = 32
/**
 * Every part has a gradient as long as the model, which another thread must send back. So very
 * large batches have larger parts, not more of them.
 */
const MAX_PARTS = 16
/**
 * Large batches have several parts, which cores can compute at the same time. With parts of 50
 * images, a model tests much worse than it trains.
 */
const MAX_NORMALIZED = 128
/**
 * Number of images that are evaluated at once. A plan always computes this many, so with a larger
 * number, small test sets would waste time.
 */
export const EVALUATED_TOGETHER = 16

/** Fewer images have no reliable statistics. */
const MIN_NORMALIZED = 16

/**
 * Returns the number of images of a batch over which batch normalization computes its statistics in
 * training. All parts have the same size.
 */
export function normalizedTogether({ normalizes }: Model, count: number): number {
  const size = normalizes === 'parts' ? divisorUpTo(count, MAX_NORMALIZED) : count
  return size < MIN_NORMALIZED ? count : size
}

/**
 * Divides a batch into parts of nearly the same size. Batch normalization decides the size itself,
 * unless its statistics are frozen.
 */
export function learnedParts(model: Model, count: number, isFrozen = false): BatchPart[] {
  const together = model.parameters.some(({ size }) => size > MANY_WEIGHTS)
    ? LEARNED_WITH_MANY
    : LEARNED_TOGETHER
  const parts =
    model.normalizes && !isFrozen
      ? count / normalizedTogether(model, count)
      : Math.min(MAX_PARTS, Math.ceil(count / together))
  const firstOf = (part: number) => Math.floor((count * part) / parts)
  return Array.from({ length: parts }, (_, i) => ({
    first: firstOf(i),
    count: firstOf(i + 1) - firstOf(i),
  }))
}

export function evaluatedParts(count: number, together = EVALUATED_TOGETHER): BatchPart[] {
  return Array.from({ length: Math.ceil(count / together) }, (_, i) => {
    const first = i * together
    return { first, count: Math.min(together, count - first) }
  })
}

/** Returns a part of a batch as views, not copies. */
export function partOf(model: Model, batch: Batch, { first, count }: BatchPart): Batch {
  const { images, labels, targets, seeds, mode } = batch
  const all = countOf(model, batch)
  const of = <T extends Float32Array | Uint32Array | Uint8Array | Int8Array>(values: T) => {
    const each = values.length / all
    return values.subarray(first * each, (first + count) * each) as T
  }
  return {
    labels: of(labels),
    ...(targets && { targets: of(targets) }),
    ...(mode && { mode }),
    ...(seeds && { seeds: of(seeds) }),
    images:
      images instanceof Float32Array
        ? of(images)
        : { ...images, bytes: of(images.bytes), crops: of(images.crops) },
  }
}

/**
 * Returns the largest divisor of `count` that is at most `most` and a multiple of `multiple`, or
 * `multiple` if there is none.
 */
export function divisorUpTo(count: number, most: number, multiple = 1): number {
  for (let divisor = most - (most % multiple); divisor > multiple; divisor -= multiple)
    if (count % divisor === 0) return divisor
  return multiple
}
