/*
 * Combines the state of the *room* (a group of tabs and their connections) with that of the run
 * coordinator into what the page shows. Each tab publishes an `About` record that describes it to
 * the others. The *host* is the tab that controls the room, and its `assignment` says which tabs
 * train, and in which order.
 */

import {
  type About,
  type CoordinatorState,
  sortByAssignment,
  type TabLink,
} from '../../../cluster/index.ts'
import type { Room } from '../../../p2p/index.ts'
import type { LinkBytes, ShownRoom, ShownTab } from '../../base/state.ts'

type RoomSnapshot = ReturnType<Room['getState']>

export function buildRoomView(
  room: RoomSnapshot,
  coordinator: CoordinatorState,
  address: Pick<ShownRoom, 'name' | 'secret' | 'isHome'>,
): ShownRoom {
  // The fields with an underscore, here and below, are named only to keep them out of the spreads.
  const {
    run,
    roster: _roster,
    participates: _participates,
    pauseAtStep: _pauseAtStep,
    assignment,
    tabs: aboutByTab,
    ...hostDecisions
  } = coordinator
  const joiningWorkers = run?.workers.filter(({ coming: isJoining }) => isJoining)
  const joiningIds = new Set(joiningWorkers?.map(({ id }) => id))
  const orderedIds = sortByAssignment(room.tabs, assignment).map(({ id }) => id)
  // The coordinator is notified of changes to the room before this function runs, so it has an
  // `About` record for each of these tabs.
  const tabs = room.tabs.map(({ about: _, ...tab }): ShownTab => {
    const {
      before: _before,
      hasShard: _hasShard,
      preparing,
      browser,
      keepsTo: protectedActivity,
      ...about
    } = aboutByTab.get(tab.id) as About
    const whichBrowser =
      tab.self || browser === aboutByTab.get(room.selfId)?.browser ? 'this' : 'other'
    return {
      ...about,
      ...tab,
      browser: browser === null ? null : whichBrowser,
      // The tab's user is busy with an activity that other people's runs must not interrupt.
      isOccupied: protectedActivity !== null && !tab.self,
      preparing: run?.phase === 'preparing' || joiningIds.has(tab.id) ? preparing : null,
      /** The tab's position in the host's order. */
      place: orderedIds.indexOf(tab.id),
      sitsOut: assignment.sitOut.includes(tab.id),
    }
  })
  return {
    ...address,
    phase: toShownPhase(room),
    message: room.errors.join(' '),
    locked: room.locked,
    // Only a class can be founded by an interim host.
    isUnopenedClass: room.isInterimHost && room.formerHostId === null,
    ...hostDecisions,
    tabs,
  }
}

function toShownPhase({ phase, signaling, dismissed }: RoomSnapshot): ShownRoom['phase'] {
  switch (phase) {
    case 'joining':
      return 'connecting'
    case 'joined':
      return signaling === 'lost' ? 'offline' : 'open'
    case 'left':
      return dismissed ? 'removed' : 'failed'
    default:
      phase satisfies never
      return 'failed'
  }
}

/**
 * Returns the old value if both are equal, so that React does not redraw what shows it. Both must
 * be plain JSON.
 */
export const reuseIfEqual = <T>(previous: T, current: T): T =>
  JSON.stringify(previous) === JSON.stringify(current) ? previous : current

/** Returns the bytes that have crossed each of this tab's links. */
export function buildLinkView(links: TabLink[]): LinkBytes[] {
  return links.map(({ peer, counts: { sent, received }, isInSameBrowser: isInSameBrowserRun }) => ({
    peer,
    sent,
    received,
    isInSameBrowserRun,
  }))
}
