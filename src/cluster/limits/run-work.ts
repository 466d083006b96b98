/* Counts the work of a run from its settings, for estimates of its duration. */

import {
  countActiveWorkers,
  countAssignedExamples,
  countEvaluations,
  countRoundsPerEpoch,
  countUnfrozenSteps,
  findPartnerKind,
  getMaxSplitExamples,
  getQuickEvaluationSizes,
  hasQuickEvaluations,
  parseTableLayout,
  type RunConfig,
  stepsPerRound,
  usesClientSampling,
} from '../../engine/index.ts'
import { countSharedParameters } from './dry-run.ts'

/** Evaluating an example takes about a third of the time of training on it. */
export const EVALUATION_COST_RATIO = 1 / 3
/** The evaluation at this fraction of a run stands for all quick evaluations. */
const TYPICAL_EVALUATION_FRACTION = 1 / 4
/** With a table, a worker sets one in this many of its rows aside for testing. */
const ROWS_PER_TEST_ROW = 5
/** The share of the training traffic that evaluations may send in gossip. */
const EVALUATION_TRAFFIC_SHARE = 0.1

/**
 * Returns the number of examples that all workers together train on. For the same model, a run's
 * cost is proportional to it.
 */
export function countTrainedExamples(config: RunConfig): number {
  const { steps, fineTuneSteps, workers, batchSize } = config
  if (usesClientSampling(config))
    return (steps / countRoundsPerEpoch(config)) * countAssignedExamples(config)
  const batchCount = steps * countActiveWorkers(config, workers) + fineTuneSteps * workers
  return batchCount * batchSize
}

/**
 * Returns the number of forward passes in all evaluations of a run. Every worker tests its local
 * model, and all workers together test the averaged model. With *quick evaluations*, all but the
 * last evaluation use only a sample of the test set. A setting that is 0 means no limit.
 */
export function countEvaluatedExamples(config: RunConfig): number {
  const { workers, heldOutImages, testTimeAugmentation } = config
  const tableLayout = parseTableLayout(config.table)
  const testSetSize =
    heldOutImages ||
    (tableLayout ? tableLayout.rows / ROWS_PER_TEST_ROW / workers : config.testImages)
  const localTestSize = countLocalTests(config, testSetSize)
  const typicalStep = TYPICAL_EVALUATION_FRACTION * config.steps
  const quickSizes = getQuickEvaluationSizes(config, typicalStep)
  const examplesPerQuickEvaluation =
    quickSizes &&
    Math.min(testSetSize, quickSizes.averagedModelTests) +
      workers * Math.min(localTestSize, quickSizes.localModelTests)
  const evaluationCount = countEvaluations(config)
  if (examplesPerQuickEvaluation)
    return (
      testTimeAugmentation *
      ((evaluationCount - 1) * examplesPerQuickEvaluation + testSetSize + workers * localTestSize)
    )
  const interimSize = Math.min(testSetSize, config.interimTestImages || testSetSize)
  const interimLocalSize = countLocalTests(config, interimSize)
  const interimExamples =
    (countAveragedEvaluations(config) - 1) * interimSize +
    (evaluationCount - 1) * workers * interimLocalSize
  return testTimeAugmentation * (interimExamples + testSetSize + workers * localTestSize)
}

/** Returns on how many examples of a test set each worker tests its local model. */
function countLocalTests(config: RunConfig, testSetSize: number): number {
  const partOfTestSet = config.splitLocalTests
    ? Math.min(testSetSize, getMaxSplitExamples(config)) / config.workers
    : 0
  return Math.min(testSetSize, Math.max(partOfTestSet, config.ownModelTests || testSetSize))
}

/**
 * Returns how many evaluations test the averaged model. In gossip, that is limited to a share of
 * the training traffic. For one evaluation, a worker sends a model to every other worker. For a
 * round of training it sends about two models, or less with compression.
 */
function countAveragedEvaluations(config: RunConfig): number {
  if (config.evaluateAveraged === 'always' || findPartnerKind(config) !== 'neighbors')
    return countEvaluations(config)
  const modelsSent = ((2 * config.steps) / stepsPerRound(config)) * (config.valueBits / 32)
  return Math.min(
    countEvaluations(config),
    1 + Math.floor((EVALUATION_TRAFFIC_SHARE * modelsSent) / config.workers),
  )
}

/**
 * Returns the number of forward passes for calibrating BatchNorm: once when it freezes or at the
 * end, and for the evaluations before that.
 */
export function countCalibratedExamples(config: RunConfig): number {
  if (config.calibrationImages === 0 || !config.calibrateEvaluations)
    return config.calibrationImages
  const quickSizes = getQuickEvaluationSizes(config, 0)
  const examplesPerEvaluation = quickSizes
    ? config.workers * quickSizes.calibrationImages
    : config.calibrationImages
  const unfrozenSteps = countUnfrozenSteps(config)
  const earlierEvaluations = countEvaluations({ ...config, steps: unfrozenSteps }) - 1
  return config.calibrationImages + earlierEvaluations * examplesPerEvaluation
}

/** Returns the bytes that all workers together send to average their models for evaluations. */
export function countEvaluationBytes(config: RunConfig): number {
  // After a global average, all workers have the same model already.
  if (findPartnerKind(config) !== 'neighbors') return 0
  const valuesPerAverage = 2 * (config.workers - 1) * countSharedParameters(config)
  // Quick evaluations send float16, and all others float32. The first quick one sends nothing,
  // because all workers begin with the same model.
  const bytesPerValue = hasQuickEvaluations(config)
    ? 2 * (countEvaluations(config) - 2) + 4
    : 4 * countAveragedEvaluations(config)
  return valuesPerAverage * bytesPerValue
}
