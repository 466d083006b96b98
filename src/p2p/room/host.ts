/*
 * What a page does while it is the host of its room: it owns the room's document (document.ts),
 * admits tabs, removes those that are gone, and broadcasts the changes.
 *
 * The document's claim is the hash of a secret with which a host gets its role back (claim.ts). A
 * host that takes over a locked room or a class is only an interim host, until a tab of the owner's
 * browser is back (lock.ts).
 */

import type { PeerId } from '../wire/types.ts'
import type { HostClaim } from './claim.ts'
import {
  diffDocuments,
  type RoomDocument,
  type RoomTab,
  withDismissedTab,
  withHost,
  withoutTab,
  withTab,
} from './document.ts'
import { derivePeerId, hashSecret } from './identity.ts'
import type { Links } from './links.ts'
import { decideMerge, type FindActiveRun } from './merging.ts'
import { encodeMessage, type RoomMessage } from './messages.ts'
import type { PeerSession } from './session.ts'

/**
 * The time in which a tab that has lost its channel may open another. Timeouts are counted in
 * ticks, so the time during which this page was suspended does not count.
 */
const RECONNECT_TIMEOUT_S = 5
/** The extra time that tabs get after a change of host to connect to the new one. */
const HOST_CHANGE_GRACE_S = 15
/**
 * The minimum interval between two diffs. It grows with the room, because all tabs receive them.
 */
const MIN_SEND_INTERVAL_MS = 50
const SEND_INTERVAL_PER_TAB_MS = 2

export const DISMISSED_MESSAGE = 'The host has removed this tab from the room.'

export interface HostOptions {
  selfId: PeerId
  links: Links
  claim: HostClaim
  maxTabs: number
  /** Returns the token with which this host can later recall that tab (see recall.ts). */
  derivePass(id: PeerId): string
  findActiveRun: FindActiveRun
  /** Called when the document has changed. */
  onChange(): void
  /** Called with the reason before a tab is removed. */
  onTabLost(id: PeerId, reason: string): void
  /** Called with this host's last document, which names another host. */
  onHandOver(document: RoomDocument): void
  /** Called when all tabs of this room must join the host of another room with its name. */
  onMergeInto(host: PeerId): void
}

export class Host {
  private currentDocument: RoomDocument
  /** The document as it was last sent, which is the base of the next diff. */
  private sentDocument: RoomDocument
  /** The sessions that have received the whole document, and need only diffs from now on. */
  private readonly syncedSessions = new WeakSet<PeerSession>()
  private sentAtMs = Number.NEGATIVE_INFINITY
  private isSendScheduled = false
  private hasEnded = false
  /**
   * Reloaded tabs by their old id, while that id is still in the room. `id` is the new id, and
   * `name` the provisional name that the tab has until the old id is removed.
   */
  private readonly reloadedTabs = new Map<PeerId, { id: PeerId; name: string }>()
  /** For each tab without a channel, the value of `uptimeS` from which its timeout runs. */
  private readonly awaySinceS = new Map<PeerId, number>()
  /** The number of ticks, one per second, since this page became host. */
  private uptimeS = 0

  /**
   * @param document names this page as host
   * @param unreachableIds tabs that are known to be gone
   */
  constructor(
    document: RoomDocument,
    /** The latest report of each tab: application data that it sends only to its host. */
    readonly reports: Map<PeerId, unknown>,
    unreachableIds: ReadonlySet<PeerId>,
    private readonly options: HostOptions,
  ) {
    const { selfId, links, claim } = options
    this.sentDocument = document
    const tabs = { ...document.tabs }
    for (const id of Object.keys(tabs)) {
      const isAway = id !== selfId && !links.has(id)
      tabs[id] = { ...tabs[id], away: isAway }
      if (isAway) this.awaySinceS.set(id, unreachableIds.has(id) ? 0 : HOST_CHANGE_GRACE_S)
    }
    // Another tab's claim stays in the document, so that the other tab can get its role back.
    const mayRenewClaim = document.claim === '' || claim.isOwn(document.claim)
    this.currentDocument = mayRenewClaim
      ? claim.renew({ ...document, tabs })
      : { ...document, tabs, standsIn: true }
    // The document must be the first message of a host.
    this.sendChanges()
  }

