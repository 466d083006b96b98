/*
 * Combines the workers' evaluation events into the result of a run. Each
 * worker evaluates its local model; some evaluations also test the averaged model, the mean of all
 * workers. Summaries, sweeps, the dashboard and assignments all use this. The keys are stored in
 * files.
 */

import { z } from 'zod'
import {
  computeMean,
  type EvaluationEvent,
  formatNameList,
  getDataNouns,
  getDataTraits,
  isAttacker,
  lacksLocalResults,
  lacksPersonalizedResults,
  type RunConfig,
  resolveInputFormat,
} from '../../engine/index.ts'

/** An accuracy as a fraction. A regression has its R² in that place, which can be negative. */
export const accuracySchema = z.number().max(1)

/** Accuracies of the workers' local models, and of the averaged one; null if that was not tested. */
export const scoresSchema = z.object({
  mean: accuracySchema,
  worst: accuracySchema,
  averaged: accuracySchema.nullable(),
})
/** Accuracies as fractions, or losses in nats, of which the worst is the highest. */
export type Scores = z.output<typeof scoresSchema>

/** What the last evaluation of a run has shown. */
export interface RunResult {
  step: number
  /**
   * False in a room with own data, whose tabs cannot test their local models on each other's
   * examples. Every `mean` and `worst` is then NaN, except those of `personalizedAccuracy`.
   */
  hasLocalResults: boolean
  accuracy: Scores
  loss: Scores
  /**
   * For regression; null otherwise, and for tables of layout 1, which have only a rough R²
   * as their accuracy.
   */
  regression: Record<'r2' | 'rmse' | 'mae', Scores> | null
  /** For classification, of the averaged model. A class without test examples has no recall. */
  classification: { balancedAccuracy: number; recall: (number | null)[]; support: number[] } | null
  /**
   * The accuracy of the local models, each on its worker's distribution; null unless they classify.
   */
  personalizedAccuracy: { mean: number; worst: number } | null
  /**
   * The numbers of test examples: for the averaged model, and the fewest and the most for a local
   * model. Null in older files.
   */
  tested: {
    averaged: number | null
    /** Both are absent without `hasLocalResults`. */
    fewest?: number
    most?: number
    /** If the local models were tested on a sample: the averaged model's accuracy on that sample. */
    averagedAccuracyOnSample?: number
    /** If the averaged model was tested only on one worker's examples: that worker. */
    averagedTestedBy?: number
  } | null
  /** The step at which the averaged model was last tested; null if it never was. */
  averagedStep: number | null
  /** The consensus distance at `averagedStep`. */
  consensusDistance: number | null
  /**
   * The 10th, 50th and 90th percentile of the clients' accuracies on their own examples. Null
   * without clients, and with differential privacy.
   */
  clientAccuracy: { low: number; median: number; high: number } | null
}

/**
 * Returns the result of the last evaluation, or null before the first. Workers that were lost
 * before it are left out, and so are those that attack.
 * @param allEvaluations at least the last one of each worker
 * @param lastAveraged the last one that has tested the averaged model, if that was earlier
 */
export function computeRunResult(
  config: RunConfig,
  allEvaluations: readonly EvaluationEvent[],
  lastAveraged?: EvaluationEvent,
): RunResult | null {
  const evaluations = allEvaluations.filter(({ rank }) => !isAttacker(config, rank))
  const step = evaluations.reduce((maxStep, evaluation) => Math.max(maxStep, evaluation.step), 0)
  const evaluationByRank = new Map(
    evaluations
      .filter((evaluation) => evaluation.step === step)
      .map((evaluation) => [evaluation.rank, evaluation]),
  )
  // Each page receives the events in another order, but their sums must be the same.
  const lastEvaluations = [...evaluationByRank.values()].sort((a, b) => a.rank - b.rank)
  if (lastEvaluations.length === 0) return null
  const hasLocalResults = !evaluations.some(lacksLocalResults)
  const toScores: ToScores = (name, averaged, findWorst) => {
    if (!hasLocalResults) return { mean: Number.NaN, worst: Number.NaN, averaged }
    const values = lastEvaluations.map((evaluation) => evaluation[name] ?? Number.NaN)
    return { mean: computeMean(values), worst: findWorst(...values), averaged }
  }
  const { clientsLow: low, clientsMedian: median, clientsHigh: high } = lastEvaluations[0]
  const averagedEvaluation = lastAveraged ?? lastEvaluations[0]
  return {
    step,
    hasLocalResults,
    accuracy: toScores('accuracy', averagedEvaluation.averagedAccuracy, Math.min),
    loss: toScores('loss', averagedEvaluation.averagedLoss, Math.max),
    regression: summarizeRegression(averagedEvaluation, toScores),
    classification: summarizeClassification(averagedEvaluation),
    personalizedAccuracy: evaluations.some(lacksPersonalizedResults)
      ? null
      : summarizePersonalized(lastEvaluations),
    tested: summarizeTestSizes(hasLocalResults ? lastEvaluations : [], averagedEvaluation),
    averagedStep: averagedEvaluation.averagedAccuracy === null ? null : averagedEvaluation.step,
    consensusDistance: averagedEvaluation.consensusDistance,
    clientAccuracy: low === null || median === null || high === null ? null : { low, median, high },
  }
}

/** Combines a result of the local models with that of the averaged model. */
type ToScores = (
  name: 'accuracy' | 'loss' | 'r2' | 'rmse' | 'mae',
  averaged: number | null,
  findWorst: (...values: number[]) => number,
) => Scores

