/*
 * Begins “Remove everything”. A running lab writes to the storage until its page has gone, so all
 * tabs first reload into a page without a lab (shell/Removal.tsx), where one of them deletes it all.
 */

import { tabStorage } from './storage.ts'

const REMOVAL_KEY = 'tabswarm-removal'

/** The tab whose user has asked removes everything. The others only forget what is their own. */
export type RemovalRole = 'remover' | 'other tab'

/** Returns null unless this page was loaded for a removal. */
export const getRemovalRole = () => tabStorage.getItem(REMOVAL_KEY) as RemovalRole | null

function reloadAs(role: RemovalRole): void {
  tabStorage.setItem(REMOVAL_KEY, role)
  // The address may have a room's secret.
  history.replaceState(null, '', location.pathname)
  location.reload()
}

let channel: BroadcastChannel | undefined

/** Makes this page end when another tab removes everything. */
export function followRemoval(): void {
  channel = new BroadcastChannel(REMOVAL_KEY)
  channel.onmessage = () => reloadAs('other tab')
}

export function beginRemoval(): void {
  channel?.postMessage(null)
  reloadAs('remover')
}