  get document(): RoomDocument {
    return this.currentDocument
  }

  /** True while this page only keeps a locked room or a class going, until its owner is back. */
  get isInterim(): boolean {
    return !this.isOwner && this.options.claim.hasOwner(this.currentDocument)
  }

  /** True if this page leads a locked room or a class for its own browser. */
  get isOwner(): boolean {
    return !this.currentDocument.standsIn && this.options.claim.hasOwner(this.currentDocument)
  }

  /** Number of tabs to which this page has a channel, including itself. */
  get connectedTabCount(): number {
    const { selfId, links } = this.options
    return Object.keys(this.currentDocument.tabs).filter((id) => id === selfId || links.has(id))
      .length
  }

  get activeRunId(): string | undefined {
    return this.options.findActiveRun(this.currentDocument.plan)
  }

  /** Called when another tab has become host. This one sends nothing more. */
  end(): void {
    this.hasEnded = true
  }

  /** Locks or unlocks the room. A locked room belongs to this page's browser. */
  setLocked(locked: boolean): void {
    this.changeDocument(this.options.claim.renew({ ...this.currentDocument, locked }))
  }

  /**
   * Makes another tab host, with this host's last message. Unless `grantsOwnership` is true, the
   * claim stays as it is, so that a new host without its secret only stands in.
   */
  handOver(newHostId: PeerId, { grantsOwnership = !this.isInterim } = {}): void {
    const { claim } = this.options
    const document = withHost(this.currentDocument, newHostId)
    this.currentDocument = grantsOwnership ? claim.giveUp(document) : document
    claim.stepDown()
    this.sendChanges({ sendsWholeDocument: true })
    this.options.onHandOver(this.currentDocument)
  }

  /** Changes the document here at once, and soon on all tabs. */
  changeDocument(changes: Partial<RoomDocument>): void {
    this.currentDocument = { ...this.currentDocument, ...changes }
    this.options.onChange()
    if (this.isSendScheduled) return
    this.isSendScheduled = true
    const sendPending = () => {
      this.isSendScheduled = false
      if (!this.hasEnded) this.sendChanges()
    }
    // A hidden page's timers are slow, so changes are sent without one if possible.
    const intervalMs = Math.max(
      MIN_SEND_INTERVAL_MS,
      SEND_INTERVAL_PER_TAB_MS * Object.keys(this.currentDocument.tabs).length,
    )
    const waitMs = this.sentAtMs + intervalMs - performance.now()
    if (waitMs <= 0) queueMicrotask(sendPending)
    else setTimeout(sendPending, waitMs)
  }

  /**
   * Sends the pending diff to all tabs. Tabs that have not heard from this host yet receive the
   * whole document.
   */
  sendChanges({ sendsWholeDocument = false } = {}): void {
    const nextDocument = { ...this.currentDocument, number: this.currentDocument.number + 1 }
    const changes = diffDocuments(this.sentDocument, nextDocument)
    if (changes) this.currentDocument = nextDocument
    const document = this.currentDocument
    this.sentDocument = document
    this.sentAtMs = performance.now()
    let encodedDiff: ArrayBuffer | null = null
    for (const session of this.options.links.openSessions) {
      if (!document.tabs[session.peer]) continue
      if (sendsWholeDocument || !this.syncedSessions.has(session)) {
        this.syncedSessions.add(session)
        session.send({ type: 'document', document, pass: this.options.derivePass(session.peer) })
      } else if (changes) {
        encodedDiff ??= encodeMessage({ type: 'changes', changes })
        session.sendEncoded(encodedDiff)
      }
    }
  }

  /** Adds a tab to the document or updates its entry, and stores its report. */
  updateTab(id: PeerId, tab: RoomTab, report: unknown, formerName?: string): void {
    this.reports.set(id, report)
    this.changeDocument(withTab(this.currentDocument, id, tab, formerName))
  }

