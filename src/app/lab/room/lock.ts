/*
 * In a locked room, only the host tab controls runs. This file remembers across reloads why this
 * tab has locked its room, and enforces a lock that another tab has set.
 */

import { noFaults, type ShownLesson } from '../../../cluster/index.ts'
import { isHomeRoom } from '../../../p2p/index.ts'
import { isLockedByOtherTab, type ShownRoom } from '../../base/state.ts'
import { tabStorage } from '../../base/storage.ts'
import type { LabActions } from '../action-types.ts'
import { useLab } from '../store.ts'

/**
 * The storage key for the name of the room that this tab has locked. If the tab reloads while nobody
 * else is there, the room is created anew and must be locked again.
 */
export const LOCKED_CLASS_KEY = 'tabswarm-class'

/** Storage key of the room that is locked only until a lesson ends. */
const LESSON_LOCK_KEY = 'tabswarm-lesson-lock'

/**
 * Records that the user has locked or unlocked the room by hand. From now on, the end of a lesson
 * does not unlock it.
 */
export function rememberLock(locked: boolean, { name }: ShownRoom): void {
  tabStorage.removeItem(LESSON_LOCK_KEY)
  if (locked && !isHomeRoom(name)) tabStorage.setItem(LOCKED_CLASS_KEY, name)
  else tabStorage.removeItem(LOCKED_CLASS_KEY)
}

/**
 * Decides the lock when the host starts or ends presenting a lesson, which locks the room until it
 * ends.
 * @param nextLesson the lesson that all tabs see from now on; null for none
 * @returns true to lock the room, false to unlock it, and null to leave it as it is
 */
export function updateLessonLock(
  nextLesson: ShownLesson | null,
  { name, lesson: currentLesson, locked }: Pick<ShownRoom, 'name' | 'lesson' | 'locked'>,
): boolean | null {
  if (nextLesson && !currentLesson && !locked) {
    tabStorage.setItem(LESSON_LOCK_KEY, name)
    return true
  }
  if (nextLesson || tabStorage.getItem(LESSON_LOCK_KEY) !== name) return null
  tabStorage.removeItem(LESSON_LOCK_KEY)
  return false
}

/**
 * Clears this tab's injected faults (deliberate delays and message loss) whenever another tab has
 * locked the room.
 */
export const forbidFaultsInLockedRoom = ({ injectFaults }: Pick<LabActions, 'injectFaults'>) =>
  useLab.subscribe(({ room, faults }) => {
    if (faults !== noFaults && isLockedByOtherTab(room)) injectFaults(noFaults)
  })
