/*
 * This page's membership in its room: it looks for the room, joins, follows the host, and becomes
 * host itself when it is elected (leader-election.ts).
 *
 * The room's document is its replicated state (document.ts). The rendezvous id is the well-known id
 * that the host holds on the signaling server (rendezvous.ts). While the owner of a locked room
 * is away, another tab is interim host (lock.ts), from which the owner can recall its tabs
 * (recall.ts).
 */

import type { PeerId } from '../wire/types.ts'
import { type HostClaim, VACANT_CLAIM } from './claim.ts'
import {
  applyDocumentDiff,
  createRoomDocument,
  isNewerDocument,
  type RoomDocument,
  type RoomTab,
  withHost,
  withoutTab,
  withTab,
} from './document.ts'
import { DISMISSED_MESSAGE, Host } from './host.ts'
import { LeaderElection } from './leader-election.ts'
import type { Links } from './links.ts'
import { LockGuard } from './lock.ts'
import type { FindActiveRun } from './merging.ts'
import type { RoomMessage } from './messages.ts'
import { RecallPass, type TabRecaller } from './recall.ts'
import { Rendezvous } from './rendezvous.ts'
import type { PeerSession } from './session.ts'
import type { Signaling } from './signaling.ts'

const ROOMS_STAY_APART_MESSAGE =
  'Other tabs have opened a second room with this name, where new tabs arrive. The run goes on here, and the two rooms merge when it has ended.'

export interface MembershipOptions {
  selfId: PeerId
  /** The secret behind the id that this tab had before its page was lost. */
  formerSecret: string | null
  /** The name that this tab had in the room before its page was lost; otherwise empty. */
  formerName: string
  tab: RoomTab
  signaling: Signaling
  /** The well-known id under which the room is found. */
  rendezvousId: PeerId
  links: Links
  /** The secret with which a host takes its role back after a reload. */
  claim: HostClaim
  recall: TabRecaller
  maxTabs: number
  /** Error messages for the user, by topic. */
  errors: Map<string, string>
  /** Called when the room, or this page's place in it, has changed. */
  onChange(): void
  /** Called on the host when a tab is gone for good. */
  onTabLost(id: PeerId, reason: string): void
  /** Called for messages from the host, and on the host for those from its tabs. */
  onMessage(senderId: PeerId, body: unknown): void
}

export class Membership {
  phase: 'joining' | 'joined' | 'left' = 'joining'
  /** Null unless this page is host. */
  host: Host | null = null
  readonly lockGuard = new LockGuard()
  findActiveRun: FindActiveRun = () => undefined
  /**
   * True if this page has ever been host. Tabs keep sending to it until they hear of the next host.
   */
  private hasHosted = false
  /** Checks that a call to come back is from the owner of the room. */
  private readonly recallPass = new RecallPass()
  /**
   * True if this page has recalled its tabs from an interim host, which may still hold the
   * rendezvous id.
   */
  private hasRecalled = false
  private readonly rendezvous: Rendezvous
  private readonly election: LeaderElection
  /** The secret behind this tab's former id; null once a host has received it. */
  private formerSecret: string | null
  /** This page's own entry for the document. If the name is empty, the host chooses one. */
  private ownTab: RoomTab
  /** Application data that this page sends only to its host. */
  private report: unknown = null
  /** This page's copy of the host's document. Outside of a room it contains only this tab. */
  private documentCopy: RoomDocument
  /** The channel over which this page last asked to become a member. */
  private joinSession: PeerSession | undefined
  /** The secret with which this page asked for the role of host in that request. */
  private revealedSecret: string | null = null

  constructor(private readonly options: MembershipOptions) {
    const { selfId, formerSecret, tab, signaling, rendezvousId, links } = options
    this.formerSecret = formerSecret
    this.ownTab = tab
    this.documentCopy = createSoloDocument(selfId, tab)
    this.election = new LeaderElection(selfId, links)
    this.rendezvous = new Rendezvous({
      signaling,
      id: rendezvousId,
      links,
      isWanted: () => this.phase === 'joining' || this.host !== null,
      onHeld: () => this.onRendezvousHeld(),
      sendJoinRequest: (session) => this.sendJoinRequest(session),
      onFailure: (message) => this.onJoinFailure(message),
    })
    this.rendezvous.acquire()
  }

  get document(): RoomDocument {
    return this.host?.document ?? this.documentCopy
  }

