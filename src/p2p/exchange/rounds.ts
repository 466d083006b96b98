/*
 * A *round* is one exchange between workers: each sends *frames* (messages), then waits for those
 * of the others. Rounds are numbered from 0 within a *roster*, which is the numbered list of the
 * workers that train. In a new roster, all first *settle*: they wait for each other, and exchange
 * their step counts.
 */

import type { DeviceMessage, RoundTimes } from '../../engine/index.ts'
import { type Frame, hashRunId, type RoundFrame, type SettleFrame } from '../wire/frame.ts'
import { DEFAULT_FRAME_BYTES, type RoundOperation } from '../wire/frame-layout.ts'
import type { PeerId, Roster, Transport } from '../wire/types.ts'
import { type DeviceLinks, listDeviceMessages } from './device-links.ts'
import { createNotAMemberError, type DropReason, ExchangeError } from './exchange-errors.ts'
import { listGatherSteps } from './gather.ts'
import type { FrameSlot } from './inbox.ts'
import { Outbox } from './outbox.ts'
import { Reception } from './reception.ts'
import { fitsPhase, type Round } from './round.ts'
import { type Stall, StallDetector } from './stall-detector.ts'

export interface RoundsOptions {
  /** Id of the run. Frames of other runs are dropped. */
  run: string
  self: PeerId
  roster: Roster
  transport: Transport
  /** Present if all workers compute on one device, where their messages can stay. */
  deviceLinks?: DeviceLinks
  /** Returns the error with which a round is rejected when the roster changes. */
  createRosterChangedError(roster: number): Error
  /**
   * For asynchronous gossip: how many gossip rounds old a neighbor's vector may be. A worker takes
   * the newest vector of each neighbor, and need not wait for slow ones, so the result depends on
   * timing. Only for a mixing matrix that never changes. Must be the same on all workers; default
   * 0, which is synchronous.
   */
  maxStaleness?: number
  /**
   * The length of a frame beyond which it is neither sent nor read. Must be the same on all
   * workers; default 80 MiB.
   */
  maxFrameBytes?: number
  /** Length of the links' chunks, for the byte count. */
  chunkBytes?: number
  /**
   * Called when a wait takes long, again whenever the stall changes, and with null when the wait is
   * over.
   */
  onStalled?(stall: Stall | null): void
}

/**
 * Runs one worker's calls one after the other. Each is a round of one or more phases, or the
 * settling of a new roster. A change of roster or the end of the exchange rejects the current call,
 * whatever its phase. A round counts only when all its phases are complete.
 */
export class Rounds {
  protected readonly outbox: Outbox
  private readonly reception: Reception
  private readonly runHash: number
  /** The current call. `failure` is the reason why it must not continue. */
  private currentCall: { failure: Error | null } | null = null
  private endError: ExchangeError | null = null
  /** What other workers have handed over on the device in this step. */
  private readonly borrowedMessages: DeviceMessage[] = []
  private waitMs = 0
  private lastAwaitedRank: number | null = null
  private readonly waitedForMs = new Map<number, number>()
  /** Null if nobody listens for stalls. */
  private readonly stallDetector: StallDetector | null

  /** Starts to listen at once. Throws ExchangeError if `self` is not in the roster. */
  constructor(protected readonly options: RoundsOptions) {
    const {
      self,
      roster,
      transport,
      deviceLinks,
      maxStaleness = 0,
      maxFrameBytes = DEFAULT_FRAME_BYTES,
      onStalled,
    } = options
    this.runHash = hashRunId(options.run)
    const handOver = (to: PeerId, frame: RoundFrame) => deviceLinks?.send(self, to, frame)
    this.outbox = new Outbox(transport, handOver, maxFrameBytes, options.chunkBytes)
    this.reception = new Reception({
      self,
      run: this.runHash,
      roster,
      maxStaleness,
      maxFrameBytes,
      onWaited: (messages) => transport.waited?.(messages),
    })
    const describeMissingPeers = () => ({
      roster: this.reception.roster.number,
      peers: this.waitingFor(),
    })
    this.stallDetector = onStalled ? new StallDetector(describeMissingPeers, onStalled) : null
    if (this.rank < 0) throw createNotAMemberError(self, roster)
    transport.onMessage((from, message) => {
      if (!this.endError) this.reception.receive(from, message)
    })
    deviceLinks?.receivers.set(self, (from, frame) => {
      if (!this.endError) this.reception.accept(from, frame)
    })
  }

