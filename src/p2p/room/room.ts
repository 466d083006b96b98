/*
 * A room is a group of tabs that know the same name and the same secret. No server keeps it. The
 * class `Room` is this page's interface to it.
 *
 * The first tab that looks for a name finds nobody there, and becomes the host. A later tab finds
 * the host and asks to join. Each side proves to the other that it knows the secret.
 *
 * The room's state is its document (document.ts): the tabs in order of admission, and the host's
 * plan, which is application data such as the state of a training run. Only the host writes it. All
 * other tabs keep a copy, and send changes to their own entry, such as their name, to the host.
 *
 * So every tab is connected to the host. Tabs that train together (partners) are connected to each
 * other as well, because they exchange far more than the host could relay.
 *
 * A tab that closes says goodbye, and the host removes it. A tab that vanishes has a few seconds to
 * come back. When the host itself goes, the tab that has been there longest takes over from its
 * copy of the document, so a training run just goes on. If the host has only reloaded its page, it
 * proves its former identity, and is host again. A locked room and a class wait for their owner's
 * browser for any length of time (claim.ts).
 */

import type { DataKind } from '../wire/chunks.ts'
import { type LinkCounts, zeroLinkCounts } from '../wire/ledger.ts'
import type { PeerId } from '../wire/types.ts'
import { HostClaim } from './claim.ts'
import { SIGNALING_LOST_MESSAGE, type UnreachablePeer } from './connectivity.ts'
import { Dialer } from './dialer.ts'
import {
  MAX_NAME_LENGTH,
  MAX_TABS,
  type RoomDocument,
  type RoomTab,
  sanitizeName,
} from './document.ts'
import type { Host } from './host.ts'
import { createIdentity, type TabStorage } from './identity.ts'
import { DEFAULT_MAX_DIALING, Links } from './links.ts'
import type { InterimPlanFilter } from './lock.ts'
import { Membership } from './membership.ts'
import type { FindActiveRun } from './merging.ts'
import { encodeMessage } from './messages.ts'
import { type Channel, NamedChannels, type RelayCheck, type Schema } from './named-channels.ts'
import { PartnerLinks } from './partner-links.ts'
import { TabRecaller } from './recall.ts'
import { deriveRoomKey } from './room-key.ts'
import { buildRoomState, type RoomState } from './room-state.ts'
import type { PeerSession } from './session.ts'
import type { ChannelMeasurement, Signaling, SignalingState } from './signaling.ts'
import { type TransferReceiver, Transfers } from './transfers.ts'

/**
 * While the page is busy, ticks queue up and then come all at once. They count as one, so that a
 * page that was suspended does not time out its peers.
 */
const MIN_TICK_INTERVAL_MS = 500

export interface RoomOptions {
  room: string
  /**
   * Secret of the room, which its tabs must know. The same name with another secret is another
   * room.
   */
  secret: string
  /** Name shown to the others. If it is empty, the tab is called "Tab n". */
  name?: string
  signaling: Signaling
  /**
   * Storage that survives this tab's page. With it, the next page proves who it was and becomes
   * host again if it was host.
   */
  storage?: TabStorage
  /**
   * Storage that all tabs of this browser share, and that survives its restart. With it, any of
   * them leads a room that this browser owns.
   */
  browserStorage?: TabStorage
  /** Leaves the room when aborted. */
  signal?: AbortSignal
  maxTabs?: number
  /** Number of partners dialed at a time, which should be lower if very many tabs share a CPU. */
  maxDialing?: number
}

/** An open link (a WebRTC channel to one tab) with its byte counts, for the dashboard. */
export interface RoomLink {
  peer: PeerId
  counts: LinkCounts
}

/**
 * An open link with the browser's own measurements, against which the lab's counts can be checked.
 * `measured` is null if the browser has none.
 */
export interface MeasuredLink extends RoomLink {
  measured: ChannelMeasurement | null
}

/** Thrown when this page uses the room in a way that is not allowed. */
class RoomError extends Error {
  readonly kind = 'room'
}