  /** Changes this page's own entry. Only the host receives `report`; all tabs receive the rest. */
  updateOwnTab({ report = this.report, ...tab }: Partial<RoomTab> & { report?: unknown }): void {
    const { selfId, links, onChange } = this.options
    this.ownTab = { ...this.ownTab, ...tab }
    this.report = report
    if (this.host) return this.host.updateTab(selfId, this.ownTab, report)
    const hostSession =
      this.phase === 'joined' ? links.get(this.documentCopy.host) : this.rendezvous.askedSession
    hostSession?.send({ type: 'tab', tab: this.ownTab, report })
    if (this.phase === 'joined') return
    this.documentCopy = createSoloDocument(selfId, this.ownTab)
    onChange()
  }

  /** The tabs to which this page needs a channel: its host and, if that is lost, the successor. */
  get hostsToDial(): PeerId[] {
    if (this.phase !== 'joined' || this.host) return []
    const { host } = this.documentCopy
    return this.election.isHostLost
      ? [host, this.election.findSuccessor(this.documentCopy)]
      : [host]
  }

  /** Whether the room's host, which may be another tab, is only an interim host. */
  get isOwnerAway(): boolean {
    return this.document.standsIn === true && this.options.claim.hasOwner(this.document)
  }

  /** The document, if this page is the owner of a locked room; otherwise null. */
  private get ownedDocument(): RoomDocument | null {
    return this.host?.isOwner && this.document.locked ? this.document : null
  }

  /**
   * Stores the locked room now. The next tick would do this too, but the page may be reloaded
   * first.
   */
  storeLockedRoom(): void {
    this.options.recall.storeRoom(this.ownedDocument)
  }

  /** Must be called every second. */
  tick(): void {
    const { links, signaling, recall, errors, onChange } = this.options
    this.rendezvous.tick()
    recall.tick(this.ownedDocument)
    links.dialMissing(recall.tabsToRecall)
    for (const id of this.election.tick()) links.ban(id, 'it has tried to speak for the host')
    if (this.phase !== 'joined') return
    links.closeNonMembers((id) => this.document.tabs[id] !== undefined)
    if (!signaling.isNearConnectionLimit && errors.delete('connectionLimit')) onChange()
    if (!this.host) {
      // Another tab of this browser may have stored the secret after the document had arrived.
      if (this.hasClaimToReveal) this.sendJoinRequest(links.get(this.document.host))
      return this.advanceElection()
    }
    this.host.tick()
    if (signaling.isNearConnectionLimit) this.resignAtConnectionLimit(this.host)
  }

  /**
   * Hands the role of host to another tab when this page is about to run out of connections,
   * because a host needs one for every newcomer. An owner keeps the role, since its rights would go
   * with it.
   */
  private resignAtConnectionLimit(host: Host): void {
    const { links, errors, onChange } = this.options
    errors.set(
      'connectionLimit',
      'This tab has nearly as many connections in memory as browsers allow: reload it when it suits you.',
    )
    const successorId = Object.keys(this.document.tabs).find((id) => links.has(id))
    if (successorId && !host.isOwner) host.handOver(successorId)
    else onChange()
  }

  leave(): void {
    const { links, onChange } = this.options
    for (const session of links.openSessions) session.send({ type: 'bye' })
    this.leaveHost('left')
    links.end()
    onChange()
  }

  // --- joining ---

  /**
   * Founds the room if this page is still joining: the rendezvous id was free, so nobody is there.
   */
  private onRendezvousHeld(): void {
    const { selfId, formerName, claim, errors, onChange } = this.options
    errors.delete('join')
    if (this.phase !== 'joining') return onChange()
    const ownTab = { ...this.ownTab, name: this.ownTab.name || formerName }
    const document = createRoomDocument(selfId, ownTab, null)
    this.becomeHost(claim.isClass ? { ...document, locked: true, claim: VACANT_CLAIM } : document)
  }

  /** Reports why this tab cannot join, unless it has joined in another way in the meantime. */
  private onJoinFailure(message: string): void {
    const { errors, onChange } = this.options
    if (this.phase !== 'joining' && (!this.host || this.rendezvous.isHeld)) return
    errors.set('join', message)
    onChange()
  }

  /** Whether this page may take the role of host, and has not asked for it yet. */
  private get hasClaimToReveal(): boolean {
    const secret = this.options.claim.findSecretToReveal(this.document)
    return secret !== null && secret !== this.revealedSecret
  }

