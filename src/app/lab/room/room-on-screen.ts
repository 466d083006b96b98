import type { Tab } from '../../../cluster/index.ts'
import { atMostEvery } from '../../base/at-most-every.ts'
import { addToLog, useLab } from '../store.ts'
import { buildLinkView, buildRoomView, reuseIfEqual } from './room-view.ts'

const SHOW_EVERY_MS = 50

/** Whether this browser has WebRTC. */
export const canReachOthers = typeof RTCPeerConnection === 'function'

/** Keeps the state of the room in the store up to date. */
export function syncRoomToStore(
  { room, coordinator }: Tab,
  address: Parameters<typeof buildRoomView>[2],
): void {
  const showNow = () => {
    const view = buildRoomView(room.getState(), coordinator.getState(), address)
    useLab.setState(({ room: before }) => ({ room: reuseIfEqual(before, view) }))
  }
  const show = atMostEvery(SHOW_EVERY_MS, showNow)
  let shown = serializeUrgentState(coordinator)
  coordinator.subscribe(() => {
    const urgent = serializeUrgentState(coordinator)
    if (urgent !== shown) showNow()
    shown = urgent
    show()
  })
  room.subscribe(show)
  room.onViolation((sentence) => addToLog('warning', sentence))
  show()
}

/**
 * What is shown at once: the phase, which needs the workers' current backends, and what the host
 * decides with a click, because a checkbox would otherwise jump back for a moment.
 */
function serializeUrgentState(coordinator: Tab['coordinator']): string {
  const { run, assignment, latecomers } = coordinator.getState()
  return JSON.stringify([run?.phase, assignment, latecomers])
}

export function showLinks(tab: Tab): void {
  const links = buildLinkView(tab.links())
  useLab.setState((before) => ({ links: reuseIfEqual(before.links, links) }))
}
