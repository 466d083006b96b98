/*
 * How a worker exchanges vectors with the others, whatever carries the messages. All workers call the same methods in the same order, and each call
 * is a round.
 */

import type { Communicator, DryRounds, Message, RoundArray, SentBytes, VectorKind, VectorShape, WholeArray } from '../../engine/index.ts'
import { asReceived } from '../wire/codec.ts'
import type { FrameArray } from '../wire/frame.ts'
import type { PayloadByKind } from '../wire/ledger.ts'
import type { PeerId, Roster } from '../wire/types.ts'
import { type Aggregation, averageArrays, type Mean } from './average.ts'
import { mixOf } from './combine.ts'
import { dryRound, placeholder, toServerAndBack } from './dry-round.ts'
import { ExchangeError } from './exchange-errors.ts'
import { gather } from './gather.ts'
import { Guard, type RefusalReason, type UsualNorms } from './guard.ts'
import { mixRobustly, type RobustAggregator } from './robust-aggregation.ts'
import { denseArray, type ExpectedArray, expectLike, multiplied, type Phase, type Round, toEach, valuesOf } from './round.ts'
import { Rounds, type RoundsOptions } from './rounds.ts'
import { SecureAggregation } from './secure-aggregation.ts'
import { averageInShares } from './shares.ts'
import { asFloats, meanOf, WORDS, wordsOf } from './whole-numbers.ts'

export interface ExchangeOptions extends RoundsOptions {
  /**
   * Returns the mixing matrix for a roster of this size in this round: W[i][j] is the weight of j's vector at i. The number counts all rounds since
   * the roster began, including averages and evaluations.
   */
  mixing(size: number, round: number): number[][]
  /** How averages are computed. Must be the same on all workers; default `all-gather`. */
  aggregation?: Aggregation
  /**
   * Makes `mix` and `average` send values rounded to float16. Every worker uses the rounded values, even of its own vector; in `mix` it adds back
   * what its own lost by rounding. Vectors for evaluations, the state of a model, which is short and may exceed the range of float16, and
   * the answer of a server stay float32. Must be the same on all workers; default false.
   */
  float16?: boolean
  /**
   * How `mix` and `average` protect the result from workers that send wrong numbers. Must be the same on all workers; by default they compute plain
   * sums. Not allowed with `ring`.
   */
  defence?: RobustAggregator
  /**
   * Hides what each worker contributes to an average (secure-aggregation.ts). Must be the same on all workers. Nobody can check the contributions then, so this is
   * not allowed with a defense or with `ring`.
   */
  masked?: boolean
  /** Factor for everything that this worker sends for training, with which it misbehaves on purpose; default 1. */
  sendingFactor?: number
  /**
   * Decides whether the message from rank `from` to rank `to` is lost in this round of `mix` or `trade`. The receiver then continues as if it had
   * refused the message. Averages and settling lose nothing.
   */
  isLost?(from: number, to: number): boolean
  /** Senders learn of their losses, and keep the share of a tracker that did not arrive. That preserves the trackers' sum on any graph. */
  acknowledgesTrackers?: boolean
  /** Set for an exchange that continues where another one stopped: the usual norms known to that one. */
  usualNorms?: UsualNorms
  /** Called in each round in which a worker's vectors were not mixed, with the reason (guard.ts). */
  onRefused?(from: PeerId, reason: RefusalReason): void
}

/**
 * One worker's part in all rounds of a run, over any transport.
 *
 * Rounds are numbered from 0 within a roster. A frame that arrives early, for a later round or a newer roster, is kept; one that does not belong is
 * dropped and counted. After a change of roster, every call is rejected with `rosterChanged` until the worker has settled. So each worker settles once
 * in each roster, whatever it was doing when the roster changed. A rejected round leaves the caller's arrays unchanged.
 */
export class Exchange extends Rounds implements Communicator, DryRounds {
  private readonly guard: Guard
  private readonly masks: SecureAggregation | null

  constructor(protected override readonly options: ExchangeOptions) {
    super(options)
    this.masks = options.masked ? new SecureAggregation() : null
    const tell = (rank: number, reason: RefusalReason) => {
      if (rank !== this.rank) options.onRefused?.(this.members[rank], reason)
    }
    this.guard = new Guard(tell, options.defence, options.usualNorms, (from) => options.isLost?.(from, this.rank) ?? false)
  }

