/*
 * Replays a run that has ended. A `Recording` orders its metric events by time, and a
 * `ReplayCursor` provides the metrics up to any moment, so that the dashboard can draw them as if
 * the run were live.
 */

import type { Insight } from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'
import type { StoredRun } from './stored-run.ts'

/**
 * All metrics of a run that has ended, ordered by the time of measurement, so that they can be
 * played.
 */
export class Recording {
  /** indices into `allMetrics`, ordered by time */
  readonly order: Uint32Array
  /** time of each event in `order`, in seconds since the start of the run */
  readonly seconds: Float64Array

  constructor(readonly allMetrics: MetricsStore) {
    const times = listEventTimes(allMetrics)
    this.order = Uint32Array.from(times, (_, i) => i).sort((a, b) => times[a] - times[b] || a - b)
    this.seconds = Float64Array.from(this.order, (i) => times[i])
  }

  /** Seconds from the start of the run to its last event. */
  get duration(): number {
    return this.seconds.at(-1) ?? 0
  }
}

/**
 * Returns the time of each event. An event without a time, such as the notice that a worker has
 * left, gets the time of its worker's previous event. The events of one worker stay in order.
 */
function listEventTimes(metrics: MetricsStore): Float64Array {
  const lastTimeByRank = new Map<number, number>()
  return Float64Array.from({ length: metrics.eventCount }, (_, i) => {
    const rank = metrics.rankAt(i)
    const seconds = metrics.secondsAt(i)
    const previousTime = lastTimeByRank.get(rank) ?? 0
    const time = Number.isFinite(seconds) ? Math.max(previousTime, seconds) : previousTime
    lastTimeByRank.set(rank, time)
    return time
  })
}

/** Counts the values that are at most `limit`, by binary search. */
function countUpTo(sortedValues: Float64Array, limit: number): number {
  let low = 0
  let high = sortedValues.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (sortedValues[middle] <= limit) low = middle + 1
    else high = middle
  }
  return low
}

/** Up to this many events, adding them one by one is as fast as copying columns. */
const MAX_INCREMENTAL_EVENTS = 10_000

/** A moment in a recording, with the metrics up to it. */
export class ReplayCursor {
  /**
   * The metrics up to the current moment. Going forward adds to the same object, as during a run;
   * going back or far ahead creates a new one.
   */
  metrics: MetricsStore
  /** the number of events that `metrics` contains */
  private shownEventCount: number

  /** Begins at the end, with the metrics of the whole run. */
  constructor(readonly recording: Recording) {
    this.metrics = recording.allMetrics
    this.shownEventCount = recording.order.length
  }

  /**
   * Moves to a time in seconds since the start of the run. Afterwards, `metrics` contains
   * everything up to then.
   */
  seek(seconds: number): void {
    const { allMetrics, order, seconds: times, duration } = this.recording
    if (seconds >= duration) {
      this.metrics = allMetrics
      this.shownEventCount = order.length
      return
    }
    const count = countUpTo(times, seconds)
    const newEventCount = count - this.shownEventCount
    if (this.metrics === allMetrics || newEventCount < 0 || newEventCount > MAX_INCREMENTAL_EVENTS)
      this.metrics = allMetrics.copyPrefix(order.subarray(0, count))
    else
      for (const index of order.subarray(this.shownEventCount, count))
        this.metrics.add(allMetrics.eventAt(index))
    this.shownEventCount = count
  }
}

/** Playback speeds: seconds of the run per second of the replay. */
export const replaySpeeds = [1, 4, 16] as const
export type ReplaySpeed = (typeof replaySpeeds)[number]

/** The recording on screen. */
export interface Replay {
  storedRun: StoredRun
  cursor: ReplayCursor
  /** the bundled example, which shows a new visitor what a run looks like */
  isExample: boolean
  /** the page has opened it without the user asking for it */
  isAutoOpened: boolean
  /** the example images and predictions that were shown during the run; null if none were stored */
  insight: RecordedInsight | null
  /** the final models, once they are loaded; absent if the browser does not have them */
  models?: Extract<Insight, { type: 'models' }>
  /** the current moment, in seconds since the start of the run */
  seconds: number
  speed: ReplaySpeed
  isPlaying: boolean
  /** what was on screen before the recording, and returns after it */
  previousView: { run: ShownRun | null; metrics: MetricsStore }
}
