/*
 * Gives the rows of a sweep one test set. A run's default sample of the test set grows with its
 * length, and a run that stops at a target is tested on held-out examples.
 */

import type { RunConfig } from '../../../engine/index.ts'
import { type Draft, toDraft } from '../../../library/index.ts'

const describeTestSet = ({ heldOutImages, trainImages, testImages }: RunConfig) =>
  heldOutImages > 0
    ? `the last ${heldOutImages} of ${trainImages} training examples`
    : `${testImages} test examples`

const listTestSets = (runs: readonly RunConfig[]) => [...new Set(runs.map(describeTestSet))]

/** Returns the runs of each data set that are not all tested on the same examples. */
const groupUnequallyTested = (runs: readonly RunConfig[]) =>
  [...Map.groupBy(runs, ({ dataset }) => dataset)].filter(
    ([, group]) => listTestSets(group).length > 1,
  )

/** Returns the settings of the largest test set, for each data set whose runs have several. */
export const chooseCommonTestSets = (runs: readonly RunConfig[]): Map<string, Draft> =>
  new Map(
    groupUnequallyTested(runs).map(([dataset, group]) => {
      const [{ heldOutImages, testImages, interimTestImages, ownModelTests, splitLocalTests }] =
        group.toSorted((a, b) => b.heldOutImages - a.heldOutImages || b.testImages - a.testImages)
      return [
        dataset,
        toDraft({ heldOutImages, testImages, interimTestImages, ownModelTests, splitLocalTests }),
      ]
    }),
  )

/** Returns notes on the differences that are left, because the file names them. */
export const describeUnequalTestSets = (runs: readonly RunConfig[]): string[] =>
  groupUnequallyTested(runs).map(
    ([, group]) =>
      `The file gives its rows different test sets, so their results cannot be compared exactly: ${listTestSets(group).join('; ')}.`,
  )
