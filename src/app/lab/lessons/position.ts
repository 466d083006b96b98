/*
 * A *position* is a lesson together with the index of its current step. Its `code` is the lesson as
 * encoded in a link, or null for a built-in lesson. Each step has one or more *trials*: sets of
 * settings that a button puts into the form. The host of a room (a group of tabs that train
 * together) can present its position to all tabs, as a `ShownLesson`.
 */

import type { ShownLesson } from '../../../cluster/index.ts'
import { type Draft, findMinimalDraft } from '../../../library/index.ts'
import { isLockedByOtherTab, isOwnTabHost } from '../../base/state.ts'
import type { LabState } from '../store.ts'
import { decodeLesson } from './code.ts'
import { findLesson } from './library/index.ts'
import type { LessonPosition } from './schema.ts'
import { isAssignment, type LessonStep, listTrialConfigs } from './schema.ts'

export const getLessonStep = ({ lesson, step }: Omit<LessonPosition, 'code'>): LessonStep =>
  lesson.steps[step]

/** Returns the form's values for each trial of the step. The step begins with the first. */
export function listTrialDrafts(position: Omit<LessonPosition, 'code'>): Draft[] {
  return listTrialConfigs(position.lesson, getLessonStep(position)).map((config) =>
    findMinimalDraft(config),
  )
}

/**
 * Whether the whole room sees this lesson. Then its runs train the room's tabs, and the host leads.
 */
export function isShownToRoom(
  position: LessonPosition | null,
  { lesson: roomLesson }: LabState['room'],
): boolean {
  if (position === null || roomLesson === null) return false
  if (position.code !== null) return roomLesson.code === position.code
  return roomLesson.code === null && roomLesson.id === position.lesson.id
}

/**
 * Whether this tab only follows the lesson that the host shows. In an unlocked room, every tab may
 * control the lesson, so none is a mere follower. An assignment is done at one's own pace.
 */
export const isFollowingHostLesson = ({
  lesson,
  room,
}: Pick<LabState, 'lesson' | 'room'>): boolean =>
  lesson !== null &&
  !isAssignment(lesson.lesson) &&
  isShownToRoom(lesson, room) &&
  isLockedByOtherTab(room)

/** Whether this tab is the host of others, so that it can show them a lesson. */
export const canLeadLesson = ({ room }: Pick<LabState, 'room'>): boolean =>
  isOwnTabHost(room) && room.tabs.length > 1

/**
 * Returns what the host tells the other tabs about its position in a lesson.
 * @param trialIndex the index of the chosen trial, or -1 if the form matches none
 */
export const toShownLesson = (
  { lesson, step, code }: LessonPosition,
  trialIndex: number,
): ShownLesson => ({
  id: lesson.id,
  code,
  step,
  trial: Math.max(0, trialIndex),
})

/**
 * Returns the position that the host presents, or null if this version of the lab does not know the
 * lesson.
 * @throws LessonError if the encoded lesson is invalid
 */
export function findShownPosition({ id, code, step }: ShownLesson): LessonPosition | null {
  const lesson = code === null ? findLesson(id) : decodeLesson(code)
  return lesson && step < lesson.steps.length ? { lesson, step, code } : null
}
