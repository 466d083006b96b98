/** The smallest value of `trainImages`, and the largest unless the user asks for more. */
const [MIN_EPOCH_EXAMPLES, MAX_EPOCH_EXAMPLES] = [10, 60_000]

/** How many of a user's examples are learned from. */
export const learnedOf = (count: number): number => Math.round((1 - SET_ASIDE) * count)

/**
 * An epoch is one pass over what there is to learn from, and at least one batch for each worker.
 */
export const epochOf = (
  count: number,
  workers: number,
  batchSize: number,
  hasTestSet = false,
): number =>
  Math.max(
    Math.min(hasTestSet ? count : learnedOf(count), MAX_EPOCH_EXAMPLES),
    workers * batchSize,
    MIN_EPOCH_EXAMPLES,
  )

/** Share of the examples of each class that is only used to evaluate. */
export const SET_ASIDE = 1 / 5
