/*
 * What a page does while it is host of its room: it owns the room's document, admits tabs, removes
 * those that are gone, and tells all tabs what has changed.
 */

import type { PeerId } from '../wire/types.ts'
import {
  changesOf,
  type RoomDocument,
  type RoomTab,
  withDismissed,
  withHost,
  withoutTab,
  withTab,
} from './document.ts'
import { hashOf, idOf } from './identity.ts'
import type { Links } from './links.ts'
import { ABSENCE_S, type HostClaim } from './lock.ts'
import { decideMerge, type FindActiveRun } from './merging.ts'
import { encodeMessage, type RoomMessage } from './messages.ts'
import type { PeerSession } from './session.ts'

/**
 * Seconds in which a tab that has lost its channel may open another. Here and in the other files,
 * only seconds count in which this page was awake.
 */
const PATIENCE_S = 5
/** Seconds after a change of host in which all tabs must find the new one. */
const MOVING_S = 15
/**
 * Shortest time between two messages about changes. It grows with the room, because all tabs
 * receive them.
 */
const TELL_EVERY_MS = 50
const TELL_EVERY_MS_PER_TAB = 2

export const DISMISSED = 'The host has removed this tab from the room.'

export interface HostOptions {
  self: PeerId
  links: Links
  claim: HostClaim
  maxTabs: number
  passOf(id: PeerId): string
  findActiveRun: FindActiveRun
  /** Called when the document has changed. */
  onChange(): void
  /** Called with the reason before a tab is removed. */
  onLoss(id: PeerId, reason: string): void
  /** Called with this host's last document, which names another host. */
  onHandOver(document: RoomDocument): void
  /** Called when all tabs of this room must join the host of another room with its name. */
  onGiveWay(host: PeerId): void
}

export class Host {
  private currentDocument: RoomDocument
  /**
   * The document as last sent to the others. `informed` contains the channels that have received
   * it.
   */
  private sentDocument: RoomDocument
  private readonly informed = new WeakSet<PeerSession>()
  private sentAtMs = Number.NEGATIVE_INFINITY
  private willSend = false
  private isOver = false
  /**
   * New pages of tabs that may be gone, by the tab's old id. Each has proved who it was. `name` is
   * what it is called until the old page is certainly gone.
   */
  private readonly successors = new Map<PeerId, { id: PeerId; name: string }>()
  /** When each tab without a channel lost it. */
  private readonly awaySinceS = new Map<PeerId, number>()
  private awakeS = 0
  /** This page has taken over a room that another tab had locked. */
  private readonly hasFoundLocked: boolean

  /**
   * @param document names this page as host
   * @param unreachable tabs that are known to be gone
   */
  constructor(
    document: RoomDocument,
    /** What each tab tells only its host. */
    readonly reports: Map<PeerId, unknown>,
    unreachable: ReadonlySet<PeerId>,
    private readonly options: HostOptions,
  ) {
    const { self, links, claim } = options
    this.sentDocument = document
    this.hasFoundLocked = document.locked && document.claim !== '' && !claim.isOwn(document.claim)
    const tabs = { ...document.tabs }
    for (const id of Object.keys(tabs)) {
      const away = id !== self && !links.has(id)
      tabs[id] = { ...tabs[id], away }
      if (away) this.awaySinceS.set(id, unreachable.has(id) ? 0 : MOVING_S)
    }
    const stakes = document.claim === '' || claim.isOwn(document.claim)
    this.currentDocument = { ...document, tabs, ...(stakes && claim.stake(document)) }
    // The document must be the first message of a host.
    this.sendChanges()
  }

  get document(): RoomDocument {
    return this.currentDocument
  }

  /**
   * True while this page only keeps a locked room going, until the tab that locked it is back.
   * Otherwise, whoever is next in line could change everything while a teacher's page reloads.
   */
  get standsIn(): boolean {
    return this.hasFoundLocked && this.awakeS < ABSENCE_S
  }

  /** Number of tabs to which this page has a channel, including itself. */
  get present(): number {
    const { self, links } = this.options
    return Object.keys(this.currentDocument.tabs).filter((id) => id === self || links.has(id))
      .length
  }

  get activeRun(): string | undefined {
    return this.options.findActiveRun(this.currentDocument.plan)
  }

  /** Called when another tab has become host. This one sends nothing more. */
  end(): void {
    this.isOver = true
  }

  /**
   * Makes another tab host. This is the last message of this one. Unless the role is that tab's
   * own, it only stands in.
   */
  handOver(to: PeerId, isItsOwn = !this.standsIn): void {
    const document = this.currentDocument
    this.currentDocument = {
      ...withHost(document, to),
      ...(isItsOwn && this.options.claim.giveUp(document)),
    }
    this.sendChanges(true)
    this.options.onHandOver(this.currentDocument)
  }

  /** Changes the document here at once, and soon on all tabs. */
  change(changes: Partial<RoomDocument>): void {
    this.currentDocument = { ...this.currentDocument, ...changes }
    this.options.onChange()
    if (this.willSend) return
    this.willSend = true
    const tell = () => {
      this.willSend = false
      if (!this.isOver) this.sendChanges()
    }
    // A hidden page's timers are slow, so changes are sent without one if possible.
    const everyMs = Math.max(
      TELL_EVERY_MS,
      TELL_EVERY_MS_PER_TAB * Object.keys(this.currentDocument.tabs).length,
    )
    const waitMs = this.sentAtMs + everyMs - performance.now()
    if (waitMs <= 0) queueMicrotask(tell)
    else setTimeout(tell, waitMs)
  }

