/*
 * A user who opens a second tab wants both tabs to train together, but a tab that simulates workers
 * takes no part in runs of the room. So a simulation yields to *sibling* tabs, those of the same
 * browser: automatically if it is only the start page's demo (the race), and otherwise on request.
 */

import { isActive, isLockedByOtherTab, type ShownRoom } from '../../base/state.ts'
import { listFreeTabs } from '../../record/cluster-view.ts'
import { type LabState, useLab, waitForState } from '../store.ts'
import { isRaceConfig } from './race.ts'
import type { SimulatedRun } from './simulated-run.ts'

/** A BroadcastChannel reaches only tabs of the same browser, so no stranger can stop a run. */
const CHANNEL_NAME = 'tabswarm-stop-simulating'
/** A simulated run stops after its current step, which may be long. */
const STOP_TIMEOUT_MS = 60_000

/** Returns the other tabs of this browser that are in the room. */
export const listSiblingTabs = (room: ShownRoom) =>
  room.tabs.filter(({ self, browser }) => !self && browser === 'this')

/**
 * Returns the tabs that could train in a run: the free ones, and this browser's `busy` tabs, whose
 * simulations can be stopped.
 */
export function listAvailableTabs(room: ShownRoom) {
  const freeTabs = listFreeTabs(room)
  return room.tabs.filter(
    (tab) => freeTabs.includes(tab) || (tab.busy && (tab.self || tab.browser === 'this')),
  )
}

/**
 * Whether a simulation, under way or planned, keeps tabs of this browser from training together.
 */
export function isSimulationBlockingSiblings({
  room,
  run,
  simulated,
  lesson,
}: Pick<LabState, 'room' | 'run' | 'simulated' | 'lesson'>): boolean {
  const siblingTabs = listSiblingTabs(room)
  const isRoomTraining = isActive(run) && run.simulation === null
  if (siblingTabs.length === 0 || lesson || isLockedByOtherTab(room) || isRoomTraining) return false
  return simulated || siblingTabs.some(({ busy }) => busy)
}

/**
 * Stops the simulated runs of this browser's tabs in the room, and resolves when they are free, or
 * when that takes too long.
 */
export function stopSiblingSimulations(): Promise<void> {
  const listBusyTabs = ({ room }: LabState) =>
    room.tabs.filter(({ self, browser, busy }) => busy && (self || browser === 'this'))
  // This page receives the message too, because its listener uses a separate channel object.
  const channel = new BroadcastChannel(CHANNEL_NAME)
  channel.postMessage(listBusyTabs(useLab.getState()).map(({ id }) => id))
  channel.close()
  return waitForState(
    (state) => listBusyTabs(state).length === 0,
    AbortSignal.timeout(STOP_TIMEOUT_MS),
  )
}

/** Lets the simulated run of this page give way to the other tabs of its browser. */
export function yieldToSiblingTabs(simulation: SimulatedRun): void {
  new BroadcastChannel(CHANNEL_NAME).onmessage = ({ data: ids }: MessageEvent<string[]>) => {
    const ownTab = useLab.getState().room.tabs.find((tab) => tab.self)
    if (ownTab && ids.includes(ownTab.id) && simulation.active) simulation.stop()
  }
  let abandonedRunId: string | null = null
  useLab.subscribe(({ room, run }, previousState) => {
    const simulatedRun = simulation.getState()
    if (!simulatedRun || simulatedRun.id !== run?.id) return
    const hasSiblingJoined =
      listSiblingTabs(room).length > listSiblingTabs(previousState.room).length
    if (hasSiblingJoined && isRaceConfig(simulatedRun.config)) {
      abandonedRunId = simulatedRun.id
      if (simulation.active) return simulation.stop()
    }
    // The abandoned run is removed, so that the screen shows the real tabs. The timeout lets the
    // listeners that store runs see its end first.
    if (abandonedRunId !== simulatedRun.id || isActive(run)) return
    abandonedRunId = null
    setTimeout(() => simulation.forget())
  })
}
