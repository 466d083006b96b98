/*
 * Handles the train/test split that the user's files give, as those of published data sets do.
 */

import { LabError } from '../../../engine/index.ts'

/** A label is one byte. */
const LABEL_VALUE_COUNT = 256

/** What an example is for. */
export const EXAMPLE_USE = { train: 0, test: 1, none: 2 } as const

const createWordMatcher = (wordPattern: string) => (name: string) =>
  new RegExp(`(?:^|[^a-z])(?:${wordPattern})(?:[^a-z]|$)`, 'i').test(name)
const isTrainingName = createWordMatcher('train|training')
const isTestName = createWordMatcher('test|testing')
const isValidationName = createWordMatcher('val|valid|validation|dev|eval')

/** Whether the user says by the name of a folder or file that it holds only test examples. */
export const namesTestSet = (name: string): boolean =>
  (isTestName(name) || isValidationName(name)) && !isTrainingName(name)

export interface GivenSplit {
  /** a value of `EXAMPLE_USE` for each example */
  uses: Uint8Array
  trainCount: number
  /** tells the user which parts are used for what */
  note: string
}

/**
 * Returns the split, or null unless there are parts to train and to test on. Without a test set,
 * the validation set takes its place.
 * @param parts the name of each example's part, such as `train` or `seg_test`; null if it is in
 * none
 */
export function findGivenSplit(parts: readonly (string | null)[]): GivenSplit | null {
  const exampleCountByPart = new Map<string | null, number>()
  for (const part of parts) exampleCountByPart.set(part, (exampleCountByPart.get(part) ?? 0) + 1)
  const distinctParts = [...exampleCountByPart.keys()].filter((name) => name !== null)
  const trainParts = distinctParts.filter(isTrainingName)
  const otherParts = distinctParts.filter((name) => !trainParts.includes(name))
  const testParts = otherParts.filter(otherParts.some(isTestName) ? isTestName : isValidationName)
  if (exampleCountByPart.has(null) || trainParts.length === 0 || testParts.length === 0) return null
  const unusedParts = otherParts.filter((name) => !testParts.includes(name))
  const countExamples = (partNames: string[]) =>
    partNames.reduce((sum, name) => sum + (exampleCountByPart.get(name) ?? 0), 0)
  const describeParts = (partNames: string[]) =>
    `${countExamples(partNames)} images of ${partNames.join(' and ')}`
  const useByPart = new Map<string | null, number>([
    ...trainParts.map((name) => [name, EXAMPLE_USE.train] as const),
    ...testParts.map((name) => [name, EXAMPLE_USE.test] as const),
  ])
  return {
    uses: Uint8Array.from(parts, (part) => useByPart.get(part) ?? EXAMPLE_USE.none),
    trainCount: countExamples(trainParts),
    note: `The given split is kept: ${describeParts(trainParts)} to train, and ${describeParts(testParts)} to test${unusedParts.length > 0 ? `; ${describeParts(unusedParts)} are not used` : ''}`,
  }
}

/**
 * Assigns each test example to the worker of its owner. Examples without an owner are spread in
 * proportion to the workers' training examples of their class.
 * @param trainPositions the positions of each worker's training examples
 * @returns the positions of each worker's test examples
 * @throws LabError `partition` if there are fewer test examples than workers
 */
export function assignTestExamples(
  trainPositions: readonly number[][],
  uses: Uint8Array,
  labels: Uint8Array,
  owners?: ArrayLike<number>,
): number[][] {
  const rankOfOwner = new Map<number | undefined, number>()
  /**
   * For each class: the rank of each training example, and the test examples that are not assigned
   * yet.
   */
  const classes = Array.from({ length: LABEL_VALUE_COUNT }, () => ({
    ranks: [] as number[],
    unassigned: [] as number[],
  }))
  for (const [rank, positions] of trainPositions.entries())
    for (const position of positions) {
      classes[labels[position]].ranks.push(rank)
      if (owners) rankOfOwner.set(owners[position], rank)
    }
  const testPositions = trainPositions.map((): number[] => [])
  for (const [position, use] of uses.entries()) {
    const rank = rankOfOwner.get(owners?.[position])
    if (use !== EXAMPLE_USE.test) continue
    if (rank === undefined) classes[labels[position]].unassigned.push(position)
    else testPositions[rank].push(position)
  }
  for (const { ranks, unassigned } of classes)
    for (const [i, position] of unassigned.entries()) {
      const proportionalRank = ranks[Math.floor(((i + 0.5) * ranks.length) / unassigned.length)]
      // A class without training examples is assigned round-robin.
      testPositions[proportionalRank ?? i % testPositions.length].push(position)
    }
  // Every worker needs a test example, because each reports an accuracy.
  for (const emptySet of testPositions.filter(({ length }) => length === 0)) {
    const largestSet = testPositions.reduce((a, b) => (b.length > a.length ? b : a))
    if (largestSet.length < 2)
      throw new LabError(
        'partition',
        `workers: got ${testPositions.length}; allowed: at most ${testPositions.flat().length}, so that each has a test example`,
      )
    emptySet.push(...largestSet.splice(-1))
  }
  return testPositions
}
