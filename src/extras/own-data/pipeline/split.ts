/*
 * Splits a worker's own examples into a training and a test set. The side of an example follows
 * from its content and a seed. So copies stay together, whichever workers have them, and added data
 * never moves a training example into the test set. A "position" is an index into the worker's
 * examples.
 */

import {
  countImageBytes,
  type Examples,
  findContentSplit,
  findParentOnSameData,
  getDataNouns,
  getModality,
  hasDpOnOwnData,
  hasFormerSplit,
  LabError,
  MIN_EXAMPLES,
  mixBits,
  type RunConfig,
  randomStream,
  resolveRawDataFormat,
  selectExamples,
  USER_DATA_TEST_SHARE,
} from '../../../engine/index.ts'
import { crc32 } from '../../../p2p/index.ts'
import { chooseFormerPositions } from './former-split.ts'

/** The largest share of a validation set. */
const MAX_HELD_OUT_SHARE = 0.49

/** Returns a number from 0 to 1 for each example, which follows from its content and the seed. */
export function drawByContent(
  { images, labels, contentHashes }: Examples,
  seed: number,
  purpose: 'test' | 'validation' = 'test',
): Float64Array {
  const content = contentHashes ?? images
  const size = content.length / labels.length
  const salt = randomStream(seed, 'set aside', purpose).integer(2 ** 31)
  return Float64Array.from(labels, (_, position) => {
    const hash = crc32(content.subarray(position * size, (position + 1) * size))
    return (mixBits(mixBits(hash) ^ salt) >>> 0) / 2 ** 32
  })
}

/**
 * Returns the seed by which a run splits its examples.
 * @throws LabError `dataset` if it is unknown which of them the run's first model has learned from
 */
function getSplitSeed(config: RunConfig): number {
  const split = findContentSplit(config)
  if (!split) throw createUnknownSplitError(config)
  return split.seed
}

export function createUnknownSplitError({ dataset }: Pick<RunConfig, 'dataset'>): LabError {
  const { examples } = getDataNouns(dataset)
  const remedy =
    dataset === 'own'
      ? 'Give a test set that is new to it, with folders train and test'
      : `Use the unchanged ${examples} and the label of its own run`
  return new LabError(
    'dataset',
    `it is unknown which of these ${examples} the model has learned from, so it cannot be tested on them. ${remedy}, or train a new model`,
  )
}

/** Returns the positions of a worker's test examples. */
export function chooseHeldOutPositions(
  examples: Examples,
  config: RunConfig,
  rank: number,
): Set<number> {
  const { isTest } = examples
  // The user's files already say which examples are for testing.
  if (isTest) return new Set([...isTest.keys()].filter((position) => isTest[position]))
  return choosePositions(examples, config, rank, USER_DATA_TEST_SHARE, 'test')
}

function choosePositions(
  examples: Examples,
  config: RunConfig,
  rank: number,
  targetShare: number,
  purpose: 'test' | 'validation',
): Set<number> {
  // A long text would take longer to evaluate than to learn.
  const limitedShare = getModality(config).userData.settings.includes('testImages')
    ? Math.min(targetShare, config.testImages / config.workers / examples.labels.length)
    : targetShare
  if (hasFormerSplit(config)) return chooseFormerPositions(examples, config, rank, limitedShare)
  // Any split is safe for a validation set that a given test set leaves to choose.
  const seed =
    purpose === 'test' ? getSplitSeed(config) : (findContentSplit(config)?.seed ?? config.seed)
  const draws = drawByContent(examples, seed, purpose)
  const selectBelow = (limit: number) => new Set([...draws.keys()].filter((i) => draws[i] < limit))
  // With differential privacy, no example may decide the side of another.
  if (hasDpOnOwnData(config)) return selectBelow(targetShare)
  const positions = selectBelow(limitedShare)
  if (positions.size > 0 || findParentOnSameData(config)) return positions
  // Of very few examples, the one with the lowest draw is taken. More data can only replace it.
  const lowestDraw = draws.reduce((lowest, draw) => Math.min(lowest, draw), 1)
  const lowestPositions = selectBelow(lowestDraw + 2 ** -32)
  return lowestPositions.size < draws.length ? lowestPositions : positions
}

/**
 * Splits a worker's own examples into a shard to train on and a test set, which has about a fifth
 * of them, and may be empty. With `heldOutImages`, the test set is not used, and a validation set is
 * taken from the rest. `images` holds the bytes of any kind of example.
 * @throws LabError `dataset` if there are no examples, too few, or some of unknown classes
 */
export function splitExamples(
  examples: Examples | undefined,
  config: RunConfig,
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

  const allExamples = { ...examples, images, labels }
  let sides = splitOff(allExamples, chooseHeldOutPositions(allExamples, config, rank))
  if (config.heldOutImages > 0) {
    const share = Math.min(MAX_HELD_OUT_SHARE, config.heldOutImages / config.trainImages)
    sides = splitOff(sides.shard, choosePositions(sides.shard, config, rank, share, 'validation'))
  }
  if (sides.shard.labels.length === 0)
    throw new LabError(
      'dataset',
      `all ${examplesNoun} of worker ${rank} are set aside for testing; add some that differ from them, or take another seed`,
    )
  return sides
}

function splitOff(examples: Examples, heldOutPositions: ReadonlySet<number>) {
  const { shard = [], test = [] } = Object.groupBy(examples.labels.keys(), (position) =>
    heldOutPositions.has(position) ? 'test' : 'shard',
  )
  return { shard: selectExamples(examples, shard), test: selectExamples(examples, test) }
}
