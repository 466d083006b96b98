/*
 * Decides to which tabs of its room this page opens channels, and records why some could not be
 * reached. A page needs a channel to the room's *host*, the tab that coordinates it, and to its
 * *partners*, the tabs with which it exchanges data in a run. The `document` lists the tabs of the
 * room. The *rendezvous id* is the well-known id at which newcomers reach the host.
 */

import type { PeerId } from '../wire/types.ts'
import {
  ConnectionFailures,
  NEWCOMER_ERRORS,
  UNREACHABLE_REASONS,
  type UnreachablePeer,
} from './connectivity.ts'
import type { Links } from './links.ts'
import type { Membership } from './membership.ts'
import type { PeerSession } from './session.ts'

export class Dialer {
  private partners: readonly PeerId[] = []
  /** True while the connectivity check wants channels to all tabs, not only to the partners. */
  private isDialingAllTabs = false
  private readonly failures = new ConnectionFailures()

  /** @param errors the room's error messages for the user, by topic or by the id of a peer */
  constructor(
    private readonly selfId: PeerId,
    private readonly links: Links,
    private readonly membership: Membership,
    private readonly errors: Map<string, string>,
  ) {}

  /**
   * Replaces the partners. Returns whether this has removed an error message about a former
   * partner, which may have left the room meanwhile.
   */
  setPartners(partners: readonly PeerId[]): boolean {
    let hasRemovedError = false
    for (const id of this.partners)
      if (!partners.includes(id) && this.errors.delete(id)) hasRemovedError = true
    this.partners = partners
    return hasRemovedError
  }

  /** Starts dialing all tabs, or stops that and closes the channels that nothing else needs. */
  setDialingAllTabs(isEnabled: boolean): void {
    this.isDialingAllTabs = isEnabled
    const { host, hostsToDial } = this.membership
    // The host needs its channels to all tabs.
    const isHost = host !== null
    const neededPeers = [...hostsToDial, ...this.partners]
    if (!isEnabled && !isHost)
      for (const { peer } of this.links.openSessions)
        if (!neededPeers.includes(peer)) this.links.close(peer)
    this.dialNeededPeers()
  }

  onChannelOpen(session: PeerSession): void {
    this.errors.delete(session.peer)
    this.failures.delete(session.peer)
    this.membership.onChannelOpen(session)
  }

  onChannelLost(session: PeerSession, reason: string): void {
    const { peer } = session
    this.failures.add(peer, reason)
    this.membership.onChannelLost(session, reason)
    const tab = this.membership.document.tabs[peer]
    if (tab && this.partners.includes(peer) && !this.links.has(peer))
      this.errors.set(peer, `${tab.name} cannot be reached: ${reason}. Trying again.`)
  }

  /** Lists the recent connection failures that are worth showing to the user. */
  listUnreachablePeers(rendezvousId: PeerId): UnreachablePeer[] {
    const hasJoined = this.membership.phase === 'joined'
    return this.failures
      .listRecent()
      .flatMap(({ peer, reason, count: failureCount }): UnreachablePeer[] => {
        if (!hasJoined) return [{ peer: null, reason }]
        if (this.membership.document.tabs[peer])
          return this.links.has(peer) ? [] : [{ peer, reason }]
        // The peer is a newcomer. `NEWCOMER_ERRORS` has the reasons that a user can act on. A single
        // failure to find a route may come from a page that was closed while it was joining.
        const cannotJoin =
          reason === UNREACHABLE_REASONS.noRoute ? failureCount > 1 : reason in NEWCOMER_ERRORS
        return peer !== rendezvousId && cannotJoin ? [{ peer, reason }] : []
      })
  }

  /**
   * Opens missing channels. Tabs dial their host. Of two partners, the one with the smaller id
   * dials.
   */
  dialNeededPeers(): void {
    const { phase, hostsToDial } = this.membership
    if (phase !== 'joined') return
    const peers = [...hostsToDial, ...this.listPartnersToDial()]
    this.links.dialMissing(peers.filter((id) => id !== this.selfId))
  }

  private listPartnersToDial(): PeerId[] {
    const { tabs } = this.membership.document
    if (this.isDialingAllTabs) return Object.keys(tabs)
    // This page is the host, which all tabs dial anyway.
    if (this.membership.host) return []
    return this.partners.filter((id) => tabs[id] && this.selfId < id)
  }

  /**
   * Sets or clears the error message about a newcomer that cannot join. Such a tab appears in no
   * list, so nobody would notice it otherwise. Returns whether the message has changed.
   */
  updateNewcomerError(rendezvousId: PeerId): boolean {
    const { phase, document } = this.membership
    const failures = phase === 'joined' ? this.listUnreachablePeers(rendezvousId) : []
    const newcomer = failures.find(({ peer }) => peer !== null && !document.tabs[peer])
    const message = newcomer && NEWCOMER_ERRORS[newcomer.reason]
    if (message === this.errors.get('newcomer')) return false
    if (message) this.errors.set('newcomer', message)
    else this.errors.delete('newcomer')
    return true
  }
}
