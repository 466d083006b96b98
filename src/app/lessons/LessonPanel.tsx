import { isEmbedded } from '../base/embedded.ts'
import { isActive, isLockedByOtherTab } from '../base/state.ts'
import { useStart } from '../dashboard/run/use-start.ts'
import { useActions } from '../lab/actions-context.ts'
import {
  followsLesson,
  getLessonStep,
  isShownToRoom,
  mayLead,
  toShownLesson,
} from '../lab/lessons/position.ts'
import { type LessonPosition, listTrialConfigs, minutesOf } from '../lab/lessons/schema.ts'
import { lessonTexts } from '../lab/lessons/texts.ts'
import {
  type Progress as LessonProgress,
  progressAt,
  type Variant,
} from '../lab/lessons/variants.ts'
import {
  chooseTrial,
  enterStep,
  findChosenTrial,
  getShownPanels,
  isSimulated,
  leaveLesson,
} from '../lab/lessons/visit.ts'
import { useKeptRuns } from '../lab/past-runs/kept-runs.ts'
import { swarmTexts } from '../lab/room/texts.ts'
import { Slot } from '../lab/Slot.tsx'
import { useLab } from '../lab/store.ts'
import { writeUrl } from '../lab/url-state.ts'
import { goToShown } from './follow-class.ts'
import { LESSONS_BUTTON } from './LessonMenu.tsx'
import { TrackingDiagram } from './TrackingDiagram.tsx'
import './lessons.css'
import { Button, Group, Progress, Stack } from '@mantine/core'
import { CheckIcon, FolderPlusIcon, PlayIcon } from 'lucide-react'
import { type ReactNode, type RefObject, useEffect, useMemo, useRef } from 'react'

/**
 * The lesson beside the charts: what to read, what to try, and what to watch. Whoever has left the
 * class's lesson sees a way back.
 */
export function LessonPanel() {
  const place = useLab((state) => state.lesson)
  const heading = useHeadingFocus(place)
  return place ? <OpenLesson place={place} heading={heading} /> : <WayBack />
}

function WayBack() {
  const shown = useLab(({ room }) => (isLockedByOtherTab(room) ? room.lesson : null))
  return (
    shown && (
      <section className="card lesson">
        <p>{words.left}</p>
        <Button variant="light" onClick={() => goToShown(shown)}>
          {words.back}
        </Button>
      </section>
    )
  )
}

function OpenLesson({
  place,
  heading,
}: {
  place: LessonPosition
  heading: RefObject<HTMLHeadingElement | null>
}) {
  const follows = useLab(followsLesson)
  const progress = useProgress(place)
  const chosen = useChosenTrial(place)
  const { lesson, step: index } = place
  const step = getLessonStep(place)
  const count = lesson.steps.length
  const hasPanels = useLab((state) => !isEmbedded && getShownPanels(state) !== null)
  const isIdle = useLab(({ run }) => !isActive(run))
  const isDone = isIdle && progress.tried[chosen] === true && progress.next === null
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
          <span>{lessonTexts.lessons.step(index + 1, count)}</span>
          {index === 0 && (
            <span>{lessonTexts.lessons.about(lesson.audience, minutesOf(lesson))}</span>
          )}
        </Group>
        <Progress size={4} value={(100 * (index + 1)) / count} aria-hidden="true" />
      </Stack>
      {/* The heading gets the focus when the step changes, so a screen reader reads the number of the step with the title. */}
      <h3 ref={heading} tabIndex={-1}>
        <span className="visually-hidden">{lessonTexts.lessons.step(index + 1, count)}: </span>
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
      {step.tabs && <OpenTab />}
      <Trials place={place} chosen={chosen} tried={progress.tried} />
      {progress.missing && <Missing place={place} variant={progress.missing} />}
      <ForAll place={place} />
      {step.seen && (
        <details key={index} onToggle={({ currentTarget }) => reveal(currentTarget)}>
          <summary>{lessonTexts.lessons.seen}</summary>
          <p>{step.seen}</p>
        </details>
      )}
      {step.diagram && !hasPanels && <TrackingDiagram />}
      <Slot name="lessonStep" given={{ place }} />
      {index === count - 1 && lesson.conclusion && (
        <LessonConclusion text={lesson.conclusion} progress={progress} />
      )}
      {!follows && (
        <StepNavigation place={place} isDone={isDone}>
          <StartButton place={place} chosen={chosen} progress={progress} />
        </StepNavigation>
      )}
    </section>
  )
}

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: 'nearest' })

