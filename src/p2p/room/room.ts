/*
 * A room is a few tabs that know the same name and the same secret. No server keeps it.
 *
 * The first tab that looks for a name finds nobody there, and becomes the host. Whoever comes later
 * finds the host and asks to come in. Each side proves to the other that it knows the secret. Then
 * the host adds the newcomer to its list.
 *
 * That list is the room: who is there, in the order in which they came, and what the host has
 * decided, for example about training. Only the host writes it. All others have a copy, and accept
 * changes from the host alone. What a tab says about itself, such as its name, it tells the host,
 * which tells everybody.
 *
 * So every tab is connected to the host. Tabs that train together are connected to each other as
 * well, because they exchange far more than the host could pass on.
 *
 * A tab that closes says goodbye, and the host takes it off the list. A tab that vanishes without a
 * word has a few seconds to come back.
 *
 * When the host itself goes, the tab that has been there longest takes its place. All tabs know
 * from their copies which one that is, and the new host knows everything that it needs, so a
 * training run just goes on. If the host has only reloaded its page, it proves who it was, and is
 * host again.
 */

import type { DataKind } from '../wire/chunks.ts'
import { type LinkCounts, zeroLinkCounts } from '../wire/ledger.ts'
import type { PeerId } from '../wire/types.ts'
import { Dialer } from './dialer.ts'
import { legible, MAX_NAME_LENGTH, MAX_TABS, type RoomDocument, type RoomTab } from './document.ts'
import type { Host } from './host.ts'
import { newIdentity, type TabStorage } from './identity.ts'
import { Links, MAX_DIALING } from './links.ts'
import { HostClaim, type KeepPlan } from './lock.ts'
import { Membership } from './membership.ts'
import type { FindActiveRun } from './merging.ts'
import { encodeMessage } from './messages.ts'
import { type Admit, type Channel, NamedChannels, type Schema } from './named-channels.ts'
import { SIGNALING_LOST, type Unreached } from './reach.ts'
import { Recall } from './recall.ts'
import { type RoomState, stateOf } from './room-state.ts'
import { type PeerSession, type RoomKey, roomKey } from './session.ts'
import type { Measurement, Signaling, SignalingState } from './signaling.ts'
import { Signpost } from './signpost.ts'
import { type Receiver, Transfers } from './transfers.ts'

/**
 * While the page is busy, ticks wait and then come all at once. They count as one, so that a page
 * that was asleep blames nobody.
 */
const MIN_TICK_MS = 500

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
  /** Leaves the room when aborted. */
  signal?: AbortSignal
  maxTabs?: number
  /** Number of partners dialed at a time, which should be lower if very many tabs share a CPU. */
  maxDialing?: number
}

/** An open link, for the dashboard. */
export interface RoomLink {
  peer: PeerId
  counts: LinkCounts
}

/**
 * An open link with the browser's own measurements, to check its counts. Null if the browser has
 * none.
 */
export interface MeasuredLink extends RoomLink {
  measured: Measurement | null
}

/** Thrown when this page uses the room in a way that is not allowed. */
export class RoomError extends Error {
  readonly kind = 'room'
}

export class Room {
  readonly selfId: PeerId
  private readonly channels: Links
  private readonly membership: Membership
  private rendezvous: PeerId
  private readonly signpost: Signpost
  private readonly dialer: Dialer
  private signaling: RoomState['signaling'] = 'connecting'
  private readonly errors = new Map<string, string>()
  private tickedAtMs = Number.NEGATIVE_INFINITY
  /** Null if nobody has asked for a snapshot since the last change. */
  private state: RoomState | null = null
  /** Storage for the name that this tab was given, so that it keeps the name after a reload. */
  private readonly nameStore: { storage: TabStorage | undefined; key: string }
  private readonly listeners = {
    state: new Set<(state: RoomState) => void>(),
    message: new Set<(from: PeerId, body: unknown) => void>(),
    loss: new Set<(id: PeerId, reason: string) => void>(),
    offense: new Set<(sentence: string) => void>(),
  }

