/*
 * Notices when a worker waits too long for its peers. For each communication round, the exchange
 * calls `begin`, then `watch` for every wait within it, and `end` if the round has succeeded.
 */

import type { PeerId } from '../wire/types.ts'

/**
 * A wait is reported after this time. The report also shows that this worker is itself waiting, and
 * so is not the cause of others' waits.
 */
const LONG_WAIT_MS = 5_000
/** No worker counts as overdue before this, however fast the run is. */
const MIN_LIMIT_MS = 10_000
/**
 * No worker counts as overdue before this many usual rounds, because one may be much slower than
 * the others.
 */
const ROUNDS_TO_WAIT = 10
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
  /** Time spent computing before the current round. The others have as much to do. */
  private computeMs = 0
  private beganAtMs = 0
  /** Null if no round has ended since `begin`, the start or a pause. */
  private endedAtMs: number | null = null
  /** True if a wait has been overdue since the last round that ended. */
  private wasOverdue = false

  constructor(
    private readonly missing: () => Pick<Stall, 'roster' | 'peers'>,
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

  /** The time until the next round does not count as computing. */
  pause(): void {
    this.endedAtMs = null
    this.computeMs = 0
  }

  /** Called when a wait begins. Returns a function to call when it is over. */
  watch(): () => void {
    let waitedMs = 0
    let quietMs = 0
    let reported: Stall | null = null
    let missingCount = Number.POSITIVE_INFINITY
    const again = this.wasOverdue
    const timer = setInterval(() => {
      const stall = this.missing()
      waitedMs += TICK_MS
      quietMs = stall.peers.length < missingCount ? TICK_MS : quietMs + TICK_MS
      missingCount = stall.peers.length
      const overdue = reported?.overdue || quietMs >= this.limitMs
      if (
        waitedMs < LONG_WAIT_MS ||
        (reported?.overdue === overdue && reported.peers.length === missingCount)
      )
        return
      // On a slow network, the repeated round will take as long as this one.
      if (overdue && !reported?.overdue) this.recentMaxRoundMs *= 2
      this.wasOverdue ||= overdue
      reported = { ...stall, overdue, again }
      this.onStalled(reported)
    }, TICK_MS)
    return () => {
      clearInterval(timer)
      if (reported) this.onStalled(null)
    }
  }

  private get limitMs(): number {
    return Math.max(MIN_LIMIT_MS, ROUNDS_TO_WAIT * Math.max(this.recentMaxRoundMs, this.computeMs))
  }
}
