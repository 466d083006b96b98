/*
 * A page's way through its room: it looks for the room, joins, follows the host, and becomes host
 * itself when it is next in line.
 */

import type { PeerId } from '../wire/types.ts'
import {
  founded,
  isNewer,
  type RoomDocument,
  type RoomTab,
  withChanges,
  withHost,
  withoutTab,
  withTab,
} from './document.ts'
import { DISMISSED, Host } from './host.ts'
import { LeaderElection } from './leader-election.ts'
import type { Links } from './links.ts'
import { type HostClaim, KeptDecisions } from './lock.ts'
import type { FindActiveRun } from './merging.ts'
import type { RoomMessage } from './messages.ts'
import { Pass, type Recall } from './recall.ts'
import { Rendezvous } from './rendezvous.ts'
import type { PeerSession } from './session.ts'
import type { Signaling } from './signaling.ts'

const STAYS_APART =
  'Other tabs have opened a second room with this name, where new tabs arrive. The run goes on here, and the two rooms merge when it has ended.'

export interface MembershipOptions {
  self: PeerId
  /** The secret behind the id that this tab had before its page was lost. */
  former: string | null
  /** The name that this tab had in the room before its page was lost; otherwise empty. */
  called: string
  tab: RoomTab
  signaling: Signaling
  /** The well-known id under which the room is found. */
  rendezvous: PeerId
  links: Links
  claim: HostClaim
  recall: Recall
  maxTabs: number
  /** Sentences for the user, by topic. */
  errors: Map<string, string>
  /** Called when the room, or this page's place in it, has changed. */
  onChange(): void
  /** Called on the host when a tab is gone for good. */
  onLoss(id: PeerId, reason: string): void
  /** Called for messages from the host, and on the host for those from its tabs. */
  onMessage(from: PeerId, body: unknown): void
}

export class Membership {
  phase: 'joining' | 'joined' | 'left' = 'joining'
  /** Null unless this page is host. */
  host: Host | null = null
  readonly kept = new KeptDecisions()
  findActiveRun: FindActiveRun = () => undefined
  /**
   * True if this page has ever been host. Tabs then send to it until they have heard of the next
   * one.
   */
  private hasHosted = false
  private readonly pass = new Pass()
  /**
   * True if this page has called its tabs back from a stand-in, which may still hold the rendezvous
   * id.
   */
  private hasRecalled = false
  private desk: Rendezvous
  private readonly election: LeaderElection
  /** Set until a host has received it. */
  private former: string | null
  /** What this page says about itself. If the name is empty, the host chooses one. */
  private tab: RoomTab
  private report: unknown = null
  /** This page's copy of the host's document. Outside of a room it contains only this tab. */
  private documentCopy: RoomDocument
  /** The channel over which this page last asked to become a member. */
  private joinedThrough: PeerSession | undefined

  constructor(private readonly options: MembershipOptions) {
    const { self, former, tab, rendezvous, links } = options
    this.former = former
    this.tab = tab
    this.documentCopy = alone(self, tab)
    this.election = new LeaderElection(self, links)
    this.desk = this.deskAt(rendezvous)
    this.desk.seek()
  }

  private deskAt(id: PeerId): Rendezvous {
    const { signaling, links } = this.options
    const desk: Rendezvous = new Rendezvous({
      signaling,
      id,
      links,
      wanted: () => desk === this.desk && (this.phase === 'joining' || this.host !== null),
      onHeld: () => this.onDesk(),
      ask: (session) => this.joinThrough(session),
      onFailure: (sentence) => this.onClosedDoor(sentence),
    })
    return desk
  }

  /** Leaves this room and looks for another one. */
  moveToRendezvous(id: PeerId): void {
    this.leaveHost('joining')
    this.desk = this.deskAt(id)
    this.desk.seek()
    this.options.onChange()
  }

  get document(): RoomDocument {
    return this.host?.document ?? this.documentCopy
  }

  /**
   * Changes what this page says about itself. Only the host receives `report`; all tabs receive the
   * rest.
   */
  say({ report = this.report, ...tab }: Partial<RoomTab> & { report?: unknown }): void {
    const { self, links, onChange } = this.options
    this.tab = { ...this.tab, ...tab }
    this.report = report
    if (this.host) return this.host.update(self, this.tab, report)
    const host = this.phase === 'joined' ? links.get(this.documentCopy.host) : this.desk.asked
    host?.send({ type: 'tab', tab: this.tab, report })
    if (this.phase === 'joined') return
    this.documentCopy = alone(self, this.tab)
    onChange()
  }

