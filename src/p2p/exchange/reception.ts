/*
 * Messages of other workers arrive in any order. Those that come early, for a later round or a newer roster, are kept. Those that do not belong are
 * dropped and counted. The worker waits for the frames of one slot at a time.
 */

import { type DecodedFrame, decodeFrame, type Frame } from '../wire/frame.ts'
import type { PeerId, Roster } from '../wire/types.ts'
import type { DropReason } from './exchange-errors.ts'
import { type Arrived, type FrameSlot, Inbox, slotOf } from './inbox.ts'

/** Frames by the message that they were read from. In memory, many workers of this process read the same buffer, which is decoded only once. */
const decodedOnce = new WeakMap<ArrayBuffer, DecodedFrame>()

interface Gathering {
  slot: FrameSlot
  missing: Set<PeerId>
  /** Matching frames of the other workers. */
  found: Map<PeerId, Arrived>
  /** Peers among them whose vectors are from an earlier round. */
  stale: Set<PeerId>
  /** False while newer vectors of these peers may still arrive; true once the old ones are accepted. */
  takesStale: boolean
  fits(frame: Frame, from: PeerId): boolean
  finish(): void
  reject(error: Error): void
}

export interface ReceptionOptions {
  self: PeerId
  /** The `runHash` of the run's id. */
  run: number
  roster: Roster
  /** As in ExchangeOptions. */
  maxStaleRounds: number
  maxFrameBytes: number
  /** Called after each wait with the messages that it needed. */
  onWaited(messages: readonly ArrayBuffer[]): void
}

export class Reception {
  /** Number of received frames that were not used, by reason. */
  readonly dropped: Partial<Record<DropReason, number>> = {}
  roster: Roster
  /** Number of the current or next communication round in this roster. */
  round = 0
  /** False until the members of this roster have settled. */
  settled = true
  /** The peer whose frame ended the last wait; null if all frames had arrived before. */
  lastCome: PeerId | null = null
  /** Time spent on decoding frames, in milliseconds. */
  decodeMs = 0
  private gathering: Gathering | null = null
  /** Numbers of the latest rounds of `mix` in this roster. Vectors may be as old as the first of them. */
  private mixed: number[] = []
  private mixedAtMs = Number.NaN
  /** Shortest time that this worker has needed to compute between two of these rounds. */
  private workMs = Number.POSITIVE_INFINITY
  private readonly inbox: Inbox

  constructor(private readonly options: ReceptionOptions) {
    this.roster = options.roster
    this.inbox = new Inbox(options.maxFrameBytes)
  }

  receive(from: PeerId, message: ArrayBuffer): void {
    const start = performance.now()
    const decoded = decodedOnce.get(message) ?? decodeFrame(message, undefined, this.options.maxFrameBytes)
    this.decodeMs += performance.now() - start
    decodedOnce.set(message, decoded)
    const reason = decoded.ok ? this.keep({ from, frame: decoded.frame, message }) : 'corrupt'
    if (reason) {
      this.drop(reason)
      return
    }
    this.consider(from)
    this.finishIfComplete()
  }

  /**
   * Resolves with the frames of all sources, in their order, once all have arrived. Only one wait at a time is allowed. `sources` must not contain
   * this worker.
   */
  wait<F extends Frame>(slot: FrameSlot, sources: readonly PeerId[], fits: (frame: Frame, from: PeerId) => frame is F): Promise<F[]> {
    const { number: roster } = this.roster
    const found = new Map<PeerId, Arrived>()
    let earlier = new Map<PeerId, Arrived>()
    let timer: ReturnType<typeof setTimeout> | undefined
    if (slot === 'newest') this.mixed = [...this.mixed, this.round].slice(-1 - this.options.maxStaleRounds)
    return new Promise((resolve, reject) => {
      const gathering: Gathering = {
        slot,
        missing: new Set(sources),
        found,
        stale: new Set(),
        takesStale: false,
        fits,
        reject,
        finish: () => {
          this.gathering = null
          clearTimeout(timer)
          if (slot === 'newest') this.mixedAtMs = performance.now()
          const arrived = sources.map((peer) => found.get(peer)).filter((kept) => kept !== undefined)
          if (slot !== 'newest') for (const peer of sources) this.inbox.take(peer, roster, slot)
          // Where old vectors are allowed, nobody had to wait for those that had arrived before.
          const waited = slot === 'newest' ? arrived.filter((kept) => earlier.get(kept.from) !== kept) : arrived
          this.options.onWaited(waited.map(({ message }) => message))
          resolve(arrived.flatMap(({ frame, from }) => (fits(frame, from) ? [frame] : [])))
        },
      }
      this.gathering = gathering
      for (const peer of sources) this.consider(peer)
      this.lastCome = null
      earlier = new Map(found)
      const takeStale = () => {
        gathering.takesStale = true
        this.finishIfComplete()
      }
      if (slot === 'newest') timer = setTimeout(takeStale, this.graceMs())
      this.finishIfComplete()
    })
  }

