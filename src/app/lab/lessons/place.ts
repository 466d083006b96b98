import type { ShownLesson } from '../../../cluster/index.ts'
import { type Draft, draftFor } from '../../../library/index.ts'
import { isHost, isSteered } from '../../base/state.ts'
import type { LabState } from '../store.ts'
import { decodeLesson } from './code.ts'
import { findLesson } from './library/index.ts'
import { configsOf, type Lesson, type LessonStep } from './schema.ts'

/** The lesson that this page shows, and the step in it. */
export interface LessonPlace {
  lesson: Lesson
  /** index of the step */
  step: number
  /** the encoded lesson from the link; null for a lesson of the library */
  code: string | null
}

export const stepAt = ({ lesson, step }: LessonPlace): LessonStep => lesson.steps[step]

/** The form's contents for each trial of the step. The step begins with the first. */
export function draftsAt(place: LessonPlace): Draft[] {
  return configsOf(place.lesson, stepAt(place)).map((config) => draftFor(config))
}

/** Whether the whole room sees this lesson. Then its runs train the room's tabs, and the host leads. */
export const isForAll = (place: LessonPlace | null, { lesson }: LabState['room']): boolean =>
  place !== null &&
  lesson !== null &&
  (place.code === null ? lesson.code === null && lesson.id === place.lesson.id : lesson.code === place.code)

/** Whether this tab only follows the lesson that its host shows. If the host unlocks the room, others can use its buttons too. */
export const followsLesson = ({ lesson, room }: Pick<LabState, 'lesson' | 'room'>): boolean => isForAll(lesson, room) && isSteered(room)

/** Whether this tab is the host of others, so that it can show them a lesson. */
export const mayLead = ({ room }: Pick<LabState, 'room'>): boolean => isHost(room) && room.tabs.length > 1

/** What the host tells the other tabs about its place in a lesson. */
export const shownLessonOf = ({ lesson, step, code }: LessonPlace, trial: number): ShownLesson => ({
  id: lesson.id,
  code,
  step,
  trial: Math.max(0, trial),
})

/** The place that the host shows. Null if this version of the lab does not know the lesson. @throws LessonError for an invalid code */
export function placeOf({ id, code, step }: ShownLesson): LessonPlace | null {
  const lesson = code === null ? findLesson(id) : decodeLesson(code)
  return lesson && step < lesson.steps.length ? { lesson, step, code } : null
}
