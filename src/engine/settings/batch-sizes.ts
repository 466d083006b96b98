/*
 * The batch size of each worker. The setting `batchSizes` is `equal`, a list such as `36,36,12`, or
 * `by-speed` until the room has measured its devices. The mean gradient of a smaller batch counts
 * like any other, because that worker's classes would otherwise be underrepresented.
 */

import { z } from 'zod'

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
