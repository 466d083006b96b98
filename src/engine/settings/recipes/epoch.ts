import { USER_DATA_TEST_SHARE } from '../../data/shard.ts'

/** The smallest value that the setting `trainImages` allows. */
const MIN_EPOCH_EXAMPLES = 10
/** The largest `trainImages` that is suggested. The user may choose more. */
const MAX_EPOCH_EXAMPLES = 60_000

/** Returns how many of the user's examples are left for training after the test split. */
export const countTrainingExamples = (count: number): number =>
  Math.round((1 - USER_DATA_TEST_SHARE) * count)

/**
 * Returns `trainImages` for the user's data: one pass over the training examples, and at least one
 * batch for each worker.
 * @param hasTestSet whether the files have their own test set, so that `count` needs no split
 */
export const countEpochExamples = (
  count: number,
  workers: number,
  batchSize: number,
  hasTestSet = false,
): number =>
  Math.max(
    Math.min(hasTestSet ? count : countTrainingExamples(count), MAX_EPOCH_EXAMPLES),
    workers * batchSize,
    MIN_EPOCH_EXAMPLES,
  )
