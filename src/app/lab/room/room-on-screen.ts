import type { Tab } from '../../../cluster/index.ts'
import { throttle } from '../../base/throttle.ts'
import { addToLog, useLab } from '../store.ts'
import { buildLinkView, buildRoomView, reuseIfEqual } from './room-view.ts'

const UPDATE_INTERVAL_MS = 50

export const hasWebRtc = typeof RTCPeerConnection === 'function'

/** Keeps the state of the room in the store up to date. */
export function syncRoomToStore(
  { room, coordinator }: Tab,
  address: Parameters<typeof buildRoomView>[2],
): void {
  const updateStore = () => {
    const view = buildRoomView(room.getState(), coordinator.getState(), address)
    useLab.setState(({ room: before }) => ({ room: reuseIfEqual(before, view) }))
  }
  const updateStoreThrottled = throttle(UPDATE_INTERVAL_MS, updateStore)
  let shownUrgentState = serializeUrgentState(coordinator)
  coordinator.subscribe(() => {
    const urgentState = serializeUrgentState(coordinator)
    if (urgentState !== shownUrgentState) updateStore()
    shownUrgentState = urgentState
    updateStoreThrottled()
  })
  room.subscribe(updateStoreThrottled)
  room.onViolation((message) => addToLog('warning', message))
  updateStoreThrottled()
}

/**
 * Serializes the state whose changes bypass the throttle: the run's phase, which needs the workers'
 * current backends, and what the host decides with a click, because a checkbox would otherwise jump
 * back for a moment.
 */
function serializeUrgentState(coordinator: Tab['coordinator']): string {
  const { run, assignment, latecomers } = coordinator.getState()
  return JSON.stringify([run?.phase, assignment, latecomers])
}

export function syncLinksToStore(tab: Tab): void {
  const links = buildLinkView(tab.links())
  useLab.setState((before) => ({ links: reuseIfEqual(before.links, links) }))
}