  /** The tabs to which this page needs a channel: its host and, if that is lost, the next one. */
  get hosts(): PeerId[] {
    if (this.phase !== 'joined' || this.host) return []
    const { host } = this.documentCopy
    return this.election.hostIsLost ? [host, this.election.heir(this.documentCopy)] : [host]
  }

  private get ownedRoom(): RoomDocument | null {
    return this.host && !this.host.standsIn && this.document.locked ? this.document : null
  }

  /** The next tick would do this too, but the page may be reloaded before. */
  rememberLock(): void {
    this.options.recall.remember(this.ownedRoom)
  }

  /** Must be called every second. */
  tick(): void {
    const { links, signaling, recall, errors, onChange } = this.options
    this.desk.tick()
    this.kept.tick((id) => links.has(id))
    this.pass.tick(this.document.host)
    recall.tick(this.ownedRoom)
    links.want(recall.called)
    for (const id of this.election.tick()) links.ban(id, 'it has tried to speak for the host')
    if (this.phase !== 'joined') return
    links.closeStrangers((id) => this.document.tabs[id] !== undefined)
    if (!signaling.isWorn && errors.delete('worn')) onChange()
    if (!this.host) return this.followHost()
    this.host.tick()
    if (!signaling.isWorn) return
    errors.set(
      'worn',
      'This tab has nearly as many connections in memory as browsers allow: reload it when it suits you.',
    )
    const next = Object.keys(this.document.tabs).find((id) => links.has(id))
    if (next) this.host.handOver(next)
    else onChange()
  }

  leave(): void {
    const { links, onChange } = this.options
    for (const session of links.open) session.send({ type: 'bye' })
    this.leaveHost('left')
    links.end()
    onChange()
  }

  // --- joining ---

  /** Called when this page holds the rendezvous id, where newcomers ask. */
  private onDesk(): void {
    const { self, called, errors, onChange } = this.options
    errors.delete('desk')
    if (this.phase === 'joining')
      this.beHost(founded(self, { ...this.tab, name: this.tab.name || called }, null))
    else onChange()
  }

  /** Reports why this tab cannot join, unless it has joined in another way in the meantime. */
  private onClosedDoor(sentence: string): void {
    const { errors, onChange } = this.options
    if (this.phase !== 'joining' && (!this.host || this.desk.held)) return
    errors.set('desk', sentence)
    onChange()
  }

  /** Asks the tab at the other end to become its host. */
  private joinThrough(session: PeerSession | undefined): void {
    this.joinedThrough = session
    if (!session) return
    this.election.excused.add(session.peer)
    const { term, claim, locked } = this.document
    session.send({
      type: 'join',
      tab: this.tab,
      report: this.report,
      term,
      tabs: this.host?.present ?? 1,
      claim: this.host ? null : this.options.claim.spend(claim),
      former: this.former,
      called: this.options.called,
      lockedBy: this.host && locked ? claim : undefined,
      run: this.host?.activeRun,
    })
  }

  /**
   * Leaves the current host, and joins another one or looks for one. Keeps only what this page says
   * about itself.
   */
  private async goTo(host: PeerId | null): Promise<void> {
    this.leaveHost('joining')
    this.options.onChange()
    if (host) await this.desk.askAt(host)
    // The tab that was asked may have named another host, which is being asked now.
    if (this.phase === 'joining' && !this.desk.asked) this.desk.seek()
  }

  private become(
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
    const { self } = this.options
    this.become(phase, alone(self, this.tab))
    this.election.onHost(null, self)
    this.desk.release()
    this.desk.settle()
  }

  /** Called when two rooms with the same name have met. This one joins the other's host. */
  private moveTo(host: PeerId): void {
    for (const session of this.options.links.open)
      if (this.document.tabs[session.peer]) session.send({ type: 'moved', to: host })
    void this.goTo(host)
  }

  /** Called when this page has lost the room. It closes all channels and joins as a newcomer. */
  private comeAnew(reason: string): void {
    this.options.errors.set('removed', reason)
    this.options.links.closeAll()
    void this.goTo(null)
  }

  // --- with a host ---

