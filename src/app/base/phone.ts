import { create } from 'zustand'
import type { ShownRoom, ShownRun } from './state.ts'

/**
 * Phones and tablets: devices for fingers, which turn their screen off and then stop their pages.
 * Some of them claim that they can hover.
 */
export const isPhone = (): boolean => globalThis.matchMedia?.('(pointer: coarse)').matches ?? false

/** Whether this tab trains in the run on screen. In a room, it may also only watch. */
export function trainsHere({ run, room }: { run: ShownRun | null; room: ShownRoom }): boolean {
  if (run?.phase !== 'preparing' && run?.phase !== 'running') return false
  const self = room.tabs.find((tab) => tab.self)
  return run.simulation !== null || run.workers.some(({ id, lost }) => id === self?.id && !lost)
}

/**
 * Whether the screen of this phone may go dark while its tab trains. `until tapped`: the browser
 * only keeps it on after a tap on the page.
 */
export const useDarkScreen = create<{ mayGoDark: 'no' | 'until tapped' | 'yes' }>()(() => ({
  mayGoDark: 'no',
}))

export const ONE_AREA_QUERY = '(max-width: 767px)'

/**
 * Whether the screen is as narrow as a phone's, which shows one area of the dashboard at a time.
 */
export const isOneArea = (): boolean => globalThis.matchMedia?.(ONE_AREA_QUERY).matches ?? false