  /** Asks the tab at the other end to admit this page. The fields are explained in messages.ts. */
  private sendJoinRequest(session: PeerSession | undefined): void {
    this.joinSession = session
    if (!session) return
    this.election.trust(session.peer)
    const { term, claim, locked } = this.document
    this.revealedSecret = this.host ? null : this.options.claim.findSecretToReveal(this.document)
    session.send({
      type: 'join',
      tab: this.ownTab,
      report: this.report,
      term,
      tabs: this.host?.connectedTabCount ?? 1,
      claim: this.revealedSecret,
      former: this.formerSecret,
      called: this.options.formerName,
      lockedBy: this.host && locked ? claim : undefined,
      run: this.host?.activeRunId,
    })
  }

  /** Leaves the current host, and joins the given one. With null, it looks for the room anew. */
  private async switchHost(host: PeerId | null): Promise<void> {
    this.leaveHost('joining')
    this.options.onChange()
    if (host) await this.rendezvous.requestJoin(host)
    // The tab that was asked may have named another host, which is being asked now.
    if (this.phase === 'joining' && !this.rendezvous.askedSession) this.rendezvous.acquire()
  }

  private setState(
    phase: Membership['phase'],
    document: RoomDocument,
    host: Host | null = null,
  ): void {
    this.host?.end()
    this.host = host
    this.phase = phase
    this.documentCopy = document
  }

  private leaveHost(phase: 'joining' | 'left'): void {
    const { selfId } = this.options
    this.setState(phase, createSoloDocument(selfId, this.ownTab))
    this.election.onHostConfirmed(null, selfId)
    this.rendezvous.release()
    this.rendezvous.endJoinRequest()
  }

  /** Merges this room into another one with the same name: redirects all tabs, and follows them. */
  private mergeInto(host: PeerId): void {
    for (const session of this.options.links.openSessions)
      if (this.document.tabs[session.peer]) session.send({ type: 'moved', to: host })
    void this.switchHost(host)
  }

  /**
   * Closes all channels and joins as a newcomer, after this page has lost its place in the room.
   */
  private rejoin(reason: string): void {
    this.options.errors.set('removed', reason)
    this.options.links.closeAll()
    void this.switchHost(null)
  }

  // --- following a host, and becoming host ---

  /** Adopts a document that a host has sent, or with which this page has handed over its role. */
  private adoptDocument(receivedDocument: RoomDocument, senderId: PeerId): void {
    const { selfId, links, errors, onChange } = this.options
    if (!receivedDocument.tabs[selfId])
      return this.rejoin('The host has dropped this tab from the room. Joining again.')
    const document = this.lockGuard.enforce(receivedDocument, senderId)
    this.recallPass.onDocument(receivedDocument, senderId)
    const previousHostId = this.phase === 'joined' ? this.document.host : null
    errors.delete('join')
    errors.delete('removed')
    this.rendezvous.endJoinRequest()
    this.election.onHostConfirmed(previousHostId, document.host)
    this.formerSecret = null
    if (document.host === selfId) return this.becomeHost(document)
    this.setState('joined', document)
    this.rendezvous.release()
    const hostSession = links.get(document.host)
    // A page that has just learned of another host must join there.
    if (this.joinSession !== hostSession || this.hasClaimToReveal) this.sendJoinRequest(hostSession)
    onChange()
  }

  private becomeHost(inheritedDocument: RoomDocument): void {
    const { selfId, links, claim, recall, maxTabs, onChange, onTabLost } = this.options
    recall.adoptStoredSecret()
    // This page's latest changes to its own entry may not have reached the former host.
    const document = withTab(this.restoreClassPlan(inheritedDocument), selfId, this.ownTab)
    const { followerReports, unreachableIds } = this.election
    this.election.onHostConfirmed(null, selfId)
    const host = new Host(
      document,
      new Map([...followerReports, [selfId, this.report]]),
      unreachableIds,
      {
        selfId,
        links,
        claim,
        maxTabs,
        onChange,
        onTabLost,
        derivePass: (id) => recall.derivePass(id),
        onHandOver: (document) => this.adoptDocument(document, selfId),
        findActiveRun: (plan) => this.findActiveRun(plan),
        onMergeInto: (host) => this.mergeInto(host),
      },
    )
    this.hasHosted = true
    if (!host.isInterim) this.lockGuard.forgetOwner()
    this.setState('joined', document, host)
    this.rendezvous.acquire()
    onChange()
  }

