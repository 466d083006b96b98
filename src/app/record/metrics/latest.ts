/*
 * Reads the most recent results of a run from its metrics: overall, by class, and from sketches. A
 * sketch is a small random projection of a worker's model, gradient and update direction.
 */

import {
  computeRunResult,
  computeUploadPerWorker,
  listSketchedSteps,
  type RunResult,
  type SketchedStep,
} from '../../../cluster/index.ts'
import { type RunConfig, sum } from '../../../engine/index.ts'
import type { MetricsStore, WorkerMetrics } from './metrics-store.ts'

export interface LatestResult extends RunResult {
  /** the upload per worker up to that evaluation */
  sentBytes: number
}

/** Returns the result of the latest evaluation, or null before the first one. */
export function findLatestResult(metrics: MetricsStore, config: RunConfig): LatestResult | null {
  const evaluatedWorkers = metrics.listWorkers().filter(({ evaluations }) => evaluations.length > 0)
  const lastEvaluations = evaluatedWorkers.map((worker) =>
    worker.evaluationEventAt(worker.evaluations.length - 1),
  )
  const step = Math.max(...lastEvaluations.map((evaluation) => evaluation.step))
  const leadingWorker = evaluatedWorkers.find(
    ({ evaluations }) => evaluations.last('step') === step,
  )
  const averagedModelRowIndex = leadingWorker?.evaluations.findLastRowWith('averagedAccuracy') ?? -1
  const result = computeRunResult(
    config,
    lastEvaluations,
    averagedModelRowIndex < 0 ? undefined : leadingWorker?.evaluationEventAt(averagedModelRowIndex),
  )
  return result && { ...result, sentBytes: findUploadPerWorker(metrics, step) }
}

/** Returns the upload per worker (cluster/results/traffic.ts) up to a step. */
export const findUploadPerWorker = (metrics: MetricsStore, lastStep?: number): number =>
  computeUploadPerWorker(
    metrics.listWorkers().flatMap((worker) => worker.listReportsUntil(lastStep)),
    lastStep,
  )

/**
 * Whether most evaluations have left out the averaged model, to save traffic. The mean of the local
 * models then stands for the run.
 */
export function lacksAveragedCurve(metrics: MetricsStore): boolean {
  const accuracies = metrics
    .listWorkers()
    .flatMap(({ evaluations }) => [...evaluations.column('averagedAccuracy')])
  return accuracies.filter(Number.isNaN).length > accuracies.length / 2
}

/**
 * An all-reduce in float32 leaves differences of about 1e-6 between the models. Training never
 * causes differences this small.
 */
const ROUNDING_TOLERANCE = 1e-5

/** Returns whether models with this consensus distance are equal except for rounding. */
export const isExactConsensus = (consensusDistance: number) =>
  consensusDistance < ROUNDING_TOLERANCE

/**
 * Returns the steps after which any of these workers was evaluated, in ascending order.
 * @param maxCount limits the result to the last steps
 */
export function listEvaluatedSteps(
  workers: readonly WorkerMetrics[],
  maxCount = Number.POSITIVE_INFINITY,
): number[] {
  const steps = new Set<number>()
  for (const { evaluations } of workers)
    for (const step of evaluations.column('step').slice(-maxCount)) steps.add(step)
  return [...steps].sort((a, b) => a - b).slice(-maxCount)
}

/** The per-class accuracies at the latest evaluation. */
export interface LatestClassAccuracies {
  step: number
  /** the workers whose results of this evaluation are known here, sorted by rank */
  workers: { rank: number; accuracies: number[] }[]
  /** the accuracies of the averaged model; null if it was not evaluated */
  averaged: number[] | null
}

/**
 * Returns null until a trained model has been evaluated. The evaluation at step 0 does not count.
 */
export function findLatestClassAccuracies(metrics: MetricsStore): LatestClassAccuracies | null {
  const evaluatedWorkers = metrics.listWorkers().filter(({ evaluations }) => evaluations.length > 0)
  const step = Math.max(...evaluatedWorkers.map(({ evaluations }) => evaluations.last('step')))
  const reportingWorkers = evaluatedWorkers.filter(
    ({ evaluations }) => evaluations.last('step') === step,
  )
  const reports = reportingWorkers.map(({ rank, classAccuracies }) => ({
    rank,
    ...classAccuracies[classAccuracies.length - 1],
  }))
  if (reports.length === 0 || step === 0) return null
  return {
    step,
    workers: reports
      .filter(({ classAccuracy }) => classAccuracy.length > 0)
      .map(({ rank, classAccuracy }) => ({ rank, accuracies: classAccuracy })),
    averaged: reports[0].averagedClassAccuracy,
  }
}

/** With fewer test images of a class, the accuracy on that class is mostly noise. */
export const MIN_CLASS_SUPPORT = 15

/**
 * Returns the latest accuracy of a worker's local model on one class. Returns undefined if too few
 * images of the class were tested, or if the model is untrained.
 */
export function findClassAccuracy(
  worker: WorkerMetrics | undefined,
  label: number,
): number | undefined {
  const report = worker?.classAccuracies.at(-1)
  if (!worker || !report || worker.evaluations.last('step') === 0) return undefined
  // `classSupport` counts the averaged model's test images by class. A local model is tested on
  // fewer images, so its count for this class is estimated as `examples * support[label] /
  // sum(support)`.
  const support = report.classSupport ?? report.classAccuracy.map(() => 1)
  const testedImageCount = worker.evaluationEventAt(worker.evaluations.length - 1).examples
  // Older recordings do not say how many images were tested.
  const hasEnoughExamples = testedImageCount
    ? testedImageCount * support[label] >= MIN_CLASS_SUPPORT * sum(support)
    : support[label] > 0
  return hasEnoughExamples ? report.classAccuracy[label] : undefined
}

/**
 * Returns the steps that have sketches. Trailing steps with fewer workers than the step before them
 * are left out, because their other sketches may still arrive.
 */
export function listCompleteSketchedSteps(metrics: MetricsStore): SketchedStep[] {
  const steps = listSketchedSteps(metrics.listWorkers().flatMap(({ sketches }) => sketches))
  const lastCompleteIndex = steps.findLastIndex(({ workers }, i) => {
    const expectedWorkerCount = steps[i - 1]?.workers.length ?? metrics.workers.size
    return workers.length >= expectedWorkerCount
  })
  return steps.slice(0, lastCompleteIndex + 1)
}