  /** Accepts the document of another host. */
  private follow(heard: RoomDocument, from: PeerId): void {
    const { self, links, claim, errors, onChange } = this.options
    if (!heard.tabs[self])
      return this.comeAnew('The host has dropped this tab from the room. Joining again.')
    const document = this.kept.believe(heard, from)
    this.pass.onDocument(heard, from)
    const before = this.phase === 'joined' ? this.document.host : null
    errors.delete('desk')
    errors.delete('removed')
    this.desk.settle()
    this.election.onHost(before, document.host)
    this.former = null
    if (document.host === self) return this.beHost(document)
    this.become('joined', document)
    this.desk.release()
    const through = links.get(document.host)
    // A page that has just learned of another host must join there. A page that was host before its
    // reload must claim the role.
    if (this.joinedThrough !== through || claim.canSpend(document.claim)) this.joinThrough(through)
    onChange()
  }

  private beHost(found: RoomDocument): void {
    const { self, links, claim, maxTabs, onChange, onLoss } = this.options
    // What this page has said last may not have reached the former host.
    const document = withTab(found, self, this.tab)
    const { reports, unreachable } = this.election
    this.election.onHost(null, self)
    const host = new Host(document, new Map([...reports, [self, this.report]]), unreachable, {
      self,
      links,
      claim,
      maxTabs,
      onChange,
      onLoss,
      passOf: (id) => this.options.recall.passOf(id),
      onHandOver: (document) => this.follow(document, self),
      findActiveRun: (plan) => this.findActiveRun(plan),
      onGiveWay: (host) => this.moveTo(host),
    })
    this.hasHosted = true
    if (!host.standsIn) this.kept.forget()
    this.become('joined', document, host)
    this.desk.seek()
    onChange()
  }

  private followHost(): void {
    const step = this.election.next(this.documentCopy)
    if (step === 'take over') this.takeOver()
    else if (step === 'come anew') this.comeAnew('The host cannot be reached. Joining again.')
    else if (typeof step === 'object') this.joinThrough(this.options.links.get(step.follow))
  }

  private takeOver(): void {
    const { host, tabs } = this.documentCopy
    const reason = `${tabs[host].name} is gone: ${this.election.hostHasLeft ? 'it left the room' : 'its connection is lost'}.`
    this.election.onHost(host, this.options.self)
    this.options.onLoss(host, reason)
    this.beHost(withoutTab(withHost(this.documentCopy, this.options.self), host))
  }

  // --- what the others do ---

  onUp(session: PeerSession): void {
    const { peer } = session
    this.election.onUp(peer)
    this.desk.onUp(session)
    if (this.phase !== 'joined' || this.host) return
    if (peer === this.documentCopy.host) {
      this.election.onHost(peer, peer)
      this.joinThrough(session)
    } else if (this.election.hostIsLost) this.followHost()
  }

  onDown(session: PeerSession, reason: string): void {
    const { peer } = session
    this.desk.onDown(session, reason)
    if (this.phase !== 'joined' || !this.document.tabs[peer] || this.options.links.has(peer)) return
    this.election.onDown(peer)
    this.host?.onAway(peer)
  }

  onMessage(session: PeerSession, message: RoomMessage): void {
    const { peer } = session
    if (message.type === 'bye') this.onBye(peer)
    else if (message.type === 'join') this.onJoin(session, message)
    else if (message.type === 'recall') this.onRecall(session, message.proof)
    else if (message.type === 'recalled') this.onRecalled(peer)
    else if (this.isHost(session)) this.obey(session, message)
    else if (this.phase !== 'joined') return
    else if (message.type === 'tab' || (this.hasHosted && message.type === 'app')) {
      // A tab that is not in this host's room may have been in it until now.
      if (!this.host?.document.tabs[peer]) return
      if (message.type === 'tab') this.host.update(peer, message.tab, message.report)
      else this.options.onMessage(peer, message.body)
    } else this.election.suspect(peer)
  }

  /**
   * Returns whether this page obeys messages from this channel. If its host is lost, it obeys the
   * tab that it has asked instead.
   */
  private isHost(session: PeerSession): boolean {
    if (session === this.desk.asked) return !(this.host && this.hasRecalled)
    if (this.phase !== 'joined' || this.host) return false
    return (
      session.peer === this.documentCopy.host ||
      (this.election.hostIsLost && session === this.joinedThrough)
    )
  }

