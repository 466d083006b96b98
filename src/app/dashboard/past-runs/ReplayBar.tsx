/*
 * The bar that controls the replay of a stored run: play, pause, seek and speed. The example run
 * that new visitors see gets a simpler bar.
 */

import { formatDateTime, formatDuration } from '../../base/format.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { formatStep } from '../../base/texts/labels.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { copySettingsToForm } from '../../lab/page-actions.ts'
import {
  leaveReplay,
  seekReplay,
  setReplayPlaying,
  setReplaySpeed,
} from '../../lab/past-runs/replay.ts'
import { useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { useLab } from '../../lab/store.ts'
import { type Replay, type ReplaySpeed, replaySpeeds } from '../../record/past-runs/recording.ts'
import './replay-bar.css'
import { Button, Group, Tooltip } from '@mantine/core'
import { PauseIcon, PlayIcon, SkipForwardIcon } from 'lucide-react'
import { useEffect, useRef } from 'react'

/** Time between two updates of a playing recording. */
const TICK_MS = 100
/**
 * The example plays while the page loads, and each update redraws most of the page. So it is
 * updated only as often as a live run.
 */
const EXAMPLE_TICK_MS = 250
/**
 * The number of steps of the slider. The pointer moves it by one, and an arrow key by
 * `ARROW_KEY_STEPS`.
 */
const SLIDER_STEPS = 1_000
const ARROW_KEY_STEPS = 5

/** Renders nothing unless a recording is on screen. */
export function ReplayBar() {
  const replay = useLab((state) => state.replay)
  if (!replay) return null
  if (replay.isExample) return <ExampleBar replay={replay} />
  return <StoredRunBar key={replay.storedRun.id} replay={replay} />
}

/** Says that this run is an example. It plays until somebody starts a run or closes it. */
function ExampleBar({ replay: { isPlaying, speed } }: { replay: Replay }) {
  usePlaybackTimer(isPlaying, speed, EXAMPLE_TICK_MS)
  return (
    <section className="replay-bar" aria-label={pastRunTexts.example.title}>
      <p className="replay-title">
        <span className="tag">{pastRunTexts.example.title}</span>
        <strong>{pastRunTexts.example.text}</strong>
      </p>
      <div className="replay-buttons">
        <Button size="compact-xs" variant="default" onClick={() => setReplayPlaying(!isPlaying)}>
          {isPlaying ? pastRunTexts.replay.pause : pastRunTexts.example.again}
        </Button>
        <Button size="compact-xs" variant="default" onClick={closeReplay}>
          {pastRunTexts.example.leave}
        </Button>
      </div>
    </section>
  )
}

function StoredRunBar({ replay }: { replay: Replay }) {
  const { storedRun, isPlaying, speed } = replay
  const { end: finalPhase } = storedRun
  const name = useStoredRuns(
    ({ runs }) => runs?.find(({ id }) => id === storedRun.id)?.name ?? storedRun.name,
  )
  usePlaybackTimer(isPlaying, speed, TICK_MS)
  return (
    <section className="replay-bar" aria-label={pastRunTexts.replay.title}>
      <p className="replay-title">
        <span className="tag">{pastRunTexts.replay.title}</span>
        <strong dir="auto">{name}</strong>
        <span className="dim">
          {headerTexts.runPhase[finalPhase].toLowerCase()} {formatDateTime(storedRun.endedAtMs)}
          {storedRun.message && `: ${storedRun.message}`}
        </span>
      </p>
      <div className="replay-buttons">
        <Tooltip label={pastRunTexts.replay.settingsHint}>
          <Button
            size="compact-xs"
            variant="default"
            onClick={() => copySettingsToForm(replay.storedRun)}
          >
            {pastRunTexts.replay.settings}
          </Button>
        </Tooltip>
        <Button size="compact-xs" variant="default" onClick={closeReplay}>
          {pastRunTexts.replay.leave}
        </Button>
      </div>
      <ReplaySlider replay={replay} />
    </section>
  )
}

function ReplaySlider({
  replay: { storedRun, cursor, isAutoOpened, seconds, isPlaying, speed },
}: {
  replay: Replay
}) {
  const { duration } = cursor.recording
  const slider = useRef<HTMLInputElement>(null)
  // The slider is at the top of the view, so focusing it need not scroll. If the page has opened
  // the recording by itself, the focus stays at the top of the page.
  // biome-ignore lint/correctness/useExhaustiveDependencies: each recording that is opened has a cursor of its own
  useEffect(() => {
    if (!isAutoOpened) slider.current?.focus({ preventScroll: true })
  }, [cursor])
  // Screen readers get this text only during a pause, because during playback they would read out
  // every new position.
  const positionText = pastRunTexts.replay.place(
    formatDuration(seconds),
    formatDuration(duration),
    formatStep(storedRun.config, cursor.metrics.maxStep),
  )
  return (
    <Group className="replay-slider" gap={10} w="100%" wrap="nowrap">
      <Button
        size="compact-xs"
        variant="default"
        aria-label={isPlaying ? pastRunTexts.replay.pause : pastRunTexts.replay.play}
        onClick={() => setReplayPlaying(!isPlaying)}
      >
        {isPlaying ? <PauseIcon size={13} /> : <PlayIcon size={13} />}
      </Button>
      <input
        ref={slider}
        type="range"
        aria-label={pastRunTexts.replay.slider}
        aria-valuetext={
          isPlaying ? pastRunTexts.replay.playing(formatDuration(duration)) : positionText
        }
        min={0}
        max={SLIDER_STEPS}
        step={1}
        value={duration > 0 ? Math.round((SLIDER_STEPS * seconds) / duration) : SLIDER_STEPS}
        onChange={(event) =>
          seekReplay((duration * Number(event.currentTarget.value)) / SLIDER_STEPS)
        }
        onKeyDown={(event) => {
          const direction = directionByKey[event.key]
          if (!direction) return
          event.preventDefault()
          seekReplay(seconds + (direction * duration * ARROW_KEY_STEPS) / SLIDER_STEPS)
        }}
      />
      <output className="number">{positionText}</output>
      <Choice
        label={pastRunTexts.replay.speed}
        options={Object.fromEntries(replaySpeeds.map((value) => [value, `${value}×`]))}
        value={String(speed)}
        onChange={(value) => setReplaySpeed(Number(value) as ReplaySpeed)}
      />
      <Tooltip label={pastRunTexts.replay.end}>
        <Button
          size="compact-xs"
          variant="default"
          aria-label={pastRunTexts.replay.end}
          onClick={() => seekReplay(duration)}
        >
          <SkipForwardIcon size={13} />
        </Button>
      </Tooltip>
    </Group>
  )
}

/** Direction of each arrow key. Page, Home and End keys work as in every slider. */
const directionByKey: Record<string, 1 | -1 | undefined> = {
  ArrowRight: 1,
  ArrowUp: 1,
  ArrowLeft: -1,
  ArrowDown: -1,
}

/** Advances the replay in real time while it is playing. */
function usePlaybackTimer(isPlaying: boolean, speed: ReplaySpeed, tickMs: number): void {
  useEffect(() => {
    if (!isPlaying) return
    let lastMs = performance.now()
    const timer = setInterval(() => {
      const nowMs = performance.now()
      const { replay } = useLab.getState()
      if (replay) seekReplay(replay.seconds + (speed * (nowMs - lastMs)) / 1_000)
      lastMs = nowMs
    }, tickMs)
    return () => clearInterval(timer)
  }, [isPlaying, speed, tickMs])
}

/**
 * Closes the replay. The button that had the focus disappears, so the selected tab of the view
 * takes it.
 */
function closeReplay(): void {
  leaveReplay()
  document.querySelector<HTMLElement>('.views [role="tab"][aria-selected="true"]')?.focus()
}
