import type { PeerId } from '../wire/types.ts'
import type { Aggregation } from './average.ts'
import type { RefusalReason, UsualNorms } from './guard.ts'
import type { RobustAggregator } from './robust-aggregation.ts'
import type { RoundsOptions } from './rounds.ts'

/**
 * The options of the exchange, through which a worker gossips with its neighbors (`mix`) or
 * computes a mean over all workers (`average`).
 */
export interface ExchangeOptions extends RoundsOptions {
  /**
   * Returns the mixing matrix for this number of workers: W[i][j] is the weight of j's vector at i.
   * `round` counts all exchanges since the list of workers last changed, including averages and
   * evaluations.
   */
  mixing(workerCount: number, round: number): number[][]
  /** How averages are computed. Must be the same on all workers; default `all-gather`. */
  aggregation?: Aggregation
  /**
   * Makes `mix` and `average` send values rounded to float16. Every worker uses the rounded values,
   * even of its own vector; `mix` then adds the rounding error of its own vector back.
   *
   * Three things stay float32: vectors for evaluations, a server's answer, and BatchNorm's
   * statistics, which may exceed the range of float16. Must be the same on all workers; default
   * false.
   */
  float16?: boolean
  /**
   * The robust aggregation with which `mix` and `average` resist Byzantine workers. Must be the
   * same on all workers; by default they compute plain sums. Not allowed with `ring`.
   */
  robustAggregation?: RobustAggregator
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
   * Simulates message loss: decides whether the message from rank `from` to rank `to` is lost in
   * this round of gossip. The receiver then continues without it. Averages never lose messages.
   */
  isLost?(from: number, to: number): boolean
  /**
   * For gradient tracking: a sender learns that its message was lost, and keeps the share of its
   * tracker that did not arrive. That preserves the trackers' sum on any graph.
   */
  acknowledgesTrackers?: boolean
  /**
   * The typical norms of received vectors, by which implausible ones are detected. Set for a worker
   * that continues from a checkpoint.
   */
  usualNorms?: UsualNorms
  /**
   * Called in each round in which a worker's vectors were not mixed, with the reason (guard.ts).
   */
  onRefused?(from: PeerId, reason: RefusalReason): void
}
