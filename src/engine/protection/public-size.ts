/*
 * DP-SGD treats the size of a data set as public: epsilon follows from it. The exact size would
 * tell whether one more example is there, so a worker with own data only uses a rounded one.
 */

import { USER_DATA_TEST_SHARE } from '../data/shard.ts'

/** Rounds a count down to three binary digits: 8, 10, 12, 14, 16, 20, 24, 28, 32, 40 and so on. */
export function roundDownCount(count: number): number {
  const droppedBits = Math.max(0, 32 - Math.clz32(count) - 3)
  return (count >>> droppedBits) << droppedBits
}

/** Returns how many of a worker's own examples one pass of DP-SGD takes, after the test split. */
export const countPublicTrainingExamples = (count: number): number =>
  Math.floor((1 - USER_DATA_TEST_SHARE) * roundDownCount(count))
