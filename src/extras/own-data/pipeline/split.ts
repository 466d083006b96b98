/* Divides a worker's own examples into those to learn from and those to test with. */

import {
  countExamplesByClass,
  countImageBytes,
  type Examples,
  getDataNouns,
  getModality,
  getRunBehavior,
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
} from '../../../engine/index.ts'
import { firstCopies } from './duplicates.ts'

/** Below a half, so that the only example of a class is learned. */
const MAX_HELD_OUT = 0.49

type SplitChoice = InputSettings &
  Pick<
    RunConfig,
    'seed' | 'testImages' | 'workers' | 'pipelineVersion' | 'heldOutImages' | 'trainImages'
  >

/**
 * Returns the positions of what a worker only evaluates on: a share of each class, with all copies
 * of an example or none.
 */
export function setAside(
  examples: Examples,
  config: SplitChoice,
  rank: number,
  wanted = USER_DATA_TEST_SHARE,
): Set<number> {
  const { classNames, layout } = resolveRawDataFormat(config)
  const { labels, isTest } = examples
  if (isTest) return new Set([...isTest.keys()].filter((position) => isTest[position]))
  const { length } = labels
  const most = getModality(config).user.settings.includes('testImages')
    ? config.testImages / config.workers
    : length
  const share = Math.min(wanted, most / length)
  const counts = countExamplesByClass(labels, classNames.length)
  const left = counts.map((count) => Math.round(count * share))
  // With only one or two examples of every class, a fifth rounds to none.
  if (!left.some((count) => count > 0)) left[counts.indexOf(Math.max(...counts))] = 1
  // A table keeps the same rows aside in every place of a run, so that its owner can compare models
  // on them.
  const order = shuffle(
    [...labels.keys()],
    randomStream(config.seed, 'set aside', layout ? 0 : rank),
  )
  const firsts = getRunBehavior(config).keepsCopiesTogether ? firstCopies(examples, layout) : null
  const grouped = firsts ? inGroups(order, labels, firsts, [...left], counts) : []
  // If nearly all are copies of a few examples, there is nothing else to test on.
  return new Set(
    2 * grouped.length >= sum(left)
      ? grouped
      : order.filter((position) => left[labels[position]]-- > 0),
  )
}

/**
 * Takes examples with their copies until each class has what is `left` to take, but never the whole
 * class.
 */
function inGroups(
  order: readonly number[],
  labels: Uint8Array,
  firsts: Int32Array,
  left: number[],
  remaining: number[],
): number[] {
  const [sizes, isTaken] = [new Uint32Array(order.length), new Uint8Array(order.length)]
  // An example with very many copies would be most of the test set.
  const spare = left.map((count) => Math.max(count, MIN_EXAMPLES))
  for (const first of firsts) sizes[first]++
  for (const position of order) {
    const [label, size] = [labels[position], sizes[position]]
    if (
      size === 0 ||
      left[label] <= 0 ||
      size > left[label] + spare[label] ||
      2 * size > remaining[label]
    )
      continue
    isTaken[position] = 1
    left[label] -= size
    remaining[label] -= size
  }
  return order.filter((position) => isTaken[firsts[position]])
}

/**
 * Splits a worker's own pictures or passages into those to learn from and those to evaluate on,
 * which are a fifth of each class. Of passages, all workers together set no more than `testImages`
 * aside, because a long text would take longer to evaluate than to learn. With `heldOutImages`, the
 * test set is not used at all, and a validation set comes from the rest.
 * @throws LabError `dataset` if there are none, too few, or some of unknown classes
 */
export function splitExamples(
  pictures: Examples | undefined,
  config: SplitChoice,
  rank: number,
): { shard: Examples; test: Examples } {
  const { images, labels } = pictures ?? { images: new Uint8Array(), labels: new Uint8Array() }
  const { classNames, imageShape, kind, layout } = resolveRawDataFormat(config)
  if (kind === 'rows' && !layout)
    throw new LabError('dataset', 'table: the workers have not agreed on their columns yet')
  const [classes, bytes, things] = [
    classNames.length,
    countImageBytes(imageShape),
    getDataNouns(config.dataset).examples,
  ]
  const { length } = labels
  if (length < MIN_EXAMPLES)
    throw new LabError(
      'dataset',
      `there are ${length || 'no'} ${things} to learn from; each worker needs at least ${MIN_EXAMPLES} of its own`,
    )
  const unknown = labels.find((label) => label >= classes)
  if (unknown !== undefined)
    throw new LabError(
      'dataset',
      `there are ${things} of class ${unknown}; allowed: 0 to ${classes - 1}`,
    )
  if (images.length !== length * bytes)
    throw new LabError(
      'dataset',
      `there are ${images.length} bytes for ${length} ${things}; expected ${bytes} for each`,
    )

  const split = (all: Examples, share?: number) => {
    const isAside = setAside(all, config, rank, share)
    const [shard, test] = [false, true].map((aside) =>
      selectExamples(
        all,
        [...all.labels.keys()].filter((position) => isAside.has(position) === aside),
      ),
    )
    return { shard, test }
  }
  const usual = split({ ...pictures, images, labels })
  return config.heldOutImages > 0
    ? split(usual.shard, Math.min(MAX_HELD_OUT, config.heldOutImages / config.trainImages))
    : usual
}
