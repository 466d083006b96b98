/*
 * The toolbar that controls a run: Start, Pause, Step, Reset and Stop. Its style sheet hides the
 * buttons that do not apply at the moment.
 */

import { Button, Tooltip } from '@mantine/core'
import { PauseIcon, PlayIcon, RotateCcwIcon, SquareIcon, StepForwardIcon } from 'lucide-react'
import { useEffect, useLayoutEffect, useRef, useState } from 'react'
import { isActive } from '../../base/state.ts'
import { headerTexts } from '../../base/texts/header.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { useActions } from '../../lab/actions-context.ts'
import { isFollowingHostLesson } from '../../lab/lessons/position.ts'
import { useLab } from '../../lab/store.ts'
import { useExpectedAction } from './use-expected-action.ts'
import { useStartControl } from './use-start.ts'

const texts = headerTexts.controls

export function Controls() {
  const actions = useActions()
  const isRunActive = useLab(({ run }) => isActive(run))
  const isPaused = useLab(({ run }) => run?.phase === 'paused')
  const isLedByTeacher = useLab(isFollowingHostLesson)
  const { hasPermission, start, hint: startHint } = useStartControl()
  const canControlRun = hasPermission && isRunActive
  const pauseControl = usePauseControl()
  const expectedAction = useExpectedAction()
  const { startButton, pauseButton, toolbar } = useFocusHandover(isRunActive)

  return (
    <div
      ref={toolbar}
      className="controls"
      data-active={isRunActive}
      role="toolbar"
      aria-label={pageTexts.regions.controls}
    >
      <Tooltip label={startHint} disabled={!startHint}>
        <Button
          ref={startButton}
          variant={expectedAction === 'start' ? 'filled' : 'default'}
          leftSection={<PlayIcon />}
          disabled={!start}
          onClick={() => start?.()}
        >
          {texts.start}
        </Button>
      </Tooltip>
      <Tooltip label={texts.pausingHint} disabled={!pauseControl.isPending}>
        <Button
          ref={pauseButton}
          variant={expectedAction === 'resume' ? 'filled' : 'default'}
          leftSection={isPaused ? <PlayIcon /> : <PauseIcon />}
          disabled={!canControlRun}
          {...createClickProps(pauseControl.onClick)}
        >
          {pauseControl.label}
        </Button>
      </Tooltip>
      <Tooltip label={texts.stepHint}>
        <Button
          variant="default"
          leftSection={<StepForwardIcon />}
          disabled={!canControlRun}
          {...createClickProps(isPaused ? actions.stepRound : undefined)}
        >
          {texts.step}
        </Button>
      </Tooltip>
      <Tooltip label={texts.resetHint}>
        <Button
          className="reset"
          variant="subtle"
          color="gray"
          leftSection={<RotateCcwIcon />}
          disabled={isRunActive || isLedByTeacher}
          onClick={actions.reset}
        >
          {texts.reset}
        </Button>
      </Tooltip>
      <Button
        className="stop"
        variant="default"
        leftSection={<SquareIcon />}
        disabled={!canControlRun}
        onClick={actions.stop}
      >
        {texts.stop}
      </Button>
    </div>
  )
}

/**
 * Returns the props for a button's click. Without a handler, the button looks disabled but is not,
 * so that it keeps the keyboard focus until it can be used again.
 */
function createClickProps(onClick?: () => void) {
  return onClick ? { onClick } : { 'aria-disabled': true, 'data-disabled': true }
}

/**
 * A button that becomes disabled loses the focus. This passes it on from Start to Pause when a run
 * begins, and back to Start when it ends.
 */
function useFocusHandover(isRunActive: boolean) {
  const toolbar = useRef<HTMLDivElement>(null)
  const startButton = useRef<HTMLButtonElement>(null)
  const pauseButton = useRef<HTMLButtonElement>(null)
  // Browsers remove the focus at the next paint, which comes after this effect.
  useLayoutEffect(() => {
    const { activeElement } = document
    if (
      !(activeElement instanceof HTMLButtonElement) ||
      !activeElement.disabled ||
      !toolbar.current?.contains(activeElement)
    )
      return
    const nextButton = isRunActive ? pauseButton : startButton
    nextButton.current?.focus()
  }, [isRunActive])
  return { toolbar, startButton, pauseButton }
}

/** One button pauses and resumes. A pause is pending until all workers have ended their round. */
function usePauseControl(): { label: string; isPending?: boolean; onClick?(): void } {
  const actions = useActions()
  const phase = useLab(({ run }) => run?.phase)
  const notice = useLab((state) => state.notice)
  const [isPending, setIsPending] = useState(false)
  // The wait ends when the phase changes, or when a notice appears, since that may say that the
  // pause was refused.
  // biome-ignore lint/correctness/useExhaustiveDependencies: any change of these ends the wait
  useEffect(() => setIsPending(false), [phase, notice])

  if (phase === 'paused') return { label: texts.resume, onClick: actions.resume }
  if (isPending) return { label: texts.pausing, isPending }
  if (phase !== 'running') return { label: texts.pause }
  const pause = () => {
    setIsPending(true)
    actions.pause()
  }
  return { label: texts.pause, onClick: pause }
}
