/*
 * What a run has reached, at its end and at each evaluation. Summaries, sweeps, the dashboard and
 * assignments all have it from here.
 */

import { z } from 'zod'
import {
  type EvaluationEvent,
  type FinishedEvent,
  getRunBehavior,
  meanOf,
  named,
  nounsOf,
  type RunConfig,
  resolveInputFormat,
  sum,
  userDataOf,
} from '../../engine/index.ts'

const size = z.number().min(0)
const fraction = z.number().min(0).max(1)

/** Accuracies of the workers' local models, and of the averaged one; null if that was not tested. */
export const scoresSchema = z.object({
  mean: fraction,
  worst: fraction,
  averaged: fraction.nullable(),
})
/** Accuracies as fractions, or losses in nats, of which the worst is the highest. */
export type Scores = z.output<typeof scoresSchema>

/** What the last evaluation of a run has shown. */
export interface RunResult {
  step: number
  accuracy: Scores
  loss: Scores
  /**
   * For regression; null otherwise, and for runs of `pipelineVersion` 5, which have only a rough R²
   * as their accuracy.
   */
  regression: Record<'r2' | 'rmse' | 'mae', Scores> | null
  /** For classification, of the averaged model. A class without test examples has no recall. */
  classification: { balancedAccuracy: number; recall: (number | null)[]; support: number[] } | null
  /** of the workers' local models, each on its own distribution; null unless they classify */
  personalizedAccuracy: { mean: number; worst: number } | null
  /**
   * on how many examples the averaged model was tested, and each worker's own at least and at most;
   * null in older files
   */
  tested: {
    averaged: number | null
    fewest: number
    most: number
    /** If the local models were tested on a sample: the averaged model's accuracy on that sample. */
    averagedAccuracyOnSample?: number
  } | null
  /** when the averaged model was tested, which may have been earlier; null if it never was */
  averagedStep: number | null
  /** at the same step */
  consensusDistance: number | null
  /**
   * accuracy on their own images that a tenth, half and nine tenths of the clients do not exceed;
   * null without clients, and with noise
   */
  clientAccuracy: { low: number; median: number; high: number } | null
  /** payload and framing that a worker had sent, as the mean over the workers */
  sentBytes: number
}

/**
 * Returns null before the first evaluation. Workers that were lost before the last one are left
 * out.
 * @param evaluations at least the last one of each worker
 * @param tested the last one that has tested the averaged model, if that was earlier
 */
