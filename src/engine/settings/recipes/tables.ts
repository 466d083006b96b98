/*
 * The default settings for training on the user's tables. Tabs and the command line both use them,
 * so that both train the same model.
 */

import { countDpPasses } from '../../data/dp-batches.ts'
import type { TableLayout } from '../../data/layout.ts'
import { convertEpsilonToRho, findNoiseMultiplier } from '../../protection/accountant.ts'
import { MIN_SECURE_AGGREGATION_WORKERS } from '../../protection/privacy.ts'
import type { RunConfigInput } from '../fields/index.ts'
import { countEpochExamples, countTrainingExamples } from './epoch.ts'

/** From this many training rows on, longer runs with larger batches pay off. */
const MANY_ROWS = 5_000
const tuningBySize = {
  fewRows: {
    batchSize: 64,
    classificationSteps: 500,
    regressionSteps: 1_000,
    localSteps: 5,
    outerBeta: 0.8,
    classificationRate: 0.3,
  },
  manyRows: {
    batchSize: 128,
    classificationSteps: 1_500,
    regressionSteps: 1_500,
    localSteps: 10,
    outerBeta: 0.9,
    classificationRate: 0.1,
  },
}

/**
 * Returns the settings of a run on the tables of this many workers. Its result comes close to the
 * centralized logistic or linear regression on all rows, as docs/guides/tabular-data.md measures.
 */
export function buildTableRecipe(layout: TableLayout | null, workers: number): RunConfigInput {
  const trainingRowCount = countTrainingExamples(layout?.rows ?? 0)
  const { batchSize, localSteps, outerBeta, ...taskTuning } =
    trainingRowCount < MANY_ROWS ? tuningBySize.fewRows : tuningBySize.manyRows
  const classCount = layout?.label.kind === 'category' ? layout.label.categories.length : 0
  const steps = classCount > 0 ? taskTuning.classificationSteps : taskTuning.regressionSteps
  return {
    dataset: 'own-table',
    table: layout ? JSON.stringify(layout) : '',
    // The models that have a layout without a version were split in this way.
    ...(layout && !layout.version && { testSplit: 'ungrouped' }),
    partition: 'owners',
    model: 'logistic',
    // FedAvgM weighs workers by their number of rows, so that every row counts the same.
    algorithm: { id: 'fedavgm', localSteps, outerBeta },
    privacy: { id: workers >= MIN_SECURE_AGGREGATION_WORKERS ? 'secure-aggregation' : 'none' },
    workers,
    batchSize,
    trainImages: countEpochExamples(layout?.rows ?? 0, workers, batchSize),
    steps,
    // Gradient descent on least squares diverges beyond 2 / curvature. If all columns are perfectly
    // correlated, the curvature is their number.
    learningRate:
      classCount > 0
        ? taskTuning.classificationRate
        : roundToTwoDigits(Math.min(0.05, 1 / (layout?.columns.length ?? 1))),
    // This weight decay is a standard normal prior on each weight. With two classes only the
    // difference of their weights counts, so each gets half the variance.
    weightDecay: roundToTwoDigits((classCount === 2 ? 2 : 1) / Math.max(trainingRowCount, 10)),
    schedule: 'cosine',
    evaluateEvery: steps / 10,
    evaluateAveraged: 'always',
    // GPUs are no faster with so few weights, and round differently.
    backend: 'simd',
  }
}

/**
 * Returns what the model `mlp-ple`, an MLP with piecewise linear encodings, changes in
 * `buildTableRecipe`. docs/guides/tabular-data.md measures it.
 */
export function buildTableMlpRecipe(
  { rows, label }: TableLayout,
  hasAdaptiveOptimizer = false,
): RunConfigInput {
  const trainingRows = Math.max(countTrainingExamples(rows), 10)
  const steps = trainingRows < MANY_ROWS ? 600 : 1_500
  const sgdLearningRate = label.kind === 'category' ? 0.2 : 0.1
  return {
    model: 'mlp-ple',
    steps,
    evaluateEvery: steps / 10,
    learningRate: hasAdaptiveOptimizer ? 0.003 : sgdLearningRate,
    clipNorm: 3,
    weightDecay: roundToTwoDigits(3 / trainingRows),
  }
}

/** The target epsilon of a run on tables, unless the user chooses a noise multiplier. */
export const DEFAULT_EPSILON = 4
/** The largest value that the setting `noiseMultiplier` allows. */
export const MAX_NOISE_MULTIPLIER = 1_000

/** The share of the target's rho that the statistics of the columns take. Training gets the rest. */
const STATISTICS_SHARE = 0.5

/** Returns the rho that a run with differential privacy spends on its layout. */
export const computeStatisticsRho = (targetEpsilon = DEFAULT_EPSILON): number =>
  roundToTwoDigits(STATISTICS_SHARE * convertEpsilonToRho(targetEpsilon))

/**
 * Returns what DP-SGD changes in `buildTableRecipe`: few passes, and a noise multiplier with which
 * the run reaches the target epsilon, together with the statistics in the layout.
 */
export function buildTableDpRecipe(
  { rows, noise }: TableLayout,
  choices: {
    steps?: number
    trainImages: number
    workers: number
    batchSize: number
    targetEpsilon?: number
  },
) {
  const {
    steps = countTrainingExamples(rows) < MANY_ROWS ? 100 : 300,
    targetEpsilon = DEFAULT_EPSILON,
  } = choices
  const passes = countDpPasses({ ...choices, steps })
  const noiseMultiplier = Math.min(
    MAX_NOISE_MULTIPLIER,
    findNoiseMultiplier(targetEpsilon, passes, noise?.rho),
  )
  return {
    steps,
    evaluateEvery: Math.ceil(steps / 10),
    learningRate: 0.1,
    privacy: { dpClipNorm: 1, noiseMultiplier: noiseMultiplier },
  }
}

/** Keeps a computed setting short, because users see it. */
const roundToTwoDigits = (value: number) => Number(value.toPrecision(2))
