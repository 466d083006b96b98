/*
 * Every round waits for its slowest worker, so a straggler gets a smaller batch. Its mean gradient
 * counts like any other, because its classes would otherwise be underrepresented. The setting
 * `batchSizes` is `equal`, `by-speed` until a room has decided, or a list such as `36,36,12`.
 */

import { z } from 'zod'

/**
 * A worker is a straggler if a step takes this many times the median. Equal devices differ by less.
 */
const STRAGGLER_FACTOR = 1.8
/** A straggler keeps this share of the batch and this many examples, or its gradient is too noisy. */
const MIN_BATCH_SHARE = 1 / 3
const MIN_BATCH_SIZE = 4

type BatchSettings = { batchSize: number; batchSizes: string }

export const batchSizesSchema = z
  .string()
  .max(1_000)
  .refine((text) => /^(equal|by-speed|[1-9]\d*(, ?[1-9]\d*)*)$/.test(text), {
    error: 'allowed: equal, by-speed, or a positive integer for each worker, such as 64,64,16',
  })
  .default('equal')

/** Returns the batch size of each worker, or an empty array if `batchSizes` is not a list. */
export const parseBatchSizeList = ({ batchSizes }: BatchSettings): number[] =>
  /^\d/.test(batchSizes) ? batchSizes.split(',').map(Number) : []

/** Returns a worker's batch size. One that joins later is not in the list, and gets `batchSize`. */
export const getWorkerBatchSize = (run: BatchSettings, worker: number): number =>
  parseBatchSizeList(run)[worker] ?? run.batchSize

/**
 * Replaces a measured list by `by-speed`, because the next run may have other devices. A list that
 * the user has typed is kept.
 */
export const resetMeasuredBatchSizes = <
  Run extends { batchSizes: string; batchSizesMeasured: boolean },
>(
  run: Run,
): Run =>
  run.batchSizesMeasured ? { ...run, batchSizes: 'by-speed', batchSizesMeasured: false } : run

export interface MeasuredWorker {
  /**
   * An id that is equal for workers that may share a computer. They slow down each other's
   * measurement, so they all count as the fastest of them.
   */
  computer: string
  stepMs: number
}

/**
 * Returns a list for `batchSizes` that shrinks the stragglers' batches, or null if there are no
 * stragglers.
 */
export function chooseBatchSizesBySpeed(
  batchSize: number,
  workers: readonly MeasuredWorker[],
): string | null {
  const stepTimesMs = workers.map((worker) =>
    Math.min(
      ...workers.filter(({ computer }) => computer === worker.computer).map(({ stepMs }) => stepMs),
    ),
  )
  const medianMs = stepTimesMs.toSorted((a, b) => a - b)[Math.floor((stepTimesMs.length - 1) / 2)]
  const minBatchSize = Math.min(
    batchSize,
    Math.max(MIN_BATCH_SIZE, Math.floor(batchSize * MIN_BATCH_SHARE)),
  )
  const sizes = stepTimesMs.map((ms) =>
    ms < STRAGGLER_FACTOR * medianMs
      ? batchSize
      : Math.max(minBatchSize, Math.floor((batchSize * medianMs) / ms)),
  )
  return sizes.some((size) => size < batchSize) ? sizes.join(',') : null
}