  /** A class that was founded anew, because all had left or reloaded, gets its owner's plan back. */
  private restoreClassPlan(document: RoomDocument): RoomDocument {
    const { formerDocument } = this.options.recall
    if (document.claim !== VACANT_CLAIM || !formerDocument) return document
    return { ...document, plan: this.lockGuard.filterPlan(formerDocument.plan, document.plan) }
  }

  private advanceElection(): void {
    const nextStep = this.election.decideNextStep(this.documentCopy)
    if (nextStep === 'take over') this.takeOver()
    else if (nextStep === 'rejoin') this.rejoin('The host cannot be reached. Joining again.')
    else if (typeof nextStep === 'object')
      this.sendJoinRequest(this.options.links.get(nextStep.follow))
  }

  private takeOver(): void {
    const { host, tabs } = this.documentCopy
    const cause = this.election.hasHostLeft ? 'it left the room' : 'its connection is lost'
    const reason = `${tabs[host].name} is gone: ${cause}.`
    this.election.onHostConfirmed(host, this.options.selfId)
    this.options.onTabLost(host, reason)
    this.becomeHost(withoutTab(withHost(this.documentCopy, this.options.selfId), host))
  }

  // --- events of the channels ---

  onChannelOpen(session: PeerSession): void {
    const { peer } = session
    this.election.markReachable(peer)
    this.rendezvous.onChannelOpen(session)
    if (this.phase !== 'joined' || this.host) return
    if (peer === this.documentCopy.host) {
      this.election.onHostConfirmed(peer, peer)
      this.sendJoinRequest(session)
    } else if (this.election.isHostLost) this.advanceElection()
  }

  onChannelLost(session: PeerSession, reason: string): void {
    const { peer } = session
    this.rendezvous.onChannelLost(session, reason)
    if (this.phase !== 'joined' || !this.document.tabs[peer] || this.options.links.has(peer)) return
    this.election.markUnreachable(peer)
    this.host?.markAway(peer)
  }

  onMessage(session: PeerSession, message: RoomMessage): void {
    const { peer } = session
    if (message.type === 'bye') this.onGoodbye(peer)
    else if (message.type === 'join') this.onJoinRequest(session, message)
    else if (message.type === 'recall') this.onRecall(session, message.proof)
    else if (message.type === 'recalled') this.onRecalled(peer)
    else if (this.isFromHost(session)) this.onHostMessage(session, message)
    else if (this.phase === 'joined') this.onMemberMessage(peer, message)
  }

  /** Handles a message from a tab that is not this page's host. */
  private onMemberMessage(peer: PeerId, message: RoomMessage): void {
    if (message.type === 'tab' || (this.hasHosted && message.type === 'app')) {
      // This is no violation: the sender may not know yet that the host or the members have
      // changed.
      if (!this.host?.document.tabs[peer]) return
      if (message.type === 'tab') this.host.updateTab(peer, message.tab, message.report)
      else this.options.onMessage(peer, message.body)
    } else this.election.addSuspect(peer)
  }

  /**
   * Returns whether this page accepts a host's messages from this session. While it joins, or its
   * host is lost, it accepts them from the tab that it has asked to admit it.
   */
  private isFromHost(session: PeerSession): boolean {
    if (session === this.rendezvous.askedSession) return !(this.host && this.hasRecalled)
    if (this.phase !== 'joined' || this.host) return false
    return (
      session.peer === this.documentCopy.host ||
      (this.election.isHostLost && session === this.joinSession)
    )
  }

  private onHostMessage(session: PeerSession, message: RoomMessage): void {
    const isFollower = this.phase === 'joined' && !this.host
    switch (message.type) {
      case 'document':
        if (message.pass) this.recallPass.offer(message.pass, session.peer)
        if (
          session === this.rendezvous.askedSession ||
          !isNewerDocument(this.documentCopy, message.document)
        )
          this.adoptDocument(message.document, session.peer)
        break
      case 'changes': {
        // Changes from another tab than the known host are ignored. They come from a new host whose
        // document arrived too early, and which sends it again when this page joins.
        if (!isFollower || session.peer !== this.documentCopy.host) break
        const document = applyDocumentDiff(this.documentCopy, message.changes)
        if (document) this.adoptDocument(document, session.peer)
        else this.rejoin('The host has said something that makes no sense. Joining again.')
        break
      }
      case 'removed':
        this.onRemoved(message)
        break
      case 'moved':
        if (message.to === this.options.selfId) break
        if (this.host) this.mergeInto(message.to)
        else void this.switchHost(message.to)
        break
      case 'apart':
        if (!this.host) break
        this.rendezvous.postpone()
        this.onJoinFailure(ROOMS_STAY_APART_MESSAGE)
        break
      case 'app':
        if (isFollower) this.options.onMessage(session.peer, message.body)
        break
    }
  }

