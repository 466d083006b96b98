import { leaveFront } from '../page-actions.ts'
import { checkRun } from '../run/check-run.ts'
import { type LabState, useLab } from '../store.ts'
import { draftsAt, isForAll, type LessonPlace, stepAt } from './place.ts'
import type { ControlName, Lesson } from './schema.ts'

/**
 * Opens a lesson at its first step.
 * @param code the encoded lesson, if it comes from a link
 */
export function openLesson(lesson: Lesson, code: string | null = null): void {
  useLab.setState(({ run }) => ({ allControls: false, earlier: [], beforeLesson: run?.id ?? null }))
  enterStep({ lesson, step: 0, code })
  leaveFront()
}

/** Whether the lesson's runs use simulated workers in this tab. A lesson that the whole room sees uses the room's tabs instead. */
export const isSimulated = (place: LessonPlace) => place.lesson.simulated && !isForAll(place, useLab.getState().room)

/** Applies the step's settings, axis and view. Does not stop a run. */
export function enterStep(place: LessonPlace): void {
  const { axis, view } = stepAt(place)
  useLab.setState({ lesson: place, draft: draftsAt(place)[0], simulated: isSimulated(place), view, ...(axis && { xAxis: axis }) })
}

/** Leaves the lesson. Its settings stay in the form. */
export function leaveLesson(): void {
  useLab.setState({ lesson: null, allControls: false })
}

/** Puts the settings of a trial into the form. */
export function chooseTrial(place: LessonPlace, trial: number): void {
  useLab.setState({ draft: draftsAt(place)[trial], simulated: isSimulated(place) })
}

/** Index of the trial whose settings are in the form; -1 if the form has other settings. */
export function chosenTrial(place: LessonPlace, { draft, simulated }: Pick<LabState, 'draft' | 'simulated'>): number {
  if (simulated !== isSimulated(place)) return -1
  const workers = simulated ? null : 1
  const textOf = (of: typeof draft) => JSON.stringify(checkRun(of, workers).config)
  const typed = textOf(draft)
  return draftsAt(place).findIndex((trial) => textOf(trial) === typed)
}

/** The controls that a lesson leaves in sight; null for all. */
export const shownControls = ({ lesson, allControls }: Pick<LabState, 'lesson' | 'allControls'>): readonly ControlName[] | null =>
  allControls ? null : (lesson?.lesson.controls ?? null)