export class Room {
  readonly selfId: PeerId
  private readonly links: Links
  private readonly membership: Membership
  /**
   * The id under which the room's host is found on the signaling server. It follows from the room's
   * name and secret.
   */
  private readonly rendezvousId: PeerId
  private readonly dialer: Dialer
  private readonly partnerLinks: PartnerLinks
  private signalingState: RoomState['signaling'] = 'connecting'
  private readonly errors = new Map<string, string>()
  private tickedAtMs = Number.NEGATIVE_INFINITY
  /** The cached result of `getState`; null if nobody has asked for it since the last change. */
  private state: RoomState | null = null
  /** Storage for the name that this tab was given, so that it keeps the name after a reload. */
  private readonly nameStore: { storage: TabStorage | undefined; key: string }
  private readonly listeners = {
    state: new Set<(state: RoomState) => void>(),
    message: new Set<(from: PeerId, body: unknown) => void>(),
    loss: new Set<(id: PeerId, reason: string) => void>(),
    violation: new Set<(message: string) => void>(),
  }

  private readonly transfers = new Transfers((peer, violation) => this.banPeer(peer, violation))
  private readonly namedChannels = new NamedChannels(this)

  constructor({
    room,
    secret,
    name = '',
    signaling,
    storage,
    browserStorage,
    signal,
    maxTabs = MAX_TABS,
    maxDialing = DEFAULT_MAX_DIALING,
  }: RoomOptions) {
    const { id, formerSecret } = createIdentity(storage)
    this.selfId = id
    const { key, rendezvousId } = deriveRoomKey(room, secret)
    this.rendezvousId = rendezvousId
    this.nameStore = { storage, key: `tabswarm-called ${rendezvousId}` }
    this.links = new Links({
      signaling,
      selfId: this.selfId,
      key,
      maxOpening: maxTabs,
      maxDialing,
      onSignalingState: (state) => this.onSignalingState(state),
      onChannelOpen: (session) => {
        this.dialer.onChannelOpen(session)
        this.partnerLinks.onChannelOpen(session.peer)
        this.publishState()
      },
      onChannelLost: (session, reason) => {
        this.dialer.onChannelLost(session, reason)
        this.publishState()
      },
      onMessage: (session, message) => this.membership.onMessage(session, message),
      admit: ({ peer }, kind, bytes) =>
        this.document.tabs[peer] ? this.transfers.admit(peer, kind, bytes) : null,
      onData: ({ peer }, kind, message) => {
        if (this.document.tabs[peer]) this.transfers.deliver(peer, kind, message)
      },
      onViolation: (peer, violation) => this.reportViolation(peer, violation),
    })
    this.membership = new Membership({
      selfId: this.selfId,
      formerSecret,
      formerName: normalizeName(storage?.getItem(this.nameStore.key) ?? ''),
      tab: { name: normalizeName(name), hidden: false, about: null },
      signaling,
      rendezvousId,
      links: this.links,
      claim: new HostClaim({ room, rendezvousId, storage, browserStorage }),
      recall: new TabRecaller(id, this.links, rendezvousId, browserStorage),
      maxTabs,
      errors: this.errors,
      onChange: () => this.publishState(),
      onTabLost: (id, reason) => this.listeners.loss.forEach((listener) => listener(id, reason)),
      onMessage: (from, body) => this.listeners.message.forEach((listener) => listener(from, body)),
    })
    this.partnerLinks = new PartnerLinks(this.links)
    this.dialer = new Dialer(id, this.links, this.membership, this.errors)
    signal?.addEventListener('abort', () => this.leave(), { once: true })
    if (signal?.aborted) this.leave()
  }

  // --- state and messages ---

  get isHost(): boolean {
    return this.membership.host !== null
  }

  getState = (): RoomState => {
    this.state ??= {
      ...buildRoomState(this.membership, this.selfId, this.errors),
      signaling: this.signalingState,
    }
    return this.state
  }

  /** Calls the listener after every change. Returns a function that unsubscribes it. */
  subscribe = (listener: (state: RoomState) => void): (() => void) =>
    addListener(this.listeners.state, listener)

  /** Changes this page's own entry. Only the host receives `report`; all tabs receive the rest. */
  updateOwnTab(changes: Partial<RoomTab> & { report?: unknown }): void {
    this.membership.updateOwnTab(
      changes.name === undefined ? changes : { ...changes, name: normalizeName(changes.name) },
    )
  }

  /**
   * Sends JSON to the host, or from the host to one tab. A tab that is gone is no error. Throws
   * RangeError if the message is too large.
   */
  send(to: PeerId, body: unknown): void {
    this.links.get(to)?.send({ type: 'app', body })
  }

  /** Sends JSON from the host to all other tabs. Throws RangeError if the message is too large. */
  broadcast(body: unknown): void {
    const message = encodeMessage({ type: 'app', body })
    for (const session of this.links.openSessions)
      if (this.document.tabs[session.peer]) session.sendEncoded(message)
  }