function summarizeRegression(
  { r2, averagedR2, averagedRmse, averagedMae }: EvaluationEvent,
  toScores: ToScores,
): RunResult['regression'] {
  if (r2 == null && averagedR2 == null) return null
  return {
    r2: toScores('r2', averagedR2, Math.min),
    rmse: toScores('rmse', averagedRmse, Math.max),
    mae: toScores('mae', averagedMae, Math.max),
  }
}

function summarizeClassification({
  averagedBalancedAccuracy: balancedAccuracy,
  classSupport: support,
  averagedClassAccuracy: classAccuracy,
}: EvaluationEvent): RunResult['classification'] {
  if (balancedAccuracy == null || !support || !classAccuracy) return null
  const recall = classAccuracy.map((accuracy, label) => (support[label] > 0 ? accuracy : null))
  return { balancedAccuracy, recall, support }
}

function summarizePersonalized(
  evaluations: readonly EvaluationEvent[],
): RunResult['personalizedAccuracy'] {
  const accuracies = evaluations
    .flatMap(({ personalizedAccuracy }) => personalizedAccuracy ?? [])
    .filter(Number.isFinite)
  if (accuracies.length === 0) return null
  return { mean: computeMean(accuracies), worst: Math.min(...accuracies) }
}

function summarizeTestSizes(
  evaluations: readonly EvaluationEvent[],
  averagedEvaluation: EvaluationEvent,
): RunResult['tested'] {
  const counts = evaluations.flatMap(({ examples }) => examples ?? [])
  const { averagedExamples: averaged, averagedTestedBy } = averagedEvaluation
  if (averagedTestedBy !== null) return { averaged, averagedTestedBy }
  if (counts.length === 0) return averaged === null ? null : { averaged }
  const sampleAccuracies = evaluations.flatMap((event) => event.averagedAccuracyOnSample ?? [])
  const haveAllSampled = sampleAccuracies.length === evaluations.length
  return {
    averaged,
    fewest: Math.min(...counts),
    most: Math.max(...counts),
    ...(haveAllSampled && { averagedAccuracyOnSample: computeMean(sampleAccuracies) }),
  }
}

/** Returns " of worker 2 only" if the averaged model was tested so, and otherwise an empty text. */
export const describeSoleTester = (testSizes: RunResult['tested'] | undefined): string =>
  testSizes?.averagedTestedBy === undefined ? '' : ` of worker ${testSizes.averagedTestedBy} only`

/**
 * Describes on what the averaged model and the local models (`own`) were tested, such as "10,000
 * test images" and "250 test images each". Each is null if that is unknown.
 */
export function describeTestSets(
  testSizes: RunResult['tested'] | undefined,
  config: RunConfig,
): { averaged: string | null; own: string | null } {
  const [averagedCount, minLocalCount, maxLocalCount] = [
    testSizes?.averaged,
    testSizes?.fewest,
    testSizes?.most,
  ].map((count) => count?.toLocaleString('en-US'))
  const examplesNoun = `${config.heldOutImages > 0 ? 'held-out' : 'test'} ${getDataNouns(config.dataset).examples}`
  // Personal tensors are never averaged, so the averaged model is tested with those of some worker.
  const personalTensorsOwner =
    getDataTraits(config).hasCommonTestSet || maxLocalCount === averagedCount
      ? 'worker 0'
      : 'whoever tests, which no single file has'
  const isTestSetSplit = config.splitLocalTests && maxLocalCount !== averagedCount
  const sampleAccuracy = testSizes?.averagedAccuracyOnSample
  let eachPhrase = isTestSetSplit ? 'each, which together are the same ones' : 'each'
  if (sampleAccuracy !== undefined)
    eachPhrase = `each, on which the averaged model reaches ${(100 * sampleAccuracy).toFixed(1)} %`
  const testerNote = describeSoleTester(testSizes)
  const personalNote =
    config.personal === 'none' ? '' : `, with the personal tensors of ${personalTensorsOwner}`
  const localCounts =
    minLocalCount === maxLocalCount ? maxLocalCount : `${minLocalCount} to ${maxLocalCount}`
  return {
    averaged: averagedCount ? `${averagedCount} ${examplesNoun}${testerNote}${personalNote}` : null,
    own: maxLocalCount ? `${localCounts} ${examplesNoun} ${eachPhrase}` : null,
  }
}

/**
 * Returns notes that name the classes with a recall of 0, which a high accuracy can hide, and those
 * on which the averaged model was not tested.
 */
export function listClassNotes(
  classification: RunResult['classification'] | undefined,
  config: RunConfig,
): string[] {
  const { recall = [], support = [] } = classification ?? {}
  const { classNames } = resolveInputFormat(config)
  const missedClasses = classNames.flatMap((name, label) =>
    recall[label] === 0 ? [`${name} (0 of ${support[label]})`] : [],
  )
  const untestedClasses = classNames.filter((_, label) => recall[label] === null)
  return [
    ...(missedClasses.length > 0
      ? [`The averaged model never finds ${formatNameList(missedClasses)}.`]
      : []),
    ...(untestedClasses.length > 0
      ? [
          `The test set has no ${getDataNouns(config.dataset).example} of ${formatNameList(untestedClasses)}.`,
        ]
      : []),
  ]
}

/**
 * Returns the 95 % Wilson score interval of an accuracy. It covers the choice of test examples, not
 * the seed of training.
 */
export function computeWilsonInterval(correctCount: number, count: number): [number, number] {
  const z = 1.959964
  const halfWidth = z * Math.sqrt((correctCount * (count - correctCount)) / count + (z * z) / 4)
  const [low, high] = [-halfWidth, halfWidth].map(
    (offset) => (correctCount + (z * z) / 2 + offset) / (count + z * z),
  )
  return [Math.max(0, low), Math.min(1, high)]
}
