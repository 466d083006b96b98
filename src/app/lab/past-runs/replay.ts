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
import { hasOwnData, type LabState, useLab } from '../store.ts'
import { loadModels } from './stored-models.ts'
import { pastRunTexts } from './texts.ts'

/**
 * Shows a recording at its end, as the finished run looked.
 * @param greeting what visitors see first: the example, or a run of theirs. Nobody has asked for
 * it.
 * @throws Error during a run
 */
export function openReplay(
  kept: StoredRun,
  metrics: MetricsStore,
  insight: RecordedInsight | null,
  greeting?: 'example' | 'own run',
): void {
  const { run, metrics: shown, replay, metricsVersion, screen } = useLab.getState()
  if (isActive(run)) throw new Error(pastRunTexts.replay.busy)
  const cursor = new ReplayCursor(new Recording(metrics))
  useLab.setState({
    screen: hasOwnData(screen) ? screen : 'dashboard',
    run: toReplayedRun(kept),
    metrics: cursor.metrics,
    metricsVersion: metricsVersion + 1,
    view: 'charts',
    replay: {
      storedRun: kept,
      cursor,
      isExample: greeting === 'example',
      isAutoOpened: greeting !== undefined,
      insight,
      seconds: cursor.recording.duration,
      speed: replay?.speed ?? 1,
      isPlaying: false,
      previousView: replay?.previousView ?? { run, metrics: shown },
    },
  })
  void addStoredModels(kept.id)
}

async function addStoredModels(run: string): Promise<void> {
  const models = await loadModels(run)
  const { replay } = useLab.getState()
  if (models && replay?.storedRun.id === run) useLab.setState({ replay: { ...replay, models } })
}

/** Playing a recording should not take longer than this, if the highest speed allows it. */
const PLAYED_WITHIN_SECONDS = 30

/**
 * Opens a recording and plays it from its beginning. For people who want less motion, it stands
 * still at its end instead.
 * @throws Error during a run
 */
export function watchReplay(...recording: Parameters<typeof openReplay>): void {
  openReplay(...recording)
  if (globalThis.matchMedia?.('(prefers-reduced-motion: reduce)').matches) return
  const duration = useLab.getState().replay?.cursor.recording.duration ?? 0
  setReplaySpeed(
    replaySpeeds.find((speed) => duration / speed <= PLAYED_WITHIN_SECONDS) ??
      replaySpeeds[replaySpeeds.length - 1],
  )
  playReplay(true)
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
    const playing = replay.isPlaying && clampedSeconds < duration
    return {
      metrics: cursor.metrics,
      metricsVersion: metricsVersion + 1,
      replay: { ...replay, seconds: clampedSeconds, isPlaying: playing },
    }
  })
}

/** Plays or pauses the recording. At its end, playing starts from the beginning. */
export function playReplay(playing: boolean): void {
  const { replay } = useLab.getState()
  if (!replay) return
  if (playing && replay.seconds >= replay.cursor.recording.duration) seekReplay(0)
  useLab.setState(({ replay }) => ({ replay: replay && { ...replay, isPlaying: playing } }))
}

export function setReplaySpeed(speed: ReplaySpeed): void {
  useLab.setState(({ replay }) => ({ replay: replay && { ...replay, speed } }))
}

/** How the run on screen ended. Null during a run, and in a recording before its end. */
export function getShownOutcome({ run, replay }: Pick<LabState, 'run' | 'replay'>) {
  if (replay) return replay.seconds < replay.cursor.recording.duration ? null : replay.storedRun.end
  const phase = run?.phase
  return phase && !isActive(run) ? toRunEnd(phase) : null
}