  /**
   * Sends the changes to all tabs. Tabs that have not heard from this host yet receive the whole
   * document.
   */
  sendChanges(all = false): void {
    const next = { ...this.currentDocument, number: this.currentDocument.number + 1 }
    const changes = changesOf(this.sentDocument, next)
    if (changes) this.currentDocument = next
    const document = this.currentDocument
    this.sentDocument = document
    this.sentAtMs = performance.now()
    let part: ArrayBuffer | null = null
    for (const session of this.options.links.open) {
      if (!document.tabs[session.peer]) continue
      if (all || !this.informed.has(session)) {
        this.informed.add(session)
        session.send({ type: 'document', document, pass: this.options.passOf(session.peer) })
      } else if (changes) {
        part ??= encodeMessage({ type: 'changes', changes })
        session.sendEncoded(part)
      }
    }
  }

  /** Takes what a tab says about itself. */
  update(id: PeerId, tab: RoomTab, report: unknown, called?: string): void {
    this.reports.set(id, report)
    this.change(withTab(this.currentDocument, id, tab, called))
  }

  /**
   * Handles a request to become a member. It may come from a newcomer, a tab that lost its channel,
   * or the host of another room with this name.
   */
  admit(session: PeerSession, request: Extract<RoomMessage, { type: 'join' }>): void {
    const { tab, report, tabs, claim, former, called, lockedBy } = request
    const { self, maxTabs, onGiveWay, claim: own } = this.options
    const { peer } = session
    const document = this.currentDocument
    if (document.dismissed.includes(peer))
      return session.send({ type: 'removed', reason: DISMISSED, final: true })
    const ownRoom = { document, run: this.activeRun, tabCount: this.present, ageS: this.awakeS }
    const outcome = decideMerge(ownRoom, request)
    if (outcome === 'give way') return onGiveWay(peer)
    if (outcome === 'stay apart') return session.send({ type: 'apart' })
    // The visitor must first tell its own tabs, and then comes as a newcomer.
    if (tabs > 1 || lockedBy !== undefined) return session.send({ type: 'moved', to: self })
    if (!document.tabs[peer] && Object.keys(document.tabs).length >= maxTabs)
      return session.send({
        type: 'removed',
        reason: `The room is full (${maxTabs} tabs).`,
        final: false,
      })
    if (former !== null) this.doubt(idOf(former))
    this.awaySinceS.delete(peer)
    this.informed.delete(session)
    this.update(peer, tab, report, called)
    // A copied tab still exists and keeps its name.
    this.successors.delete(peer)
    const { tabs: now } = this.currentDocument
    if (former !== null && now[idOf(former)] && tab.name === '')
      this.successors.set(idOf(former), { id: peer, name: now[peer].name })
    // A tab that was host before its reload gets the role back. A copy of this very tab has the
    // secret too, and must not get it.
    if (claim !== null && hashOf(claim) === document.claim && !own.isOwn(document.claim))
      this.handOver(peer, true)
  }

  /**
   * Called when somebody proves that it was this tab until its page was lost. The channel is
   * closed. Only a copied tab, which still exists, will open another.
   */
  private doubt(id: PeerId): void {
    const { self, links } = this.options
    if (id === self || !this.currentDocument.tabs[id]) return
    links.close(id)
    this.onAway(id)
  }

  /** Called when the channel to a tab is lost. */
  onAway(id: PeerId): void {
    const { tabs } = this.currentDocument
    if (tabs[id].away) return
    this.awaySinceS.set(id, this.awakeS)
    this.change({ tabs: { ...tabs, [id]: { ...tabs[id], away: true } } })
  }

  /** Removes a tab. With `final`, it may not join again. */
  remove(id: PeerId, reason: string, final = false): void {
    const { links, onLoss } = this.options
    this.awaySinceS.delete(id)
    this.reports.delete(id)
    links.get(id)?.send({ type: 'removed', reason: final ? DISMISSED : reason, final })
    onLoss(id, reason)
    const { name } = this.currentDocument.tabs[id]
    this.change(
      final ? withDismissed(this.currentDocument, id) : withoutTab(this.currentDocument, id),
    )
    this.inheritName(id, name)
  }

  /** Passes on the name of a page that was lost without a goodbye. */
  private inheritName(id: PeerId, name: string): void {
    const { tabs } = this.currentDocument
    const successor = this.successors.get(id)
    this.successors.delete(id)
    if (!successor || tabs[successor.id]?.name !== successor.name || successor.name === name) return
    this.change({ tabs: { ...tabs, [successor.id]: { ...tabs[successor.id], name } } })
  }

  /** Must be called every second. */
  tick(): void {
    this.awakeS++
    if (this.hasFoundLocked && this.awakeS === ABSENCE_S) this.options.onChange()
    for (const [id, sinceS] of this.awaySinceS)
      if (this.awakeS - sinceS >= PATIENCE_S)
        this.remove(id, `${this.currentDocument.tabs[id].name} is gone: its connection is lost.`)
  }
}