  private obey(session: PeerSession, message: RoomMessage): void {
    const follows = this.phase === 'joined' && !this.host
    switch (message.type) {
      case 'document':
        if (message.pass) this.pass.offer(message.pass, session.peer)
        if (session === this.desk.asked || !isNewer(this.documentCopy, message.document))
          this.follow(message.document, session.peer)
        break
      case 'changes': {
        // These come from a new host whose document arrived too early and was ignored. It sends the
        // document again when this page joins.
        if (!follows || session.peer !== this.documentCopy.host) break
        const document = withChanges(this.documentCopy, message.changes)
        if (document) this.follow(document, session.peer)
        else this.comeAnew('The host has said something that makes no sense. Joining again.')
        break
      }
      case 'removed':
        this.onRemoved(message)
        break
      case 'moved':
        if (message.to === this.options.self) break
        if (this.host) this.moveTo(message.to)
        else void this.goTo(message.to)
        break
      case 'apart':
        if (!this.host) break
        this.desk.postpone()
        this.onClosedDoor(STAYS_APART)
        break
      case 'app':
        if (follows) this.options.onMessage(session.peer, message.body)
        break
    }
  }

  private onJoin(session: PeerSession, message: Extract<RoomMessage, { type: 'join' }>): void {
    const { host, tabs, term } = this.document
    if (session === this.desk.asked) this.desk.settle()
    if (this.host) {
      this.options.recall.onJoin(session.peer)
      return this.host.admit(session, message)
    }
    // Only a host can decide which room gives way. The visitor will ask again.
    if (message.run !== undefined) return session.send({ type: 'apart' })
    if (this.phase !== 'joined') {
      // This page has just given up its room. A newcomer that was on its way here comes along.
      const { asked } = this.desk
      const isNewcomer = message.tabs === 1 && message.lockedBy === undefined
      return asked?.isOpen && isNewcomer
        ? session.send({ type: 'moved', to: asked.peer })
        : undefined
    }
    if (!tabs[session.peer]) return session.send({ type: 'moved', to: host })
    this.election.addFollower(session.peer, message.report)
    // The tab has missed a change of host.
    if (message.term < term) session.send({ type: 'document', document: this.document })
  }

  private onRecall(session: PeerSession, proof: string): void {
    if (!this.pass.heeds(proof, session.peer, this.document.host)) return
    this.kept.forget()
    session.send({ type: 'recalled' })
    if (this.host) this.moveTo(session.peer)
    else void this.goTo(session.peer)
  }

  /**
   * Becomes host of the room that this tab owned before its reload, unless it has been handed back.
   */
  private onRecalled(peer: PeerId): void {
    const { self, recall } = this.options
    const { before } = recall
    if (!before || !recall.called.includes(peer)) return
    this.hasRecalled = true
    if (this.host && this.document.term > 0) return
    const room = withTab(
      withoutTab(before, before.host),
      self,
      this.tab,
      before.tabs[before.host].name,
    )
    this.desk.settle()
    this.beHost({
      ...withHost(room, self),
      plan: this.kept.keepPlan(before.plan, this.document.plan),
    })
  }

  private onRemoved({ reason, final }: Extract<RoomMessage, { type: 'removed' }>): void {
    const { errors } = this.options
    if (final) {
      errors.clear()
      errors.set('dismissed', DISMISSED)
      this.leave()
    } else if (this.phase === 'joined') this.comeAnew(reason)
    else {
      this.desk.settle()
      this.onClosedDoor(`The host of this room lets nobody in: ${reason}`)
    }
  }

  private onBye(peer: PeerId): void {
    this.options.links.close(peer)
    const tab = this.document.tabs[peer]
    if (this.phase !== 'joined' || !tab) return
    if (this.host) this.host.remove(peer, `${tab.name} is gone: it left the room.`)
    else if (peer === this.documentCopy.host) {
      // Its id is free on the signaling server now, and anybody could take it.
      this.options.links.shut(peer)
      this.election.onGoodbye()
      this.followHost()
      this.options.onChange()
    } else this.election.onDown(peer)
  }
}

/** Returns the document for a page that is in no room. */
const alone = (self: PeerId, tab: RoomTab) =>
  founded(self, { ...tab, name: tab.name || 'This tab' }, null)
