/*
 * Estimates how long a run will take, from its amount of work and from a short measurement of its
 * model on this device. The time for communication comes from a dry run (dry-run.ts).
 */

import {
  countActiveWorkers,
  countAssignedExamples,
  countEvaluations,
  countRoundsPerEpoch,
  findPartnerKind,
  getMaxSplitExamples,
  getQuickEvaluationSizes,
  parseChoices,
  parseTableLayout,
  type RunConfig,
  type RunSpeed,
  stepsPerRound,
  tryResolveConfig,
  usesClientSampling,
} from '../../engine/index.ts'
import { countSharedParameters, predictStepSeconds } from './dry-run.ts'

/** Evaluating an example takes about a third of the time of training on it. */
const EVALUATION_COST_RATIO = 1 / 3
/** The evaluation at this fraction of a run stands for all quick evaluations. */
const TYPICAL_EVALUATION_FRACTION = 1 / 4
/** With a table, a worker sets one in this many of its rows aside for testing. */
const ROWS_PER_TEST_ROW = 5
/** The share of the training traffic that evaluations may send in gossip. */
const EVALUATION_TRAFFIC_SHARE = 0.1
/** An estimate never shows an unfinished evaluation as complete. */
const MAX_ESTIMATED_FRACTION = 0.99
/**
 * What all tabs of one Chromium together send over WebRTC in a second while they train
 * (docs/benchmarks.md).
 */
const BROWSER_BITS_PER_SECOND = 8 * 14e6
/**
 * Limits that keep a dry run short. With more steps per round, communication is negligible and is
 * ignored. A run with more workers is simulated with only this many.
 */
