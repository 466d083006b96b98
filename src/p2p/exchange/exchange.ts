/*
 * How a worker exchanges vectors with the others, over any transport. All workers call the same
 * methods in the same order, and each call is a *round*. What one worker sends to another in a
 * round is a *frame*. Callers pass a `RoundArray`, which is a dense vector, or a `Message`, which
 * may be compressed. In a frame, both become a `FrameArray`.
 *
 * The base class numbers the rounds, and sends and awaits their frames. When a worker comes or
 * goes, it rejects every round until `settle` has been called. A rejected round changes no array.
 */

import type {
  Communicator,
  DryRounds,
  FixedPointArray,
  Message,
  RoundArray,
  SentBytes,
  VectorKind,
  VectorShape,
} from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import type { PayloadByKind } from '../wire/ledger.ts'
import type { Roster } from '../wire/types.ts'
import { averageArrays, type MeanOptions } from './average.ts'
import { createDryRound, createPlaceholder, exchangeWithServer } from './dry-round.ts'
import { ExchangeError } from './exchange-errors.ts'
import type { ExchangeOptions } from './exchange-options.ts'
import { asFloats, createFixedPointMean, splitIntoWords, WORDS_PER_VALUE } from './fixed-point.ts'
import { gather } from './gather.ts'
import { findNeighborhood, gossip } from './gossip.ts'
import { Guard, type RefusalReason, type UsualNorms } from './guard.ts'
import {
  addressToEach,
  createDenseArray,
  type ExpectedArray,
  expectLike,
  getDenseValues,
  type Phase,
  type Round,
  scaleArray,
} from './round.ts'
import { Rounds } from './rounds.ts'
import { SecureAggregation } from './secure-aggregation.ts'
import { averageInSlices } from './slices.ts'

export class Exchange extends Rounds implements Communicator, DryRounds {
  /** Refuses received vectors that are not finite, or whose norm is far larger than usual. */
  private readonly guard: Guard
  private readonly secureAggregation: SecureAggregation | null

  constructor(protected override readonly options: ExchangeOptions) {
    super(options)
    this.secureAggregation = options.secureAggregation ? new SecureAggregation() : null
    const reportRefusal = (sender: number, reason: RefusalReason) => {
      if (sender !== this.rank) options.onRefused?.(this.members[sender], reason)
    }
    this.guard = new Guard(reportRefusal, options.robustAggregation, options.usualNorms, (sender) =>
      this.isDropped(sender),
    )
  }

  // --- gossip: v_i = sum_j W_ij v_j, where W is the mixing matrix ---

  /** Mixes the arrays in place. */
  async mix(arrays: RoundArray[]): Promise<void> {
    const results = await this.runRound('mix', (round) =>
      this.gossip(round, this.toFrameArrays(arrays)),
    )
    writeResults(arrays, results)
  }

  /**
   * Does `mix` in two halves, so that the caller can compute while its frames travel. Resolves once
   * they are sent, with the function that receives and mixes. No other call is allowed in between.
   */
  async beginMix(arrays: RoundArray[]): Promise<() => Promise<void>> {
    const framesAreSent = Promise.withResolvers<void>()
    const callerWantsResult = Promise.withResolvers<void>()
    const whenSent = () => {
      framesAreSent.resolve()
      return callerWantsResult.promise
    }
    const mixResults = this.runRound('mix', (round) => {
      const suspendingRound: Round = {
        ...round,
        exchange: (phase) => round.exchange({ ...phase, whenSent }),
      }
      return this.gossip(suspendingRound, this.toFrameArrays(arrays))
    })
    // The round may be rejected before it has sent anything.
    await Promise.race([framesAreSent.promise, mixResults])
    return async () => {
      callerWantsResult.resolve()
      writeResults(arrays, await mixResults)
    }
  }

  /**
   * @param kinds the kind of vector in each message, or one kind for all. Bytes are counted by
   * kind.
   */
  async mixMessages(
    kinds: VectorKind | readonly VectorKind[],
    messages: readonly Message[],
  ): Promise<Message[]> {
    const arrays = messages.map((message, index) => ({
      kind: typeof kinds === 'string' ? kinds : kinds[index],
      message,
    }))
    return this.runRound('mixMessages', (round) => this.gossip(round, arrays, { form: 'message' }))
  }

  /** The ranks to which this worker sends in the next round. */
  neighbors(): number[] {
    return findNeighborhood(this.options, this).targets
  }

