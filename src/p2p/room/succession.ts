/*
 * When the host is gone, the first remaining tab in order of admission is next. It takes over when it has lost the host itself and at least half
 * of the tabs linked to it report the same. The only state that this reads from outside is that of the channels.
 */

import type { PeerId } from '../wire/types.ts'
import type { RoomDocument } from './document.ts'
import type { Links } from './links.ts'

/** Seconds, while this page is awake, in which a lost channel to the host may come back. */
const PATIENCE_S = 3
const LOST_S = 30
/** Seconds in which a new host's messages may arrive before those of the previous one that name it. */
const EARLY_S = 10

/** What a tab does next when it has no channel to its host. */
export type NextStep = 'wait' | 'take over' | 'come anew' | { follow: PeerId }

export class Succession {
  /** When the channel to the host was lost, and whether the host said goodbye. */
  private lost: { sinceS: number; left: boolean } | null = null
  /** Tabs that regard this page as the next host. */
  private followers = new Set<PeerId>()
  /** Reports that these tabs have sent to it. */
  readonly reports = new Map<PeerId, unknown>()
  /** Tabs that speak as host while this page follows another one, and since when. */
  private suspects = new Map<PeerId, number>()
  /** Former hosts, which may not know yet that they are no longer host. */
  private readonly former = new Set<PeerId>()
  /** Tabs whose channel has ended or did not open. */
  readonly unreachable = new Set<PeerId>()
  private awakeS = 0

  constructor(
    private readonly self: PeerId,
    private readonly links: Pick<Links, 'has' | 'open'>,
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
  }

  /** Called when this page follows another host, or the channel to the same one is back. */
  onHost(before: PeerId | null, now: PeerId): void {
    if (before !== null && before !== now) this.former.add(before)
    this.former.delete(now)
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
    this.lost ??= { sinceS: this.awakeS, left: false }
    const { sinceS, left } = this.lost
    if (!left && this.awakeS - sinceS < PATIENCE_S) return 'wait'
    if (this.awakeS - sinceS > LOST_S) return 'come anew'
    const heir = this.heir(document)
    if (heir !== this.self) return { follow: heir }
    const linked = this.links.open.filter(({ peer }) => document.tabs[peer])
    const agree = linked.filter(({ peer }) => this.followers.has(peer))
    return left || 2 * agree.length >= linked.length ? 'take over' : 'wait'
  }

  /** Decides whether to accept a document from a tab that is not this page's host. */
  believes(from: PeerId, known: RoomDocument, document: RoomDocument): boolean {
    return document.term > known.term && from in known.tabs && from !== known.host && !this.links.has(known.host)
  }

  /** Notes a tab that speaks as host. It may have just become host, or have been host until now, so it is ignored at first and judged later. */
  suspect(from: PeerId): void {
    if (!this.former.has(from) && !this.suspects.has(from)) this.suspects.set(from, this.awakeS)
  }

  /** Must be called every second. Returns the tabs that have pretended to be host. */
  tick(): PeerId[] {
    this.awakeS++
    const pretenders = [...this.suspects].filter(([, sinceS]) => this.awakeS - sinceS >= EARLY_S).map(([id]) => id)
    for (const id of pretenders) this.suspects.delete(id)
    return pretenders
  }
}
