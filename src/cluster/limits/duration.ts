/*
 * Estimates how long a run will take, from its amount of work and from a short measurement of its
 * model on this device. The time for communication comes from a dry run (dry-run.ts).
 */

import {
  buildBaseModel,
  getModality,
  parseChoices,
  type RunConfig,
  type RunSpeed,
  stepsPerRound,
  tryResolveConfig,
} from '../../engine/index.ts'
import { countSharedParameters, predictStepSeconds } from './dry-run.ts'
import {
  countCalibratedExamples,
  countEvaluatedExamples,
  countEvaluationBytes,
  countTrainedExamples,
  EVALUATION_COST_RATIO,
} from './run-work.ts'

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
 * The CPU time of a worker's step beside gradient and optimizer, for each shared parameter: codec,
 * checksums, vector algebra, sketches and checkpoints. Like the next constant, it was measured on
 * the CPU that has a `cpuSlowdown` of 1 (scripts/bench/durations.mts).
 */
const VECTOR_SECONDS_PER_PARAMETER = 45e-9
/** The CPU time in which a worker loads its data, builds its model and whitens its images. */
const START_UP_SECONDS_PER_WORKER = 2
/** Real tabs take this many times as long, because they draw their pages and wait for each other. */
const TAB_OVERHEAD = 1.12

/** How fast this device carries out a run. */
export interface DevicePace {
  speed: RunSpeed
  /** The number of threads on which its workers do the CPU's work. */
  threads: number
  /** The result of `estimateWebRtcSecondsPerStep`; 0 in a simulation. */
  exchangeSecondsPerStep: number
  isSimulated: boolean
}

/** Estimates the seconds from the first step to the result, if all workers are on this device. */
export function estimateTrainingSeconds(config: RunConfig, pace: DevicePace): number {
  const seconds = estimateDeviceSeconds(config, pace) + estimateWebRtcSeconds(config, pace)
  return pace.isSimulated ? seconds : TAB_OVERHEAD * seconds
}

/** Estimates the seconds from the click to the first step. */
export function estimateStartUpSeconds(workerCount: number, pace: DevicePace): number {
  // The simulated workers of a thread share their model and their test images.
  const turns = pace.isSimulated ? 1 : Math.max(1, workerCount / pace.threads)
  return turns * START_UP_SECONDS_PER_WORKER * pace.speed.cpuSlowdown
}

/** Examples times parameters that one core computes in about the time that a thread needs to start. */
const BRIEF_RUN_WORK = 1e7

/** Whether a simulation would be over before further threads could help with it. */
export const isBriefRun = (config: RunConfig): boolean =>
  !getModality(config).needsBackbone &&
  (countTrainedExamples(config) + countEvaluatedExamples(config)) * buildBaseModel(config).size <
    BRIEF_RUN_WORK

/** Whether tabs of one browser would exchange for longer than they compute. */
export const isPacedByWebRtc = (config: RunConfig, pace: DevicePace): boolean =>
  estimateWebRtcSeconds(config, pace) > estimateDeviceSeconds(config, pace)

function estimateDeviceSeconds(
  config: RunConfig,
  { speed, threads, isSimulated }: DevicePace,
): number {
  // A simulation tests the averaged model at every evaluation.
  const evaluateAveraged = isSimulated ? 'always' : config.evaluateAveraged
  const computeSeconds = estimateComputeSeconds({ ...config, evaluateAveraged }, speed)
  const workerSteps = countTrainedExamples(config) / config.batchSize
  const vectorSeconds =
    workerSteps * countSharedParameters(config) * VECTOR_SECONDS_PER_PARAMETER * speed.cpuSlowdown
  // All threads share one GPU.
  return computeSeconds / (speed.isOnGpu ? 1 : threads) + vectorSeconds / threads
}

function estimateWebRtcSeconds(config: RunConfig, { exchangeSecondsPerStep }: DevicePace): number {
  if (exchangeSecondsPerStep === 0) return 0
  const evaluationSeconds = (8 * countEvaluationBytes(config)) / BROWSER_BITS_PER_SECOND
  return config.steps * exchangeSecondsPerStep + evaluationSeconds
}

/** Estimates the seconds that all workers together compute, on one core or on the GPU. */
export function estimateComputeSeconds(
  config: RunConfig,
  { secondsPerImage, secondsPerUpdate }: RunSpeed,
): number {
  const trainedExamples = countTrainedExamples(config)
  const forwardPasses = countEvaluatedExamples(config) + countCalibratedExamples(config)
  return (
    (trainedExamples + EVALUATION_COST_RATIO * forwardPasses) * secondsPerImage +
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