  private readonly transfers = new Transfers((peer, what) => this.banPeer(peer, what))
  private readonly named = new NamedChannels(this)

  constructor({
    room,
    secret,
    name = '',
    signaling,
    storage,
    signal,
    maxTabs = MAX_TABS,
    maxDialing = MAX_DIALING,
  }: RoomOptions) {
    const { id, former } = newIdentity(storage)
    this.selfId = id
    const { key, rendezvous } = roomKey(room, secret)
    this.rendezvous = rendezvous
    this.nameStore = { storage, key: `tabswarm-called ${rendezvous}` }
    this.channels = new Links({
      signaling,
      self: this.selfId,
      key,
      maxOpening: maxTabs,
      maxDialing,
      onSignaling: (state) => this.onSignaling(state),
      onUp: (session) => {
        this.dialer.onUp(session)
        this.changed()
      },
      onDown: (session, reason) => {
        this.dialer.onDown(session, reason)
        this.changed()
      },
      onMessage: (session, message) => this.membership.onMessage(session, message),
      admit: ({ peer }, kind, bytes) =>
        this.document.tabs[peer] ? this.transfers.admit(peer, kind, bytes) : null,
      onData: ({ peer }, kind, message) =>
        this.document.tabs[peer] && this.transfers.deliver(peer, kind, message),
      onOffense: (peer, what) => this.reportOffense(peer, what),
    })
    this.membership = new Membership({
      self: this.selfId,
      former,
      called: tidy(storage?.getItem(this.nameStore.key) ?? ''),
      tab: { name: tidy(name), hidden: false, about: null },
      signaling,
      rendezvous,
      links: this.channels,
      claim: new HostClaim(rendezvous, storage),
      recall: new Recall(id, this.channels, rendezvous, storage),
      maxTabs,
      errors: this.errors,
      onChange: () => {
        this.signpost.onChange()
        this.changed()
      },
      onLoss: (id, reason) => this.listeners.loss.forEach((listener) => listener(id, reason)),
      onMessage: (from, body) => this.listeners.message.forEach((listener) => listener(from, body)),
    })
    this.dialer = new Dialer(id, this.channels, this.membership, this.errors)
    this.signpost = new Signpost({
      signaling,
      room,
      secret,
      // The host may be of a release that has no signposts.
      isKeeper: () =>
        this.membership.phase === 'joined' &&
        (this.isHost || Object.keys(this.document.tabs).indexOf(this.selfId) < 2),
      isAlone: () => this.isHost && Object.keys(this.document.tabs).length === 1,
      onSpelling: (room) => this.moveTo(roomKey(room, secret)),
    })
    signal?.addEventListener('abort', () => this.leave(), { once: true })
    if (signal?.aborted) this.leave()
  }

  // --- what this page sees and says ---

  get isHost(): boolean {
    return this.membership.host !== null
  }

  getState = (): RoomState => {
    this.state ??= {
      ...stateOf(this.membership, this.selfId, this.errors),
      signaling: this.signaling,
    }
    return this.state
  }

  /** Calls the listener after every change. Returns a function that stops this. */
  subscribe = (listener: (state: RoomState) => void): (() => void) =>
    added(this.listeners.state, listener)

  /**
   * Changes what this page says about itself. Only the host receives `report`; all tabs receive the
   * rest.
   */
  say(news: Partial<RoomTab> & { report?: unknown }): void {
    this.membership.say(news.name === undefined ? news : { ...news, name: tidy(news.name) })
  }

  /**
   * Sends JSON to the host, or from the host to one tab. A tab that is gone is no error. Throws
   * RangeError if the message is too large.
   */
  send(to: PeerId, body: unknown): void {
    this.channels.get(to)?.send({ type: 'app', body })
  }

