/*
 * Every round waits for its slowest worker, so a straggler gets a smaller batch. Its mean gradient
 * counts like any other, because its classes would otherwise be underrepresented. The setting
 * `batchSizes` is `equal`, `by-speed` until a room has decided, or a list such as `36,36,12`.
 */

import { z } from 'zod'

/** Measurements of equal devices differ by less. */
const CLEARLY_SLOWER = 1.8
/** Smaller batches are too noisy. */
const MIN = { share: 1 / 3, examples: 4 }

type Batched = { batchSize: number; batchSizes: string }

export const batchSizesSchema = z
  .string()
  .max(1_000)
  .refine((text) => /^(equal|by-speed|[1-9]\d*(, ?[1-9]\d*)*)$/.test(text), {
    error: 'allowed: equal, by-speed, or a positive integer for each worker, such as 64,64,16',
  })
  .default('equal')

/** Empty unless the run has a list. */
export const listedBatchSizes = ({ batchSizes }: Batched): number[] =>
  /^\d/.test(batchSizes) ? batchSizes.split(',').map(Number) : []

/** A worker that joins later is not in the list. */
export const batchSizeOf = (run: Batched, worker: number): number =>
  listedBatchSizes(run)[worker] ?? run.batchSize

/**
 * The settings from which a room has made such a run. Its next one may have other devices. A list
 * that somebody has typed stays.
 */
export const beforeMeasuring = <Run extends { batchSizes: string; batchSizesMeasured: boolean }>(
  run: Run,
): Run =>
  run.batchSizesMeasured ? { ...run, batchSizes: 'by-speed', batchSizesMeasured: false } : run

export interface MeasuredWorker {
  /**
   * Workers that may share a computer have the same. They slow each other's measurement down, so
   * they all count as the fastest of them.
   */
  computer: string
  stepMs: number
}

/**
 * Returns the list for workers of which some are clearly slower than the median one; null if none
 * is.
 */
export function batchSizesBySpeed(
  batchSize: number,
  workers: readonly MeasuredWorker[],
): string | null {
  const times = workers.map((own) =>
    Math.min(
      ...workers.filter(({ computer }) => computer === own.computer).map(({ stepMs }) => stepMs),
    ),
  )
  const usualMs = times.toSorted((a, b) => a - b)[Math.floor((times.length - 1) / 2)]
  const smallest = Math.min(batchSize, Math.max(MIN.examples, Math.floor(batchSize * MIN.share)))
  const sizes = times.map((ms) =>
    ms < CLEARLY_SLOWER * usualMs
      ? batchSize
      : Math.max(smallest, Math.floor((batchSize * usualMs) / ms)),
  )
  return sizes.some((size) => size < batchSize) ? sizes.join(',') : null
}
