/*
 * Breaks down where the time of a training step goes: computing, encoding messages, sending them,
 * and waiting for other workers.
 */

import {
  computeMean,
  type RunConfig,
  stepsPerRound,
  sum,
  type WaitedFor,
} from '../../../engine/index.ts'
import type { MetricsStore, WorkerMetrics } from './metrics-store.ts'

/**
 * The parts of a step's time. Old recordings do not split the exchange into `encode`, `send` and
 * `wait`. For them, `exchange` holds the total; otherwise it is 0.
 */
export const timeParts = ['compute', 'encode', 'send', 'wait', 'exchange'] as const
export type TimePart = (typeof timeParts)[number]

export interface StepTimes {
  /** milliseconds per step, as a mean over the last steps */
  parts: Record<TimePart, number>
  totalMs: number
  /** number of steps in the mean */
  stepCount: number
}

/** Returns the mean times of a worker's last `windowSteps` steps, or null before its first step. */
export function averageStepTimes({ steps }: WorkerMetrics, windowSteps: number): StepTimes | null {
  const firstRow = Math.max(0, steps.length - windowSteps)
  const stepCount = steps.length - firstRow
  if (stepCount === 0) return null
  const averageColumn = (column: 'computeMs' | 'exchangeMs' | 'encodeMs' | 'sendMs' | 'waitMs') => {
    let sum = 0
    for (let row = firstRow; row < steps.length; row++) sum += steps.at(row, column)
    return sum / stepCount
  }
  const compute = averageColumn('computeMs')
  const exchange = averageColumn('exchangeMs')
  const encode = averageColumn('encodeMs')
  const send = averageColumn('sendMs')
  const wait = averageColumn('waitMs')
  const isExchangeSplit = Number.isFinite(encode + send + wait)
  return {
    parts: isExchangeSplit
      ? { compute, encode, send, wait, exchange: 0 }
      : { compute, encode: 0, send: 0, wait: 0, exchange },
    totalMs: compute + exchange,
    stepCount,
  }
}

/** The time and upload rate of a step, as the mean over the workers. */
export interface StepCost {
  /** Sending counts as waiting, because the worker waits for the transport to accept its frames. */
  parts: { part: Exclude<TimePart, 'send'>; ms: number }[]
  totalMs: number
  /** per second of wall-clock time, without control messages; null while no time has passed */
  bytesPerSecond: number | null
}

/** The cost of a step is averaged over at least this many steps. */
const MIN_COST_STEPS = 20

/**
 * Measures the cost of a step over the last steps, or over the whole run once it has finished.
 * Returns null before the first step.
 */
export function measureStepCost(metrics: MetricsStore, config: RunConfig): StepCost | null {
  const startedWorkers = metrics.listWorkers().filter(({ steps }) => steps.length > 0)
  const isFinished = startedWorkers.some(({ finished }) => finished !== null)
  // The window covers whole rounds, because the numbers would otherwise jump with every exchange.
  const stepsInRound = stepsPerRound(config)
  const windowSteps = isFinished
    ? Number.POSITIVE_INFINITY
    : stepsInRound * Math.ceil(MIN_COST_STEPS / stepsInRound)
  // The last steps of a worker that has left are no longer recent.
  const recentWorkers = startedWorkers.filter(({ step }) => metrics.maxStep - step < windowSteps)
  const times = recentWorkers.flatMap((worker) => averageStepTimes(worker, windowSteps) ?? [])
  const totalMs = computeMean(times.map((workerTimes) => workerTimes.totalMs))
  if (!(totalMs > 0)) return null
  const averagePart = (part: TimePart) => computeMean(times.map(({ parts }) => parts[part]))
  const exchangeParts: StepCost['parts'] =
    averagePart('exchange') > 0
      ? [{ part: 'exchange', ms: totalMs - averagePart('compute') }]
      : [
          { part: 'encode', ms: averagePart('encode') },
          { part: 'wait', ms: averagePart('send') + averagePart('wait') },
        ]
  const bytesPerSecond = computeMean(
    recentWorkers.map((worker) => measureUploadRate(worker, windowSteps)),
  )
  return {
    parts: [{ part: 'compute', ms: averagePart('compute') }, ...exchangeParts],
    totalMs,
    bytesPerSecond: Number.isFinite(bytesPerSecond) ? bytesPerSecond : null,
  }
}

function measureUploadRate({ steps }: WorkerMetrics, windowSteps: number): number {
  const rowBefore = steps.length - 1 - windowSteps
  const readIncrease = (column: 'payloadBytes' | 'framingBytes' | 'seconds') =>
    steps.last(column) - (rowBefore < 0 ? 0 : steps.at(rowBefore, column))
  return (readIncrease('payloadBytes') + readIncrease('framingBytes')) / readIncrease('seconds')
}

/** How long a worker has waited, and how long others have waited for it. */
export interface WaitingTimes {
  rank: number
  /** total time that it has waited for others */
  waitedMs: number
  /** the worker for which it has waited longest; null if it has not waited */
  longestWait: WaitedFor | null
  /** total time that others have waited for it */
  delayedOthersMs: number
}

/**
 * Returns the waiting times of all workers, sorted by rank. The list is empty if nobody has waited,
 * or if the run has not recorded waiting times.
 */
export function listWaitingTimes(metrics: MetricsStore): WaitingTimes[] {
  const workers = metrics
    .listWorkers()
    .map((worker) => ({ rank: worker.rank, waitedMsByRank: readWaitedMsByRank(worker) }))
  const waits = workers.map(({ rank, waitedMsByRank }) => {
    const [longestWait = null] = [...waitedMsByRank]
      .map(([rank, ms]) => ({ rank, ms }))
      .sort((a, b) => b.ms - a.ms)
    return {
      rank,
      waitedMs: sum([...waitedMsByRank.values()]),
      longestWait: longestWait && longestWait.ms > 0 ? longestWait : null,
      delayedOthersMs: sum(workers.map((otherWorker) => otherWorker.waitedMsByRank.get(rank) ?? 0)),
    }
  })
  return waits.some(({ waitedMs }) => waitedMs > 0) ? waits : []
}

/**
 * Returns how many milliseconds a worker has waited since the start, keyed by the rank of the
 * worker that it waited for. Each step reports the running total for only one of these ranks, so
 * the last report for each rank counts. A worker that has finished reports all totals, as they
 * stand in the run's summary.
 */
export function readWaitedMsByRank({ steps, finished }: WorkerMetrics): Map<number, number> {
  if (finished?.waitedFor.length)
    return new Map(finished.waitedFor.map(({ rank, ms }) => [rank, ms]))
  const waitedMsByRank = new Map<number, number>()
  for (let row = 0; row < steps.length; row++) {
    const awaitedRank = steps.at(row, 'waitedFor')
    if (!Number.isNaN(awaitedRank)) waitedMsByRank.set(awaitedRank, steps.at(row, 'waitedForMs'))
  }
  return waitedMsByRank
}
