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
 * Whether every tab that may train can get CIFAR-10. A copy that exists only in this browser is of
 * no use to other devices.
 */
export const isCifarAvailable = ({ datasets, room, screen }: LabState): boolean =>
  datasets.cifar10?.state === 'ready' &&
  (isDatasetServed('cifar10') ||
    (!expectsOtherDevices(screen) &&
      room.tabs.every(({ self, browser }) => self || browser === 'this')))

/**
 * Switches the open lesson to its CIFAR-10 edition as soon as that data set is ready, unless the
 * user has begun the lesson. This applies only to a URL with nothing but the lesson's id. Links
 * that the page writes name a step, and keep their data set.
 */
export function switchToCifarWhenReady({ searchParams }: URL): void {
  const { lesson: position, draft } = useLab.getState()
  if (!position || position.code !== null || searchParams.size > 1) return
  const lesson = selectEdition(position.lesson, true)
  if (lesson === position.lesson) return
  const unsubscribe = useLab.subscribe((state) => {
    const hasUserBegun =
      state.lesson !== position ||
      state.draft !== draft ||
      state.run !== null ||
      state.room.lesson !== null
    if (!hasUserBegun && !isCifarAvailable(state)) return
    unsubscribe()
    if (!hasUserBegun) enterStep({ ...position, lesson })
  })
}
