import {
  type RunResult,
  runResult,
  type SketchedStep,
  sketchedStepsIn,
} from '../../../cluster/index.ts'
import { sum } from '../../../engine/index.ts'
import type { MetricsStore, WorkerMetrics } from './metrics-store.ts'

/** The result of a run so far; null before the first evaluation. */
export function latestResult(metrics: MetricsStore): RunResult | null {
  const evaluated = metrics.ranked().filter(({ evaluations }) => evaluations.length > 0)
  const last = evaluated.map((worker) => worker.evaluationEventAt(worker.evaluations.length - 1))
  const step = Math.max(...last.map((evaluation) => evaluation.step))
  const worker = evaluated.find(({ evaluations }) => evaluations.last('step') === step)
  const tested = worker?.evaluations.lastWith('averagedAccuracy') ?? -1
  return runResult(last, tested < 0 ? undefined : worker?.evaluationEventAt(tested))
}

/**
 * Exact averaging leaves differences of about 1e-6 in single precision. Training never makes
 * differences this small.
 */
const ROUNDING = 1e-5

/** Whether models with this consensus distance are equal except for rounding. */
export const isAgreement = (consensusDistance: number) => consensusDistance < ROUNDING

/**
 * The steps after which any of these workers was evaluated, ascending.
 * @param most only the last ones
 */
export function evaluatedSteps(
  workers: readonly WorkerMetrics[],
  most = Number.POSITIVE_INFINITY,
): number[] {
  const steps = new Set<number>()
  for (const { evaluations } of workers)
    for (const step of evaluations.column('step').slice(-most)) steps.add(step)
  return [...steps].sort((a, b) => a - b).slice(-most)
}

/** Accuracies by class at the latest evaluation. */
export interface LatestByClass {
  step: number
  /** the workers that have reported it, by rank */
  workers: { rank: number; accuracies: number[] }[]
  /** null when the averaged model was not evaluated */
  averaged: number[] | null
}

/** Null before the first evaluation of a trained model. */
export function latestByClass(metrics: MetricsStore): LatestByClass | null {
  const evaluated = metrics.ranked().filter(({ evaluations }) => evaluations.length > 0)
  const step = Math.max(...evaluated.map(({ evaluations }) => evaluations.last('step')))
  const latest = evaluated.filter(({ evaluations }) => evaluations.last('step') === step)
  const last = latest.map(({ rank, byClass }) => ({ rank, ...byClass[byClass.length - 1] }))
  if (last.length === 0 || step === 0) return null
  return {
    step,
    workers: last.map(({ rank, classAccuracy }) => ({ rank, accuracies: classAccuracy })),
    averaged: last[0].averagedClassAccuracy,
  }
}

/** With fewer test images of a class, an accuracy on it is mostly chance. */
export const MIN_CLASS_SUPPORT = 15

/**
 * The latest accuracy of a worker's local model on one class. Undefined if it rests on too few
 * images, or if the model is untrained.
 */
export function findClassAccuracy(
  worker: WorkerMetrics | undefined,
  label: number,
): number | undefined {
  const latest = worker?.byClass.at(-1)
  if (!worker || !latest || worker.evaluations.last('step') === 0) return undefined
  // `classSupport` counts the test images of the averaged model, of which a local model gets only a
  // part.
  const support = latest.classSupport ?? latest.classAccuracy.map(() => 1)
  const examples = worker.evaluationEventAt(worker.evaluations.length - 1).examples
  // Older recordings do not say how many images were tested.
  const isEnough = examples
    ? examples * support[label] >= MIN_CLASS_SUPPORT * sum(support)
    : support[label] > 0
  return isEnough ? latest.classAccuracy[label] : undefined
}

/** The steps with sketches, without the last ones while some of their sketches may still come. */
export function sketchedStepsOf(metrics: MetricsStore): SketchedStep[] {
  const steps = sketchedStepsIn(metrics.ranked().flatMap(({ sketches }) => sketches))
  return steps.slice(
    0,
    1 +
      steps.findLastIndex(
        ({ workers }, i) =>
          workers.length >= (steps[i - 1]?.workers.length ?? metrics.workers.size),
      ),
  )
}
