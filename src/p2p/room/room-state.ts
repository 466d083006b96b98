import type { PeerId } from '../wire/types.ts'
import type { Membership } from './membership.ts'

/** One tab as this page sees it. */
export interface TabInRoom {
  id: PeerId
  name: string
  /** Place in the order of admission. */
  rank: number
  self: boolean
  host: boolean
  /** `connecting` means that the host has lost the channel to this tab and waits for it. */
  link: 'connecting' | 'open'
  /** True if the tab's page is in the background. */
  hidden: boolean
  /** What the tab says about itself to the layers above. */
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
   * True if this page is host only until the tab is back that has locked the room. It may then do
   * no more than the others.
   */
  standsIn: boolean
  /** Decisions of the host for the layers above. */
  plan: unknown
  /** Without the signaling server, nobody new can join. Open links stay. */
  signaling: 'connecting' | 'connected' | 'lost'
  /** Whole sentences for the user. They disappear when they are no longer true. */
  errors: string[]
}

/** The part of the state that follows from the room's document. */
export function stateOf(
  membership: Membership,
  selfId: PeerId,
  errors: ReadonlyMap<string, string>,
): Omit<RoomState, 'signaling'> {
  const { phase, document } = membership
  const { host, formerHost, tabs, locked, plan } = document
  const joined = phase === 'joined'
  return {
    phase,
    dismissed: errors.has('dismissed'),
    selfId,
    tabs: Object.entries(tabs).map(([id, { name, hidden, about, away }], rank) => ({
      id,
      name,
      rank,
      self: id === selfId,
      host: joined && id === host,
      link: away ? 'connecting' : 'open',
      hidden,
      about,
    })),
    hostId: joined ? host : null,
    formerHostId: joined ? formerHost : null,
    locked,
    standsIn: membership.host?.standsIn ?? false,
    plan,
    errors: [...errors.values()],
  }
}
