/*
 * Copies the state of the *room*, the group of tabs that can train together, into the page's store.
 */

import type { Tab } from '../../../cluster/index.ts'
import { throttle } from '../../base/throttle.ts'
import { setLinks, setRoom } from '../status-actions.ts'
import { addToLog } from '../store.ts'
import { buildLinkView, buildRoomView } from './room-view.ts'

const UPDATE_INTERVAL_MS = 50

export const hasWebRtc = typeof RTCPeerConnection === 'function'

/** Keeps the state of the room in the store up to date. */
export function syncRoomToStore(
  { room, coordinator }: Tab,
  address: Parameters<typeof buildRoomView>[2],
): void {
  const updateStore = () => setRoom(buildRoomView(room.getState(), coordinator.getState(), address))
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
 * Serializes the state whose changes are shown at once, without throttling. The run's phase is
 * urgent, because a change of phase must be shown with the workers' current backends. The host's
 * choices of who trains (`assignment`) and of whether late tabs may join (`latecomers`) are urgent,
 * because their checkboxes would otherwise jump back for a moment.
 */
function serializeUrgentState(coordinator: Tab['coordinator']): string {
  const { run, assignment, latecomers } = coordinator.getState()
  return JSON.stringify([run?.phase, assignment, latecomers])
}

export function syncLinksToStore(tab: Tab): void {
  setLinks(buildLinkView(tab.links()))
}