  /** W_ij for each rank j from which this worker receives in the next round. */
  weights(): ReadonlyMap<number, number> {
    const { sources, weights } = findNeighborhood(this.options, this)
    return new Map(sources.map((rank) => [rank, weights[rank]]))
  }

  private gossip(
    round: Round,
    arrays: FrameArray[],
    { form }: { form?: ExpectedArray['form'] } = {},
  ): Promise<Message[]> {
    const outgoingArrays = this.applyAttackScaling(arrays)
    return gossip(round, findNeighborhood(this.options, this), this.guard, {
      arrays,
      outgoing: outgoingArrays,
      form,
    })
  }

  // --- all-reduce, whose result is bitwise equal on all workers ---

  /**
   * Replaces the arrays by their mean over all workers, or over these ranks. With `isPublic`, all
   * know the values anyway, so secure aggregation does not insist on three contributors.
   */
  async average(
    arrays: RoundArray[],
    ranks?: readonly number[],
    { isPublic = false } = {},
  ): Promise<void> {
    const means = await this.runRound('average', (round) =>
      this.allReduce(round, this.toFrameArrays(arrays), { of: ranks, isPublic }),
    )
    writeResults(arrays, means)
  }

  async averageMessage(
    kind: VectorKind,
    message: Message,
    options: Omit<MeanOptions, 'form'> = {},
  ): Promise<Message> {
    const [mean] = await this.runRound('averageMessage', (round) =>
      this.allReduce(round, [{ kind, message }], { ...options, form: 'message' }),
    )
    return mean
  }

  /**
   * Adds up integers that stand for 2^32 times a value, so that the order of the terms does not
   * matter.
   */
  async sumFixedPoint(parts: readonly FixedPointArray[]): Promise<Float32Array[]> {
    // Frames carry only float32, so each integer travels as the bits of two floats.
    const arrays = parts.map(({ kind, integers }) =>
      createDenseArray(kind, asFloats(splitIntoWords(integers))),
    )
    const sumWithoutDividing = createFixedPointMean(1)
    return this.runRound('average', (round) =>
      averageInSlices(round, arrays, WORDS_PER_VALUE, sumWithoutDividing),
    )
  }

  private allReduce(
    round: Round,
    arrays: FrameArray[],
    options: MeanOptions & { isPublic?: boolean },
  ): Promise<Message[]> {
    const { aggregation = 'all-gather' } = this.options
    // A simulated attacker also uses its scaled arrays itself, because all workers must get the
    // same result.
    const outgoingArrays = this.applyAttackScaling(arrays)
    if (this.secureAggregation)
      return this.secureAggregation.average(
        round,
        outgoingArrays,
        aggregation,
        options.of,
        options.isPublic,
      )
    return averageArrays(round, outgoingArrays, aggregation, this.guard, options)
  }

  // --- trading: each neighbor gets its own frame, and what arrives is returned uncombined ---

  /**
   * All workers must send arrays of the same kinds and lengths. Refused frames are missing in the
   * result.
   */
  async tradeWithNeighbors(
    arraysByRank: ReadonlyMap<number, RoundArray[]>,
  ): Promise<Map<number, RoundArray[]>> {
    const frames = mapFrames(arraysByRank, ({ kind, values }) => createDenseArray(kind, values))
    const [firstFrame] = frames.values()
    const receivedFrames = await this.trade(frames, {
      expect: firstFrame ? expectLike(firstFrame) : null,
      areCompressed: false,
    })
    // A received array is a view of its whole frame, so it is copied.
    return mapFrames(receivedFrames, (array) => ({
      kind: array.kind,
      values: getDenseValues(array).slice(),
    }))
  }

  /**
   * Neighbors may get different numbers of messages. The caller must not change those that arrive.
   */
  async tradeMessages(
    kind: VectorKind,
    messagesByRank: ReadonlyMap<number, readonly Message[]>,
  ): Promise<Map<number, Message[]>> {
    const frames = mapFrames(messagesByRank, (message) => ({ kind, message }))
    // The mixing matrix is doubly stochastic, so a worker that sends nothing receives nothing
    // either.
    const firstMessage = [...messagesByRank.values()].flat().at(0)
    const expect: Phase['expect'] = firstMessage
      ? { each: { kind, size: firstMessage.size, form: 'message' } }
      : null
    const receivedFrames = await this.trade(frames, { expect, areCompressed: true })
    return mapFrames(receivedFrames, ({ message }) => message)
  }

