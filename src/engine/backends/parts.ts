/*
 * Divides a batch into *parts* of consecutive examples. The CPU computes one part at a time, and
 * helper threads take whole parts.
 */

import type { Batch } from '../data/stored-images.ts'
import type { Model } from '../models/types.ts'
import { countExamples } from './plans.ts'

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
const GRADIENT_PART_SIZE = 8
/**
 * Some models have a dense layer so large that reading its weights and writing their gradient takes
 * longer than computing with them. That happens once for each part, so their parts are larger. (The
 * same number is in simd/assembly/conv.ts.)
 */
const LARGE_LAYER_WEIGHTS = 2 ** 20
const LARGE_LAYER_PART_SIZE = 32
/**
 * Every part has a gradient as long as the model, which another thread must send back. So very
 * large batches have larger parts, not more of them.
 */
const MAX_PARTS = 16
/**
 * BatchNorm's statistics are computed over at most this many images, so that cores can share a
 * large batch. With parts of 50 images, a model tests much worse than it trains.
 */
const MAX_BATCH_NORM_PART_SIZE = 128
/**
 * Number of images that are evaluated at once. A plan always computes this many, so with a larger
 * number, small test sets would waste time.
 */
export const EVALUATION_PART_SIZE = 16

/** Statistics over fewer images than this are unreliable, so such a batch is not divided. */
const MIN_BATCH_NORM_PART_SIZE = 16

/**
 * Returns the number of images of a batch over which batch normalization computes its statistics in
 * training. All parts have the same size.
 */
export function getBatchNormPartSize({ batchNormScope }: Model, count: number): number {
  const size =
    batchNormScope === 'parts' ? findLargestDivisor(count, MAX_BATCH_NORM_PART_SIZE) : count
  return size < MIN_BATCH_NORM_PART_SIZE ? count : size
}

/**
 * Divides a batch into parts of nearly the same size. If BatchNorm computes batch statistics, each
 * part consists of the images that share them.
 */
export function splitForGradient(model: Model, count: number, isFrozen = false): BatchPart[] {
  const partSize = model.parameters.some(({ size }) => size > LARGE_LAYER_WEIGHTS)
    ? LARGE_LAYER_PART_SIZE
    : GRADIENT_PART_SIZE
  const partCount =
    model.batchNormScope && !isFrozen
      ? count / getBatchNormPartSize(model, count)
      : Math.min(MAX_PARTS, Math.ceil(count / partSize))
  const findFirstExample = (part: number) => Math.floor((count * part) / partCount)
  return Array.from({ length: partCount }, (_, i) => ({
    first: findFirstExample(i),
    count: findFirstExample(i + 1) - findFirstExample(i),
  }))
}

export function splitForEvaluation(count: number, partSize = EVALUATION_PART_SIZE): BatchPart[] {
  return Array.from({ length: Math.ceil(count / partSize) }, (_, i) => {
    const first = i * partSize
    return { first, count: Math.min(partSize, count - first) }
  })
}

/** Returns a part of a batch as views, not copies. */
export function sliceBatch(model: Model, batch: Batch, { first, count }: BatchPart): Batch {
  const { images, labels, targets, seeds, mode } = batch
  const exampleCount = countExamples(model, batch)
  const slice = <T extends Float32Array | Uint32Array | Uint8Array | Int8Array>(values: T) => {
    const valuesPerExample = values.length / exampleCount
    return values.subarray(first * valuesPerExample, (first + count) * valuesPerExample) as T
  }
  return {
    labels: slice(labels),
    ...(targets && { targets: slice(targets) }),
    ...(mode && { mode }),
    ...(seeds && { seeds: slice(seeds) }),
    images:
      images instanceof Float32Array
        ? slice(images)
        : { ...images, bytes: slice(images.bytes), crops: slice(images.crops) },
  }
}

/**
 * Returns the largest divisor of `count` that is at most `limit` and a multiple of `multiple`, or
 * `multiple` if there is none.
 */
export function findLargestDivisor(count: number, limit: number, multiple = 1): number {
  for (let divisor = limit - (limit % multiple); divisor > multiple; divisor -= multiple)
    if (count % divisor === 0) return divisor
  return multiple
}
