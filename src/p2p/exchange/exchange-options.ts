import type { PeerId } from '../wire/types.ts'
import type { Aggregation } from './average.ts'
import type { RefusalReason, UsualNorms } from './guard.ts'
import type { RobustAggregator } from './robust-aggregation.ts'
import type { RoundsOptions } from './rounds.ts'

export interface ExchangeOptions extends RoundsOptions {
  /**
   * Returns the mixing matrix for a roster of this size in this round: W[i][j] is the weight of j's
   * vector at i. The number counts all rounds since the roster began, including averages and
   * evaluations.
   */
  mixing(size: number, round: number): number[][]
  /** How averages are computed. Must be the same on all workers; default `all-gather`. */
  aggregation?: Aggregation
  /**
   * Makes `mix` and `average` send values rounded to float16. Every worker uses the rounded values,
   * even of its own vector; in `mix` it adds back what its own lost by rounding. Vectors for
   * evaluations, the state of a model, which is short and may exceed the range of float16, and the
   * answer of a server stay float32. Must be the same on all workers; default false.
   */
  float16?: boolean
  /**
   * The robust aggregation with which `mix` and `average` resist Byzantine workers. Must be the
   * same on all workers; by default they compute plain sums. Not allowed with `ring`.
   */
  defence?: RobustAggregator
  /**
   * Hides what each worker contributes to an average (secure-aggregation.ts). Must be the same on
   * all workers. Nobody can check the contributions then, so this is not allowed with a defense or
   * with `ring`.
   */
  secureAggregation?: boolean
  /**
   * A simulated Byzantine worker multiplies everything that it sends for training by this factor;
   * default 1.
   */
  attackScale?: number
  /**
   * Decides whether the message from rank `from` to rank `to` is lost in this round of `mix` or
   * `trade`. The receiver then continues as if it had refused the message. Averages and settling
   * lose nothing.
   */
  isLost?(from: number, to: number): boolean
  /**
   * Senders learn of their losses, and keep the share of a tracker that did not arrive. That
   * preserves the trackers' sum on any graph.
   */
  acknowledgesTrackers?: boolean
  /**
   * Set for an exchange that continues where another one stopped: the usual norms known to that
   * one.
   */
  usualNorms?: UsualNorms
  /**
   * Called in each round in which a worker's vectors were not mixed, with the reason (guard.ts).
   */
  onRefused?(from: PeerId, reason: RefusalReason): void
}
