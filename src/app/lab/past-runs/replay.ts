/*
 * Replays a stored run (a *recording*) in the dashboard's charts. Its *insight* is the sample
 * predictions that were stored with its metrics.
 */

import { logIgnored } from '../../../engine/index.ts'
import { isActive } from '../../base/state.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import {
  Recording,
  ReplayCursor,
  type ReplaySpeed,
  replaySpeeds,
} from '../../record/past-runs/recording.ts'
import { type StoredRun, toReplayedRun, toRunEnd } from '../../record/past-runs/stored-run.ts'
import type { RecordedInsight } from '../../record/predictions/recorded-insight.ts'
import { isUserDataScreen, type LabState, useLab } from '../store.ts'
import { loadModels } from './stored-runs.ts'
import { pastRunTexts } from './texts.ts'

/**
 * Shows a recording at its end, as the finished run looked.
 * @param autoOpenedAs set if the page opens the recording unasked at the start of a visit: the
 * built-in example, or the user's last run
 * @throws Error during a run
 */
export function openReplay(
  storedRun: StoredRun,
  metrics: MetricsStore,
  insight: RecordedInsight | null,
  autoOpenedAs?: 'example' | 'own run',
): void {
  const { run, metrics: shownMetrics, replay, metricsVersion, screen } = useLab.getState()
  if (isActive(run)) throw new Error(pastRunTexts.replay.busy)
  const cursor = new ReplayCursor(new Recording(metrics))
  useLab.setState({
    screen: isUserDataScreen(screen) ? screen : 'dashboard',
    run: toReplayedRun(storedRun),
    metrics: cursor.metrics,
    metricsVersion: metricsVersion + 1,
    view: 'charts',
    replay: {
      storedRun,
      cursor,
      isExample: autoOpenedAs === 'example',
      isAutoOpened: autoOpenedAs !== undefined,
      insight,
      seconds: cursor.recording.duration,
      speed: replay?.speed ?? 1,
      isPlaying: false,
      previousView: replay?.previousView ?? { run, metrics: shownMetrics },
    },
  })
  void addStoredModels(storedRun.id)
}

export async function addStoredModels(runId: string): Promise<void> {
  const models = await loadModels(runId).catch(logIgnored('storage', 'loading a model', null))
  const { replay } = useLab.getState()
  if (models && replay?.storedRun.id === runId) useLab.setState({ replay: { ...replay, models } })
}

/** Playing a recording should not take longer than this, if the highest speed allows it. */
const MAX_PLAYBACK_SECONDS = 30

/**
 * Opens a recording and plays it from its beginning. If the user prefers reduced motion, it only
 * shows the end of the recording.
 * @throws Error during a run
 */
export function openAndPlayReplay(...replayArguments: Parameters<typeof openReplay>): void {
  openReplay(...replayArguments)
  if (globalThis.matchMedia?.('(prefers-reduced-motion: reduce)').matches) return
  const duration = useLab.getState().replay?.cursor.recording.duration ?? 0
  setReplaySpeed(
    replaySpeeds.find((speed) => duration / speed <= MAX_PLAYBACK_SECONDS) ??
      replaySpeeds[replaySpeeds.length - 1],
  )
  setReplayPlaying(true)
}

/** Closes the recording, and restores what was on screen before. */
export function leaveReplay(): void {
  useLab.setState(({ replay, metricsVersion }) =>
    replay ? { ...replay.previousView, replay: null, metricsVersion: metricsVersion + 1 } : {},
  )
}

/** Moves to a time in the recording. Playback stops at its end. */
export function seekReplay(seconds: number): void {
  useLab.setState(({ replay, metricsVersion }) => {
    if (!replay) return {}
    const { cursor } = replay
    const { duration } = cursor.recording
    const clampedSeconds = Math.min(duration, Math.max(0, seconds))
    cursor.seek(clampedSeconds)
    const isPlaying = replay.isPlaying && clampedSeconds < duration
    return {
      metrics: cursor.metrics,
      metricsVersion: metricsVersion + 1,
      replay: { ...replay, seconds: clampedSeconds, isPlaying },
    }
  })
}

/** Plays or pauses the recording. At its end, playing starts from the beginning. */
export function setReplayPlaying(isPlaying: boolean): void {
  const { replay } = useLab.getState()
  if (!replay) return
  if (isPlaying && replay.seconds >= replay.cursor.recording.duration) seekReplay(0)
  useLab.setState(({ replay }) => ({ replay: replay && { ...replay, isPlaying } }))
}

export function setReplaySpeed(speed: ReplaySpeed): void {
  useLab.setState(({ replay }) => ({ replay: replay && { ...replay, speed } }))
}

/**
 * Returns how the run on screen ended. Returns null during a run, and in a recording before its
 * end.
 */
export function getShownOutcome({ run, replay }: Pick<LabState, 'run' | 'replay'>) {
  if (replay) return replay.seconds < replay.cursor.recording.duration ? null : replay.storedRun.end
  const phase = run?.phase
  return phase && !isActive(run) ? toRunEnd(phase) : null
}
