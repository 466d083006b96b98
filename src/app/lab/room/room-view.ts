import {
  type About,
  type CoordinatorState,
  sortByAssignment,
  type TabLink,
} from '../../../cluster/index.ts'
import type { Room } from '../../../p2p/index.ts'
import type { LinkBytes, ShownRoom, ShownTab } from '../../base/state.ts'

type RoomSnapshot = ReturnType<Room['getState']>

/** The room as the dashboard shows it. */
export function buildRoomView(
  room: RoomSnapshot,
  runs: CoordinatorState,
  address: Pick<ShownRoom, 'name' | 'secret' | 'isHome'>,
): ShownRoom {
  const { run, roster, participates, until, assignment, tabs: abouts, ...decided } = runs
  const coming = new Set(run?.workers.filter((worker) => worker.coming).map(({ id }) => id))
  const orderedIds = sortByAssignment(room.tabs, assignment).map(({ id }) => id)
  // The coordinator hears of a change of the room first, so it knows each of these tabs.
  const tabs = room.tabs.map(({ about: _, ...tab }): ShownTab => {
    const { before, hasShard, preparing, browser, keepsTo, ...about } = abouts.get(tab.id) as About
    const whichBrowser = tab.self || browser === abouts.get(room.selfId)?.browser ? 'this' : 'other'
    return {
      ...about,
      ...tab,
      // Whoever stands in for the teacher has no more rights than the others.
      host: tab.host && !(tab.self && room.isInterimHost),
      browser: browser === null ? null : whichBrowser,
      isOccupied: keepsTo !== null && !tab.self,
      preparing: run?.phase === 'preparing' || coming.has(tab.id) ? preparing : null,
      place: orderedIds.indexOf(tab.id),
      sitsOut: assignment.sitOut.includes(tab.id),
    }
  })
  return {
    ...address,
    phase: toShownPhase(room),
    message: room.errors.join(' '),
    locked: room.locked,
    ...decided,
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
export const reuseIfEqual = <T>(before: T, now: T): T =>
  JSON.stringify(before) === JSON.stringify(now) ? before : now

/** Bytes over this tab's own links. */
export function buildLinkView(links: TabLink[]): LinkBytes[] {
  return links.map(({ peer, counts: { sent, received }, near }) => ({ peer, sent, received, near }))
}
