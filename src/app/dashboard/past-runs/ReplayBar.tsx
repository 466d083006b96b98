import { formatDateTime, formatDuration } from '../../base/format.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { atStep } from '../../base/texts/labels.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { copySettingsToForm } from '../../lab/page-actions.ts'
import { useKeptRuns } from '../../lab/past-runs/kept-runs.ts'
import { leaveReplay, playReplay, seekReplay, setReplaySpeed } from '../../lab/past-runs/replay.ts'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { useLab } from '../../lab/store.ts'
import { type Replay, type Speed, speeds } from '../../record/past-runs/recording.ts'
import './replay-bar.css'
import { Button, Group, Tooltip } from '@mantine/core'
import { PauseIcon, PlayIcon, SkipForwardIcon } from 'lucide-react'
import { useEffect, useRef } from 'react'

/** Time between two updates of a playing recording. */
const TICK_MS = 100
/**
 * The example plays while the page opens, and each update draws most of the page. So there are as
 * few as during a run.
 */
const EXAMPLE_TICK_MS = 250
/** Positions of the slider. The pointer moves by one of them, an arrow key by `KEY_PLACES`. */
const PLACES = 1_000
const KEY_PLACES = 5

/**
 * Says that a recording is on screen, and moves through it. Draws nothing for a run of this page.
 */
export function ReplayBar() {
  const replay = useLab((state) => state.replay)
  return (
    replay &&
    (replay.example ? <ExampleBar replay={replay} /> : <Bar key={replay.kept.id} replay={replay} />)
  )
}

/** Says that this run is an example. It plays until somebody starts a run or closes it. */
function ExampleBar({ replay: { playing, speed } }: { replay: Replay }) {
  usePlaying(playing, speed, EXAMPLE_TICK_MS)
  return (
    <section className="replay-bar" aria-label={pastRunTexts.example.title}>
      <p className="replay-title">
        <span className="tag">{pastRunTexts.example.title}</span>
        <strong>{pastRunTexts.example.text}</strong>
      </p>
      <div className="replay-buttons">
        <Button size="compact-xs" variant="default" onClick={() => playReplay(!playing)}>
          {playing ? pastRunTexts.replay.pause : pastRunTexts.example.again}
        </Button>
        <Button size="compact-xs" variant="default" onClick={leave}>
          {pastRunTexts.example.leave}
        </Button>
      </div>
    </section>
  )
}

function Bar({ replay }: { replay: Replay }) {
  const { kept, playing, speed } = replay
  const name = useKeptRuns(({ runs }) => runs?.find(({ id }) => id === kept.id)?.name ?? kept.name)
  usePlaying(playing, speed, TICK_MS)
  return (
    <section className="replay-bar" aria-label={pastRunTexts.replay.title}>
      <p className="replay-title">
        <span className="tag">{pastRunTexts.replay.title}</span>
        <strong dir="auto">{name}</strong>
        <span className="dim">
          {headerTexts.runPhase[kept.end].toLowerCase()} {formatDateTime(kept.endedAtMs)}
          {kept.message && `: ${kept.message}`}
        </span>
      </p>
      <div className="replay-buttons">
        <Tooltip label={pastRunTexts.replay.settingsHint}>
          <Button
            size="compact-xs"
            variant="default"
            onClick={() => copySettingsToForm(replay.kept)}
          >
            {pastRunTexts.replay.settings}
          </Button>
        </Tooltip>
        <Button size="compact-xs" variant="default" onClick={leave}>
          {pastRunTexts.replay.leave}
        </Button>
      </div>
      <ReplaySlider replay={replay} />
    </section>
  )
}

function ReplaySlider({
  replay: { kept, cursor, unasked, seconds, playing, speed },
}: {
  replay: Replay
}) {
  const { duration } = cursor.recording
  const slider = useRef<HTMLInputElement>(null)
  // The slider is at the top of the view, so focusing it need not scroll. Whoever opens the page
  // starts at its beginning instead.
  // biome-ignore lint/correctness/useExhaustiveDependencies: each recording that is opened has a cursor of its own
  useEffect(() => {
    if (!unasked) slider.current?.focus({ preventScroll: true })
  }, [cursor])
  // While it plays, a screen reader would read every new place.
  const place = pastRunTexts.replay.place(
    formatDuration(seconds),
    formatDuration(duration),
    atStep(kept.config, cursor.metrics.maxStep),
  )
  return (
    <Group className="replay-slider" gap={10} w="100%" wrap="nowrap">
      <Button
        size="compact-xs"
        variant="default"
        aria-label={playing ? pastRunTexts.replay.pause : pastRunTexts.replay.play}
        onClick={() => playReplay(!playing)}
      >
        {playing ? <PauseIcon size={13} /> : <PlayIcon size={13} />}
      </Button>
      <input
        ref={slider}
        type="range"
        aria-label={pastRunTexts.replay.slider}
        aria-valuetext={playing ? pastRunTexts.replay.playing(formatDuration(duration)) : place}
        min={0}
        max={PLACES}
        step={1}
        value={duration > 0 ? Math.round((PLACES * seconds) / duration) : PLACES}
        onChange={(event) => seekReplay((duration * Number(event.currentTarget.value)) / PLACES)}
        onKeyDown={(event) => {
          const direction = directions[event.key]
          if (!direction) return
          event.preventDefault()
          seekReplay(seconds + (direction * duration * KEY_PLACES) / PLACES)
        }}
      />
      <output className="number">{place}</output>
      <Choice
        label={pastRunTexts.replay.speed}
        options={Object.fromEntries(speeds.map((value) => [value, `${value}×`]))}
        value={String(speed)}
        onChange={(value) => setReplaySpeed(Number(value) as Speed)}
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
const directions: Record<string, 1 | -1 | undefined> = {
  ArrowRight: 1,
  ArrowUp: 1,
  ArrowLeft: -1,
  ArrowDown: -1,
}

function usePlaying(playing: boolean, speed: Speed, tickMs: number): void {
  useEffect(() => {
    if (!playing) return
    let lastMs = performance.now()
    const timer = setInterval(() => {
      const nowMs = performance.now()
      const { replay } = useLab.getState()
      if (replay) seekReplay(replay.seconds + (speed * (nowMs - lastMs)) / 1_000)
      lastMs = nowMs
    }, tickMs)
    return () => clearInterval(timer)
  }, [playing, speed, tickMs])
}

/**
 * The button disappears together with its focus, so the selected tab of the view takes the focus.
 */
function leave(): void {
  leaveReplay()
  document.querySelector<HTMLElement>('.views [role="tab"][aria-selected="true"]')?.focus()
}