const DRY_RUN_LIMITS = { stepsPerRound: 200, workers: 32 }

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
function countEvaluatedExamples(config: RunConfig): number {
  const { workers, heldOutImages, ownModelTests: maxLocalTests, testViews } = config
  const tableLayout = parseTableLayout(config.table)
  const testSetSize =
    heldOutImages ||
    (tableLayout ? tableLayout.rows / ROWS_PER_TEST_ROW / workers : config.testImages)
  const partOfTestSet = config.splitLocalTests
    ? Math.min(testSetSize, getMaxSplitExamples(config)) / workers
    : 0
  const localTestSize = Math.min(testSetSize, Math.max(partOfTestSet, maxLocalTests || testSetSize))
  const typicalStep = TYPICAL_EVALUATION_FRACTION * config.steps
  const quickSizes = getQuickEvaluationSizes(config, typicalStep)
  const examplesPerQuickEvaluation =
    quickSizes &&
    Math.min(testSetSize, quickSizes.averagedModelTests) +
      workers * Math.min(localTestSize, quickSizes.localModelTests)
  const evaluationCount = countEvaluations(config)
  if (examplesPerQuickEvaluation)
    return (
      testViews *
      ((evaluationCount - 1) * examplesPerQuickEvaluation + testSetSize + workers * localTestSize)
    )
  return (
    testViews *
    (countAveragedEvaluations(config) * testSetSize + evaluationCount * workers * localTestSize)
  )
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

/** The first steps include compilation, so they do not show the pace. */
const WARM_UP_STEPS = 5
/**
 * A quick evaluation takes about as long as this many steps. They must be counted, because half of
 * a run's quick evaluations come at its very beginning, and would distort the pace.
 */
const STEPS_PER_QUICK_EVALUATION = 3

/**
 * Estimates how long a run will still take at its pace so far, including the last evaluation.
 * Returns null at its very beginning.
 */
export function estimateSecondsLeft(
  config: RunConfig,
  step: number,
  elapsedSeconds: number,
): number | null {
  if (step < WARM_UP_STEPS) return null
  // The time of the last evaluation, in steps. With `evaluateEvery: 0`, it is the only one.
  const lastEvaluationSteps =
    (config.steps *
      EVALUATION_COST_RATIO *
      countEvaluatedExamples({ ...config, evaluateEvery: 0 })) /
    countTrainedExamples(config)
  const countStepsWithEvaluations = (steps: number) =>
    steps +
    (config.quickEvaluations
      ? STEPS_PER_QUICK_EVALUATION * countEvaluations({ ...config, steps })
      : 0)
  const doneSteps = countStepsWithEvaluations(step)
  const remainingSteps = countStepsWithEvaluations(config.steps) - doneSteps + lastEvaluationSteps
  return (elapsedSeconds / doneSteps) * remainingSteps
}

export interface EvaluationProgress {
  fraction: number
  /** Null once the evaluation has taken longer than expected. */
  secondsLeft: number | null
}

/**
 * Estimates the progress of the evaluation after the last step. That evaluation reports nothing
 * until it ends, so the estimate follows from the pace of training.
 */
export function estimateLastEvaluation(
  config: RunConfig,
  trainedSeconds: number,
  waitedSeconds: number,
): EvaluationProgress {
  const expectedSeconds = estimateSecondsLeft(config, config.steps, trainedSeconds) ?? 0
  if (waitedSeconds >= expectedSeconds)
    return { fraction: MAX_ESTIMATED_FRACTION, secondsLeft: null }
  return {
    fraction: Math.min(MAX_ESTIMATED_FRACTION, waitedSeconds / expectedSeconds),
    secondsLeft: expectedSeconds - waitedSeconds,
  }
}

/** Estimates the seconds that all workers together compute, on one core or on the GPU. */
export function estimateComputeSeconds(
  config: RunConfig,
  { secondsPerImage, secondsPerUpdate }: RunSpeed,
): number {
  const trainedExamples = countTrainedExamples(config)
  return (
    (trainedExamples + EVALUATION_COST_RATIO * countEvaluatedExamples(config)) * secondsPerImage +
    (trainedExamples / config.batchSize) * secondsPerUpdate
  )
}

/**
 * Estimates the seconds per step that tabs of one browser spend on WebRTC. That is work for the
 * CPU, so it comes on top of computing.
 */
export async function estimateWebRtcSecondsPerStep(config: RunConfig): Promise<number> {
  if (
    config.workers === 1 ||
    config.links === 'direct' ||
    stepsPerRound(config) > DRY_RUN_LIMITS.stepsPerRound
  )
    return 0
  const workers = Math.min(config.workers, DRY_RUN_LIMITS.workers)
  const link = { bitsPerSecond: BROWSER_BITS_PER_SECOND / config.workers }
  return predictStepSeconds({
    config: { ...config, workers },
    gradientSeconds: new Array<number>(workers).fill(0),
    linksFrom: () => link,
  })
}

/**
 * Above this many values per step, WebRTC sets the pace. It is about what ResNet20 sends with a
 * round after every fourth step.
 */
const HEAVY_VALUES_PER_STEP = 60_000

/**
 * Returns whether real tabs would send so much that WebRTC sets their pace, and could compress it.
 */
export const wouldBenefitFromCompression = (config: RunConfig): boolean =>
  config.workers > 1 &&
  config.links === 'webrtc' &&
  !config.compressUpdates &&
  countSharedParameters(config) / stepsPerRound(config) > HEAVY_VALUES_PER_STEP &&
  tryResolveConfig(parseChoices({ ...config, compressUpdates: true })).issues.length === 0

/**
 * Returns a warning about the traffic of a run that would benefit from compression. Returns null
 * for other runs, and if the traffic takes less than a minute.
 * @param secondsPerStep from `estimateWebRtcSecondsPerStep`
 */
export function describeTrafficCost(config: RunConfig, secondsPerStep: number): string | null {
  const seconds = config.steps * secondsPerStep
  if (seconds < 60 || !wouldBenefitFromCompression(config)) return null
  const roundToTwoDigits = (value: number) => Number(value.toPrecision(2))
  const gigabytes = roundToTwoDigits((seconds * BROWSER_BITS_PER_SECOND) / 8e9)
  const minutes = roundToTwoDigits(seconds / 60)
  return `Without compression, this run sends about ${gigabytes} GB. Between tabs of one browser, WebRTC needs about ${minutes} minutes for that, however fast they compute.`
}