  /** Sends JSON from the host to all other tabs. Throws RangeError if the message is too large. */
  broadcast(body: unknown): void {
    const message = encodeMessage({ type: 'app', body })
    for (const session of this.channels.open)
      if (this.document.tabs[session.peer]) session.sendEncoded(message)
  }

  /**
   * The handler receives any JSON and must check it. On the host it comes from a tab of the room,
   * and elsewhere from the host.
   */
  onMessage(handler: (from: PeerId, body: unknown) => void): () => void {
    return added(this.listeners.message, handler)
  }

  /**
   * Opens a named channel, through which any tab can send to any other.
   * @throws RangeError for a wrong name
   */
  channel<Value>(name: string, schema: Schema<Value>, admit?: Admit<Value>): Channel<Value> {
    return this.named.open(name, schema, admit)
  }

  /**
   * Sets which parts of the plan a tab may change that only stands in as host. By default, none.
   */
  setStandInPlanFilter(keepPlan: KeepPlan): void {
    this.membership.kept.keepPlan = keepPlan
  }

  /** Sets how a plan shows a run under way. When two rooms meet, the one with a run prevails. */
  setActiveRunFinder(findActiveRun: FindActiveRun): void {
    this.membership.findActiveRun = findActiveRun
  }

  /**
   * Must be called every second from a worker's timer, because a page's own timers are throttled
   * when it is hidden.
   */
  tick(): void {
    const nowMs = performance.now()
    if (this.membership.phase === 'left' || nowMs - this.tickedAtMs < MIN_TICK_MS) return
    this.tickedAtMs = nowMs
    this.channels.tick()
    this.membership.tick()
    this.signpost.tick()
    if (this.dialer.noticeStrangers(this.rendezvous)) this.changed()
    this.dialer.connect()
  }

  /** Says goodbye, so that the others need not wait. The room cannot be used afterwards. */
  leave(): void {
    this.signpost.release()
    if (this.membership.phase !== 'left') this.membership.leave()
  }

  /** Joins the tabs that write this room's name in another way. */
  private moveTo({ key, rendezvous }: RoomKey): void {
    this.rendezvous = rendezvous
    this.channels.moveTo(key)
    this.membership.moveToRendezvous(rendezvous)
  }

  // --- the partners in a run ---

  /** Opens channels to these tabs and keeps them open. */
  meet(partners: readonly PeerId[]): void {
    if (this.dialer.meet(partners)) this.state = null
    this.dialer.connect()
  }

  /** Returns whether there is a channel to each of these tabs. This page itself is ignored. */
  reaches(peers: readonly PeerId[]): boolean {
    return peers.every((peer) => peer === this.selfId || this.channels.has(peer))
  }

  /** Sends a message and takes ownership of its buffer. A peer that is gone is no error. */
  sendData(to: PeerId, kind: DataKind, message: ArrayBuffer): void {
    // A tab admits only what the host's decisions entitle to, so these must arrive first. Frames
    // come long after them.
    if (kind !== 'frame') this.membership.host?.sendChanges()
    this.channels.get(to)?.sendData(kind, message)
  }

  /** Sets who takes the messages of this kind. Without a receiver, they are skipped. */
  receive(kind: DataKind, receiver: Receiver): void {
    this.transfers.receive(kind, receiver)
  }

  /** The announced size of all large messages that are on their way to this tab. */
  get unfinishedBytes(): number {
    return this.transfers.unfinishedBytes
  }

  /** Disconnects a peer that has sent something that no tab of this version sends. */
  banPeer(peer: PeerId, what: string): void {
    this.channels.ban(peer, what)
  }

  /**
   * The handler receives a sentence when a peer has been disconnected for misbehaving, once for
   * each peer.
   */
  onOffense(handler: (sentence: string) => void): () => void {
    return added(this.listeners.offense, handler)
  }

  links(): RoomLink[] {
    return this.channels.open.map(linkOf)
  }

