import type { ShownRun } from '../../base/state.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { RecordedInsight } from '../predictions/recorded-insight.ts'
import type { KeptRun } from './kept-run.ts'
import type { ReplayCursor } from './recording.ts'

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
  /** the current moment, in seconds since the start of the run */
  seconds: number
  speed: Speed
  playing: boolean
  /** what was on screen before the recording, and returns after it */
  before: { run: ShownRun | null; metrics: MetricsStore }
}
