/* Opens one more tab in this room, without settings of its own. */

import { useLab } from '../store.ts'
import { writeUrl } from '../url-state.ts'

/** In the fragment. Without it, only a first visit to the plain address shows the start page. */
const START_PAGE = 'start'

export const namesStartPage = (address: URL): boolean =>
  new URLSearchParams(address.hash.slice(1)).has(START_PAGE)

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
  address.hash = [address.hash.slice(1), START_PAGE].filter(Boolean).join('&')
  window.open(address, '_blank', features)
}
