/* A split into training and test examples that the user's files give, as published data sets do. */

import { LabError } from '../../../engine/index.ts'

/** What an example is for. */
export const USE = { train: 0, test: 1, none: 2 } as const

const has = (word: string) => (name: string) =>
  new RegExp(`(?:^|[^a-z])(?:${word})(?:[^a-z]|$)`, 'i').test(name)
const [isTraining, isTest, isValidation] = [
  has('train|training'),
  has('test|testing'),
  has('val|valid|validation|dev|eval'),
]

export interface GivenSplit {
  /** a value of `USE` for each example */
  uses: Uint8Array
  trainCount: number
  /** tells the user which parts are used for what */
  note: string
}

/**
 * Null unless there are parts to train and to test on. Without a test set, the validation set takes
 * its place.
 * @param parts the name of each example's part, such as `train` or `seg_test`; null if it is in
 * none
 */
export function givenSplitOf(parts: readonly (string | null)[]): GivenSplit | null {
  const counts = new Map<string | null, number>()
  for (const part of parts) counts.set(part, (counts.get(part) ?? 0) + 1)
  const names = [...counts.keys()].filter((name) => name !== null)
  const train = names.filter(isTraining)
  const others = names.filter((name) => !train.includes(name))
  const test = others.filter(others.some(isTest) ? isTest : isValidation)
  if (counts.has(null) || train.length === 0 || test.length === 0) return null
  const unused = others.filter((name) => !test.includes(name))
  const countOf = (some: string[]) => some.reduce((sum, name) => sum + (counts.get(name) ?? 0), 0)
  const told = (some: string[]) => `${countOf(some)} images of ${some.join(' and ')}`
  const useOf = new Map<string | null, number>([
    ...train.map((name) => [name, USE.train] as const),
    ...test.map((name) => [name, USE.test] as const),
  ])
  return {
    uses: Uint8Array.from(parts, (part) => useOf.get(part) ?? USE.none),
    trainCount: countOf(train),
    note: `The given split is kept: ${told(train)} to train, and ${told(test)} to test${unused.length > 0 ? `; ${told(unused)} are not used` : ''}`,
  }
}

/**
 * Gives each test example to a worker: to that of its owner, or else so that workers are tested on
 * the classes that they have.
 * @param training the positions of each worker's training examples
 * @returns the same for its test examples
 * @throws LabError `partition` if there are fewer than workers
 */
export function dealtTests(
  training: readonly number[][],
  uses: Uint8Array,
  labels: Uint8Array,
  owners?: ArrayLike<number>,
): number[][] {
  const rankOfOwner = new Map<number | undefined, number>()
  /**
   * by class: the worker of each training example, and the test examples that are still to be dealt
   */
  const classes = Array.from({ length: 256 }, () => ({
    ranks: [] as number[],
    open: [] as number[],
  }))
  for (const [rank, own] of training.entries())
    for (const position of own) {
      classes[labels[position]].ranks.push(rank)
      if (owners) rankOfOwner.set(owners[position], rank)
    }
  const tests = training.map((): number[] => [])
  for (const [position, use] of uses.entries()) {
    const rank = rankOfOwner.get(owners?.[position])
    if (use === USE.test)
      (rank === undefined ? classes[labels[position]].open : tests[rank]).push(position)
  }
  for (const { ranks, open } of classes)
    for (const [i, position] of open.entries())
      tests[ranks[Math.floor(((i + 0.5) * ranks.length) / open.length)] ?? i % tests.length].push(
        position,
      )
  // Every worker reports an accuracy.
  for (const empty of tests.filter(({ length }) => length === 0)) {
    const largest = tests.reduce((a, b) => (b.length > a.length ? b : a))
    if (largest.length < 2)
      throw new LabError(
        'partition',
        `workers: got ${tests.length}; allowed: at most ${tests.flat().length}, so that each has a test example`,
      )
    empty.push(...largest.splice(-1))
  }
  return tests
}
