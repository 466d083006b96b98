/*
 * Leader election. When the host is gone, the first remaining tab in order of admission is next. It
 * takes over when it has lost the host itself and at least half of the tabs linked to it report the
 * same. Tabs follow only the one that they have asked, never one that declares itself host.
 */

import type { PeerId } from '../wire/types.ts'
import type { RoomDocument } from './document.ts'
import type { Links } from './links.ts'

/** Seconds, while this page is awake, in which a lost channel to the host may come back. */
const PATIENCE_S = 3
const LOST_S = 30
/** Seconds after which a next in line that does not answer is passed over. */
const HEIR_S = 10
/**
 * Seconds in which a new host's messages may arrive before those of the previous one that name it.
 */
const EARLY_S = 10

/** What a tab does next when it has no channel to its host. */
export type NextStep = 'wait' | 'take over' | 'come anew' | { follow: PeerId }

export class LeaderElection {
  /** When the channel to the host was lost, and whether the host said goodbye. */
  private lost: { sinceS: number; left: boolean } | null = null
  /** Tabs that regard this page as the next host. */
  private followers = new Set<PeerId>()
  /** Reports that these tabs have sent to it. */
  readonly reports = new Map<PeerId, unknown>()
  /** Tabs that speak as host while this page follows another one, and since when. */
  private suspects = new Map<PeerId, number>()
  /**
   * Former hosts, and tabs that this page has asked to be its host. What they have said may still
   * be on its way.
   */
  readonly excused = new Set<PeerId>()
  /** The next in line while the host is lost, and when it last showed a sign of life. */
  private awaited: { id: PeerId; sinceS: number } | null = null
  /** Tabs whose channel has ended or did not open. */
  readonly unreachable = new Set<PeerId>()
  private awakeS = 0

  constructor(
    private readonly self: PeerId,
    private readonly links: Pick<Links, 'has' | 'open' | 'answers'>,
  ) {}

  get hostIsLost(): boolean {
    return this.lost !== null
  }

  get hostHasLeft(): boolean {
    return this.lost?.left ?? false
  }

  /** Called when the host has said goodbye. */
  onGoodbye(): void {
    this.lost = { sinceS: this.awakeS, left: true }
    this.awaited = null
  }

  /** Called when this page follows another host, or the channel to the same one is back. */
  onHost(before: PeerId | null, now: PeerId): void {
    if (before !== null && before !== now) {
      this.excused.add(before)
      this.suspects.clear()
    }
    this.suspects.delete(now)
    if (this.links.has(now) || now === this.self) this.lost = null
  }

  addFollower(id: PeerId, report: unknown): void {
    this.followers.add(id)
    this.reports.set(id, report)
  }

  onUp(id: PeerId): void {
    this.unreachable.delete(id)
  }

  onDown(id: PeerId): void {
    this.followers.delete(id)
    this.unreachable.add(id)
  }

  /** Returns the first tab besides the host that is not known to be gone. */
  heir({ tabs, host }: RoomDocument): PeerId {
    for (const id in tabs) if (id !== host && !this.unreachable.has(id)) return id
    return this.self
  }

  /** Must be called every second, and when the host has said goodbye. */
  next(document: RoomDocument): NextStep {
    if (this.links.has(document.host)) {
      this.followers.clear()
      return 'wait'
    }
    // Without a host, nobody can tell who has a right to speak for the room.
    this.suspects.clear()
    if (!this.lost) this.awaited = null
    this.lost ??= { sinceS: this.awakeS, left: false }
    const { sinceS, left } = this.lost
    if (!left && this.awakeS - sinceS < PATIENCE_S) return 'wait'
    if (this.awakeS - sinceS > LOST_S) return 'come anew'
    this.passOver(this.heir(document))
    const heir = this.heir(document)
    if (heir !== this.self) return { follow: heir }
    const linked = this.links.open.filter(({ peer }) => document.tabs[peer])
    const agree = linked.filter(({ peer }) => this.followers.has(peer))
    return left || 2 * agree.length >= linked.length ? 'take over' : 'wait'
  }

  /**
   * A page that has vanished is still known to the signaling server, and dialing it would fail only
   * after a minute.
   */
  private passOver(heir: PeerId): void {
    if (heir !== this.awaited?.id || heir === this.self || this.links.answers(heir))
      this.awaited = { id: heir, sinceS: this.awakeS }
    else if (this.awakeS - this.awaited.sinceS >= HEIR_S) this.unreachable.add(heir)
  }

  /**
   * Notes a tab that speaks as host. It may have just become host, or have been host until now, so
   * it is ignored at first and judged later.
   */
  suspect(from: PeerId): void {
    if (!this.excused.has(from) && !this.suspects.has(from)) this.suspects.set(from, this.awakeS)
  }

  /** Must be called every second. Returns the tabs that have pretended to be host. */
  tick(): PeerId[] {
    this.awakeS++
    const pretenders = [...this.suspects]
      .filter(([, sinceS]) => this.awakeS - sinceS >= EARLY_S)
      .map(([id]) => id)
    for (const id of pretenders) this.suspects.delete(id)
    return pretenders
  }
}
