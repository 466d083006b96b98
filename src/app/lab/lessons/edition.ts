/*
 * Some lessons have two *editions*: one on CIFAR-10, and one on the built-in Shapes-10 data set for
 * when CIFAR-10 is not available. This file chooses between them.
 */

import type { ScreenName } from '../page-state.ts'
import { isDatasetServed } from '../run/data-sets.ts'
import { type LabState, listExtraScreens, useLab } from '../store.ts'
import { selectEdition } from './library/index.ts'
import { enterStep } from './visit.ts'

const expectsOtherDevices = (screen: ScreenName) =>
  listExtraScreens().some(({ name, waitsForOthers }) => name === screen && waitsForOthers)

/**
 * Whether every tab that may train can get the data set: either the server offers it, or all those
 * tabs are in this browser, which has its own copy.
 */
export function isDatasetAvailable({ datasets, room, screen }: LabState, name: string): boolean {
  if (datasets[name]?.state !== 'ready') return false
  if (isDatasetServed(name)) return true
  if (expectsOtherDevices(screen)) return false
  return room.tabs.every(({ self: isOwnTab, browser }) => isOwnTab || browser === 'this')
}

export const isCifarAvailable = (state: LabState): boolean => isDatasetAvailable(state, 'cifar10')

/**
 * Switches the open lesson to its CIFAR-10 edition as soon as that data set is ready, unless the
 * user has begun the lesson. This applies only to a URL with nothing but the lesson's id. Links
 * that the page writes name a step, and keep their data set.
 */
export function switchToCifarWhenReady({ searchParams }: URL): void {
  const { lesson: position, draft: initialFormValues } = useLab.getState()
  const isBuiltInLesson = position !== null && position.code === null
  if (!isBuiltInLesson || searchParams.size > 1) return
  const hasCifar = true
  const cifarEdition = selectEdition(position.lesson, hasCifar)
  if (cifarEdition === position.lesson) return
  const unsubscribe = useLab.subscribe((state) => {
    const hasUserBegun =
      state.lesson !== position ||
      state.draft !== initialFormValues ||
      state.run !== null ||
      state.room.lesson !== null
    if (!hasUserBegun && !isCifarAvailable(state)) return
    unsubscribe()
    if (!hasUserBegun) enterStep({ ...position, lesson: cifarEdition })
  })
}
