/*
 * The snapshot of a room that the rest of the lab reads, derived from the room's replicated
 * document.
 */

import type { PeerId } from '../wire/types.ts'
import type { Membership } from './membership.ts'

/** One tab as this page sees it. */
export interface TabInRoom {
  id: PeerId
  name: string
  /** The tab's index in the order of admission. */
  rank: number
  /** True for this page's own tab. */
  self: boolean
  /** True for the room's host, unless that is only an interim host. */
  host: boolean
  /** `connecting` means that the host has lost the channel to this tab and waits for it. */
  link: 'connecting' | 'open'
  /** True if the tab's page is in the background. */
  hidden: boolean
  /** Application data that the tab publishes about itself. */
  about: unknown
}

/** An immutable snapshot of the room. Every change creates a new one. */
export interface RoomState {
  /** While `joining`, this page is looking for the room, and `tabs` contains only this page. */
  phase: 'joining' | 'joined' | 'left'
  /** True if the host has removed this page from the room. After a reload it may join again. */
  dismissed: boolean
  selfId: PeerId
  /** In order of admission. */
  tabs: TabInRoom[]
  /** Null while joining and after leaving. */
  hostId: PeerId | null
  /** The previous host; null if there was none. */
  formerHostId: PeerId | null
  /** True if only the host may start runs. */
  locked: boolean
  /**
   * True if this page is an interim host: it keeps the room going until the room's owner
   * is back, and has no more rights than the other tabs.
   */
  isInterimHost: boolean
  /** Application data that the host decides, such as the state of the training run. */
  plan: unknown
  /** Without the signaling server, nobody new can join. Open links stay. */
  signaling: 'connecting' | 'connected' | 'lost'
  /** Error messages for the user. They disappear when they are no longer true. */
  errors: string[]
}

/** Builds the part of the state that follows from the room's document. */
export function buildRoomState(
  membership: Membership,
  selfId: PeerId,
  errors: ReadonlyMap<string, string>,
): Omit<RoomState, 'signaling'> {
  const { phase, document } = membership
  const { host, formerHost, tabs, locked, plan } = document
  const hasJoined = phase === 'joined'
  return {
    phase,
    dismissed: errors.has('dismissed'),
    selfId,
    tabs: Object.entries(tabs).map(([id, { name, hidden, about, away }], rank) => ({
      id,
      name,
      rank,
      self: id === selfId,
      host: hasJoined && id === host && !membership.isOwnerAway,
      link: away ? 'connecting' : 'open',
      hidden,
      about,
    })),
    hostId: hasJoined ? host : null,
    formerHostId: hasJoined ? formerHost : null,
    locked,
    isInterimHost: membership.host?.isInterim ?? false,
    plan,
    errors: [...errors.values()],
  }
}