  /**
   * Returns how long to wait for newer vectors, because old ones pull a model back. This is enough for neighbors at the same pace, and short if one
   * is held up.
   */
  private graceMs(): number {
    const workMs = performance.now() - this.mixedAtMs
    if (workMs < this.workMs) this.workMs = workMs
    return Number.isFinite(this.workMs) ? this.workMs / 2 : 0
  }

  /** Members whose frames are missing in the current wait, in rank order. */
  missing(): PeerId[] {
    return [...(this.gathering?.missing ?? [])]
  }

  /** Starts the next round. Frames of this one that were never asked for are dropped. */
  endRound(): void {
    const { roster, round } = this
    this.round++
    this.forget(
      'unexpected',
      (_, frame) => frame.type === 'round' && frame.roster === roster.number && frame.round <= round && !this.isMixed(frame),
    )
  }

  endSettling(): void {
    this.settled = true
    this.forget('unexpected', (_, frame) => frame.type === 'settle' && frame.roster === this.roster.number)
  }

  /** Restarts the round numbers for a newer roster, and keeps what its members have already sent in it. */
  changeRoster(roster: Roster): void {
    this.roster = roster
    this.round = 0
    this.settled = false
    this.mixed = []
    this.forget('old-roster', (_, frame) => frame.roster < roster.number)
    this.forget('not-a-member', (from, frame) => frame.roster === roster.number && !roster.members.includes(from))
  }

  /** Rejects the current wait. */
  interrupt(error: Error): void {
    const { gathering } = this
    this.gathering = null
    gathering?.reject(error)
  }

  clear(): void {
    this.inbox.forget(() => true)
  }

  private keep(arrived: Arrived): DropReason | null {
    // A peer may be one round ahead for each member in between if nobody needs an answer, as on a directed ring.
    const reason = this.reasonToDrop(arrived)
    if (reason) return reason
    const { from, frame } = arrived
    const slot = this.isMixed(frame) ? 'newest' : slotOf(frame)
    const before = slot === 'newest' ? this.inbox.get(from, frame.roster, slot)?.frame : undefined
    if (before?.type === 'round' && frame.type === 'round' && before.round < frame.round) this.inbox.take(from, frame.roster, slot)
    return this.inbox.put(slot, arrived, 2 * this.roster.members.length + 4)
  }

  /** True for frames of which only each peer's newest one counts. */
  private isMixed(frame: Frame): boolean {
    return this.options.maxStaleRounds > 0 && frame.type === 'round' && frame.operation === 'mix'
  }

  private reasonToDrop({ from, frame }: Arrived): DropReason | null {
    if (frame.run !== this.options.run) return 'other-run'
    if (frame.roster < this.roster.number) return 'old-roster'
    // Other workers may learn of a newer roster first. They cannot get further than settling without this worker. So a frame with vectors is nonsense,
    // and must not take memory until that roster comes, if it ever does. Whether the sender is a member is checked once the roster arrives here.
    if (frame.roster > this.roster.number) return frame.type === 'settle' ? null : 'unexpected'
    if (from === this.options.self || !this.roster.members.includes(from)) return 'not-a-member'
    if (frame.type === 'settle') return this.settled ? 'unexpected' : null
    return frame.round < this.round && !this.isMixed(frame) ? 'old-round' : null
  }

  /** Uses a peer's frame for the current wait if it has arrived, or drops it if it does not match. */
  private consider(peer: PeerId): void {
    const { gathering, roster } = this
    const arrived = (gathering?.missing.has(peer) || gathering?.stale.has(peer)) && this.inbox.get(peer, roster.number, gathering.slot)
    if (!gathering || !arrived) return
    const round = arrived.frame.type === 'round' ? arrived.frame.round : this.round
    // The vectors are too old, so newer ones must arrive.
    if (gathering.slot === 'newest' && round < this.mixed[0]) return
    if (gathering.fits(arrived.frame, peer)) {
      if (round < this.round) gathering.stale.add(peer)
      else gathering.stale.delete(peer)
      gathering.missing.delete(peer)
      gathering.found.set(peer, arrived)
      this.lastCome = peer
      return
    }
    this.inbox.take(peer, roster.number, gathering.slot)
    this.drop('mismatch')
  }

  private finishIfComplete(): void {
    const { gathering } = this
    if (gathering?.missing.size === 0 && (gathering.takesStale || gathering.stale.size === 0)) gathering.finish()
  }

  private forget(reason: DropReason, test: (from: PeerId, frame: Frame) => boolean): void {
    const forgotten = this.inbox.forget(test)
    if (forgotten > 0) this.drop(reason, forgotten)
  }

  private drop(reason: DropReason, frames = 1): void {
    this.dropped[reason] = (this.dropped[reason] ?? 0) + frames
  }
}