  /** Returns the usual norms of what workers send. */
  usualNorms(): UsualNorms {
    return this.guard.usualNorms()
  }

  /**
   * Replaces all arrays together with v_i = sum_j W_ij v_j (combine.ts). Sends one frame with all arrays to every j with W_ji != 0, and waits for
   * those of every j with W_ij != 0.
   */
  async mix(arrays: RoundArray[]): Promise<void> {
    const mixed = await this.perform('mix', (round) => this.mixed(round, this.toSend(arrays)))
    replace(arrays, mixed)
  }

  /**
   * Starts a `mix`. Resolves once everything has been sent, with a function that waits for the neighbors' arrays and mixes. No other call is allowed
   * in between.
   */
  beginMix(arrays: RoundArray[]): Promise<() => Promise<void>> {
    return new Promise((resolve, reject) => {
      const whenSent = () =>
        new Promise<void>((goOn) => {
          resolve(async () => {
            goOn()
            replace(arrays, await mixed)
          })
        })
      const mixed = this.perform('mix', (round) => {
        const inHalves: Round = { ...round, exchange: (phase) => round.exchange({ ...phase, whenSent }) }
        return this.mixed(inHalves, this.toSend(arrays))
      })
      mixed.catch(reject)
    })
  }

  /**
   * Replaces all arrays with their mean over all ranks, or over those given (combine.ts), as described in average.ts. The bits are the same on every
   * member.
   */
  async average(arrays: RoundArray[], of?: readonly number[], areKnown = false): Promise<void> {
    const means = await this.perform('average', (round) => this.averaged(round, this.toSend(arrays), { of }, areKnown))
    replace(arrays, means)
  }

  dryMix(shapes: readonly VectorShape[]): Promise<{ rank: number; weight: number }[]> {
    return this.perform('mix', async (round) => {
      const { weights, sources, targets } = this.neighborhood()
      await dryRound(round).exchange({ send: toEach(targets, shapes.map(placeholder)), from: sources, expect: null })
      return weights.flatMap((weight, j) => (weight === 0 ? [] : { rank: this.options.isLost?.(j, round.rank) ? round.rank : j, weight }))
    })
  }

  /** Not for ring all-reduce. */
  dryAverage(shapes: readonly VectorShape[], of?: readonly number[]): Promise<void> {
    return this.perform('average', async (round) => {
      const [dry, arrays] = [dryRound(round), shapes.map(placeholder)]
      await (this.options.aggregation === 'server' ? toServerAndBack(dry, arrays, of) : gather(dry, arrays, undefined, of))
    })
  }

  /** Adds up whole numbers of all ranks (whole-numbers.ts), in shares, and returns their sums as values: v = sum / 2^32. */
  async addWhole(parts: readonly WholeArray[]): Promise<Float32Array[]> {
    const sent = parts.map(({ kind, whole }) => denseArray(kind, asFloats(wordsOf(whole))))
    return this.perform('average', (round) => averageInShares(round, sent, WORDS, meanOf(1)))
  }

  /**
   * Returns the mean of all workers' messages (combine.ts), as described in average.ts. The bits are the same on every member. Never uses float16.
   */
  async averageMessage(kind: VectorKind, message: Message, how: Omit<Mean, 'form'> = {}): Promise<Message> {
    const own: FrameArray[] = [{ kind, message }]
    const [mean] = await this.perform('averageMessage', (round) => this.averaged(round, own, { ...how, form: 'message' }))
    return mean
  }

  /** Like `mix`, but for messages. combine.ts decides the form of the results. Never uses float16. */
  async mixMessages(kinds: VectorKind | readonly VectorKind[], messages: readonly Message[]): Promise<Message[]> {
    const own = messages.map((message, k): FrameArray => ({ kind: typeof kinds === 'string' ? kinds : kinds[k], message }))
    return this.perform('mixMessages', (round) => this.mixed(round, own, 'message'))
  }

  /**
   * Sends each rank of neighbors() its arrays. Resolves with the arrays of every j with W_ij != 0 except this worker, by rank; refused ones are
   * missing. All workers must send arrays of the same kinds and lengths to all their neighbors: a frame with others is dropped, and the wait
   * continues. Rejects with ExchangeError `neighbors` if the ranks are not those of neighbors(). Never uses float16.
   */
  async tradeWithNeighbors(arrays: ReadonlyMap<number, RoundArray[]>): Promise<Map<number, RoundArray[]>> {
    const send = new Map([...arrays].map(([rank, own]) => [rank, own.map(({ kind, values }) => denseArray(kind, values))]))
    const [like] = send.values()
    const arrived = await this.trade(send, like ? expectLike(like) : null)
    return new Map([...arrived].map(([rank, got]) => [rank, got.map(toRoundArray)]))
  }