  private onJoinRequest(
    session: PeerSession,
    message: Extract<RoomMessage, { type: 'join' }>,
  ): void {
    const { host, tabs, term } = this.document
    if (session === this.rendezvous.askedSession) this.rendezvous.endJoinRequest()
    if (this.host) {
      this.options.recall.markReturned(session.peer)
      return this.host.admit(session, message)
    }
    // Only a host can decide how two rooms merge. The other room's host will ask again.
    if (message.run !== undefined) return session.send({ type: 'apart' })
    if (this.phase !== 'joined') {
      // This page has just given up its room, so it redirects a newcomer to the host that it asks.
      const { askedSession } = this.rendezvous
      const isNewcomer = message.tabs === 1 && message.lockedBy === undefined
      if (askedSession?.isOpen && isNewcomer) session.send({ type: 'moved', to: askedSession.peer })
      return
    }
    if (!tabs[session.peer]) return session.send({ type: 'moved', to: host })
    this.election.addFollower(session.peer, message.report)
    // The tab has missed a change of host.
    if (message.term < term) session.send({ type: 'document', document: this.document })
  }

  /**
   * Handles the owner's call to come back. After several such calls, this page leaves the interim
   * host and joins the owner.
   */
  private onRecall(session: PeerSession, proof: string): void {
    if (!this.recallPass.isFromOwner(proof, session.peer)) return
    // Tabs follow the call one by one, so the owner may act as host before this page has followed.
    this.election.trust(session.peer)
    const host = this.election.isHostLost ? null : this.document.host
    if (!this.recallPass.acceptRecall(session.peer, host)) return
    this.lockGuard.forgetOwner()
    session.send({ type: 'recalled' })
    if (this.host) this.mergeInto(session.peer)
    else void this.switchHost(session.peer)
  }

  /**
   * Handles a tab's consent to a recall: becomes host of the room that this tab owned before its
   * reload, unless the room has been handed back meanwhile.
   */
  private onRecalled(peer: PeerId): void {
    const { selfId, recall } = this.options
    const { formerDocument } = recall
    if (!formerDocument || !recall.tabsToRecall.includes(peer)) return
    this.hasRecalled = true
    // The term grows with each change of host. A term above 0 means that this page has not founded
    // its room, but already has the role back.
    if (this.host && this.document.term > 0) return
    const restoredDocument = withTab(
      withoutTab(formerDocument, formerDocument.host),
      selfId,
      this.ownTab,
      formerDocument.tabs[formerDocument.host].name,
    )
    this.rendezvous.endJoinRequest()
    this.becomeHost({
      ...withHost(restoredDocument, selfId),
      plan: this.lockGuard.filterPlan(formerDocument.plan, this.document.plan),
    })
  }

  private onRemoved({ reason, final: isFinal }: Extract<RoomMessage, { type: 'removed' }>): void {
    const { errors } = this.options
    if (isFinal) {
      errors.clear()
      errors.set('dismissed', DISMISSED_MESSAGE)
      this.leave()
    } else if (this.phase === 'joined') this.rejoin(reason)
    else {
      this.rendezvous.endJoinRequest()
      this.onJoinFailure(`The host of this room lets nobody in: ${reason}`)
    }
  }

  private onGoodbye(peer: PeerId): void {
    this.options.links.close(peer)
    const tab = this.document.tabs[peer]
    if (this.phase !== 'joined' || !tab) return
    if (this.host) this.host.removeTab(peer, `${tab.name} is gone: it left the room.`)
    else if (peer === this.documentCopy.host) {
      // The host's id is free on the signaling server now, and anybody could take it.
      this.options.links.block(peer)
      this.election.onHostGoodbye()
      this.advanceElection()
      this.options.onChange()
    } else this.election.markUnreachable(peer)
  }
}

/** Returns the document for a page that is in no room. */
const createSoloDocument = (selfId: PeerId, tab: RoomTab) =>
  createRoomDocument(selfId, { ...tab, name: tab.name || 'This tab' }, null)