function useProgress(place: LessonPosition): LessonProgress {
  const run = useLab((state) => state.run)
  const simulated = useLab(() => isSimulated(place))
  const kept = useKeptRuns(({ runs }) => runs)
  const follows = useLab(followsLesson)
  return useMemo(() => {
    const progress = progressAt(place, simulated, run, kept ?? [])
    // Whoever follows cannot run what is missing, and may have come after it was run. Before the
    // stored runs have been read, nobody knows.
    return follows || !kept ? { ...progress, next: null, missing: null } : progress
  }, [place, simulated, run, kept, follows])
}

/**
 * Index of the trial whose settings are in the form. Comparing them takes a millisecond or two, too
 * long for every change of the store.
 */
function useChosenTrial(place: LessonPosition): number {
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const room = useLab((state) => state.room.lesson)
  // biome-ignore lint/correctness/useExhaustiveDependencies: what the room sees decides whether the lesson is simulated
  return useMemo(
    () => findChosenTrial(place, { draft, simulated }),
    [place, draft, simulated, room],
  )
}

/**
 * Leads back to a run that was skipped. Without it, the comparisons of later steps would show
 * something else.
 */
function Missing({
  place,
  variant: { step, trial, label },
}: {
  place: LessonPosition
  variant: Variant
}) {
  const there = { ...place, step }
  const go = () => {
    enterStep(there)
    chooseTrial(there, trial)
  }
  return (
    <p className="note warn small">
      {lessonTexts.lessons.missing(label)}{' '}
      <button type="button" className="plain" onClick={go}>
        {lessonTexts.lessons.toMissing(step + 1)}
      </button>
    </p>
  )
}

/**
 * What all runs of the lesson have shown together. While one is missing, only those who want to see
 * it anyway do.
 */
function LessonConclusion({
  text,
  progress: { next, missing },
}: {
  text: string
  progress: LessonProgress
}) {
  const { conclusion, conclusionAnyway, missing: runFirst } = lessonTexts.lessons
  const first = missing ?? next
  const isRunning = useLab(({ run }) => isActive(run))
  const isReady = !first && !isRunning
  const note = useRef<HTMLDivElement>(null)
  // It lies below the step's text, which has been read by the end of the last run.
  const wasRunning = useRef(false)
  useEffect(() => {
    if (isReady && wasRunning.current && !isEmbedded) reveal(note.current)
    wasRunning.current = isRunning
  }, [isReady, isRunning])
  if (!first)
    return (
      <div ref={note} className="note">
        <strong>{conclusion}</strong>
        <p dir="auto">{text}</p>
      </div>
    )
  return (
    <div className="note">
      <strong>{conclusion}</strong>
      <p>{runFirst(first.label)}</p>
      <details>
        <summary>{conclusionAnyway}</summary>
        <p dir="auto">{text}</p>
      </details>
    </div>
  )
}

/**
 * Previous and Next, with the step's own button between them.
 * @param isDone all runs of the step have been run, so that going on is the main thing to do
 */