  /**
   * The handler receives any JSON and must check it. On the host it comes from a tab of the room,
   * and elsewhere from the host.
   */
  onMessage(handler: (from: PeerId, body: unknown) => void): () => void {
    return addListener(this.listeners.message, handler)
  }

  /**
   * Opens a named channel, through which any tab can send to any other.
   * @throws RangeError for an invalid name
   */
  channel<Value>(name: string, schema: Schema<Value>, admit?: RelayCheck<Value>): Channel<Value> {
    return this.namedChannels.open(name, schema, admit)
  }

  /**
   * Sets which parts of the plan an interim host may change while the tab that has locked the room
   * is away. By default, it may change none.
   */
  setInterimPlanFilter(filterPlan: InterimPlanFilter): void {
    this.membership.lockGuard.filterPlan = filterPlan
  }

  /**
   * Sets how to find the active run in a plan. When two rooms merge, the one with a run prevails.
   */
  setActiveRunFinder(findActiveRun: FindActiveRun): void {
    this.membership.findActiveRun = findActiveRun
  }

  /**
   * Must be called every second from a Web Worker's timer, because a page's own timers are
   * throttled when it is hidden.
   */
  tick(): void {
    const nowMs = performance.now()
    if (this.membership.phase === 'left' || nowMs - this.tickedAtMs < MIN_TICK_INTERVAL_MS) return
    this.tickedAtMs = nowMs
    this.links.tick()
    this.membership.tick()
    if (this.dialer.updateNewcomerError(this.rendezvousId)) this.publishState()
    this.dialer.dialNeededPeers()
  }

  /** Says goodbye, so that the others need not wait. The room cannot be used afterwards. */
  leave(): void {
    if (this.membership.phase !== 'left') this.membership.leave()
  }

  // --- the partners in a run ---

  /** Opens links (WebRTC channels) to these tabs and keeps them open. */
  setPartners(partners: readonly PeerId[]): void {
    this.partnerLinks.setPartners(partners)
    if (this.dialer.setPartners(partners)) this.state = null
    this.dialer.dialNeededPeers()
  }

  /** Returns whether there is a link to each of these tabs. This page itself is ignored. */
  isConnectedTo(peers: readonly PeerId[]): boolean {
    return peers.every((peer) => peer === this.selfId || this.links.has(peer))
  }

  /** Returns whether the link to one of these partners was open and is not, so that frames are lost. */
  hasBrokenLinkTo(partners: readonly PeerId[]): boolean {
    return partners.some((peer) => this.partnerLinks.isBroken(peer))
  }

  /** Sends a binary message and takes ownership of its buffer. A peer that is gone is no error. */
  sendData(to: PeerId, kind: DataKind, message: ArrayBuffer): void {
    if (kind === 'frame') return this.partnerLinks.sendFrame(to, message)
    // A tab accepts only transfers that the plan authorizes, so pending changes of the plan must
    // arrive first. Training frames are sent long after the plan that authorizes them.
    this.membership.host?.sendChanges()
    this.links.get(to)?.sendData(kind, message)
  }

  /** Sets the receiver of binary messages of this kind. Without a receiver, they are skipped. */
  setReceiver(kind: DataKind, receiver: TransferReceiver): void {
    this.transfers.setReceiver(kind, receiver)
  }

  /** The announced size of all large messages that are on their way to this tab. */
  get unfinishedBytes(): number {
    return this.transfers.unfinishedBytes
  }

  /**
   * Disconnects a peer that has violated the protocol. `violation` is part of a sentence for users.
   */
  banPeer(peer: PeerId, violation: string): void {
    this.links.ban(peer, violation)
  }

  /**
   * The handler receives a message for the user when a peer has been disconnected for violating the
   * protocol, once for each peer.
   */
  onViolation(handler: (message: string) => void): () => void {
    return addListener(this.listeners.violation, handler)
  }

  listLinks(): RoomLink[] {
    return this.links.openSessions.map(toRoomLink)
  }

  /**
   * Returns the open links with the bytes that the browser itself has counted on their channels.
   */
  measureLinks(): Promise<MeasuredLink[]> {
    return Promise.all(
      this.links.openSessions.map(async (session) => ({
        ...toRoomLink(session),
        measured: await session.measure(),
      })),
    )
  }

