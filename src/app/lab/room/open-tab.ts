/* Opens one more tab in this room, without settings of its own. */

import { useLab } from '../store.ts'
import { writeUrl } from '../url-state.ts'

/**
 * This parameter in the URL's fragment opens the start page, which otherwise appears only on a
 * first visit.
 */
const START_PAGE_PARAMETER = 'start'

export const isStartPageUrl = (address: URL): boolean =>
  new URLSearchParams(address.hash.slice(1)).has(START_PAGE_PARAMETER)

function createRoomAddress(): URL {
  const { name: room, secret } = useLab.getState().room
  const state = { draft: {}, simulated: false, lesson: null, room, secret }
  return writeUrl(new URL(location.href), state)
}

export function openDashboardTab(): void {
  window.open(createRoomAddress(), '_blank', 'noopener')
}

/** @param features for `window.open` */
export function openStartPageTab(features: string): void {
  const address = createRoomAddress()
  address.hash = [address.hash.slice(1), START_PAGE_PARAMETER].filter(Boolean).join('&')
  window.open(address, '_blank', features)
}