function StepNavigation({
  place,
  isDone,
  children,
}: {
  place: LessonPosition
  isDone: boolean
  children: ReactNode
}) {
  const { step: index } = place
  const variant = isDone ? 'filled' : 'light'
  const count = place.lesson.steps.length
  return (
    <Group
      className="lesson-steps"
      component="nav"
      gap={6}
      align="end"
      wrap="nowrap"
      aria-label={lessonTexts.lessons.step(index + 1, count)}
    >
      <Button
        variant="default"
        disabled={index === 0}
        onClick={() => enterStep({ ...place, step: index - 1 })}
      >
        {lessonTexts.lessons.previous}
      </Button>
      {children}
      {index < count - 1 ? (
        <Button variant={variant} onClick={() => enterStep({ ...place, step: index + 1 })}>
          {lessonTexts.lessons.next}
        </Button>
      ) : (
        <Slot name="lessonEnd" given={{ place, variant }}>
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

/**
 * Moves the focus to the heading of a new step, and to the menu of lessons when the user leaves a
 * lesson. Loading the page moves no focus.
 */
function useHeadingFocus(place: LessonPosition | null) {
  const heading = useRef<HTMLHeadingElement>(null)
  const shown = useRef(place)
  useEffect(() => {
    if (place === shown.current) return
    shown.current = place
    if (!place) document.querySelector<HTMLElement>(`.${LESSONS_BUTTON}`)?.focus()
    heading.current?.focus()
    heading.current?.closest('section')?.scrollIntoView({ block: isEmbedded ? 'nearest' : 'start' })
    // On a phone, the student's own shard stands above the lesson, and stays in sight.
    if (followsLesson(useLab.getState())) heading.current?.closest('main')?.scrollTo({ top: 0 })
  }, [place])
  return heading
}

function Trials({
  place,
  chosen,
  tried,
}: {
  place: LessonPosition
  chosen: number
  tried: readonly boolean[]
}) {
  const { trials } = getLessonStep(place)
  const follows = useLab(followsLesson)
  const active = useLab(({ run }) => isActive(run))
  return (
    <>
      {trials.length > 0 && (
        <Group className="trials" gap={5} role="group" aria-label={lessonTexts.lessons.trials}>
          {trials.map(({ label }, i) => (
            <button
              key={label}
              type="button"
              aria-pressed={i === chosen}
              disabled={follows}
              onClick={() => chooseTrial(place, i)}
            >
              <bdi>{label}</bdi>
              {tried[i] && (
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
        {chosen < 0 && !active && lessonTexts.lessons.otherSettings}
      </p>
    </>
  )
}

/** Starts the run, and leads from one that has been run to the next one of the step. */
function StartButton({
  place,
  chosen,
  progress: { tried, next },
}: {
  place: LessonPosition
  chosen: number
  progress: LessonProgress
}) {
  const { start, hint } = useStart()
  const active = useLab(({ run }) => isActive(run))
  const following = !active && tried[chosen] ? next : null
  return (
    <Stack className="lesson-start" gap={5}>
      {following && (
        <Button fullWidth onClick={() => chooseTrial(place, following.trial)}>
          {lessonTexts.lessons.goOn(following.label)}
        </Button>
      )}
      <Button
        fullWidth
        variant={!active && tried[chosen] ? 'default' : 'filled'}
        leftSection={<PlayIcon />}
        disabled={!start}
        onClick={() => start?.()}
      >
        {active ? lessonTexts.lessons.running : lessonTexts.lessons.start}
      </Button>
      {!active && hint && <p className="dim small">{hint}</p>}
    </Stack>
  )
}

/** Opens another tab of the same room, without the lesson, as one more worker. */
function OpenTab() {
  const room = useLab((state) => state.room)
  const open = () => {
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
    <Button variant="light" leftSection={<FolderPlusIcon />} onClick={open}>
      {swarmTexts.add.tab}
    </Button>
  )
}

const { forAll: words } = lessonTexts

/** Lets the host of a room show its lesson in every tab, and tells the others who leads. */
function ForAll({ place }: { place: LessonPosition }) {
  const { changePlan } = useActions()
  const leads = useLab(mayLead)
  const isShared = useLab(({ room }) => isShownToRoom(place, room))
  const tabs = useLab(({ room }) => room.tabs.length)
  if (!isShared)
    return (
      leads && (
        <Button
          variant="default"
          leftSection={<FolderPlusIcon />}
          onClick={() =>
            changePlan({ lesson: toShownLesson(place, findChosenTrial(place, useLab.getState())) })
          }
        >
          {words.show}
        </Button>
      )
    )
  const { workers } = listTrialConfigs(place.lesson, getLessonStep(place))[0]
  const difference =
    place.lesson.simulated &&
    tabs !== workers &&
    (leads && tabs < workers ? words.fewTabs(tabs, workers) : words.otherFigures(tabs, workers))
  return (
    <p className="note good small" role={leads ? 'status' : undefined}>
      {leads ? words.leads(tabs) : words.follows}{' '}
      {leads && (
        <button type="button" className="plain" onClick={() => changePlan({ lesson: null })}>
          {words.stop}
        </button>
      )}{' '}
      {difference}
    </p>
  )
}
