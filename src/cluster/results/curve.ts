/* The learning curve of a run's averaged model, and what it took to reach a target accuracy. */

import { z } from 'zod'
import {
  type EvaluationEvent,
  type MetricEvent,
  type RunConfig,
  reachesTarget,
  sum,
} from '../../engine/index.ts'
import { accuracySchema } from './result.ts'
import { computeUploadPerWorker, countUpload, type UploadReport } from './traffic.ts'

const amountSchema = z.number().min(0)

/** One evaluation of the averaged model. */
export const evaluationSchema = z.object({
  step: z.int().min(0),
  epoch: amountSchema,
  accuracy: accuracySchema,
  /** Null also stands for infinity, which JSON lacks. */
  loss: z.number().nullable(),
  consensusDistance: amountSchema.nullable(),
  /**
   * The upload of all workers up to this evaluation, or what clients would have sent
   * to a server.
   */
  sentBytes: amountSchema,
  seconds: amountSchema,
})
export type Evaluation = z.output<typeof evaluationSchema>

/** More points than any figure can show. */
export const MAX_CURVE_POINTS = 1_000

/** What a worker reports at an evaluation, without the results of single classes. */
export type WorkerEvaluation = Omit<
  EvaluationEvent,
  'classAccuracy' | 'averagedClassAccuracy' | 'classSupport'
>

/**
 * Groups the workers' reports by step, ascending. Each group is indexed by rank, and has holes for
 * workers that were lost.
 */
export function groupEvaluationsByStep(reports: Iterable<WorkerEvaluation>): WorkerEvaluation[][] {
  const reportsByStep = new Map<number, WorkerEvaluation[]>()
  for (const report of reports) {
    const workers = reportsByStep.get(report.step) ?? []
    workers[report.rank] = report
    reportsByStep.set(report.step, workers)
  }
  return [...reportsByStep].sort(([a], [b]) => a - b).map(([, workers]) => workers)
}

/**
 * Builds the learning curve of the averaged model. Evaluations that did not test it are left out.
 * @param lastSteps the last step of each worker, if any may have left between two evaluations
 * @param maxPoints a longer curve is thinned out evenly; its last point is always kept
 */
export function buildAveragedCurve(
  reports: Iterable<WorkerEvaluation>,
  lastSteps: readonly UploadReport[] = [],
  maxPoints = MAX_CURVE_POINTS,
): Evaluation[] {
  // What a lost worker had sent still counts.
  const sentBytesByRank = new Map<number, number>()
  const curve = groupEvaluationsByStep(reports).flatMap((reportsByRank): Evaluation[] => {
    const workers = reportsByRank.filter(Boolean)
    const { step, epoch, averagedAccuracy, averagedLoss, consensusDistance } = workers[0]
    for (const report of [...lastSteps.filter((last) => last.step <= step), ...workers])
      sentBytesByRank.set(
        report.rank,
        Math.max(countUpload(report), sentBytesByRank.get(report.rank) ?? 0),
      )
    if (averagedAccuracy === null) return []
    // The workers' clocks differ, and an evaluation ends with the last of them.
    const seconds = Math.max(...workers.map((worker) => worker.seconds))
    return [
      {
        step,
        epoch,
        accuracy: averagedAccuracy,
        loss: averagedLoss,
        consensusDistance,
        sentBytes: sum(sentBytesByRank.values()),
        seconds,
      },
    ]
  })
  const stride = Math.ceil(curve.length / maxPoints)
  return curve.filter((_, i) => (curve.length - 1 - i) % stride === 0)
}

/**
 * For runs with simulated clients: replaces the bytes of a curve by those that the clients would
 * have sent, which are the same in every round. The workers' own bytes only depend on how many of
 * them simulate the clients.
 * @param bytes what all clients would have sent to a server after `steps` rounds
 */
export const withClientBytes = (
  curve: readonly Evaluation[],
  bytes: number,
  steps: number,
): Evaluation[] => curve.map((point) => ({ ...point, sentBytes: (bytes * point.step) / steps }))

/** A run's target accuracy, and the first evaluation at which its averaged model had it. */
export interface TargetResult {
  accuracy: number
  /** Null if no evaluation had it. */
  reached: { step: number; uploadPerWorker: number; seconds: number } | null
}

/**
 * Returns null for a run without a target.
 * @param events for each worker, at least its first evaluation that has the target, and its last
 * step
 */
export function findTargetResult(
  { targetAccuracy: accuracy }: Pick<RunConfig, 'targetAccuracy'>,
  events: readonly MetricEvent[],
): TargetResult | null {
  if (!accuracy) return null
  const arrivals = events
    .filter((event) => event.type === 'evaluation')
    .filter(({ averagedAccuracy }) => reachesTarget(averagedAccuracy, accuracy))
  if (arrivals.length === 0) return { accuracy, reached: null }
  const step = arrivals.reduce((first, event) => Math.min(first, event.step), arrivals[0].step)
  const seconds = Math.max(
    ...arrivals.flatMap((event) => (event.step === step ? event.seconds : [])),
  )
  return {
    accuracy,
    reached: { step, uploadPerWorker: computeUploadPerWorker(events, step), seconds },
  }
}