  /**
   * Like tradeWithNeighbors, but for messages of one kind and length; neighbors may receive different numbers of them. The caller must not change the
   * messages that arrive.
   */
  async tradeMessages(kind: VectorKind, messages: ReadonlyMap<number, readonly Message[]>): Promise<Map<number, Message[]>> {
    const send = new Map([...messages].map(([rank, own]) => [rank, own.map((message): FrameArray => ({ kind, message }))]))
    // W's rows and columns sum to 1, so a worker that sends to no neighbor receives from none either.
    const size = [...messages.values()].flat().at(0)?.size
    const arrived = await this.trade(send, size === undefined ? null : { each: { kind, size, form: 'message' } }, true)
    return new Map([...arrived].map(([rank, got]) => [rank, got.map(({ message }) => message)]))
  }

  neighbors(): number[] {
    return this.neighborhood().targets
  }

  weights(): ReadonlyMap<number, number> {
    const { sources, weights } = this.neighborhood()
    return new Map(sources.map((rank) => [rank, weights[rank]]))
  }

  override changeRoster(roster: Roster): void {
    const { members } = this
    super.changeRoster(roster)
    if (this.members !== members) this.guard.changeRoster()
  }

  /** Returns the bytes passed to the transport, counted as the links count them. */
  sentBytes(): SentBytes {
    return { ...this.outbox.sent }
  }

  /** Returns the payload among these bytes, by what the vectors hold. */
  sentBytesByKind(): PayloadByKind {
    return { ...this.outbox.sentByKind }
  }

  /** Rejects the current call and all later ones with ExchangeError `closed`. */
  close(): void {
    this.end(new ExchangeError('closed', 'the exchange was closed'))
  }

  private trade(send: ReadonlyMap<number, FrameArray[]>, expect: Phase['expect'], areChanges = false): Promise<Map<number, FrameArray[]>> {
    return this.perform('trade', async (round) => {
      const { sources, targets } = this.neighborhood()
      const ranks = [...send.keys()].sort((a, b) => a - b)
      if (ranks.join() !== targets.join())
        throw new ExchangeError('neighbors', `expected arrays for the ranks ${targets.join(', ')}, got them for ${ranks.join(', ')}`)
      const sent = new Map([...send].map(([rank, own]) => [rank, this.disguised(own)]))
      return this.guard.admitNeighbors(await round.exchange({ send: sent, from: sources, expect }), [...send.values()].at(0), areChanges)
    })
  }

  private mixed(round: Round, own: FrameArray[], form?: ExpectedArray['form']): Promise<Message[]> {
    return mixArrays(round, this.neighborhood(), own, this.disguised(own), this.guard, form)
  }

  /** Even a worker that misbehaves averages what it sends, not its real arrays, because the result must be the same for all. */
  private averaged(round: Round, own: FrameArray[], how: Mean, areKnown = false): Promise<Message[]> {
    const { aggregation = 'all-gather' } = this.options
    const sent = this.disguised(own)
    return this.masks
      ? this.masks.average(round, sent, aggregation, how.of, areKnown)
      : averageArrays(round, sent, aggregation, this.guard, how)
  }

  private disguised(arrays: FrameArray[]): FrameArray[] {
    const { sendingFactor = 1 } = this.options
    return sendingFactor === 1 ? arrays : arrays.map((array) => (array.kind === 'evaluation' ? array : multiplied(array, sendingFactor)))
  }

  private neighborhood(): Neighborhood {
    const { rank, size, round } = this
    const { mixing, isLost, acknowledgesTrackers } = this.options
    const matrix = mixing(size, round)
    const place = neighborhoodOf(matrix, rank, size)
    if (!acknowledgesTrackers) return place
    const kept = place.targets.reduce((sum, j) => sum + (isLost?.(rank, j) ? matrix[j][rank] : 0), 0)
    return { ...place, surplus: place.sources.reduce((sum, j) => sum - (isLost?.(j, rank) ? matrix[rank][j] : 0), kept) }
  }