  get rank(): number {
    return this.reception.roster.members.indexOf(this.options.self)
  }

  get size(): number {
    return this.reception.roster.members.length
  }

  get members(): readonly PeerId[] {
    return this.reception.roster.members
  }

  /** Number of the current or next round within the roster. */
  get round(): number {
    return this.reception.round
  }

  /** False from a change of roster until this worker has settled. */
  get settled(): boolean {
    return this.reception.settled
  }

  /** Number of received frames that were not used, by reason. */
  get dropped(): Partial<Record<DropReason, number>> {
    return this.reception.dropped
  }

  /**
   * Returns the time spent in all rounds, in milliseconds. Reading frames during a wait does not
   * count as waiting.
   */
  roundTimes(): RoundTimes {
    const { waitMs, lastAwaitedRank, waitedForMs } = this
    const { writeMs, sendMs } = this.outbox
    return {
      writeMs,
      sendMs,
      decodeMs: this.reception.decodeMs,
      waitMs,
      waitedFor: lastAwaitedRank,
      waitedForMs,
    }
  }

  /** Members whose frames are missing in the current call, in rank order. */
  waitingFor(): PeerId[] {
    return this.reception.missingPeers()
  }

  /** Runs one communication round. */
  protected runRound<T>(operation: RoundOperation, work: (round: Round) => Promise<T>): Promise<T> {
    return this.runExclusively({ isSettling: false }, async (throwIfInterrupted) => {
      const result = await work(this.startRound(operation, throwIfInterrupted))
      throwIfInterrupted()
      this.reception.endRound()
      return result
    })
  }

  /**
   * Exchanges step counts with all members of a new roster, and resolves with the largest. Rejects
   * with `createRosterChangedError` if the roster changes again in the meantime; then settle once more.
   */
  settle(step: number): Promise<number> {
    return this.runExclusively({ isSettling: true }, async (throwIfInterrupted) => {
      const { number: roster, members } = this.reception.roster
      const { rank, size, runHash: run } = this
      const findMember = (distance: number) => members[(rank + distance + size) % size]
      const isSettleFrame = (frame: Frame): frame is SettleFrame => frame.type === 'settle'
      // The maximum spreads in phases. In each, a worker hears from the ranks at the given
      // distances.
      let maxStep = step
      for (const [phase, { distances }] of listGatherSteps(size).entries()) {
        const targets = distances.map((distance) => findMember(-distance))
        this.outbox.send(targets, { type: 'settle', run, roster, phase, step: maxStep })
        const frames = await this.wait(`settle.${phase}`, distances.map(findMember), isSettleFrame)
        throwIfInterrupted()
        maxStep = Math.max(maxStep, ...frames.map((frame) => frame.step))
      }
      this.reception.endSettling()
      return maxStep
    })
  }

  /**
   * Continues with a newer roster; an older one is ignored. Rejects the current round, restarts the
   * round numbers, and keeps what members of the new roster have already sent in it. Ends the
   * exchange if this worker is not a member.
   */
  changeRoster(roster: Roster): void {
    if (this.endError || roster.number <= this.reception.roster.number) return
    this.reception.changeRoster(roster)
    if (this.rank < 0) this.end(createNotAMemberError(this.options.self, roster))
    else this.interrupt(this.options.createRosterChangedError(roster.number))
  }

  endStep(): void {
    for (const message of this.borrowedMessages.splice(0)) message.release()
  }

  /** Called when the worker pauses. Nobody may expect anything from it until its next call. */
  pause(): void {
    this.stallDetector?.pause()
  }

