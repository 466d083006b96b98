/*
 * How a worker exchanges vectors with the others, over any transport. All workers call the same
 * methods in the same order, and each call is a *round*. What one worker sends to another in a
 * round is a *frame*. Callers pass a `RoundArray`, which is a dense vector, or a `Message`, which
 * may be compressed. In a frame, both become a `FrameArray`.
 *
 * The base class numbers the rounds, and sends and awaits their frames. When a worker comes or
 * goes, it rejects every round until `settle` has been called. A rejected round changes no array.
 */

import { readMessage } from '../../engine/base/message.ts'
import type {
  Communicator,
  FixedPointArray,
  Message,
  RoundArray,
  RoundMessage,
  SentBytes,
  VectorKind,
  WireMessage,
} from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import type { RoundOperation } from '../wire/frame-layout.ts'
import type { PayloadByKind } from '../wire/ledger.ts'
import type { Roster } from '../wire/types.ts'
import { averageArrays, type MeanOptions } from './average.ts'
import { listDeviceMessages } from './device-links.ts'
import { ExchangeError } from './exchange-errors.ts'
import type { ExchangeOptions } from './exchange-options.ts'
import { asFloats, createFixedPointMean, splitIntoWords, WORDS_PER_VALUE } from './fixed-point.ts'
import { findNeighborhood, gossip } from './gossip.ts'
import { Guard, type RefusalReason, type UsualNorms } from './guard.ts'
import {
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

export class Exchange extends Rounds implements Communicator {
  /** Refuses received vectors that are not finite, or whose norm is far larger than usual. */
  private readonly guard: Guard
  private readonly secureAggregation: SecureAggregation | null

  constructor(protected override readonly options: ExchangeOptions) {
    super(options)
    this.secureAggregation = options.secureAggregation ? new SecureAggregation() : null
    const reportRefusal = (sender: number, reason: RefusalReason) => {
      if (sender !== this.rank) options.onRefused?.(this.members[sender], reason)
    }
    this.guard = new Guard(
      reportRefusal,
      options.robustAggregation,
      options.usualNorms,
      (sender) => this.isDropped(sender),
      () => options.deviceLinks?.close(),
    )
  }

  /** Everything but a plain weighted sum of this round's messages needs their values in main memory. */
  get sharesDevice(): boolean {
    const {
      deviceLinks,
      float16,
      robustAggregation,
      secureAggregation,
      maxStaleness,
      aggregation,
    } = this.options
    const needsValues =
      float16 || robustAggregation || secureAggregation || maxStaleness || aggregation === 'ring'
    return deviceLinks?.isOpen === true && !needsValues
  }

  // --- gossip: v_i = sum_j W_ij v_j, where W is the mixing matrix ---

  mixVectors(parts: readonly RoundMessage[]): Promise<Message[]> {
    return this.runWithMessages('mix', this.choosePrecision(parts), (round, sent) =>
      this.gossip(round, sent),
    )
  }

  /**
   * Mixes the arrays in place, in two halves, so that the caller can compute while its frames travel. Resolves once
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
    return this.runWithMessages('mixMessages', arrays, (round, sent) =>
      this.gossip(round, sent, { form: 'message' }),
    )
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

  averageVectors(parts: readonly RoundMessage[], ranks?: readonly number[]): Promise<Message[]> {
    return this.runWithMessages('average', this.choosePrecision(parts), (round, sent) =>
      this.allReduce(round, sent, { of: ranks }),
    )
  }

  async averageMessage(
    kind: VectorKind,
    message: Message,
    options: Omit<MeanOptions, 'form'> = {},
  ): Promise<Message> {
    const compressMean = options.answer
    const answer =
      compressMean && (async (mean: Message) => this.prepareToSend(await compressMean(mean)))
    const [mean] = await this.runWithMessages(
      'averageMessage',
      [{ kind, message }],
      (round, sent) => this.allReduce(round, sent, { ...options, answer, form: 'message' }),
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
    messagesByRank: ReadonlyMap<number, readonly WireMessage[]>,
  ): Promise<Map<number, WireMessage[]>> {
    const frames = mapFrames(messagesByRank, (message) => ({ kind, message }))
    // The mixing matrix is doubly stochastic, so a worker that sends nothing receives nothing
    // either.
    const firstMessage = [...messagesByRank.values()].flat().at(0)
    const expect: Phase['expect'] = firstMessage
      ? { each: { kind, size: firstMessage.size, form: 'message' } }
      : null
    const receivedFrames = await this.trade(frames, { expect, areCompressed: true })
    return mapFrames(receivedFrames, ({ message }) => message as WireMessage)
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

  // --- messages on a device ---

  /**
   * Runs a round that sends these arrays. If their messages must be read from the device, the
   * results name the originals, so that a worker need not upload what it has sent.
   */
  private async runWithMessages(
    operation: RoundOperation,
    arrays: FrameArray[],
    work: (round: Round, sent: FrameArray[]) => Promise<Message[]>,
  ): Promise<Message[]> {
    const isInMainMemory = arrays.every(
      ({ message }) => message.kind !== 'device' && message.kind !== 'sum',
    )
    if (isInMainMemory || (this.sharesDevice && listDeviceMessages(arrays).length > 0))
      return this.runRound(operation, (round) => work(round, arrays))
    const copies = await Promise.all(arrays.map(({ message }) => readMessage(message)))
    const sent = arrays.map((array, k) => ({ ...array, message: copies[k] }))
    const results = await this.runRound(operation, (round) => work(round, sent))
    return results.map((result, k) => {
      if (result.kind !== 'sum') return result
      const terms = result.terms.map((term) =>
        term.message === copies[k] ? { ...term, message: arrays[k].message } : term,
      )
      return { ...result, terms }
    })
  }

  private prepareToSend(message: Message): Message | Promise<Message> {
    return this.sharesDevice ? message : readMessage(message)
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

  /**
   * A simulated Byzantine worker scales the vectors that it sends for training. Evaluations stay
   * honest, and so do scalars: a scaled weight would divide the factor out of a weighted mean.
   */
  private applyAttackScaling(arrays: FrameArray[]): FrameArray[] {
    const { attackScale = 1 } = this.options
    if (attackScale === 1) return arrays
    return arrays.map((array) =>
      array.kind === 'evaluation' || array.holdsScalars ? array : scaleArray(array, attackScale),
    )
  }

  private toFrameArrays(arrays: readonly RoundArray[]): FrameArray[] {
    return this.choosePrecision(
      arrays.map(({ kind, values, isApproximate }) =>
        createDenseArray(kind, values, isApproximate),
      ),
    )
  }

  private choosePrecision(arrays: readonly FrameArray[]): FrameArray[] {
    // Evaluations must be exact, and BatchNorm's statistics may exceed the range of float16.
    const needsFloat32 = ({ kind }: FrameArray) => kind === 'evaluation' || kind === 'state'
    return arrays.map((array) =>
      this.options.float16 && !needsFloat32(array) ? { ...array, float16: true } : array,
    )
  }
}

/** Called only when nothing can fail any more, so that either all arrays change or none. */
function writeResults(arrays: readonly RoundArray[], results: readonly Message[]): void {
  for (const [index, { values }] of arrays.entries())
    values.set(getDenseValues({ message: results[index] }))
}

/** Converts every item of every rank's frame. */
function mapFrames<From, To>(
  frames: ReadonlyMap<number, readonly From[]>,
  convert: (item: From) => To,
): Map<number, To[]> {
  return new Map([...frames].map(([rank, items]) => [rank, items.map(convert)]))
}
