/*
 * Whoever opens a second tab wants two tabs that train together. A tab that simulates workers takes
 * no part in runs of the room, so this file lets it give way: by itself if it only shows the first
 * screen's race, and otherwise when somebody asks for it in any tab of the same browser.
 */

import { isActive, isLockedByOtherTab, type ShownRoom } from '../../base/state.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import { type LabState, useLab, waitForState } from '../store.ts'
import { isRace } from './race.ts'
import type { SimulatedRun } from './simulated-run.ts'

/** Only tabs of the same browser hear it, so no stranger can stop a run. */
const CHANNEL = 'tabswarm-stop-simulating'
/** A simulated run stops after its current step, which may be long. */
const STOP_LIMIT_MS = 60_000

/** The other tabs of this browser in the room. */
export const listSiblingTabs = (room: ShownRoom) =>
  room.tabs.filter(({ self, browser }) => !self && browser === 'this')

/** The tabs that a run could have: the free ones, and those of this browser that would give way. */
export function listAvailableTabs(room: ShownRoom) {
  const free = listFreeTabs(room)
  return room.tabs.filter(
    (tab) => free.includes(tab) || (tab.busy && (tab.self || tab.browser === 'this')),
  )
}

/**
 * Whether a simulation, under way or planned, keeps tabs of this browser from training together.
 */
export function isKeptApart({
  room,
  run,
  simulated,
  lesson,
}: Pick<LabState, 'room' | 'run' | 'simulated' | 'lesson'>): boolean {
  const others = listSiblingTabs(room)
  const isRoomTraining = isActive(run) && run.simulation === null
  if (others.length === 0 || lesson || isLockedByOtherTab(room) || isRoomTraining) return false
  return simulated || others.some(({ busy }) => busy)
}

/**
 * Stops the simulated runs of this browser's tabs in the room, and resolves when they are free, or
 * when that takes too long.
 */
export function stopSiblingSimulations(): Promise<void> {
  const busyTabs = ({ room }: LabState) =>
    room.tabs.filter(({ self, browser, busy }) => busy && (self || browser === 'this'))
  // The listener of this page has a channel of its own, so it hears this too.
  const channel = new BroadcastChannel(CHANNEL)
  channel.postMessage(busyTabs(useLab.getState()).map(({ id }) => id))
  channel.close()
  return waitForState((state) => busyTabs(state).length === 0, AbortSignal.timeout(STOP_LIMIT_MS))
}

/** Lets the simulated run of this page give way to the other tabs of its browser. */
export function yieldToSiblingTabs(simulation: SimulatedRun): void {
  new BroadcastChannel(CHANNEL).onmessage = ({ data: ids }: MessageEvent<string[]>) => {
    const self = useLab.getState().room.tabs.find((tab) => tab.self)
    if (self && ids.includes(self.id) && simulation.active) simulation.stop()
  }
  let givenUp: string | null = null
  useLab.subscribe(({ room, run }, before) => {
    const race = simulation.getState()
    if (!race || race.id !== run?.id) return
    if (listSiblingTabs(room).length > listSiblingTabs(before.room).length && isRace(race.config)) {
      givenUp = race.id
      if (simulation.active) return simulation.stop()
    }
    // The screen should show who is really there. Those who keep runs hear of this one's end first.
    if (givenUp !== race.id || isActive(run)) return
    givenUp = null
    setTimeout(() => simulation.forget())
  })
}
