import {
  meanOf,
  type RunConfig,
  stepsPerRound,
  sum,
  type WaitedFor,
} from '../../../engine/index.ts'
import type { MetricsStore, WorkerMetrics } from './metrics-store.ts'

/**
 * The parts of a step's time. Old recordings do not say what their exchange consists of, so
 * `exchange` holds all of it there.
 */
export const timeParts = ['compute', 'encode', 'send', 'wait', 'exchange'] as const
export type TimePart = (typeof timeParts)[number]

export interface StepTimes {
  /** milliseconds per step, as a mean over the last steps */
  parts: Record<TimePart, number>
  totalMs: number
  /** number of steps in the mean */
  steps: number
}

/** Null before the first step. */
export function stepTimes({ steps }: WorkerMetrics, window: number): StepTimes | null {
  const first = Math.max(0, steps.length - window)
  const count = steps.length - first
  if (count === 0) return null
  const mean = (column: 'computeMs' | 'exchangeMs' | 'encodeMs' | 'sendMs' | 'waitMs') => {
    let sum = 0
    for (let row = first; row < steps.length; row++) sum += steps.at(row, column)
    return sum / count
  }
  const [compute, exchange, encode, send, wait] = [
    mean('computeMs'),
    mean('exchangeMs'),
    mean('encodeMs'),
    mean('sendMs'),
    mean('waitMs'),
  ]
  const known = Number.isFinite(encode + send + wait)
  return {
    parts: known
      ? { compute, encode, send, wait, exchange: 0 }
      : { compute, encode: 0, send: 0, wait: 0, exchange },
    totalMs: compute + exchange,
    steps: count,
  }
}

/** What a step costs, as the mean over the workers. */
export interface StepCost {
  /** sending counts as waiting, because the worker waits for the transport to take its frames */
  parts: { part: Exclude<TimePart, 'send'>; ms: number }[]
  totalMs: number
  /** by the clock, without control messages; null while no time has passed */
  bytesPerSecond: number | null
}

const MIN_COST_STEPS = 20

/** Over the last steps, or over the whole run once it has finished. Null before the first step. */
export function measureStepCost(metrics: MetricsStore, config: RunConfig): StepCost | null {
  const started = metrics.ranked().filter(({ steps }) => steps.length > 0)
  const isFinished = started.some(({ finished }) => finished !== null)
  // Whole rounds, or the figures would jump with every exchange.
  const roundLength = stepsPerRound(config)
  const window = isFinished
    ? Number.POSITIVE_INFINITY
    : roundLength * Math.ceil(MIN_COST_STEPS / roundLength)
  // The last steps of a worker that has left are no longer recent.
  const workers = started.filter(({ step }) => metrics.maxStep - step < window)
  const times = workers.flatMap((worker) => stepTimes(worker, window) ?? [])
  const totalMs = meanOf(times.map((one) => one.totalMs))
  if (!(totalMs > 0)) return null
  const average = (part: TimePart) => meanOf(times.map(({ parts }) => parts[part]))
  const exchangeParts: StepCost['parts'] =
    average('exchange') > 0
      ? [{ part: 'exchange', ms: totalMs - average('compute') }]
      : [
          { part: 'encode', ms: average('encode') },
          { part: 'wait', ms: average('send') + average('wait') },
        ]
  const bytesPerSecond = meanOf(workers.map((worker) => measureUploadRate(worker, window)))
  return {
    parts: [{ part: 'compute', ms: average('compute') }, ...exchangeParts],
    totalMs,
    bytesPerSecond: Number.isFinite(bytesPerSecond) ? bytesPerSecond : null,
  }
}

function measureUploadRate({ steps }: WorkerMetrics, window: number): number {
  const rowBefore = steps.length - 1 - window
  const readIncrease = (column: 'payloadBytes' | 'framingBytes' | 'seconds') =>
    steps.last(column) - (rowBefore < 0 ? 0 : steps.at(rowBefore, column))
  return (readIncrease('payloadBytes') + readIncrease('framingBytes')) / readIncrease('seconds')
}

/** How long a worker has waited, and how long others have waited for it. */
export interface Waits {
  rank: number
  /** total time that it has waited for others */
  waitedMs: number
  /** the worker for which it has waited longest; null if it has not waited */
  mostlyFor: WaitedFor | null
  /** total time that others have waited for it */
  keptOthersMs: number
}

/**
 * The waits of all workers, by rank; empty if there were none, or if the run has not recorded them.
 */
export function waitsOf(metrics: MetricsStore): Waits[] {
  const workers = metrics
    .ranked()
    .map((worker) => ({ rank: worker.rank, waited: waitedFor(worker) }))
  const waits = workers.map(({ rank, waited }) => {
    const [mostlyFor = null] = [...waited]
      .map(([rank, ms]) => ({ rank, ms }))
      .sort((a, b) => b.ms - a.ms)
    return {
      rank,
      waitedMs: sum([...waited.values()]),
      mostlyFor: mostlyFor && mostlyFor.ms > 0 ? mostlyFor : null,
      keptOthersMs: sum(workers.map((other) => other.waited.get(rank) ?? 0)),
    }
  })
  return waits.some(({ waitedMs }) => waitedMs > 0) ? waits : []
}

/**
 * Milliseconds that a worker has waited since the start, by the rank of the worker that it waited
 * for.
 */
export function waitedFor({ steps }: WorkerMetrics): Map<number, number> {
  const waited = new Map<number, number>()
  for (let row = 0; row < steps.length; row++) {
    const other = steps.at(row, 'waitedFor')
    if (!Number.isNaN(other)) waited.set(other, steps.at(row, 'waitedForMs'))
  }
  return waited
}
