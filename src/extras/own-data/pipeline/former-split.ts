/*
 * The split of releases up to 0.6.0, which drew test examples by their positions. It is needed to
 * continue their checkpoints, and to find the test examples of their models. A "position" is an
 * index into a worker's examples.
 */

import {
  countExamplesByClass,
  type Examples,
  hasDpOnOwnData,
  MIN_EXAMPLES,
  type RunConfig,
  randomStream,
  resolveRawDataFormat,
  shuffle,
  sum,
} from '../../../engine/index.ts'
import { findFirstCopies } from './duplicates.ts'

/** With differential privacy, release 0.6.0 ignored labels and duplicates. Earlier ones did not. */
export const ignoredContent = (config: RunConfig): boolean =>
  hasDpOnOwnData(config) && config.earlierTrainer !== true

/** Returns the positions of a share of each class. Duplicates stay on the same side. */
export function chooseFormerPositions(
  examples: Examples,
  config: RunConfig,
  rank: number,
  share: number,
): Set<number> {
  const { classNames, layout } = resolveRawDataFormat(config)
  const { labels } = examples
  // Only tables have a `layout`. The held-out rows of a table do not depend on the rank, so that
  // its owner can compare models from different runs on them.
  const shuffledPositions = shuffle(
    [...labels.keys()],
    randomStream(config.seed, 'set aside', layout ? 0 : rank),
  )
  if (ignoredContent(config))
    return new Set(shuffledPositions.slice(0, Math.max(1, Math.round(labels.length * share))))
  const classCounts = countExamplesByClass(labels, classNames.length)
  const quotas = classCounts.map((count) => Math.round(count * share))
  // With only one or two examples of every class, all quotas round to 0. The largest class then
  // gives one.
  if (!quotas.some((count) => count > 0)) quotas[classCounts.indexOf(Math.max(...classCounts))] = 1
  const firstCopyPositions =
    config.testSplit === 'ungrouped' ? null : findFirstCopies(examples, layout)
  const groupedPositions = firstCopyPositions
    ? takeDuplicateGroups(shuffledPositions, labels, firstCopyPositions, [...quotas], classCounts)
    : []
  // If whole groups of duplicates cannot fill half of the quotas, duplicates are split after all.
  return new Set(
    2 * groupedPositions.length >= sum(quotas)
      ? groupedPositions
      : shuffledPositions.filter((position) => quotas[labels[position]]-- > 0),
  )
}

/**
 * Takes whole groups of duplicates until the quota of each class is filled, but never all of a
 * class.
 * @param firstCopyPositions for each example, the position of the first one that equals it, which
 * stands for the group
 * @param quotas the number of examples still to take from each class; changed in place
 */
function takeDuplicateGroups(
  shuffledPositions: readonly number[],
  labels: Uint8Array,
  firstCopyPositions: Int32Array,
  quotas: number[],
  remainingCounts: number[],
): number[] {
  const groupSizes = new Uint32Array(shuffledPositions.length)
  const isTaken = new Uint8Array(shuffledPositions.length)
  // A group may exceed the quota only by this much, or it would make up most of the test set.
  const maxExcess = quotas.map((count) => Math.max(count, MIN_EXAMPLES))
  for (const firstCopy of firstCopyPositions) groupSizes[firstCopy]++
  for (const position of shuffledPositions) {
    const [label, size] = [labels[position], groupSizes[position]]
    if (
      size === 0 ||
      quotas[label] <= 0 ||
      size > quotas[label] + maxExcess[label] ||
      2 * size > remainingCounts[label]
    )
      continue
    isTaken[position] = 1
    quotas[label] -= size
    remainingCounts[label] -= size
  }
  return shuffledPositions.filter((position) => isTaken[firstCopyPositions[position]])
}

/**
 * Moves all duplicates of an example to one of the workers that have one, unless that leaves some
 * worker with too few examples.
 */
export function gatherDuplicates(
  shardPositions: number[][],
  firstCopyPositions: Int32Array,
): number[][] {
  const rankByFirstCopy = new Int32Array(firstCopyPositions.length).fill(-1)
  const gatheredPositions = shardPositions.map((): number[] => [])
  for (const [rank, positionList] of shardPositions.entries())
    for (const position of positionList) {
      const firstCopy = firstCopyPositions[position]
      // The priority rotates with the example, because otherwise the first worker would get nearly
      // all duplicates.
      const getPriority = (worker: number) => (worker + firstCopy) % shardPositions.length
      if (
        rankByFirstCopy[firstCopy] < 0 ||
        getPriority(rank) < getPriority(rankByFirstCopy[firstCopy])
      )
        rankByFirstCopy[firstCopy] = rank
    }
  for (const positionList of shardPositions)
    for (const position of positionList)
      gatheredPositions[rankByFirstCopy[firstCopyPositions[position]]].push(position)
  return gatheredPositions.every(({ length }) => length >= MIN_EXAMPLES)
    ? gatheredPositions
    : shardPositions
}
