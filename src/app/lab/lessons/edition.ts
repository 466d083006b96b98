/*
 * Some lessons run on CIFAR-10 where it is at hand, and on the built-in shapes otherwise. This
 * chooses between their two editions.
 */

import type { ScreenName } from '../page-state.ts'
import { isServed } from '../run/data-sets.ts'
import { type LabState, listExtraScreens, useLab } from '../store.ts'
import { editionOf } from './library/index.ts'
import { enterStep } from './visit.ts'

const expectsOthers = (screen: ScreenName) =>
  listExtraScreens().some(({ name, waitsForOthers }) => name === screen && waitsForOthers)

/** Files that were dropped into this browser are of no use to a class. */
export const hasCifar = ({ datasets, room, screen }: LabState): boolean =>
  datasets.cifar10?.state === 'ready' &&
  (isServed('cifar10') ||
    (!expectsOthers(screen) && room.tabs.every(({ self, browser }) => self || browser === 'this')))

/**
 * An address with nothing but a lesson's id leaves the edition open: the lesson moves to CIFAR-10
 * as soon as that is ready, unless it has been begun. Links that the page writes name a step, and
 * keep their data set.
 */
export function chooseEdition({ searchParams }: URL): void {
  const { lesson: place, draft } = useLab.getState()
  if (!place || place.code !== null || searchParams.size > 1) return
  const lesson = editionOf(place.lesson, true)
  if (lesson === place.lesson) return
  const stop = useLab.subscribe((state) => {
    const isBegun =
      state.lesson !== place ||
      state.draft !== draft ||
      state.run !== null ||
      state.room.lesson !== null
    if (!isBegun && !hasCifar(state)) return
    stop()
    if (!isBegun) enterStep({ ...place, lesson })
  })
}
