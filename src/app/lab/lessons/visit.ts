/*
 * Moves through a lesson. It has *steps*, and each step has one or more *trials*: sets of settings
 * that a button puts into the form. The form's values are the store's `draft`.
 */

import { leaveStartPage } from '../page-actions.ts'
import { checkRunDraft } from '../run/check-run.ts'
import { type LabState, useLab } from '../store.ts'
import { getLessonStep, isShownToRoom, listTrialDrafts } from './position.ts'
import { type ControlName, isAssignment, type Lesson, type LessonPosition } from './schema.ts'

/**
 * Opens a lesson at its first step.
 * @param code the encoded lesson, if it comes from a link
 */
export function openLesson(lesson: Lesson, code: string | null = null): void {
  useLab.setState({ showsAllControls: false })
  enterStep({ lesson, step: 0, code })
  leaveStartPage()
}

/**
 * Whether the lesson's runs use simulated workers in this tab. A lesson that the whole room sees
 * uses the room's tabs instead, except for an assignment, whose runs have fixed workers.
 */
export const isLessonSimulated = (position: LessonPosition) =>
  position.lesson.simulated &&
  (isAssignment(position.lesson) || !isShownToRoom(position, useLab.getState().room))

/** Applies the step's settings, axis and view. Does not stop a run. */
export function enterStep(position: LessonPosition): void {
  const { axis, view } = getLessonStep(position)
  useLab.setState({
    lesson: position,
    draft: listTrialDrafts(position)[0],
    simulated: isLessonSimulated(position),
    view,
    ...(axis && { xAxis: axis }),
  })
}

/** Leaves the lesson. Its settings stay in the form. */
export function leaveLesson(): void {
  useLab.setState({ lesson: null, showsAllControls: false })
}

/** Puts the settings of a trial into the form. */
export function chooseTrial(position: LessonPosition, trialIndex: number): void {
  useLab.setState({
    draft: listTrialDrafts(position)[trialIndex],
    simulated: isLessonSimulated(position),
  })
}

/**
 * Returns the index of the trial whose settings are in the form, or -1 if the form has other
 * settings.
 */
export function findChosenTrial(
  position: LessonPosition,
  { draft, simulated }: Pick<LabState, 'draft' | 'simulated'>,
): number {
  if (simulated !== isLessonSimulated(position)) return -1
  // In a room, the number of workers is the number of tabs and must not affect the comparison. So
  // the form and the trials are all checked with one worker.
  const tabWorkerCount = simulated ? null : 1
  const serializeConfig = (formValues: typeof draft) =>
    JSON.stringify(checkRunDraft(formValues, tabWorkerCount).config)
  const formConfigJson = serializeConfig(draft)
  return listTrialDrafts(position).findIndex(
    (trialDraft) => serializeConfig(trialDraft) === formConfigJson,
  )
}

/** Returns the form's controls that the lesson shows; null means all of them. */
export const getShownControls = ({
  lesson: lessonPosition,
  showsAllControls,
}: Pick<LabState, 'lesson' | 'showsAllControls'>): readonly ControlName[] | null =>
  showsAllControls ? null : (lessonPosition?.lesson.controls ?? null)

/**
 * Returns the panels that the lesson's step shows in the current view; null means the whole view.
 */
export function getShownPanels({
  lesson: lessonPosition,
  showsAllControls,
  view,
}: Pick<LabState, 'lesson' | 'showsAllControls' | 'view'>): readonly string[] | null {
  if (!lessonPosition || showsAllControls) return null
  const step = getLessonStep(lessonPosition)
  return step.view === view ? (step.panels ?? null) : null
}