  /**
   * Handles a join request. It may come from a newcomer, from a tab that lost its channel, or from
   * the host of another room with this name. Its fields are explained in messages.ts.
   */
  admit(session: PeerSession, request: Extract<RoomMessage, { type: 'join' }>): void {
    const {
      tab,
      report,
      tabs: tabCount,
      claim: claimSecret,
      former: formerSecret,
      called: formerName,
      lockedBy,
    } = request
    const { selfId, maxTabs, onMergeInto } = this.options
    const { peer } = session
    const document = this.currentDocument
    if (document.dismissed.includes(peer))
      return session.send({ type: 'removed', reason: DISMISSED_MESSAGE, final: true })
    const ownRoom = {
      document,
      runId: this.activeRunId,
      tabCount: this.connectedTabCount,
      ageS: this.uptimeS,
    }
    const outcome = decideMerge(ownRoom, request)
    if (outcome === 'give way') return onMergeInto(peer)
    if (outcome === 'stay apart') return session.send({ type: 'apart' })
    // The host of another room must first redirect its own tabs, and then joins as a newcomer.
    if (tabCount > 1 || lockedBy !== undefined) return session.send({ type: 'moved', to: selfId })
    if (!document.tabs[peer] && Object.keys(document.tabs).length >= maxTabs)
      return session.send({
        type: 'removed',
        reason: `The room is full (${maxTabs} tabs).`,
        final: false,
      })
    const formerId = formerSecret === null ? null : derivePeerId(formerSecret)
    if (formerId !== null) this.disconnectFormerId(formerId)
    this.awaySinceS.delete(peer)
    this.syncedSessions.delete(session)
    this.updateTab(peer, tab, report, formerName)
    // If another page has claimed to be the reloaded successor of this id, that page was only a
    // duplicate of the tab. So this id keeps its name.
    this.reloadedTabs.delete(peer)
    const { tabs } = this.currentDocument
    if (formerId !== null && tabs[formerId] && tab.name === '')
      this.reloadedTabs.set(formerId, { id: peer, name: tabs[peer].name })
    // The claim stays until the returning host has renewed it, because that page may end first.
    if (claimSecret !== null && hashSecret(claimSecret) === document.claim)
      this.handOver(peer, { grantsOwnership: false })
  }

  /**
   * Closes the channel to an id after a newcomer has proved that it had this id before a reload. If
   * the tab was only duplicated, the original still exists and will open another channel.
   */
  private disconnectFormerId(id: PeerId): void {
    const { selfId, links } = this.options
    if (id === selfId || !this.currentDocument.tabs[id]) return
    links.close(id)
    this.markAway(id)
  }

  /** Called when the channel to a tab is lost. */
  markAway(id: PeerId): void {
    const { tabs } = this.currentDocument
    if (tabs[id].away) return
    this.awaySinceS.set(id, this.uptimeS)
    this.changeDocument({ tabs: { ...tabs, [id]: { ...tabs[id], away: true } } })
  }

  /** Removes a tab. With `isFinal`, it may not join again. */
  removeTab(id: PeerId, reason: string, { isFinal = false } = {}): void {
    const { links, onTabLost } = this.options
    this.awaySinceS.delete(id)
    this.reports.delete(id)
    links
      .get(id)
      ?.send({ type: 'removed', reason: isFinal ? DISMISSED_MESSAGE : reason, final: isFinal })
    onTabLost(id, reason)
    const { name } = this.currentDocument.tabs[id]
    this.changeDocument(
      isFinal ? withDismissedTab(this.currentDocument, id) : withoutTab(this.currentDocument, id),
    )
    this.inheritName(id, name)
  }

  /**
   * Gives the name of a removed id to the reloaded page of the same tab, unless that was renamed.
   */
  private inheritName(id: PeerId, name: string): void {
    const { tabs } = this.currentDocument
    const reloadedTab = this.reloadedTabs.get(id)
    this.reloadedTabs.delete(id)
    if (
      !reloadedTab ||
      tabs[reloadedTab.id]?.name !== reloadedTab.name ||
      reloadedTab.name === name
    )
      return
    this.changeDocument({ tabs: { ...tabs, [reloadedTab.id]: { ...tabs[reloadedTab.id], name } } })
  }

  /** Must be called every second. */
  tick(): void {
    this.uptimeS++
    for (const [id, sinceS] of this.awaySinceS)
      if (this.uptimeS - sinceS >= RECONNECT_TIMEOUT_S)
        this.removeTab(id, `${this.currentDocument.tabs[id].name} is gone: its connection is lost.`)
  }
}
