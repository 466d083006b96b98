/*
 * The card that guides the user through a lesson. A lesson has *steps*, and each step has one or
 * more *trials*: buttons that put the settings of a run into the form. The host of a room can
 * present a lesson to all tabs, which then *follow* it.
 */

import { Button, Group, Progress, Stack } from '@mantine/core'
import { CheckIcon, FolderPlusIcon, PlayIcon } from 'lucide-react'
import { type ReactNode, type RefObject, useEffect, useMemo, useRef } from 'react'
import { cifarFormats } from '../../engine/index.ts'
import { isEmbedded } from '../base/embedded.ts'
import { isActive } from '../base/state.ts'
import { useStartControl } from '../dashboard/run/use-start.ts'
import { useActions } from '../lab/actions-context.ts'
import {
  canLeadLesson,
  getLessonStep,
  isFollowingHostLesson,
  isShownToRoom,
  toShownLesson,
} from '../lab/lessons/position.ts'
import { computeLessonProgress, type LessonProgress } from '../lab/lessons/progress.ts'
import type { LessonRun, LessonTrial } from '../lab/lessons/runs.ts'
import {
  estimateLessonMinutes,
  isAssignment,
  type LessonPosition,
  listTrialConfigs,
} from '../lab/lessons/schema.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import { useLessonRuns } from '../lab/lessons/use-runs.ts'
import {
  chooseTrial,
  enterStep,
  findChosenTrial,
  getShownPanels,
  isLessonSimulated,
  leaveLesson,
} from '../lab/lessons/visit.ts'
import { swarmTexts } from '../lab/room/texts.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'
import { writeUrl } from '../lab/url-state.ts'
import { LessonConclusion } from './LessonConclusion.tsx'
import { TrackingDiagram } from './TrackingDiagram.tsx'

export function LessonCard({
  position,
  heading,
}: {
  position: LessonPosition
  heading: RefObject<HTMLHeadingElement | null>
}) {
  const isFollowing = useLab(isFollowingHostLesson)
  const runs = useLessonRuns()
  const progress = useProgress(position, runs)
  const chosenTrial = useChosenTrial(position)
  const { lesson, step: stepIndex } = position
  const step = getLessonStep(position)
  const { tabs: offersNewTab, seen: measuredResult } = step
  const stepCount = lesson.steps.length
  const showsStepPanels = useLab((state) => !isEmbedded && getShownPanels(state) !== null)
  const isIdle = useLab(({ run }) => !isActive(run))
  const isDone = isIdle && progress.isTriedByTrial[chosenTrial] === true && !progress.nextTrial
  const { reset } = useActions()
  // An assignment has all stored runs with its settings.
  const canBeginAfresh = isIdle && !isFollowing && !isAssignment(lesson) && Boolean(runs?.length)
  return (
    <section className="card lesson" aria-label={lessonTexts.lessons.lesson}>
      <header>
        <h2 dir="auto">{lesson.title}</h2>
        {!isEmbedded && (
          <button type="button" className="plain" onClick={leaveLesson}>
            {lessonTexts.lessons.leave}
          </button>
        )}
      </header>
      <Stack gap={4} className="small">
        <Group className="dim" justify="space-between" gap={8}>
          <span>{lessonTexts.lessons.step(stepIndex + 1, stepCount)}</span>
          {canBeginAfresh ? (
            <button type="button" className="plain" onClick={reset}>
              {lessonTexts.lessons.beginAfresh}
            </button>
          ) : (
            stepIndex === 0 && (
              <span>
                {lessonTexts.lessons.about(lesson.audience, estimateLessonMinutes(lesson))}
              </span>
            )
          )}
        </Group>
        <Progress size={4} value={(100 * (stepIndex + 1)) / stepCount} aria-hidden="true" />
      </Stack>
      {/* The heading gets the focus when the step changes, so a screen reader reads the number of the step with the title. */}
      <h3 ref={heading} tabIndex={-1}>
        <span className="visually-hidden">
          {lessonTexts.lessons.step(stepIndex + 1, stepCount)}:{' '}
        </span>
        <bdi>{step.title}</bdi>
      </h3>
      {step.text.map((paragraph) => (
        <p key={paragraph} dir="auto">
          {paragraph}
        </p>
      ))}
      {step.watch && (
        <p className="note watch">
          <strong>{lessonTexts.lessons.watch}:</strong> {step.watch}
        </p>
      )}
      {step.links.map(({ label, page }) => (
        <a key={page} href={page} target="_blank" rel="noopener">
          {label}
        </a>
      ))}
      {offersNewTab && <OpenTabButton />}
      <TrialButtons position={position} chosenTrial={chosenTrial} tried={progress.isTriedByTrial} />
      <CifarSize position={position} chosenTrial={chosenTrial} />
      {progress.skippedTrial && (
        <SkippedTrialNote position={position} skippedTrial={progress.skippedTrial} />
      )}
      <PresentToRoom position={position} />
      {measuredResult && chosenTrial >= 0 && (
        <MeasuredResult key={stepIndex} text={measuredResult} isDue={isDone} />
      )}
      {step.diagram && !showsStepPanels && <TrackingDiagram />}
      <Slot name="lessonStep" slotProps={{ position }} />
      {stepIndex === stepCount - 1 && lesson.conclusion && runs && (
        <LessonConclusion
          text={lesson.conclusion}
          runs={runs}
          incompleteTrial={progress.incompleteTrial}
        />
      )}
      {!isFollowing && (
        <StepNavigation position={position} isDone={isDone}>
          <StartButton position={position} chosenTrial={chosenTrial} progress={progress} />
        </StepNavigation>
      )}
    </section>
  )
}