export function runResult(
  evaluations: readonly EvaluationEvent[],
  tested?: EvaluationEvent,
): RunResult | null {
  const step = evaluations.reduce((most, evaluation) => Math.max(most, evaluation.step), 0)
  const byRank = new Map(
    evaluations
      .filter((evaluation) => evaluation.step === step)
      .map((evaluation) => [evaluation.rank, evaluation]),
  )
  // Each page receives the events in another order, but their sums must be the same.
  const last = [...byRank.values()].sort((a, b) => a.rank - b.rank)
  if (last.length === 0) return null
  const [accuracies, losses] = [last.map(({ accuracy }) => accuracy), last.map(({ loss }) => loss)]
  const { clientsLow: low, clientsMedian: median, clientsHigh: high } = last[0]
  const personalized = last
    .flatMap(({ personalizedAccuracy }) => personalizedAccuracy ?? [])
    .filter(Number.isFinite)
  const counts = last.flatMap(({ examples }) => examples ?? [])
  const onSamples = last.flatMap(({ averagedAccuracyOnSample }) => averagedAccuracyOnSample ?? [])
  const common = tested ?? last[0]
  const scoresOf = (
    name: 'r2' | 'rmse' | 'mae',
    averaged: number | null,
    worstOf = Math.max,
  ): Scores => {
    const values = last.map((evaluation) => evaluation[name] ?? Number.NaN)
    return { mean: meanOf(values), worst: worstOf(...values), averaged }
  }
  const {
    averagedBalancedAccuracy: balancedAccuracy,
    classSupport: support,
    averagedClassAccuracy: recall,
  } = common
  return {
    step,
    accuracy: {
      mean: meanOf(accuracies),
      worst: Math.min(...accuracies),
      averaged: common.averagedAccuracy,
    },
    loss: { mean: meanOf(losses), worst: Math.max(...losses), averaged: common.averagedLoss },
    regression:
      last[0].r2 == null
        ? null
        : {
            r2: scoresOf('r2', common.averagedR2, Math.min),
            rmse: scoresOf('rmse', common.averagedRmse),
            mae: scoresOf('mae', common.averagedMae),
          },
    classification:
      balancedAccuracy != null && support && recall
        ? {
            balancedAccuracy,
            recall: recall.map((share, label) => (support[label] > 0 ? share : null)),
            support,
          }
        : null,
    personalizedAccuracy:
      personalized.length > 0
        ? { mean: meanOf(personalized), worst: Math.min(...personalized) }
        : null,
    tested:
      counts.length > 0
        ? {
            averaged: common.averagedExamples,
            fewest: Math.min(...counts),
            most: Math.max(...counts),
            ...(onSamples.length === last.length && {
              averagedAccuracyOnSample: meanOf(onSamples),
            }),
          }
        : null,
    averagedStep: common.averagedAccuracy === null ? null : common.step,
    consensusDistance: common.consensusDistance,
    clientAccuracy: low === null || median === null || high === null ? null : { low, median, high },
    sentBytes: meanOf(last.map(({ payloadBytes, framingBytes }) => payloadBytes + framingBytes)),
  }
}

/**
 * Says on what the averaged model and the workers' own were tested: "10,000 test images", "250 test
 * images each". Null if that is unknown.
 */
export function testedOn(
  tested: RunResult['tested'] | undefined,
  config: RunConfig,
): { averaged: string | null; own: string | null } {
  const [averaged, fewest, most] = [tested?.averaged, tested?.fewest, tested?.most].map((count) =>
    count?.toLocaleString('en-US'),
  )
  const examples = `${config.heldOutImages > 0 ? 'held-out' : 'test'} ${nounsOf(config.dataset).examples}`
  const whose =
    getRunBehavior(config).firstTestsAveraged && !userDataOf(config)
      ? 'worker 0'
      : 'whoever tests, which no single file has'
  const isSplit = config.splitLocalTests && most !== averaged
  const onSample = tested?.averagedAccuracyOnSample
  let each = isSplit ? 'each, which together are the same ones' : 'each'
  if (onSample !== undefined)
    each = `each, on which the averaged model reaches ${(100 * onSample).toFixed(1)} %`
  return {
    averaged: averaged
      ? `${averaged} ${examples}${config.personal === 'none' ? '' : `, with the personal tensors of ${whose}`}`
      : null,
    own: most ? `${fewest === most ? most : `${fewest} to ${most}`} ${examples} ${each}` : null,
  }
}

/**
 * Names the classes that the averaged model never finds, which a high accuracy can hide, and those
 * on which it was not tested.
 */
export function classNotes(
  classification: RunResult['classification'] | undefined,
  config: RunConfig,
): string[] {
  const { recall = [], support = [] } = classification ?? {}
  const { classNames } = resolveInputFormat(config)
  const missed = classNames.flatMap((name, label) =>
    recall[label] === 0 ? [`${name} (0 of ${support[label]})`] : [],
  )
  const untested = classNames.filter((_, label) => recall[label] === null)
  return [
    ...(missed.length > 0 ? [`The averaged model never finds ${named(missed)}.`] : []),
    ...(untested.length > 0
      ? [`The test set has no ${nounsOf(config.dataset).example} of ${named(untested)}.`]
      : []),
  ]
}

/**
 * Bytes that all workers, or all clients, would have sent to a server, as float32. Null until a
 * worker has finished.
 */