  /**
   * With true, dials all tabs to find out which can be reached. With false, closes the channels
   * that nothing else needs.
   */
  setDialingAllTabs(isEnabled: boolean): void {
    this.dialer.setDialingAllTabs(isEnabled)
  }

  /**
   * Lists who could not be reached in the last minute, and why: tabs of this room, newcomers that
   * cannot join, and the host that this page tries to join.
   */
  listUnreachablePeers(): UnreachablePeer[] {
    return this.dialer.listUnreachablePeers(this.rendezvousId)
  }

  // --- what only the host may do; each of these throws RoomError on other pages ---

  /** Replaces the plan, the application data that the host publishes to all tabs. */
  setPlan(plan: unknown): void {
    this.requireHost('decide what the room does').changeDocument({ plan })
  }

  setLocked(locked: boolean): void {
    this.requireFullHost('lock or unlock the room').setLocked(locked)
    this.membership.storeLockedRoom()
  }

  /** Removes a tab for good: all tabs see its loss, and its page may not join again. */
  dismiss(id: PeerId): void {
    const host = this.requireFullHost('remove a tab from the room')
    host.removeTab(
      id,
      `${this.requireOtherTab(id, 'remove').name} is gone: the host has removed it.`,
      { isFinal: true },
    )
  }

  /**
   * Makes another tab host. This page then has no special rights, and only the new host can give
   * the role back.
   */
  handOver(id: PeerId): void {
    const host = this.requireFullHost('make another tab host')
    const { name, away } = this.requireOtherTab(id, 'be its host')
    if (away) throw new RoomError(`${name} is still connecting. Wait a moment, then make it host.`)
    host.handOver(id)
  }

  /** Reports that tabs have sent to this page as their host. */
  get reports(): ReadonlyMap<PeerId, unknown> {
    return this.membership.host?.reports ?? new Map()
  }

  /**
   * The handler is called on the host, once for each tab that is gone for good, before the tab is
   * removed. The reason is a sentence.
   */
  onLoss(handler: (id: PeerId, reason: string) => void): () => void {
    return addListener(this.listeners.loss, handler)
  }

  private requireHost(action: string): Host {
    if (!this.membership.host) throw new RoomError(`Only the host can ${action}: ask it to.`)
    return this.membership.host
  }

  /** Like `requireHost`, and also refuses an interim host. */
  private requireFullHost(action: string): Host {
    const host = this.requireHost(action)
    if (host.isInterim)
      throw new RoomError(`Only the owner of the room, who is away, can ${action}.`)
    return host
  }

  private requireOtherTab(id: PeerId, purpose: string): RoomDocument['tabs'][string] {
    const tab = this.document.tabs[id]
    if (!tab || id === this.selfId)
      throw new RoomError(`There is no other tab ${id} in the room to ${purpose}.`)
    return tab
  }

  // --- channels ---

  private reportViolation(peer: PeerId, violation: string): void {
    const tab = this.document.tabs[peer]
    const name = tab?.name ?? 'Somebody outside of the room'
    this.listeners.violation.forEach((listener) => listener(`${name} was cut off: ${violation}.`))
    if (tab)
      this.membership.host?.removeTab(peer, `${name} is gone: ${violation}.`, { isFinal: true })
  }

  private onSignalingState(state: SignalingState): void {
    this.signalingState = state === 'connected' ? 'connected' : 'lost'
    if (state === 'connected') this.errors.delete('signaling')
    else this.errors.set('signaling', SIGNALING_LOST_MESSAGE)
    this.publishState()
  }

  // --- the snapshot ---

  private get document(): RoomDocument {
    return this.membership.document
  }

  private publishState(): void {
    this.state = null
    this.storeName()
    this.listeners.state.forEach((listener) => listener(this.getState()))
    this.dialer.dialNeededPeers()
  }

  private storeName(): void {
    const { storage, key } = this.nameStore
    const { phase, document } = this.membership
    const { name } = document.tabs[this.selfId]
    if (phase === 'joined' && storage && storage.getItem(key) !== name) storage.setItem(key, name)
  }
}

const normalizeName = (name: string) => sanitizeName(name).slice(0, MAX_NAME_LENGTH)

const toRoomLink = ({ peer, counts }: PeerSession): RoomLink => ({
  peer,
  counts: structuredClone(counts ?? zeroLinkCounts()),
})

/** Adds a listener to a set. Returns a function that removes it. */
function addListener<T>(listeners: Set<T>, listener: T): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}