const scrollIntoView = (element: HTMLElement | null) =>
  element?.scrollIntoView({ block: 'nearest' })

/**
 * What the lesson's authors saw. It lies below the step's text, so it is scrolled into view when
 * the step's last run ends. It goes while the form has other settings than those it describes.
 */
function MeasuredResult({ text, isDue }: { text: string; isDue: boolean }) {
  const details = useRef<HTMLDetailsElement>(null)
  const wasDue = useRef(isDue)
  useEffect(() => {
    if (isDue && !wasDue.current && !isEmbedded) scrollIntoView(details.current)
    wasDue.current = isDue
  }, [isDue])
  return (
    <details ref={details} onToggle={({ currentTarget }) => scrollIntoView(currentTarget)}>
      <summary>{lessonTexts.lessons.seen}</summary>
      <p>{text}</p>
    </details>
  )
}

function useProgress(position: LessonPosition, runs: readonly LessonRun[] | null): LessonProgress {
  const isFollowing = useLab(isFollowingHostLesson)
  const progress = computeLessonProgress(position, runs ?? [])
  // No run is reported as missing to a follower, who cannot start runs and may have joined late.
  // Nor is any reported before the stored runs have been read.
  return isFollowing || !runs
    ? { ...progress, nextTrial: undefined, skippedTrial: undefined }
    : progress
}

/**
 * Returns the index of the trial whose settings are in the form, or -1. It is memoized, because the
 * comparison takes a millisecond or two, too long for every change of the store.
 */
function useChosenTrial(position: LessonPosition): number {
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const hostLesson = useLab((state) => state.room.lesson)
  // biome-ignore lint/correctness/useExhaustiveDependencies: what the room sees decides whether the lesson is simulated
  return useMemo(
    () => findChosenTrial(position, { draft, simulated }),
    [position, draft, simulated, hostLesson],
  )
}

/** Says how much of CIFAR the chosen trial uses, because the name alone would mean all of it. */
function CifarSize({ position, chosenTrial }: { position: LessonPosition; chosenTrial: number }) {
  const configs = useMemo(
    () => listTrialConfigs(position.lesson, getLessonStep(position)),
    [position],
  )
  if (chosenTrial < 0) return null
  const { dataset, trainImages, testImages } = configs[chosenTrial]
  if (dataset !== 'cifar10' && dataset !== 'cifar100') return null
  return (
    <p className="dim small">
      {lessonTexts.lessons.dataSize(cifarFormats[dataset].title, trainImages, testImages)}
    </p>
  )
}

/** Leads back to a run that was skipped, and with which later steps compare their results. */
function SkippedTrialNote({
  position,
  skippedTrial: { step, trial, label },
}: {
  position: LessonPosition
  skippedTrial: LessonTrial
}) {
  const skippedPosition = { ...position, step }
  const goToTrial = () => {
    enterStep(skippedPosition)
    chooseTrial(skippedPosition, trial)
  }
  return (
    <p className="note warn small">
      {lessonTexts.lessons.missing(label)}{' '}
      <button type="button" className="plain" onClick={goToTrial}>
        {lessonTexts.lessons.goToMissingRun(step + 1)}
      </button>
    </p>
  )
}

/**
 * Previous and Next, with the step's own button between them.
 * @param isDone all runs of the step have been run, so that going on is the main thing to do
 */
function StepNavigation({
  position,
  isDone,
  children,
}: {
  position: LessonPosition
  isDone: boolean
  children: ReactNode
}) {
  const { step: stepIndex } = position
  const variant = isDone ? 'filled' : 'light'
  const stepCount = position.lesson.steps.length
  return (
    <Group
      className="lesson-steps"
      component="nav"
      gap={6}
      align="end"
      wrap="nowrap"
      aria-label={lessonTexts.lessons.step(stepIndex + 1, stepCount)}
    >
      <Button
        variant="default"
        disabled={stepIndex === 0}
        onClick={() => enterStep({ ...position, step: stepIndex - 1 })}
      >
        {lessonTexts.lessons.previous}
      </Button>
      {children}
      {stepIndex < stepCount - 1 ? (
        <Button variant={variant} onClick={() => enterStep({ ...position, step: stepIndex + 1 })}>
          {lessonTexts.lessons.next}
        </Button>
      ) : (
        <Slot name="lessonEnd" slotProps={{ position, variant }}>
          {!isEmbedded && (
            <Button variant={variant} onClick={leaveLesson}>
              {lessonTexts.lessons.finish}
            </Button>
          )}
        </Slot>
      )}
    </Group>
  )
}

