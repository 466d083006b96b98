/*
 * Receives the *frames* (messages) of other workers, which arrive in any order. A frame belongs to
 * a round within a *roster*, a numbered version of the list of workers. A new roster begins with a
 * handshake, called *settling*. Frames that come early are kept, and those that do not belong are
 * dropped and counted.
 *
 * The worker waits for the frames of one *slot* at a time, which is one phase of one round.
 * Asynchronous gossip has the slot `newest` instead, in which a peer's frame replaces its earlier
 * one.
 */

import { type DecodedFrame, decodeFrame, type Frame } from '../wire/frame.ts'
import type { PeerId, Roster } from '../wire/types.ts'
import type { DropReason } from './exchange-errors.ts'
import { type Arrival, type FrameSlot, getSlot, Inbox } from './inbox.ts'

/** Simulated workers of one process receive the same buffer, which is decoded only once. */
const decodedFrameCache = new WeakMap<ArrayBuffer, DecodedFrame>()

const NO_BYTES = new ArrayBuffer(0)

interface PendingWait {
  slot: FrameSlot
  missingPeers: Set<PeerId>
  /** Matching frames of the other workers. */
  arrivalsByPeer: Map<PeerId, Arrival>
  /** The peers whose frames in `arrivalsByPeer` are from an earlier round. */
  stalePeers: Set<PeerId>
  /**
   * False while newer vectors of these peers may still arrive; true once the old ones are accepted.
   */
  acceptsStale: boolean
  fits(frame: Frame, from: PeerId): boolean
  finish(): void
  reject(error: Error): void
}

export interface ReceptionOptions {
  self: PeerId
  /** The `hashRunId` of the run's id. */
  run: number
  roster: Roster
  /** In asynchronous gossip: how many rounds old a neighbor's vectors may be. */
  maxStaleness: number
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
  lastSender: PeerId | null = null
  /** Time spent on decoding frames, in milliseconds. */
  decodeMs = 0
  private pendingWait: PendingWait | null = null
  /**
   * The numbers of the latest gossip rounds in this roster. A frame from before the first of them
   * is too stale.
   */
  private recentMixRounds: number[] = []
  private lastMixMs = Number.NaN
  /** The shortest time that this worker has computed between two gossip rounds. */
  private minComputeMs = Number.POSITIVE_INFINITY
  private readonly inbox: Inbox

  constructor(private readonly options: ReceptionOptions) {
    this.roster = options.roster
    this.inbox = new Inbox(options.maxFrameBytes)
  }

  receive(from: PeerId, message: ArrayBuffer): void {
    const startMs = performance.now()
    const decoded =
      decodedFrameCache.get(message) ?? decodeFrame(message, undefined, this.options.maxFrameBytes)
    this.decodeMs += performance.now() - startMs
    decodedFrameCache.set(message, decoded)
    if (decoded.ok) this.accept(from, decoded.frame, message)
    else this.countDropped('corrupt')
  }

  /** @param message the frame's bytes, if it had any */
  accept(from: PeerId, frame: Frame, message = NO_BYTES): void {
    const reason = this.storeFrame({ from, frame, message })
    if (reason) {
      this.countDropped(reason)
      return
    }
    this.offerToWait(from)
    this.finishIfComplete()
  }

  /**
   * Resolves with the frames of all sources, in their order, once all have arrived. Only one wait
   * at a time is allowed. `sources` must not contain this worker.
   */
  wait<F extends Frame>(
    slot: FrameSlot,
    sources: readonly PeerId[],
    fits: (frame: Frame, from: PeerId) => frame is F,
  ): Promise<F[]> {
    const { number: roster } = this.roster
    const arrivalsByPeer = new Map<PeerId, Arrival>()
    let arrivedBeforeWait = new Map<PeerId, Arrival>()
    let timer: ReturnType<typeof setTimeout> | undefined
    if (slot === 'newest') {
      const usableRoundCount = 1 + this.options.maxStaleness
      this.recentMixRounds = [...this.recentMixRounds, this.round].slice(-usableRoundCount)
    }
    return new Promise((resolve, reject) => {
      const pendingWait: PendingWait = {
        slot,
        missingPeers: new Set(sources),
        arrivalsByPeer,
        stalePeers: new Set(),
        acceptsStale: false,
        fits,
        reject,
        finish: () => {
          this.pendingWait = null
          clearTimeout(timer)
          if (slot === 'newest') this.lastMixMs = performance.now()
          const arrivals = sources
            .map((peer) => arrivalsByPeer.get(peer))
            .filter((arrival) => arrival !== undefined)
          if (slot !== 'newest') for (const peer of sources) this.inbox.take(peer, roster, slot)
          // In asynchronous gossip, frames that had arrived before the wait do not count as waited
          // for.
          const awaitedArrivals =
            slot === 'newest'
              ? arrivals.filter((arrival) => arrivedBeforeWait.get(arrival.from) !== arrival)
              : arrivals
          this.options.onWaited(awaitedArrivals.map(({ message }) => message))
          resolve(arrivals.flatMap(({ frame, from }) => (fits(frame, from) ? [frame] : [])))
        },
      }
      this.pendingWait = pendingWait
      for (const peer of sources) this.offerToWait(peer)
      this.lastSender = null
      arrivedBeforeWait = new Map(arrivalsByPeer)
      const acceptStaleFrames = () => {
        pendingWait.acceptsStale = true
        this.finishIfComplete()
      }
      if (slot === 'newest') timer = setTimeout(acceptStaleFrames, this.measureGraceMs())
      this.finishIfComplete()
    })
  }