  /**
   * Returns the open links with the bytes that the browser itself has counted on their channels.
   */
  measuredLinks(): Promise<MeasuredLink[]> {
    return Promise.all(
      this.channels.open.map(async (session) => ({
        ...linkOf(session),
        measured: await session.measure(),
      })),
    )
  }

  /**
   * Tries to open channels to all tabs, to find out which can be reached. With false, closes those
   * that nothing else needs.
   */
  reachOut(on: boolean): void {
    this.dialer.reachOut(on)
  }

  /**
   * Returns who could not be reached in the last minute, and why: tabs of this room, some that want
   * to join, and whoever would let this page in.
   */
  unreached(): Unreached[] {
    return this.dialer.unreached(this.rendezvous)
  }

  // --- what only the host may do; each of these throws RoomError on other pages ---

  /** Changes the host's decisions for the layers above. */
  decide(plan: unknown): void {
    this.asHost('decide what the room does').change({ plan })
  }

  setLocked(locked: boolean): void {
    this.asLeader('lock or unlock the room').change({ locked })
    this.membership.rememberLock()
  }

  /** Removes a tab for good: all tabs see its loss, and its page may not join again. */
  dismiss(id: PeerId): void {
    const host = this.asLeader('remove a tab from the room')
    host.remove(id, `${this.otherTab(id, 'remove').name} is gone: the host has removed it.`, true)
  }

  /**
   * Makes another tab host. This page then has no special rights, and only the new host can give
   * the role back.
   */
  handOver(id: PeerId): void {
    const host = this.asLeader('make another tab host')
    const { name, away } = this.otherTab(id, 'be its host')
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
    return added(this.listeners.loss, handler)
  }

  private asHost(what: string): Host {
    if (!this.membership.host) throw new RoomError(`Only the host can ${what}: ask it to.`)
    return this.membership.host
  }

  private asLeader(what: string): Host {
    const host = this.asHost(what)
    if (host.standsIn)
      throw new RoomError(
        `Only the tab that has locked the room can ${what}. It is away for a moment.`,
      )
    return host
  }

  private otherTab(id: PeerId, to: string): RoomDocument['tabs'][string] {
    const tab = this.document.tabs[id]
    if (!tab || id === this.selfId)
      throw new RoomError(`There is no other tab ${id} in the room to ${to}.`)
    return tab
  }

  // --- channels ---

  private reportOffense(peer: PeerId, what: string): void {
    const tab = this.document.tabs[peer]
    const name = tab?.name ?? 'Somebody outside of the room'
    this.listeners.offense.forEach((listener) => listener(`${name} was cut off: ${what}.`))
    if (tab) this.membership.host?.remove(peer, `${name} is gone: ${what}.`, true)
  }

  private onSignaling(state: SignalingState): void {
    this.signaling = state === 'connected' ? 'connected' : 'lost'
    if (state === 'connected') this.errors.delete('signaling')
    else this.errors.set('signaling', SIGNALING_LOST)
    this.changed()
  }

  // --- the snapshot ---

  private get document(): RoomDocument {
    return this.membership.document
  }

  private changed(): void {
    this.state = null
    this.keepName()
    this.listeners.state.forEach((listener) => listener(this.getState()))
    this.dialer.connect()
  }

  private keepName(): void {
    const { storage, key } = this.nameStore
    const { phase, document } = this.membership
    const { name } = document.tabs[this.selfId]
    if (phase === 'joined' && storage && storage.getItem(key) !== name) storage.setItem(key, name)
  }
}

const tidy = (name: string) => legible(name).slice(0, MAX_NAME_LENGTH)

const linkOf = ({ peer, counts }: PeerSession): RoomLink => ({
  peer,
  counts: structuredClone(counts ?? zeroLinkCounts()),
})

/** Adds a listener to a set. Returns a function that removes it. */
function added<T>(set: Set<T>, item: T): () => void {
  set.add(item)
  return () => set.delete(item)
}
