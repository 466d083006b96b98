import { Button, Tooltip } from '@mantine/core'
import { PauseIcon, PlayIcon, RotateCcwIcon, SquareIcon, StepForwardIcon } from 'lucide-react'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'react'
import { isActive, isSteered } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useActions } from '../../lab/actions.ts'
import { followsLesson } from '../../lab/lessons/place.ts'
import { checkRun, tabWorkers } from '../../lab/run/check-run.ts'
import { useLab } from '../../lab/store.ts'

/**
 * The buttons that control a run. Only those that are possible now are enabled, and those for a run under way appear with it. During a run, the others look disabled but keep the keyboard's focus,
 * because they are needed again soon.
 */
export function Controls() {
  const actions = useActions()
  const run = useLab((state) => state.run)
  const active = isActive(run)
  const follows = useLab(followsLesson)
  const phase = active ? run.phase : null
  const { allowed, start, hint: startHint } = useStart()
  const paused = phase === 'paused'
  const [pausing, setPausing] = usePausing()
  const { startButton, pauseButton, toolbar } = useSteadyFocus(active)
  const pause = () => {
    setPausing()
    actions.pause()
  }

  return (
    <div ref={toolbar} className="controls" data-active={active} role="toolbar" aria-label={pageTexts.regions.controls}>
      <Tooltip label={startHint} disabled={!startHint}>
        <Button ref={startButton} leftSection={<PlayIcon />} disabled={!start} onClick={() => start?.()}>
          {headerTexts.controls.start}
        </Button>
      </Tooltip>
      <Tooltip label={headerTexts.controls.pausingHint} disabled={!pausing}>
        <Button
          ref={pauseButton}
          variant="default"
          leftSection={paused ? <PlayIcon /> : <PauseIcon />}
          disabled={!allowed || !active}
          {...looksDisabled(pausing || phase === 'preparing')}
          onClick={paused ? actions.resume : pausing || phase !== 'running' ? undefined : pause}
        >
          {paused ? headerTexts.controls.resume : pausing ? headerTexts.controls.pausing : headerTexts.controls.pause}
        </Button>
      </Tooltip>
      <Tooltip label={headerTexts.controls.stepHint}>
        <Button
          variant="default"
          leftSection={<StepForwardIcon />}
          disabled={!allowed || !active}
          {...looksDisabled(!paused)}
          onClick={paused ? actions.stepRound : undefined}
        >
          {headerTexts.controls.step}
        </Button>
      </Tooltip>
      <Tooltip label={headerTexts.controls.resetHint}>
        <Button
          className="reset"
          variant="subtle"
          color="gray"
          leftSection={<RotateCcwIcon />}
          disabled={active || follows}
          onClick={actions.reset}
        >
          {headerTexts.controls.reset}
        </Button>
      </Tooltip>
      <Button className="stop" variant="default" leftSection={<SquareIcon />} disabled={!allowed || !active} onClick={actions.stop}>
        {headerTexts.controls.stop}
      </Button>
    </div>
  )
}

/** Properties of a button that can have the focus but does nothing. */
const looksDisabled = (isIdle: boolean) => (isIdle ? { 'aria-disabled': true, 'data-disabled': true } : {})

/** A button that becomes disabled loses the focus. This passes it on from Start to Pause when a run begins, and back to Start when it ends. */
function useSteadyFocus(active: boolean) {
  const toolbar = useRef<HTMLDivElement>(null)
  const startButton = useRef<HTMLButtonElement>(null)
  const pauseButton = useRef<HTMLButtonElement>(null)
  // Browsers take the focus away when they draw next, which is after this effect.
  useLayoutEffect(() => {
    const { activeElement } = document
    if (!(activeElement instanceof HTMLButtonElement) || !activeElement.disabled || !toolbar.current?.contains(activeElement)) return
    const next = active ? pauseButton : startButton
    next.current?.focus()
  }, [active])
  return { toolbar, startButton, pauseButton }
}

/** Whether this tab is waiting for a pause that it has asked for. A refusal appears as a notice, and then the user can ask again. */
function usePausing(): [boolean, () => void] {
  const phase = useLab((state) => state.run?.phase)
  const notice = useLab((state) => state.notice)
  const [isPausing, setIsPausing] = useState(false)
  // biome-ignore lint/correctness/useExhaustiveDependencies: any change of these ends the wait
  useEffect(() => setIsPausing(false), [phase, notice])
  return [isPausing, () => setIsPausing(true)]
}

/**
 * Whether this tab may control runs, and a function that starts a run with the form's settings. `start` is null while that is impossible, and `hint`
 * says why.
 */
export function useStart(): { allowed: boolean; start: (() => void) | null; hint: string } {
  const actions = useActions()
  const run = useLab((state) => state.run)
  const roomPhase = useLab((state) => state.room.phase)
  const steered = useLab(({ room }) => isSteered(room))
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const tabs = useLab(tabWorkers)
  const config = useMemo(() => checkRun(draft, tabs).config, [draft, tabs])
  const active = isActive(run)
  const inRoom = roomPhase === 'open' || roomPhase === 'offline'
  const closedHint = roomPhase === 'removed' ? pageTexts.removed.hint : headerTexts.controls.closedHint
  // A simulated run concerns only this tab, so the room cannot forbid it.
  const own = active ? run.simulation !== null : simulated
  const refusal = own ? '' : !inRoom ? closedHint : steered ? headerTexts.controls.lockedHint : ''
  const allowed = refusal === ''
  return {
    allowed,
    hint: refusal || (config ? '' : headerTexts.controls.invalidHint),
    // A refusal is already in the log and on the screen.
    start: !allowed || !config || active ? null : () => void actions.start(config, simulated).catch(() => {}),
  }
}
