/*
 * The user's actions on the *room*, the group of tabs that can train together.
 */

import type { Tab } from '../../../cluster/index.ts'
import { tabStorage } from '../../base/storage.ts'
import type { RoomActions } from '../action-types.ts'
import { logErrors } from '../log-errors.ts'
import { useLab } from '../store.ts'
import { rememberLock, updateLessonLock } from './lock.ts'

/** Storage key of the name that the user gave this tab. The name lasts as long as the tab. */
export const TAB_NAME_STORAGE_KEY = 'tabswarm-name'
const MAX_NAME_LENGTH = 30

export function createRoomActions({ room, coordinator }: Tab): RoomActions {
  return {
    rename(text) {
      const wantedName = text.trim().slice(0, MAX_NAME_LENGTH)
      if (wantedName === '') return
      const name = makeNameUnique(wantedName)
      tabStorage.setItem(TAB_NAME_STORAGE_KEY, name)
      room.updateOwnTab({ name })
    },
    setLocked: (locked) =>
      logErrors(() => {
        room.setLocked(locked)
        rememberLock(locked, useLab.getState().room)
      }),
    /**
     * The plan says who trains next, and which lesson all tabs show. Showing a lesson locks the
     * room.
     */
    changePlan: (changes) =>
      logErrors(() => {
        const previousRoom = useLab.getState().room
        coordinator.changePlan(changes)
        if (changes.lesson === undefined) return
        const locked = updateLessonLock(changes.lesson, previousRoom)
        if (locked !== null) room.setLocked(locked)
      }),
    removeTab: (id) => logErrors(() => room.dismiss(id)),
    makeHost: (id) => logErrors(() => room.handOver(id)),
    reenterRoom: () => location.reload(),
  }
}

function makeNameUnique(wantedName: string): string {
  const { tabs } = useLab.getState().room
  const isTaken = (name: string) =>
    tabs.some((tab) => !tab.self && tab.name.toLowerCase() === name.toLowerCase())
  let name = wantedName
  for (let suffix = 2; isTaken(name); suffix++) name = `${wantedName} ${suffix}`
  return name
}
