import type { Tab } from '../../../cluster/index.ts'
import { atMostEvery } from '../../base/at-most-every.ts'
import { addToLog, useLab } from '../store.ts'
import { keepEqual, linkView, roomView } from './room-view.ts'

const SHOW_EVERY_MS = 50

/** Whether this browser has WebRTC. */
export const canReachOthers = typeof RTCPeerConnection === 'function'

/** Keeps the state of the room in the store up to date. */
export function keepRoomOnScreen({ room, coordinator }: Tab, place: Parameters<typeof roomView>[2]): void {
  const showNow = () => {
    const view = roomView(room.getState(), coordinator.getState(), place)
    useLab.setState(({ room: before }) => ({ room: keepEqual(before, view) }))
  }
  const show = atMostEvery(SHOW_EVERY_MS, showNow)
  let shown = urgentOf(coordinator)
  coordinator.subscribe(() => {
    const urgent = urgentOf(coordinator)
    if (urgent !== shown) showNow()
    shown = urgent
    show()
  })
  room.subscribe(show)
  room.onOffense((sentence) => addToLog('warning', sentence))
  show()
}

/**
 * What is shown at once: the phase, which needs the workers' current backends, and what the host decides with a click, because a checkbox would
 * otherwise jump back for a moment.
 */
function urgentOf(coordinator: Tab['coordinator']): string {
  const { run, assignment, latecomers } = coordinator.getState()
  return JSON.stringify([run?.phase, assignment, latecomers])
}

export function showLinks(tab: Tab): void {
  const links = linkView(tab.links())
  useLab.setState((before) => ({ links: keepEqual(before.links, links) }))
}
