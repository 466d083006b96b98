/*
 * Splits a worker's own examples into a training and a test set, stratified by class unless the
 * run has differential privacy. A "position" is an index into the worker's examples.
 */

import {
  countExamplesByClass,
  countImageBytes,
  type Examples,
  getDataNouns,
  getModality,
  type InputSettings,
  LabError,
  MIN_EXAMPLES,
  type RunConfig,
  randomStream,
  resolveRawDataFormat,
  selectExamples,
  shuffle,
  sum,
  USER_DATA_TEST_SHARE,
  usesPublicSize,
} from '../../../engine/index.ts'
import { findFirstCopies } from './duplicates.ts'

/**
 * The largest share of a validation set. It is below a half, so that the only example of a class
 * stays in the training set.
 */
const MAX_HELD_OUT_SHARE = 0.49

type SplitSettings = InputSettings &
  Pick<
    RunConfig,
    | 'seed'
    | 'testImages'
    | 'workers'
    | 'testSplit'
    | 'heldOutImages'
    | 'trainImages'
    | 'privacy'
    | 'earlierTrainer'
  >

/**
 * Returns the positions of a worker's held-out examples: a share of each class. Duplicates of an
 * example stay on the same side. With differential privacy, the choice ignores the examples, because
 * one of them must not decide which others are trained on.
 */
export function chooseHeldOutPositions(
  examples: Examples,
  config: SplitSettings,
  rank: number,
  targetShare = USER_DATA_TEST_SHARE,
): Set<number> {
  const { classNames, layout } = resolveRawDataFormat(config)
  const { labels, isTest } = examples
  // The user's files already say which examples are for testing.
  if (isTest) return new Set([...isTest.keys()].filter((position) => isTest[position]))
  const { length: exampleCount } = labels
  const maxHeldOutCount = getModality(config).userData.settings.includes('testImages')
    ? config.testImages / config.workers
    : exampleCount
  const share = Math.min(targetShare, maxHeldOutCount / exampleCount)
  // Only tables have a `layout`. The held-out rows of a table do not depend on the rank, so that
  // its owner can compare models from different runs on them.
  const shuffledPositions = shuffle(
    [...labels.keys()],
    randomStream(config.seed, 'set aside', layout ? 0 : rank),
  )
  if (usesPublicSize(config))
    return new Set(shuffledPositions.slice(0, Math.max(1, Math.round(exampleCount * share))))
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
 * Splits a worker's own examples into a shard to train on and a test set, which is a fifth of each
 * class. For text, the test sets of all workers have at most `testImages` passages together,
 * because a long text would take longer to evaluate than to learn. With `heldOutImages`, the test
 * set is not used, and a validation set is taken from the rest. `images` holds the bytes of any
 * kind of example.
 * @throws LabError `dataset` if there are no examples, too few, or some of unknown classes
 */
export function splitExamples(
  examples: Examples | undefined,
  config: SplitSettings,
  rank: number,
): { shard: Examples; test: Examples } {
  const { images, labels } = examples ?? { images: new Uint8Array(), labels: new Uint8Array() }
  const { classNames, imageShape, kind, layout } = resolveRawDataFormat(config)
  if (kind === 'rows' && !layout)
    throw new LabError('dataset', 'table: the workers have not agreed on their columns yet')
  const classCount = classNames.length
  const bytesPerExample = countImageBytes(imageShape)
  const examplesNoun = getDataNouns(config.dataset).examples
  const { length: exampleCount } = labels
  if (exampleCount < MIN_EXAMPLES)
    throw new LabError(
      'dataset',
      `there are ${exampleCount || 'no'} ${examplesNoun} to learn from; each worker needs at least ${MIN_EXAMPLES} of its own`,
    )
  const unknownLabel = labels.find((label) => label >= classCount)
  if (unknownLabel !== undefined)
    throw new LabError(
      'dataset',
      `there are ${examplesNoun} of class ${unknownLabel}; allowed: 0 to ${classCount - 1}`,
    )
  if (images.length !== exampleCount * bytesPerExample)
    throw new LabError(
      'dataset',
      `there are ${images.length} bytes for ${exampleCount} ${examplesNoun}; expected ${bytesPerExample} for each`,
    )
  if (examples?.isTest && !examples.isTest.includes(1))
    throw new LabError(
      'dataset',
      `there are no ${examplesNoun} to test on, because the model has learned from all ${exampleCount}; add some new ones`,
    )

  const splitOff = (source: Examples, share?: number) => {
    const heldOutPositions = chooseHeldOutPositions(source, config, rank, share)
    const positions = [...source.labels.keys()]
    const trainPositions = positions.filter((position) => !heldOutPositions.has(position))
    const testPositions = positions.filter((position) => heldOutPositions.has(position))
    return {
      shard: selectExamples(source, trainPositions),
      test: selectExamples(source, testPositions),
    }
  }
  const testSplit = splitOff({ ...examples, images, labels })
  return config.heldOutImages > 0
    ? splitOff(
        testSplit.shard,
        Math.min(MAX_HELD_OUT_SHARE, config.heldOutImages / config.trainImages),
      )
    : testSplit
}