export const serverBytesOf = (finished: readonly FinishedEvent[]): number | null =>
  finished.length === 0 ? null : 4 * sum(finished.map(({ serverScalars }) => serverScalars.up))

/** One evaluation of the averaged model. */
export const evaluationSchema = z.object({
  step: z.int().min(0),
  epoch: size,
  accuracy: fraction,
  /** Null also stands for infinity, which JSON lacks. */
  loss: z.number().nullable(),
  consensusDistance: size.nullable(),
  /**
   * Payload and framing sent by all workers up to this evaluation, or what clients would have sent
   * to a server.
   */
  sentBytes: size,
  seconds: size,
})
export type Evaluation = z.output<typeof evaluationSchema>

/** More points than any figure can show. */
export const MAX_POINTS = 1_000

/** What a worker reports at an evaluation, without the results of single classes. */
export type WorkerEvaluation = Omit<
  EvaluationEvent,
  'classAccuracy' | 'averagedClassAccuracy' | 'classSupport'
>

/**
 * For each evaluation, ascending, what the workers have reported, at their ranks. Those that were
 * lost have left a gap.
 */
export function evaluationsByStep(reports: Iterable<WorkerEvaluation>): WorkerEvaluation[][] {
  const steps = new Map<number, WorkerEvaluation[]>()
  for (const report of reports) {
    const workers = steps.get(report.step) ?? []
    workers[report.rank] = report
    steps.set(report.step, workers)
  }
  return [...steps].sort(([a], [b]) => a - b).map(([, workers]) => workers)
}

/**
 * The curve of the averaged model, from what the workers have reported. Evaluations that did not
 * test it are left out.
 * @param secondsOf the time of an evaluation from those of its workers, whose clocks differ: their
 * mean in charts, and the latest in sweeps
 * @param most of a longer curve, only every second, third, ... point is kept, and the last
 */
export function averagedCurve(
  reports: Iterable<WorkerEvaluation>,
  secondsOf: (seconds: number[]) => number,
  most = MAX_POINTS,
): Evaluation[] {
  // What a lost worker had sent still counts.
  const sent = new Map<number, number>()
  const curve = evaluationsByStep(reports).flatMap((all): Evaluation[] => {
    const workers = all.filter(Boolean)
    for (const { rank, payloadBytes, framingBytes } of workers)
      sent.set(rank, payloadBytes + framingBytes)
    const { step, epoch, averagedAccuracy, averagedLoss, consensusDistance } = workers[0]
    if (averagedAccuracy === null) return []
    const seconds = secondsOf(workers.map((worker) => worker.seconds))
    return [
      {
        step,
        epoch,
        accuracy: averagedAccuracy,
        loss: averagedLoss,
        consensusDistance,
        sentBytes: sum(sent.values()),
        seconds,
      },
    ]
  })
  const stride = Math.ceil(curve.length / most)
  return curve.filter((_, i) => (curve.length - 1 - i) % stride === 0)
}

/**
 * The curve of a run with clients, in which every round sends the same amount. What the workers
 * send depends on how many of them play the clients.
 * @param bytes what all clients would have sent to a server after `steps` rounds
 */
export const sentByClients = (
  curve: readonly Evaluation[],
  bytes: number,
  steps: number,
): Evaluation[] => curve.map((point) => ({ ...point, sentBytes: (bytes * point.step) / steps }))

/**
 * The 95 % Wilson score interval of an accuracy. It covers the choice of test examples, not the
 * seed of training.
 */
export function wilsonInterval(right: number, count: number): [number, number] {
  const z = 1.959964
  const half = z * Math.sqrt((right * (count - right)) / count + (z * z) / 4)
  const [low, high] = [-half, half].map((side) => (right + (z * z) / 2 + side) / (count + z * z))
  return [Math.max(0, low), Math.min(1, high)]
}
