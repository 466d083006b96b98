/* Which channels a tab wants, to its host and its partners, and who could not be reached. */

import type { PeerId } from '../wire/types.ts'
import type { Links } from './links.ts'
import type { Membership } from './membership.ts'
import { Failures, reasons, STRANGERS, type Unreached } from './reach.ts'
import type { PeerSession } from './session.ts'

export class Dialer {
  /** Tabs with which this page exchanges data in a run. */
  private partners: readonly PeerId[] = []
  /** True if channels to all tabs are wanted, not only to the partners. */
  private reachesOut = false
  private readonly failures = new Failures()

  /** @param errors the room's sentences for the user, by what they are about */
  constructor(
    private readonly selfId: PeerId,
    private readonly channels: Links,
    private readonly membership: Membership,
    private readonly errors: Map<string, string>,
  ) {}

  /**
   * Returns whether an error has gone with a former partner, which may have left the room
   * meanwhile.
   */
  meet(partners: readonly PeerId[]): boolean {
    const forgotten = this.partners.filter((id) => !partners.includes(id) && this.errors.delete(id))
    this.partners = partners
    return forgotten.length > 0
  }

  reachOut(on: boolean): void {
    this.reachesOut = on
    const { host, hosts } = this.membership
    const needed = [...hosts, ...this.partners]
    if (!on && !host)
      for (const { peer } of this.channels.open)
        if (!needed.includes(peer)) this.channels.close(peer)
    this.connect()
  }

  onUp(session: PeerSession): void {
    this.errors.delete(session.peer)
    this.failures.delete(session.peer)
    this.membership.onUp(session)
  }

  onDown(session: PeerSession, reason: string): void {
    const { peer } = session
    this.failures.add(peer, reason)
    this.membership.onDown(session, reason)
    const tab = this.membership.document.tabs[peer]
    if (tab && this.partners.includes(peer) && !this.channels.has(peer))
      this.errors.set(peer, `${tab.name} cannot be reached: ${reason}. Trying again.`)
  }

  unreached(rendezvous: PeerId): Unreached[] {
    const joined = this.membership.phase === 'joined'
    return this.failures.recent().flatMap(({ peer, reason, times }): Unreached[] => {
      if (!joined) return [{ peer: null, reason }]
      if (this.membership.document.tabs[peer])
        return this.channels.has(peer) ? [] : [{ peer, reason }]
      // A single failure may come from a page that was closed while it was joining.
      const isShut = reason === reasons.noWay ? times > 1 : reason in STRANGERS
      return peer !== rendezvous && isShut ? [{ peer, reason }] : []
    })
  }

  /**
   * Opens missing channels. Tabs dial their host. Of two partners, the one with the smaller id
   * dials.
   */
  connect(): void {
    const { phase, host, hosts } = this.membership
    if (phase !== 'joined') return
    const { tabs } = this.membership.document
    const partners = this.reachesOut
      ? Object.keys(tabs)
      : host
        ? []
        : this.partners.filter((id) => tabs[id] && this.selfId < id)
    this.channels.want([...hosts, ...partners].filter((id) => id !== this.selfId))
  }

  /**
   * Tabs that cannot join appear in no list, so nobody would notice them without this sentence.
   * Returns whether it has changed.
   */
  noticeStrangers(rendezvous: PeerId): boolean {
    const { phase } = this.membership
    const stranger =
      phase === 'joined'
        ? this.unreached(rendezvous).find(
            ({ peer }) => peer !== null && !this.membership.document.tabs[peer],
          )
        : undefined
    const sentence = stranger && STRANGERS[stranger.reason]
    if (sentence === this.errors.get('strangers')) return false
    if (sentence) this.errors.set('strangers', sentence)
    else this.errors.delete('strangers')
    return true
  }
}
