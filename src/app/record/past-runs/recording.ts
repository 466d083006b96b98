import type { Insight } from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'
import type { KeptRun } from './kept-run.ts'

/**
 * All metrics of a run that has ended, ordered by the time of measurement, so that they can be
 * played.
 */
export class Recording {
  /** indices into `whole`, ordered by time */
  readonly order: Uint32Array
  /** time of each event in `order`, in seconds since the start of the run */
  readonly seconds: Float64Array

  constructor(readonly whole: MetricsStore) {
    const times = timesOf(whole)
    this.order = Uint32Array.from(times, (_, i) => i).sort((a, b) => times[a] - times[b] || a - b)
    this.seconds = Float64Array.from(this.order, (i) => times[i])
  }

  /** Seconds from the start of the run to its last event. */
  get duration(): number {
    return this.seconds.at(-1) ?? 0
  }
}

/**
 * The time of each event. Changes of the roster have none, so they get that of the worker's
 * previous event. The events of one worker stay in order.
 */
function timesOf(metrics: MetricsStore): Float64Array {
  const latest = new Map<number, number>()
  return Float64Array.from({ length: metrics.eventCount }, (_, i) => {
    const rank = metrics.rankAt(i)
    const seconds = metrics.secondsAt(i)
    const before = latest.get(rank) ?? 0
    const time = Number.isFinite(seconds) ? Math.max(before, seconds) : before
    latest.set(rank, time)
    return time
  })
}

/** The number of ascending values that are at most `limit`. */
function countUpTo(ascending: Float64Array, limit: number): number {
  let [low, high] = [0, ascending.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (ascending[middle] <= limit) low = middle + 1
    else high = middle
  }
  return low
}

/** Up to this many events, adding them one by one is as fast as copying columns. */
const FEW = 10_000

/** A moment in a recording, with the metrics up to it. */
export class ReplayCursor {
  /**
   * The metrics up to the current moment. Going forward adds to the same object, as during a run;
   * going back or far ahead creates a new one.
   */
  metrics: MetricsStore
  private shown: number

  /** Begins at the end, with the metrics of the whole run. */
  constructor(readonly recording: Recording) {
    this.metrics = recording.whole
    this.shown = recording.order.length
  }

  /**
   * Moves to a time in seconds since the start of the run. Afterwards, `metrics` contains
   * everything up to then.
   */
  seek(seconds: number): void {
    const { whole, order, seconds: times, duration } = this.recording
    if (seconds >= duration) {
      this.metrics = whole
      this.shown = order.length
      return
    }
    const count = countUpTo(times, seconds)
    const ahead = count - this.shown
    if (this.metrics === whole || ahead < 0 || ahead > FEW)
      this.metrics = whole.copyPrefix(order.subarray(0, count))
    else
      for (const index of order.subarray(this.shown, count)) this.metrics.add(whole.eventAt(index))
    this.shown = count
  }
}

/** Playback speeds: seconds of the run per second of the replay. */
export const speeds = [1, 4, 16] as const
export type Speed = (typeof speeds)[number]

/** The recording on screen. */
export interface Replay {
  kept: KeptRun
  cursor: ReplayCursor
  /** an example from the lab, which shows a first visitor what a run looks like */
  example: boolean
  /** the page has opened it by itself, and nobody has asked for it */
  unasked: boolean
  /** the predictions that its page showed; null if none were stored */
  insight: RecordedInsight | null
  /** the final models, once they are loaded; absent if the browser does not have them */
  models?: Extract<Insight, { type: 'models' }>
  /** the current moment, in seconds since the start of the run */
  seconds: number
  speed: Speed
  playing: boolean
  /** what was on screen before the recording, and returns after it */
  before: { run: ShownRun | null; metrics: MetricsStore }
}