  /** Rejects the current call and all later ones. */
  protected end(error: ExchangeError): void {
    if (this.endError) return
    this.endError = error
    this.reception.clear()
    this.interrupt(error)
  }

  /**
   * Adds a wait to the total, and to the count of the worker whose frame arrived last. That count
   * is by the rank in the first roster, so workers that joined later have none.
   */
  private countWait(ms: number): void {
    const { lastSender } = this.reception
    this.waitMs += ms
    const rank = lastSender === null ? -1 : this.options.roster.members.indexOf(lastSender)
    if (rank < 0) return
    this.lastAwaitedRank = rank
    this.waitedForMs.set(rank, (this.waitedForMs.get(rank) ?? 0) + ms)
  }

  private async wait<F extends Frame>(
    slot: FrameSlot,
    sources: readonly PeerId[],
    fits: (frame: Frame, from: PeerId) => frame is F,
  ): Promise<F[]> {
    const stopWatching = this.stallDetector?.watch()
    try {
      return await this.reception.wait(slot, sources, fits)
    } finally {
      stopWatching?.()
    }
  }

  private interrupt(error: Error): void {
    if (this.currentCall) this.currentCall.failure = error
    this.currentCall = null
    this.reception.interrupt(error)
  }

  private startRound(operation: RoundOperation, throwIfInterrupted: () => void): Round {
    const { rank, size, runHash: run } = this
    const { roster, round } = this.reception
    let phaseCount = 0
    return {
      rank,
      size,
      roster: roster.number,
      number: round,
      exchange: async ({ send, from, expect, whenSent }) => {
        throwIfInterrupted()
        const phase = phaseCount++
        const { members, number: rosterNumber } = roster
        this.outbox.sendEach(members, rank, send, (arrays) => ({
          type: 'round',
          run,
          roster: rosterNumber,
          round,
          phase,
          operation,
          arrays,
        }))
        if (whenSent) {
          await whenSent()
          throwIfInterrupted()
        }
        const fits = (frame: Frame, peer: PeerId): frame is RoundFrame =>
          fitsPhase(frame, members.indexOf(peer), operation, expect)
        const sources = from.map((j) => members[j])
        // Decoding frames during the wait does not count as waiting.
        const readWaitClockMs = () => performance.now() - this.reception.decodeMs
        const waitStartMs = readWaitClockMs()
        const isAsynchronous = operation === 'mix' && this.options.maxStaleness
        const frames = await this.wait(
          isAsynchronous ? 'newest' : `${round}.${phase}`,
          sources,
          fits,
        )
        for (const { arrays } of frames) this.borrowedMessages.push(...listDeviceMessages(arrays))
        this.countWait(readWaitClockMs() - waitStartMs)
        throwIfInterrupted()
        return new Map(frames.map(({ arrays }, k) => [from[k], arrays]))
      },
    }
  }

  /**
   * Allows only one call at a time. Passes on a check that throws if the roster has changed or the
   * exchange has ended since the call began.
   */
  private async runExclusively<T>(
    { isSettling }: { isSettling: boolean },
    work: (throwIfInterrupted: () => void) => Promise<T>,
  ): Promise<T> {
    if (this.endError) throw this.endError
    if (this.currentCall)
      throw new ExchangeError('busy', 'a round is under way; await it before the next call')
    const { settled, roster } = this.reception
    if (!isSettling && !settled) throw this.options.createRosterChangedError(roster.number)
    if (isSettling && settled)
      throw new ExchangeError(
        'nothing-to-settle',
        `roster ${roster.number} is settled; settle only after the roster changed`,
      )
    const call: { failure: Error | null } = { failure: null }
    this.currentCall = call
    this.stallDetector?.begin()
    try {
      const result = await work(() => {
        if (call.failure) throw call.failure
      })
      this.stallDetector?.end(!isSettling)
      return result
    } finally {
      if (this.currentCall === call) this.currentCall = null
    }
  }
}