  /**
   * Returns how long to wait for fresh vectors before stale ones are accepted. Mixing with stale
   * vectors pulls a model back. Half the computing time of a round is enough for neighbors at the
   * same pace, and costs little if one is held up.
   */
  private measureGraceMs(): number {
    const computeMs = performance.now() - this.lastMixMs
    if (computeMs < this.minComputeMs) this.minComputeMs = computeMs
    return Number.isFinite(this.minComputeMs) ? this.minComputeMs / 2 : 0
  }

  /** Members whose frames are missing in the current wait, in rank order. */
  missingPeers(): PeerId[] {
    return [...(this.pendingWait?.missingPeers ?? [])]
  }

  /** Starts the next round. Frames of this one that were never asked for are dropped. */
  endRound(): void {
    const { roster, round } = this
    this.round++
    this.dropStoredFrames(
      'unexpected',
      (_, frame) =>
        frame.type === 'round' &&
        frame.roster === roster.number &&
        frame.round <= round &&
        !this.isAsynchronousGossip(frame),
    )
  }

  endSettling(): void {
    this.settled = true
    this.dropStoredFrames(
      'unexpected',
      (_, frame) => frame.type === 'settle' && frame.roster === this.roster.number,
    )
  }

  /**
   * Restarts the round numbers for a newer roster, and keeps what its members have already sent in
   * it.
   */
  changeRoster(roster: Roster): void {
    this.roster = roster
    this.round = 0
    this.settled = false
    this.recentMixRounds = []
    this.dropStoredFrames('old-roster', (_, frame) => frame.roster < roster.number)
    this.dropStoredFrames(
      'not-a-member',
      (from, frame) => frame.roster === roster.number && !roster.members.includes(from),
    )
  }

  /** Rejects the current wait. */
  interrupt(error: Error): void {
    const { pendingWait } = this
    this.pendingWait = null
    pendingWait?.reject(error)
  }

  clear(): void {
    this.inbox.forget(() => true)
  }

  private storeFrame(arrival: Arrival): DropReason | null {
    const reason = this.findDropReason(arrival)
    if (reason) return reason
    const { from, frame } = arrival
    const slot = this.isAsynchronousGossip(frame) ? 'newest' : getSlot(frame)
    const storedFrame =
      slot === 'newest' ? this.inbox.get(from, frame.roster, slot)?.frame : undefined
    if (storedFrame?.type === 'round' && frame.type === 'round' && storedFrame.round < frame.round)
      this.inbox.take(from, frame.roster, slot)
    // On a directed ring, a peer may be one round ahead for each member in between. This leaves a
    // margin.
    const maxFramesPerPeer = 2 * this.roster.members.length + 4
    return this.inbox.put(slot, arrival, maxFramesPerPeer)
  }

  /** True for frames of which only each peer's newest one counts. */
  private isAsynchronousGossip(frame: Frame): boolean {
    return this.options.maxStaleness > 0 && frame.type === 'round' && frame.operation === 'mix'
  }

  private findDropReason({ from, frame }: Arrival): DropReason | null {
    if (frame.run !== this.options.run) return 'other-run'
    if (frame.roster < this.roster.number) return 'old-roster'
    // Other workers may learn of a newer roster first, but they cannot get further than settling
    // without this worker. So only frames for settling are kept; others must not take memory.
    // Whether the sender is a member is checked once the roster arrives here.
    if (frame.roster > this.roster.number) return frame.type === 'settle' ? null : 'unexpected'
    if (from === this.options.self || !this.roster.members.includes(from)) return 'not-a-member'
    if (frame.type === 'settle') return this.settled ? 'unexpected' : null
    return frame.round < this.round && !this.isAsynchronousGossip(frame) ? 'old-round' : null
  }

  /**
   * Uses a peer's frame for the current wait if it has arrived, or drops it if it does not match.
   */
  private offerToWait(peer: PeerId): void {
    const { pendingWait, roster } = this
    if (!pendingWait) return
    const isAwaited = pendingWait.missingPeers.has(peer) || pendingWait.stalePeers.has(peer)
    const arrival = isAwaited && this.inbox.get(peer, roster.number, pendingWait.slot)
    if (!arrival) return
    const round = arrival.frame.type === 'round' ? arrival.frame.round : this.round
    // The vectors are too old, so newer ones must arrive.
    if (pendingWait.slot === 'newest' && round < this.recentMixRounds[0]) return
    if (pendingWait.fits(arrival.frame, peer)) {
      if (round < this.round) pendingWait.stalePeers.add(peer)
      else pendingWait.stalePeers.delete(peer)
      pendingWait.missingPeers.delete(peer)
      pendingWait.arrivalsByPeer.set(peer, arrival)
      this.lastSender = peer
      return
    }
    this.inbox.take(peer, roster.number, pendingWait.slot)
    this.countDropped('mismatch')
  }

  private finishIfComplete(): void {
    const { pendingWait } = this
    if (
      pendingWait?.missingPeers.size === 0 &&
      (pendingWait.acceptsStale || pendingWait.stalePeers.size === 0)
    )
      pendingWait.finish()
  }

  private dropStoredFrames(
    reason: DropReason,
    shouldDrop: (from: PeerId, frame: Frame) => boolean,
  ): void {
    const droppedCount = this.inbox.forget(shouldDrop)
    if (droppedCount > 0) this.countDropped(reason, droppedCount)
  }

  private countDropped(reason: DropReason, frames = 1): void {
    this.dropped[reason] = (this.dropped[reason] ?? 0) + frames
  }
}
