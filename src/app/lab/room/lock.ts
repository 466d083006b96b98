/*
 * What a tab remembers of the lock that it has put on its room, and what the lock of another tab
 * forbids.
 */

import { noFaults, type ShownLesson } from '../../../cluster/index.ts'
import { isHomeRoom } from '../../../p2p/index.ts'
import { isLockedByOtherTab, type ShownRoom } from '../../base/state.ts'
import { tabStorage } from '../../base/storage.ts'
import type { LabActions } from '../action-types.ts'
import { useLab } from '../store.ts'

/**
 * Storage key of the class that this tab has locked. If it reloads while nobody else is there, the
 * room begins anew, and is locked again.
 */
export const CLASS_KEY = 'tabswarm-class'

/** Storage key of the room that is locked only until a lesson ends. */
const LESSON_KEY = 'tabswarm-lesson-lock'

/**
 * Called when the user of this tab locks or unlocks the room: from now on, the lock has nothing to
 * do with a lesson.
 */
export function rememberLock(locked: boolean, { name }: ShownRoom): void {
  tabStorage.removeItem(LESSON_KEY)
  if (locked && !isHomeRoom(name)) tabStorage.setItem(CLASS_KEY, name)
  else tabStorage.removeItem(CLASS_KEY)
}

/**
 * Whoever leads a room through a lesson also locks it, until the lesson ends.
 * @param next the lesson that all tabs see from now on; null for none
 * @returns whether the room must be locked or unlocked for that; null if it stays as it is
 */
export function updateLessonLock(
  next: ShownLesson | null,
  { name, lesson, locked }: Pick<ShownRoom, 'name' | 'lesson' | 'locked'>,
): boolean | null {
  if (next && !lesson && !locked) {
    tabStorage.setItem(LESSON_KEY, name)
    return true
  }
  if (next || tabStorage.getItem(LESSON_KEY) !== name) return null
  tabStorage.removeItem(LESSON_KEY)
  return false
}

/** In a locked room, only the host may inject faults. */
export const forbidFaultsInLockedRoom = ({ injectFaults }: Pick<LabActions, 'injectFaults'>) =>
  useLab.subscribe(({ room, faults }) => {
    if (faults !== noFaults && isLockedByOtherTab(room)) injectFaults(noFaults)
  })