  private toSend(arrays: readonly RoundArray[]): FrameArray[] {
    const { float16 = false } = this.options
    return arrays.map(({ kind, values }) => denseArray(kind, values, float16 && kind !== 'evaluation' && kind !== 'state'))
  }
}

/** Replaces all arrays at once, when nothing can fail any more. */
function replace(arrays: readonly RoundArray[], results: readonly Message[]): void {
  arrays.forEach(({ kind, values }, a) => {
    values.set(valuesOf({ kind, message: results[a] }))
  })
}

/** Copies the values, because a received array is a view of its whole frame. */
function toRoundArray(array: FrameArray): RoundArray {
  return { kind: array.kind, values: valuesOf(array).slice() }
}

/** A worker's place in the graph of one communication round. */
interface Neighborhood {
  /** The worker's row of W. */
  weights: number[]
  /** Ranks from which the worker receives, where W_ij != 0, ascending and without itself. */
  sources: number[]
  /** Ranks to which the worker sends, where W_ji != 0, ascending and without itself. */
  targets: number[]
  /** What is added to the weight of its own tracker: the weights of its lost messages, less those of the lost ones that its own replaces. */
  surplus?: number
}

/** Reads a worker's neighborhood from W. Throws ExchangeError `mixing-matrix` if W is not `size` x `size`. */
function neighborhoodOf(matrix: number[][], rank: number, size: number): Neighborhood {
  if (matrix.length !== size || matrix.some((row) => row.length !== size))
    throw new ExchangeError(
      'mixing-matrix',
      `expected a mixing matrix of ${size} x ${size}, got rows of ${matrix.map((row) => row.length)}`,
    )
  const others = matrix.map((_, j) => j).filter((j) => j !== rank)
  return {
    weights: matrix[rank],
    sources: others.filter((j) => matrix[rank][j] !== 0),
    targets: others.filter((j) => matrix[j][rank] !== 0),
  }
}

/**
 * Returns sum_j W_ij v_j for each array, added in rank order (combine.ts). This worker's own arrays are rounded as the others read them. What they
 * lost by rounding to float16 is added back: v_i <- sum_j W_ij q_j + (v_i - q_i). W's columns sum to one, so sums over all workers (the mean model,
 * trackers) are preserved, and steps smaller than those of float16 are not lost.
 *
 * If the guard refuses a neighbor's arrays, the worker uses its own in their place.
 * @param sent what the neighbors receive: the same arrays, unless the worker misbehaves on purpose
 */
async function mixArrays(
  round: Round,
  { weights, sources, targets, surplus = 0 }: Neighborhood,
  arrays: FrameArray[],
  sent: FrameArray[],
  guard: Guard,
  form?: ExpectedArray['form'],
): Promise<Message[]> {
  const arrived = await round.exchange({ send: toEach(targets, sent), from: sources, expect: expectLike(arrays, form) })
  const own = arrays.map(({ kind, message, float16 }) => ({ kind, message: asReceived(message, float16) }))
  const admitted = guard.admitNeighbors(arrived, own, form === 'message')
  // A worker without a weight of its own still keeps its surplus.
  const ranks = weights.map((_, j) => j).filter((j) => weights[j] !== 0 || (j === round.rank && surplus !== 0))
  return arrays.map((array, a) => {
    const mixed = guard.defence
      ? defended(own[a], admitted, a, weights, guard.defence)
      : mixOf(
          ranks.map((j) => (admitted.get(j) ?? own)[a].message),
          array.message.size,
          ranks.map((j) => weights[j] + (j === round.rank && array.kind === 'tracker' ? surplus : 0)),
        )
    if (array.float16) addRest({ kind: array.kind, message: mixed }, array, own[a])
    return mixed
  })
}

function defended(
  own: FrameArray,
  admitted: ReadonlyMap<number, readonly FrameArray[]>,
  array: number,
  weights: readonly number[],
  defence: RobustAggregator,
): Message {
  const others = [...admitted.values()].map((arrays) => valuesOf(arrays[array]))
  const itsWeights = [...admitted.keys()].map((rank) => weights[rank])
  return denseArray(own.kind, mixRobustly(valuesOf(own), others, itsWeights, defence)).message
}

/** Computes mixed += exact - rounded. */
function addRest(mixed: FrameArray, exact: FrameArray, rounded: FrameArray): void {
  const [sums, from, to] = [mixed, exact, rounded].map(valuesOf)
  for (let k = 0; k < sums.length; k++) sums[k] += from[k] - to[k]
}
