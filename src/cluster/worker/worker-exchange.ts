/*
 * Sets up a worker's exchange with the others from the run's settings. A *frame* is a message
 * between two workers, and the *guard* refuses frames with implausible values. A *roster* is the
 * numbered list of the workers that train now. In a new one, all workers *settle*: they agree on
 * the step, and repair their common state.
 */

import {
  buildBaseModel,
  countAssumedByzantine,
  findAlgorithm,
  getAttackFactor,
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

/** A frame has up to four vectors of float32 values. */
const MAX_FRAME_BYTES_PER_PARAMETER = 4 * Float32Array.BYTES_PER_ELEMENT

/**
 * Returns the size limit of a frame. Only an imported model can be so large that it needs more than
 * the usual limit.
 */
export const computeMaxFrameBytes = (config: RunConfig): number =>
  Math.min(
    MAX_MESSAGE_BYTES,
    Math.max(
      DEFAULT_FRAME_BYTES,
      isImported(config) ? MAX_FRAME_BYTES_PER_PARAMETER * buildBaseModel(config).size : 0,
    ),
  )

interface WorkerExchangeOptions
  extends Pick<
    ExchangeOptions,
    'run' | 'self' | 'roster' | 'transport' | 'deviceLinks' | 'onStalled'
  > {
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
     * Returns the number of the gossip round. It follows from the gradient steps, on which all
     * workers agree regardless of evaluations and interruptions.
     */
    const getGossipRound = () => Math.floor(stepsDone() / stepsPerRound(config))
    const refusalCounts = new Map(Object.entries(savedGuardState?.refusals ?? {}))
    const lastRefusal = { round: Number.POSITIVE_INFINITY }
    super({
      ...connection,
      aggregation: config.aggregation,
      float16: config.float16,
      maxStaleness: config.maxStaleness,
      maxFrameBytes: computeMaxFrameBytes(config),
      secureAggregation: hasSecureAggregation(config),
      robustAggregation:
        config.robustAggregation === 'none'
          ? undefined
          : {
              rule: config.robustAggregation,
              expectedByzantine: (vectorCount) => countAssumedByzantine(config, vectorCount),
            },
      attackScale: getAttackFactor(config, worker),
      /**
       * If senders learn of their losses, a link that fails in one direction fails in the other
       * too.
       */
      isLost: (from, to) =>
        isMessageLost(config, getGossipRound(), from, to) ||
        (sendersLearnOfDrops(config) &&
          getMixingMatrix(this.size, getGossipRound())[from][to] !== 0 &&
          isMessageLost(config, getGossipRound(), to, from)),
      acknowledgesTrackers: sendersLearnOfDrops(config),
      usualNorms: savedGuardState,
      onRefused(peer: PeerId, reason) {
        lastRefusal.round = getGossipRound()
        const sender = connection.roster.members.indexOf(peer)
        const count = (refusalCounts.get(`${sender} ${reason}`) ?? 0) + 1
        refusalCounts.set(`${sender} ${reason}`, count)
        // Only the 1st, 10th, 100th, … refusal is reported.
        const isPowerOfTen = /^10*$/.test(String(count))
        if (sender >= 0 && isPowerOfTen)
          onEvent({ type: 'refused', rank: worker, step: stepsDone(), sender, reason, count })
      },
      createRosterChangedError: (rosterNumber) => new RosterChanged(rosterNumber),
      mixing: (size) => getMixingMatrix(size, getGossipRound()),
    })
    this.refusals = refusalCounts
    // `reliesOnConservedSum` is set for algorithms that rely on a sum over the workers that gossip preserves,
    // as gradient tracking does.
    const { partners, reliesOnConservedSum } = findAlgorithm(config.algorithm) ?? {}
    // The damage of a simulated attack is what its experiment measures, so it is not repaired.
    const reliesOnEveryFrame =
      config.attack === 'none' &&
      partners === 'neighbors' &&
      (reliesOnConservedSum || usesCompressor(config))
    this.needsRepair = () => {
      const haveRefusalsEnded = getGossipRound() > lastRefusal.round + 1
      if (haveRefusalsEnded) lastRefusal.round = Number.POSITIVE_INFINITY
      return haveRefusalsEnded && reliesOnEveryFrame
    }
  }

  /**
   * Asks for a new roster of the same members, so that they settle again, and resolves when it has
   * arrived. Does nothing if a new roster is coming anyway or none will come.
   */
  requestNewRoster(sendRequest: () => void): Promise<void> | undefined {
    if (!this.settled || this.isClosed) return undefined
    const nextRoster = new Promise<void>((resolve) => {
      this.onNextRoster = resolve
    })
    sendRequest()
    return nextRoster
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
 * Whether a sender learns that its message was lost, so that the link fails in both directions. The
 * mixing matrix of an undirected graph then stays doubly stochastic.
 */
const sendersLearnOfDrops = (config: RunConfig): boolean =>
  config.dropRate > 0 && Boolean(findAlgorithm(config.algorithm)?.reliesOnConservedSum)

/**
 * Decides whether a message is lost. The result is the same in tabs, in the simulation with any
 * number of threads, and after an interruption.
 */
function isMessageLost(
  { dropRate, seed }: RunConfig,
  round: number,
  from: number,
  to: number,
): boolean {
  return dropRate > 0 && randomStream(seed, 'losses', round, from, to).uniform() < dropRate
}
