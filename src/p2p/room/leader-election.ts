/*
 * Elects a new host, which is the tab that coordinates the room. When the host is gone, its
 * successor is the first remaining tab in order of admission. The successor takes over when it has
 * lost the host itself and at least half of the tabs linked to it report the same. Tabs follow only
 * the successor that they have asked, never a tab that declares itself host. "This page" is the
 * local tab. All times are counted in ticks, one per second.
 */

import type { PeerId } from '../wire/types.ts'
import type { RoomDocument } from './document.ts'
import type { Links } from './links.ts'

/** The time in which a lost channel to the host may come back. */
const HOST_RECONNECT_TIMEOUT_S = 3
/** After this time without any host, the page joins the room again as a newcomer. */
const ELECTION_TIMEOUT_S = 30
/** A successor that does not answer for this long is skipped. */
const SUCCESSOR_TIMEOUT_S = 10
/**
 * A new host's messages may arrive before the previous host's message that names it. A tab that
 * acts as host counts as an impostor only after this time.
 */
const IMPOSTOR_GRACE_S = 10

/** What a tab does next when it has no channel to its host. */
export type ElectionStep = 'wait' | 'take over' | 'rejoin' | { follow: PeerId }

export class LeaderElection {
  /** When the channel to the host was lost, and whether the host said goodbye. */
  private hostLoss: { sinceS: number; hasSaidGoodbye: boolean } | null = null
  /** Tabs that regard this page as the next host. */
  private followers = new Set<PeerId>()
  /**
   * The reports (application data for the host) that came with the followers' join requests. They
   * are needed if this page becomes host.
   */
  readonly followerReports = new Map<PeerId, unknown>()
  /** Tabs that send a host's messages while this page follows another host, and since when. */
  private suspectedSinceS = new Map<PeerId, number>()
  /**
   * Former hosts, the room's owner, and tabs that this page has asked to be its host. They never
   * become suspects, because their messages may still be in flight.
   */
  private readonly exemptFromSuspicion = new Set<PeerId>()
  /** The successor while the host is lost, and when it last showed a sign of life. */
  private awaitedSuccessor: { id: PeerId; sinceS: number } | null = null
  /** Tabs whose channel has ended or did not open. */
  readonly unreachableIds = new Set<PeerId>()
  private uptimeS = 0

  constructor(
    private readonly selfId: PeerId,
    private readonly links: Pick<Links, 'has' | 'openSessions' | 'isResponding'>,
  ) {}

  get isHostLost(): boolean {
    return this.hostLoss !== null
  }

  get hasHostLeft(): boolean {
    return this.hostLoss?.hasSaidGoodbye ?? false
  }

  /** Called when the host has said goodbye. */
  onHostGoodbye(): void {
    this.hostLoss = { sinceS: this.uptimeS, hasSaidGoodbye: true }
    this.awaitedSuccessor = null
  }

  /** Called when this page follows another host, or the channel to the same one is back. */
  onHostConfirmed(previousHostId: PeerId | null, hostId: PeerId): void {
    if (previousHostId !== null && previousHostId !== hostId) {
      this.exemptFromSuspicion.add(previousHostId)
      this.suspectedSinceS.clear()
    }
    this.suspectedSinceS.delete(hostId)
    if (this.links.has(hostId) || hostId === this.selfId) this.hostLoss = null
  }

  trust(id: PeerId): void {
    this.exemptFromSuspicion.add(id)
    this.suspectedSinceS.delete(id)
  }

  addFollower(id: PeerId, report: unknown): void {
    this.followers.add(id)
    this.followerReports.set(id, report)
  }

  markReachable(id: PeerId): void {
    this.unreachableIds.delete(id)
  }

  markUnreachable(id: PeerId): void {
    this.followers.delete(id)
    this.unreachableIds.add(id)
  }

  /** Returns the first tab, other than the host, that is not known to be gone. */
  findSuccessor({ tabs, host }: RoomDocument): PeerId {
    for (const id in tabs) if (id !== host && !this.unreachableIds.has(id)) return id
    return this.selfId
  }

  /** Decides what this page does next. Call it every second, and when the host has said goodbye. */
  decideNextStep(roomDocument: RoomDocument): ElectionStep {
    if (this.links.has(roomDocument.host)) {
      this.followers.clear()
      return 'wait'
    }
    // Without a host, nobody can tell which tab may send a host's messages.
    this.suspectedSinceS.clear()
    if (!this.hostLoss) this.awaitedSuccessor = null
    this.hostLoss ??= { sinceS: this.uptimeS, hasSaidGoodbye: false }
    const { sinceS, hasSaidGoodbye } = this.hostLoss
    if (!hasSaidGoodbye && this.uptimeS - sinceS < HOST_RECONNECT_TIMEOUT_S) return 'wait'
    if (this.uptimeS - sinceS > ELECTION_TIMEOUT_S) return 'rejoin'
    this.skipSilentSuccessor(this.findSuccessor(roomDocument))
    const successorId = this.findSuccessor(roomDocument)
    if (successorId !== this.selfId) return { follow: successorId }
    const linkedTabs = this.links.openSessions.filter(({ peer }) => roomDocument.tabs[peer])
    const agreeingTabs = linkedTabs.filter(({ peer }) => this.followers.has(peer))
    return hasSaidGoodbye || 2 * agreeingTabs.length >= linkedTabs.length ? 'take over' : 'wait'
  }

  /**
   * Marks the successor as unreachable if it stays silent. A page that has vanished is still known
   * to the signaling server, so dialing it would fail only after a minute.
   */
  private skipSilentSuccessor(successorId: PeerId): void {
    if (
      successorId !== this.awaitedSuccessor?.id ||
      successorId === this.selfId ||
      this.links.isResponding(successorId)
    )
      this.awaitedSuccessor = { id: successorId, sinceS: this.uptimeS }
    else if (this.uptimeS - this.awaitedSuccessor.sinceS >= SUCCESSOR_TIMEOUT_S)
      this.unreachableIds.add(successorId)
  }

  /**
   * Records that another tab than the host has sent a host's message. It may have just become host,
   * so it counts as an impostor only if that is not confirmed in time.
   */
  addSuspect(senderId: PeerId): void {
    if (!this.exemptFromSuspicion.has(senderId) && !this.suspectedSinceS.has(senderId))
      this.suspectedSinceS.set(senderId, this.uptimeS)
  }

  /** Must be called every second. Returns the tabs that have pretended to be host. */
  tick(): PeerId[] {
    this.uptimeS++
    const impostors = [...this.suspectedSinceS]
      .filter(([, sinceS]) => this.uptimeS - sinceS >= IMPOSTOR_GRACE_S)
      .map(([id]) => id)
    for (const id of impostors) this.suspectedSinceS.delete(id)
    return impostors
  }
}
