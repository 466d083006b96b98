/*
 * Estimates how long a run will take, from its work and from a short measurement of its model on
 * this device (`measureRunSpeed`).
 */

import {
  countActiveWorkers,
  countEvaluations,
  countRoundsPerEpoch,
  dealtImages,
  findPartnerKind,
  getMaxSplitExamples,
  getQuickEvaluationSizes,
  hasClients,
  parseChoices,
  parseTableLayout,
  type RunConfig,
  type RunSpeed,
  stepsPerRound,
  tryResolveConfig,
} from '../../engine/index.ts'
import { parametersOf, secondsPerStep } from './rehearsal.ts'

/** Evaluating a model on an image takes about a third of the time of learning from it. */
const EVALUATING = 1 / 3
/**
 * What all tabs of one Chromium together send over WebRTC in a second while they train
 * (docs/benchmarks.md).
 */
const BROWSER_BITS_PER_SECOND = 8 * 14e6
/**
 * With rounds this rare, or workers this many, a rehearsal would take long. With rare rounds,
 * communication time is negligible.
 */
const MAX_REHEARSED = { stepsPerRound: 200, workers: 32 }

/**
 * The number of images that all workers together learn from. For the same model, a run's cost is
 * proportional to it.
 */
export const imagesLearned = (config: RunConfig): number =>
  hasClients(config)
    ? (config.steps / countRoundsPerEpoch(config)) * dealtImages(config)
    : (config.steps * countActiveWorkers(config, config.workers) +
        config.fineTuneSteps * config.workers) *
      config.batchSize

/** Every worker tests its local model, and all workers together test the averaged model. */
function imagesEvaluated(config: RunConfig): number {
  const { workers, heldOutImages, ownModelTests, testViews } = config
  const layout = parseTableLayout(config.table)
  // A worker tests on the fifth of its own rows that it has set aside.
  const all = heldOutImages || (layout ? layout.rows / 5 / workers : config.testImages)
  const part = config.splitLocalTests ? Math.min(all, getMaxSplitExamples(config)) / workers : 0
  const own = Math.min(all, Math.max(part, ownModelTests || all))
  const quick = getQuickEvaluationSizes(config, config.steps / 4)
  const each =
    quick &&
    Math.min(all, quick.averagedModelTests) + workers * Math.min(own, quick.localModelTests)
  const count = countEvaluations(config)
  return (
    testViews *
    (each
      ? (count - 1) * each + all + workers * own
      : averagedEvaluations(config) * all + count * workers * own)
  )
}

/**
 * In gossip, evaluations get a tenth of the bytes. One sends a model to everybody, and a round
 * about two, as far as they are not compressed.
 */
function averagedEvaluations(config: RunConfig): number {
  if (config.evaluateAveraged === 'always' || findPartnerKind(config) !== 'neighbors')
    return countEvaluations(config)
  const modelsSent = ((2 * config.steps) / stepsPerRound(config)) * (config.valueBits / 32)
  return Math.min(countEvaluations(config), 1 + Math.floor((0.1 * modelsSent) / config.workers))
}

/** The first steps also compile. */
const FIRST_STEPS = 5
/**
 * A quick evaluation takes as long as about this many steps. Half of them come at the very
 * beginning.
 */
const QUICK_STEPS = 3

/**
 * How long a run will still take at its pace so far; null at its very beginning. The last
 * evaluation is always ahead.
 */
export function secondsLeft(config: RunConfig, step: number, seconds: number): number | null {
  if (step < FIRST_STEPS) return null
  const last =
    (config.steps * EVALUATING * imagesEvaluated({ ...config, evaluateEvery: 0 })) /
    imagesLearned(config)
  const upTo = (steps: number) =>
    steps + (config.quickEvaluations ? QUICK_STEPS * countEvaluations({ ...config, steps }) : 0)
  return (seconds / upTo(step)) * (upTo(config.steps) - upTo(step) + last)
}

export interface EvaluationProgress {
  fraction: number
  /** null once it has taken longer than expected */
  secondsLeft: number | null
}

/**
 * How far the evaluation after the last step has come. It reports nothing until it ends, so this
 * follows from the pace of training.
 */
export function estimateLastEvaluation(
  config: RunConfig,
  trainedSeconds: number,
  waitedSeconds: number,
): EvaluationProgress {
  const expectedSeconds = secondsLeft(config, config.steps, trainedSeconds) ?? 0
  if (waitedSeconds >= expectedSeconds) return { fraction: 0.99, secondsLeft: null }
  return {
    fraction: Math.min(0.99, waitedSeconds / expectedSeconds),
    secondsLeft: expectedSeconds - waitedSeconds,
  }
}

/** The seconds that all workers together compute, on one core or on the GPU. */
export function computingSeconds(
  config: RunConfig,
  { secondsPerImage, secondsPerUpdate }: RunSpeed,
): number {
  const learned = imagesLearned(config)
  return (
    (learned + EVALUATING * imagesEvaluated(config)) * secondsPerImage +
    (learned / config.batchSize) * secondsPerUpdate
  )
}

/**
 * The seconds for each step that tabs of one browser spend on WebRTC. That is work for the CPU, so
 * it comes on top of computing.
 */
export async function exchangeSecondsPerStep(config: RunConfig): Promise<number> {
  if (
    config.workers === 1 ||
    config.links === 'direct' ||
    stepsPerRound(config) > MAX_REHEARSED.stepsPerRound
  )
    return 0
  const workers = Math.min(config.workers, MAX_REHEARSED.workers)
  const link = { bitsPerSecond: BROWSER_BITS_PER_SECOND / config.workers }
  return secondsPerStep({
    config: { ...config, workers },
    gradientSeconds: new Array<number>(workers).fill(0),
    linksFrom: () => link,
  })
}

/** As many as ResNet20 has, with a round after every fourth step. */
const MANY_VALUES_PER_STEP = 60_000

/** Whether real tabs would send so much that WebRTC sets their pace, and could compress it. */
export const wantsCompression = (config: RunConfig): boolean =>
  config.workers > 1 &&
  config.links === 'webrtc' &&
  !config.compressUpdates &&
  parametersOf(config) / stepsPerRound(config) > MANY_VALUES_PER_STEP &&
  tryResolveConfig(parseChoices({ ...config, compressUpdates: true })).issues.length === 0

/**
 * Says what such a run will spend on the wire; null for others, and for less than a minute.
 * @param secondsPerStep from `exchangeSecondsPerStep`
 */
export function wireCost(config: RunConfig, secondsPerStep: number): string | null {
  const seconds = config.steps * secondsPerStep
  if (seconds < 60 || !wantsCompression(config)) return null
  const [gigabytes, minutes] = [(seconds * BROWSER_BITS_PER_SECOND) / 8e9, seconds / 60].map(
    (value) => Number(value.toPrecision(2)),
  )
  return `Without compression, this run sends about ${gigabytes} GB. Between tabs of one browser, WebRTC needs about ${minutes} minutes for that, however fast they compute.`
}