function TrialButtons({
  position,
  chosenTrial,
  tried: isTriedByTrial,
}: {
  position: LessonPosition
  chosenTrial: number
  tried: readonly boolean[]
}) {
  const { trials } = getLessonStep(position)
  const isFollowing = useLab(isFollowingHostLesson)
  const isRunning = useLab(({ run }) => isActive(run))
  return (
    <>
      {trials.length > 0 && (
        <Group className="trials" gap={5} role="group" aria-label={lessonTexts.lessons.trials}>
          {trials.map(({ label }, i) => (
            <button
              key={label}
              type="button"
              aria-pressed={i === chosenTrial}
              disabled={isFollowing}
              onClick={() => chooseTrial(position, i)}
            >
              <bdi>{label}</bdi>
              {isTriedByTrial[i] && (
                <span className="tried">
                  <CheckIcon size={13} />
                  <span className="visually-hidden">({lessonTexts.lessons.tried})</span>
                </span>
              )}
            </button>
          ))}
        </Group>
      )}
      <p className="dim" role="status">
        {chosenTrial < 0 && !isRunning && lessonTexts.lessons.otherSettings}
      </p>
    </>
  )
}

/**
 * Starts the chosen trial. Once that has been run, a second button leads to the step's next trial.
 */
function StartButton({
  position,
  chosenTrial,
  progress: { isTriedByTrial, nextTrial: upcomingTrial },
}: {
  position: LessonPosition
  chosenTrial: number
  progress: LessonProgress
}) {
  const { start, hint } = useStartControl()
  const isRunning = useLab(({ run }) => isActive(run))
  const nextTrial = !isRunning && isTriedByTrial[chosenTrial] ? upcomingTrial : null
  return (
    <Stack className="lesson-start" gap={5}>
      {nextTrial && (
        <Button fullWidth onClick={() => chooseTrial(position, nextTrial.trial)}>
          {lessonTexts.lessons.nextRun(nextTrial.label)}
        </Button>
      )}
      <Button
        fullWidth
        variant={!isRunning && isTriedByTrial[chosenTrial] ? 'default' : 'filled'}
        leftSection={<PlayIcon />}
        disabled={!start}
        onClick={() => start?.()}
      >
        {isRunning ? lessonTexts.lessons.running : lessonTexts.lessons.start}
      </Button>
      {!isRunning && hint && <p className="dim small">{hint}</p>}
    </Stack>
  )
}

/** Opens another tab of the same room, without the lesson, as one more worker. */
function OpenTabButton() {
  const room = useLab((state) => state.room)
  const openTab = () => {
    const url = writeUrl(new URL(location.href), {
      draft: {},
      simulated: false,
      lesson: null,
      room: room.name,
      secret: room.secret,
    })
    window.open(url, '_blank', 'noopener')
  }
  return (
    <Button variant="light" leftSection={<FolderPlusIcon />} onClick={openTab}>
      {swarmTexts.add.tab}
    </Button>
  )
}

const { presentation: presentationTexts } = lessonTexts

/** Lets the host of a room show its lesson in every tab, and tells the others who leads. */
function PresentToRoom({ position }: { position: LessonPosition }) {
  const { changePlan } = useActions()
  const canLead = useLab(canLeadLesson)
  const isPresentedToRoom = useLab(({ room }) => isShownToRoom(position, room))
  const tabCount = useLab(({ room }) => room.tabs.length)
  if (!isPresentedToRoom)
    return (
      canLead && (
        <Button
          variant="default"
          leftSection={<FolderPlusIcon />}
          onClick={() =>
            changePlan({
              lesson: toShownLesson(position, findChosenTrial(position, useLab.getState())),
            })
          }
        >
          {presentationTexts.show}
        </Button>
      )
    )
  const { workers } = listTrialConfigs(position.lesson, getLessonStep(position))[0]
  const isSimulated = isLessonSimulated(position)
  const roleText = canLead ? presentationTexts.leads(tabCount) : presentationTexts.follows
  const tabCountDiffersFromLesson =
    position.lesson.simulated && !isSimulated && tabCount !== workers
  const describeWorkerCount =
    canLead && tabCount < workers ? presentationTexts.fewTabs : presentationTexts.figuresDiffer
  const workerCountNote = tabCountDiffersFromLesson && describeWorkerCount(tabCount, workers)
  return (
    <p className="note good small" role={canLead ? 'status' : undefined}>
      {isSimulated ? presentationTexts.hasAssignment(tabCount) : roleText} {workerCountNote}{' '}
      {canLead && (
        <button type="button" className="plain" onClick={() => changePlan({ lesson: null })}>
          {presentationTexts.stop}
        </button>
      )}
    </p>
  )
}
