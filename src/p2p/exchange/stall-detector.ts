/*
 * Notices when a worker waits too long for the *frames* (messages) of its peers. For each
 * communication round, the exchange calls `begin`, then `watch` for every wait within it, and `end`
 * if the round has succeeded. A *roster* is a numbered version of the list of workers; a new one
 * makes all repeat the current round.
 */

import type { PeerId } from '../wire/types.ts'

/**
 * A wait is reported after this time. The report also shows that this worker is itself waiting, and
 * so is not the cause of others' waits.
 */
const LONG_WAIT_MS = 5_000
/** No worker counts as overdue before this, however fast the run is. */
const MIN_OVERDUE_MS = 10_000
/**
 * No worker counts as overdue before this many usual rounds, because one may be much slower than
 * the others.
 */
const OVERDUE_AFTER_ROUNDS = 10
/** Assumed length of a round before the first one. */
const FIRST_ROUND_MS = 6_000
/** Longer rounds count as this long, for example when a page was asleep. */
const MAX_ROUND_MS = 60_000
/**
 * The expected length of a round is a running maximum, which shrinks by this factor in every round.
 */
const DURATION_DECAY = 0.9
const TICK_MS = 1_000

/** A wait that takes long. */
export interface Stall {
  /** Number of the roster in which the worker is waiting. */
  roster: number
  /** Members whose frames are missing. */
  peers: PeerId[]
  /** Nothing has arrived for far longer than a round usually takes. */
  overdue: boolean
  /**
   * The last wait was overdue too, and no round has ended since, so beginning again did not help.
   */
  again: boolean
}

/**
 * Learns how long a worker's rounds usually take, including its own computing before them, and
 * reports waits that take much longer. Waits are measured in ticks of a timer, so that a page that
 * was asleep does not blame others.
 */
export class StallDetector {
  private recentMaxRoundMs = FIRST_ROUND_MS
  /**
   * Time spent computing before the current round. The other workers have about as much to compute.
   */
  private computeMs = 0
  private beganAtMs = 0
  /** Null if no round has ended since `begin`, the start or a pause. */
  private endedAtMs: number | null = null
  /** True if a wait has been overdue since the last round that ended. */
  private wasOverdue = false

  constructor(
    private readonly describeMissingPeers: () => Pick<Stall, 'roster' | 'peers'>,
    /** Null means that the wait is over. */
    private readonly onStalled: (stall: Stall | null) => void,
  ) {}

  begin(): void {
    this.beganAtMs = performance.now()
    // After a change of roster, the interrupted round is repeated without computing anything first.
    if (this.endedAtMs !== null) this.computeMs = this.beganAtMs - this.endedAtMs
    this.endedAtMs = null
  }

  /** `isRound` is false for the handshake after a change of roster, which exchanges no vectors. */
  end(isRound: boolean): void {
    if (isRound) this.wasOverdue = false
    this.endedAtMs = performance.now()
    this.recentMaxRoundMs = Math.max(
      Math.min(MAX_ROUND_MS, this.computeMs + this.endedAtMs - this.beganAtMs),
      DURATION_DECAY * this.recentMaxRoundMs,
    )
  }

  /**
   * Called when training pauses, so that the time until the next round does not count as computing.
   */
  pause(): void {
    this.endedAtMs = null
    this.computeMs = 0
  }

  /** Called when a wait begins. Returns a function to call when it is over. */
  watch(): () => void {
    let waitedMs = 0
    let msSinceLastArrival = 0
    let lastReport: Stall | null = null
    let missingCount = Number.POSITIVE_INFINITY
    const wasOverdueBefore = this.wasOverdue
    const timer = setInterval(() => {
      const stall = this.describeMissingPeers()
      waitedMs += TICK_MS
      msSinceLastArrival =
        stall.peers.length < missingCount ? TICK_MS : msSinceLastArrival + TICK_MS
      missingCount = stall.peers.length
      const isOverdue = lastReport?.overdue || msSinceLastArrival >= this.overdueAfterMs
      const isUnchanged =
        lastReport?.overdue === isOverdue && lastReport.peers.length === missingCount
      if (waitedMs < LONG_WAIT_MS || isUnchanged) return
      // The round will be repeated. If the network is merely slow, it would be overdue again, so
      // the limit is doubled.
      if (isOverdue && !lastReport?.overdue) this.recentMaxRoundMs *= 2
      this.wasOverdue ||= isOverdue
      lastReport = { ...stall, overdue: isOverdue, again: wasOverdueBefore }
      this.onStalled(lastReport)
    }, TICK_MS)
    return () => {
      clearInterval(timer)
      if (lastReport) this.onStalled(null)
    }
  }

  private get overdueAfterMs(): number {
    return Math.max(
      MIN_OVERDUE_MS,
      OVERDUE_AFTER_ROUNDS * Math.max(this.recentMaxRoundMs, this.computeMs),
    )
  }
}
