/* A worker's exchange, as the run's settings want it. */

import {
  buildBaseModel,
  countAssumedByzantine,
  findAlgorithm,
  getAttackFactor,
  getRunBehavior,
  hasSecureAggregation,
  isImported,
  type MetricEvent,
  RosterChanged,
  type RunConfig,
  randomStream,
  stepsPerRound,
  usesCompressor,
} from '../../engine/index.ts'
import {
  DEFAULT_FRAME_BYTES,
  Exchange,
  type ExchangeOptions,
  MAX_MESSAGE_BYTES,
  type PeerId,
  type Roster,
} from '../../p2p/index.ts'
import { createMixingSchedule } from './partners.ts'

/**
 * Only an imported model can be so large that its vectors, up to four in a frame, need more than
 * the usual limit.
 */
export const computeMaxFrameBytes = (config: RunConfig): number =>
  Math.min(
    MAX_MESSAGE_BYTES,
    Math.max(DEFAULT_FRAME_BYTES, isImported(config) ? 16 * buildBaseModel(config).size : 0),
  )

interface WorkerExchangeOptions
  extends Pick<ExchangeOptions, 'run' | 'self' | 'roster' | 'transport' | 'onStalled'> {
  config: RunConfig
  worker: number
  /** From a checkpoint: the usual norms of received vectors, and the counts of refused ones. */
  savedGuardState?: ExchangeOptions['usualNorms'] & { refusals: Record<string, number> }
  /** Number of gradient steps that this worker has done. */
  stepsDone(): number
  onEvent(event: MetricEvent): void
}

/** An exchange set up from a run's configuration. It reports refused messages as events. */
export class WorkerExchange extends Exchange {
  private readonly refusals: Map<string, number>
  /**
   * Returns true once, a round after the last refused frame. Gradient trackers, and compressed
   * gossip's copies of the neighbors' models, are then wrong until a new roster repairs them.
   */
  readonly needsRepair: () => boolean
  private onNextRoster = () => {}
  private isClosed = false

  constructor({
    config,
    worker,
    savedGuardState,
    stepsDone,
    onEvent,
    ...connection
  }: WorkerExchangeOptions) {
    const getMixingMatrix = createMixingSchedule(config)
    /**
     * Counted in gradient steps, on which all workers agree regardless of evaluations and
     * interruptions.
     */
    const gossipRound = () => Math.floor(stepsDone() / stepsPerRound(config))
    const refusals = new Map(Object.entries(savedGuardState?.refusals ?? {}))
    const refused = { round: Number.POSITIVE_INFINITY }
    super({
      ...connection,
      aggregation: config.aggregation,
      float16: config.float16,
      maxStaleRounds: config.maxStaleRounds,
      maxFrameBytes: computeMaxFrameBytes(config),
      secureAggregation: hasSecureAggregation(config),
      defence:
        config.defence === 'none'
          ? undefined
          : {
              rule: config.defence,
              expectedByzantine: (combined) => countAssumedByzantine(config, combined),
            },
      attackScale: getAttackFactor(config, worker),
      isLost: (from, to) =>
        isLost(config, gossipRound(), from, to) ||
        (sendersLearnOfDrops(config) &&
          getMixingMatrix(this.size, gossipRound())[from][to] !== 0 &&
          isLost(config, gossipRound(), to, from)),
      acknowledgesTrackers: sendersLearnOfDrops(config),
      usualNorms: savedGuardState,
      onRefused(peer: PeerId, reason) {
        refused.round = gossipRound()
        const sender = connection.roster.members.indexOf(peer)
        const count = (refusals.get(`${sender} ${reason}`) ?? 0) + 1
        refusals.set(`${sender} ${reason}`, count)
        const isPowerOfTen = /^10*$/.test(String(count))
        if (sender >= 0 && isPowerOfTen)
          onEvent({ type: 'refused', rank: worker, step: stepsDone(), sender, reason, count })
      },
      rosterChanged: (number) => new RosterChanged(number),
      mixing: (size) => getMixingMatrix(size, gossipRound()),
    })
    this.refusals = refusals
    const { partners, tracksSums } = findAlgorithm(config.algorithm) ?? {}
    // The damage of a simulated attack is what its experiment measures, so it is not repaired.
    const isFragile =
      config.attack === 'none' && partners === 'neighbors' && (tracksSums || usesCompressor(config))
    this.needsRepair = () => {
      const isOver = gossipRound() > refused.round + 1
      if (isOver) refused.round = Number.POSITIVE_INFINITY
      return isOver && isFragile
    }
  }

  /**
   * Asks for a new roster of the same members, so that they settle again, and resolves when it has
   * arrived. Does nothing if a new roster is coming anyway or none will come.
   */
  requestNewRoster(ask: () => void): Promise<void> | undefined {
    if (!this.settled || this.isClosed) return undefined
    const renewed = new Promise<void>((resolve) => {
      this.onNextRoster = resolve
    })
    ask()
    return renewed
  }

  override changeRoster(roster: Roster): void {
    super.changeRoster(roster)
    this.onNextRoster()
  }

  override close(): void {
    this.isClosed = true
    super.close()
    this.onNextRoster()
  }

  /**
   * Returns the usual norms of received vectors and the counts of refused ones, for a checkpoint.
   */
  saveGuardState(): NonNullable<WorkerExchangeOptions['savedGuardState']> {
    return { ...this.usualNorms(), refusals: Object.fromEntries(this.refusals) }
  }
}

/**
 * Whether a receiver tells of a loss, so that a link fails in both directions. The mixing matrix of
 * an undirected graph then stays doubly stochastic.
 */
export const sendersLearnOfDrops = (config: RunConfig): boolean =>
  config.dropRate > 0 &&
  getRunBehavior(config).losesBothDirections &&
  Boolean(findAlgorithm(config.algorithm)?.tracksSums)

/**
 * Decides whether a message is lost. The result is the same in tabs, in the simulation with any
 * number of threads, and after an interruption.
 */
function isLost({ dropRate, seed }: RunConfig, round: number, from: number, to: number): boolean {
  return dropRate > 0 && randomStream(seed, 'losses', round, from, to).uniform() < dropRate
}
