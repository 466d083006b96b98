/* Chooses smaller batches for stragglers, so that a round does not wait for its slowest worker. */

/**
 * A worker is a straggler if a step takes this many times the median. Equal devices differ by less.
 */
const STRAGGLER_FACTOR = 1.8
/** A straggler keeps this share of the batch and this many examples, or its gradient is too noisy. */
const MIN_BATCH_SHARE = 1 / 3
const MIN_BATCH_SIZE = 4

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
