import { create } from 'zustand'
import type { ShownRoom, ShownRun } from './state.ts'

/**
 * Whether this is a phone or tablet. These turn their screen off and then suspend their pages. The
 * test is for a touch pointer, because some of them claim that they can hover.
 */
export const isPhone = (): boolean => globalThis.matchMedia?.('(pointer: coarse)').matches ?? false

/** Whether this tab trains in the run on screen. In a room, it may also only watch. */
export function isTrainingInThisTab({
  run,
  room,
}: {
  run: ShownRun | null
  room: ShownRoom
}): boolean {
  if (run?.phase !== 'preparing' && run?.phase !== 'running') return false
  const ownTab = room.tabs.find((tab) => tab.self)
  return run.simulation !== null || run.workers.some(({ id, lost }) => id === ownTab?.id && !lost)
}

/**
 * Whether the screen of this phone may turn off while its tab trains. 'until tapped' means that the
 * browser grants a wake lock only after a tap on the page.
 */
export const useScreenSleep = create<{ mayGoDark: 'no' | 'until tapped' | 'yes' }>()(() => ({
  mayGoDark: 'no',
}))

export const NARROW_SCREEN_QUERY = '(max-width: 767px)'

/**
 * Whether the screen is as narrow as a phone's, which shows one area of the dashboard at a time.
 */
export const isNarrowScreen = (): boolean =>
  globalThis.matchMedia?.(NARROW_SCREEN_QUERY).matches ?? false