  private trade(
    frames: ReadonlyMap<number, FrameArray[]>,
    { expect, areCompressed }: { expect: Phase['expect']; areCompressed: boolean },
  ): Promise<Map<number, FrameArray[]>> {
    return this.runRound('trade', async (round) => {
      const { sources, targets } = findNeighborhood(this.options, this)
      const ranks = [...frames.keys()].sort((a, b) => a - b)
      if (ranks.join() !== targets.join())
        throw new ExchangeError(
          'neighbors',
          `expected arrays for the ranks ${targets.join(', ')}, got them for ${ranks.join(', ')}`,
        )
      const send = new Map(
        [...frames].map(([rank, arrays]) => [rank, this.applyAttackScaling(arrays)]),
      )
      const receivedFrames = await round.exchange({ send, from: sources, expect })
      const [ownFrameForComparison] = frames.values()
      return this.guard.admitNeighbors(receivedFrames, ownFrameForComparison, areCompressed)
    })
  }

  // --- dry rounds ---
  // Simulated workers on one GPU combine their vectors there. They only wait for each other here,
  // and count the bytes that they would have sent.

  /**
   * Returns the terms of sum_j W_ij v_j. This worker stands in for a neighbor whose frame is
   * dropped.
   */
  dryMix(shapes: readonly VectorShape[]): Promise<{ rank: number; weight: number }[]> {
    return this.runRound('mix', async (round) => {
      const { weights, sources, targets } = findNeighborhood(this.options, this)
      const send = addressToEach(targets, shapes.map(createPlaceholder))
      await createDryRound(round).exchange({ send, from: sources, expect: null })
      const ranks = [...weights.keys()].filter((j) => weights[j] !== 0)
      return ranks.map((j) => ({ rank: this.isDropped(j) ? round.rank : j, weight: weights[j] }))
    })
  }

  /** Ring all-reduce has no dry round. */
  dryAverage(shapes: readonly VectorShape[], ranks?: readonly number[]): Promise<void> {
    return this.runRound('average', async (round) => {
      const dryRound = createDryRound(round)
      const placeholders = shapes.map(createPlaceholder)
      if (this.options.aggregation === 'server')
        await exchangeWithServer(dryRound, placeholders, ranks)
      else await gather(dryRound, placeholders, 'float32', ranks)
    })
  }

  // --- membership and statistics ---

  override changeRoster(roster: Roster): void {
    const previousMembers = this.members
    super.changeRoster(roster)
    const wasAccepted = this.members !== previousMembers
    if (wasAccepted) this.guard.changeRoster()
  }

  /** Rejects the current call and all later ones with ExchangeError `closed`. */
  close(): void {
    this.end(new ExchangeError('closed', 'the exchange was closed'))
  }

  sentBytes(): SentBytes {
    return { ...this.outbox.sent }
  }

  sentBytesByKind(): PayloadByKind {
    return { ...this.outbox.sentByKind }
  }

  /** The norms against which the guard checks received vectors. A checkpoint keeps them. */
  usualNorms(): UsualNorms {
    return this.guard.usualNorms()
  }

  /** Whether the run's simulated message loss drops this sender's frame in the current round. */
  private isDropped(sender: number): boolean {
    return this.options.isLost?.(sender, this.rank) ?? false
  }

  /** A simulated Byzantine worker scales what it sends for training. Evaluations stay honest. */
  private applyAttackScaling(arrays: FrameArray[]): FrameArray[] {
    const { attackScale = 1 } = this.options
    if (attackScale === 1) return arrays
    return arrays.map((array) =>
      array.kind === 'evaluation' ? array : scaleArray(array, attackScale),
    )
  }

  private toFrameArrays(arrays: readonly RoundArray[]): FrameArray[] {
    return arrays.map(({ kind, values, isApproximate }) => {
      if (isApproximate) return createDenseArray(kind, values, isApproximate)
      // Evaluations must be exact, and BatchNorm's statistics may exceed the range of float16.
      const needsFloat32 = kind === 'evaluation' || kind === 'state'
      return createDenseArray(kind, values, this.options.float16 && !needsFloat32)
    })
  }
}

/** Called only when nothing can fail any more, so that either all arrays change or none. */
function writeResults(arrays: readonly RoundArray[], results: readonly Message[]): void {
  for (const [index, { kind, values }] of arrays.entries())
    values.set(getDenseValues({ kind, message: results[index] }))
}

/** Converts every item of every rank's frame. */
function mapFrames<From, To>(
  frames: ReadonlyMap<number, readonly From[]>,
  convert: (item: From) => To,
): Map<number, To[]> {
  return new Map([...frames].map(([rank, items]) => [rank, items.map(convert)]))
}
