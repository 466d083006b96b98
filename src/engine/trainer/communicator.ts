/*
 * How a worker talks to the others while it trains. The trainer knows only this interface, so it
 * trains in the same way over a network and in memory.
 *
 * A *round* is one exchange between the workers. The *roster* lists the workers that train now, and
 * a worker's *rank* is its position there. After the roster has changed, the workers *settle*: they
 * agree on the step from which to continue. W is the mixing matrix of the gossip graph, and a
 * *frame* is a message on the wire.
 */

import type { CountedSum, ExchangedVectors } from '../algorithms/types.ts'
import type { AveragingOptions, Message, VectorKind, WireMessage } from '../base/message.ts'
import type { Vector } from '../base/vector.ts'
import type { PayloadByKind } from './events.ts'

/** An array in main memory that is exchanged in a round. Its bytes are counted under `kind`. */
export interface RoundArray {
  kind: VectorKind
  values: Float32Array
  /** Sends an array of the kind `evaluation` as float16. By default, that kind is sent exactly. */
  isApproximate?: boolean
}

/** A message with the kind of its vector, under which its bytes are counted. */
export interface RoundMessage {
  kind: VectorKind
  message: Message
  /** Whether it holds no vector, but numbers such as a worker's weight in a mean. */
  holdsScalars?: boolean
}

/**
 * Fixed-point numbers that take part in a sum. Each stands for a value v as round(2^32 v), and
 * their sums are below 2^53.
 */
export interface FixedPointArray {
  kind: VectorKind
  integers: Float64Array
}

/** Bytes that this worker has sent so far. */
export interface SentBytes {
  /** vector values of training rounds */
  payload: number
  /** headers, checksums and chunk headers around payload */
  framing: number
  /** messages about the room, metrics, and everything exchanged only to evaluate */
  control: number
}

/** The time that rounds have taken, without computing. */
export interface RoundTimes {
  /** writing frames, and reading those of the others */
  writeMs: number
  decodeMs: number
  /** handing frames over */
  sendMs: number
  /** waiting for the others' frames */
  waitMs: number
  /**
   * the worker whose frame ended the last wait, by its rank at the start of the run; null before
   * any wait
   */
  waitedFor: number | null
  /** `waitMs`, split by the worker whose frame ended each wait */
  waitedForMs: ReadonlyMap<number, number>
}

/**
 * What a trainer needs from the network. Arrays are replaced in place, but only if the whole round
 * succeeds. All arrays of a call travel in one round. Every worker in the roster must call the same
 * methods in the same order.
 *
 *     const model: RoundArray = { kind: 'model', values: Float32Array.of(1, 2) }
 *     await communicator.average([model])  // model.values is the mean over all workers
 */
export interface Communicator {
  readonly rank: number
  readonly size: number
  /** false from a change of roster until this worker has settled in it */
  readonly settled: boolean
  /** Whether all workers compute on one device, so that messages can stay there. */
  readonly sharesDevice: boolean
  /**
   * Returns sum_j W_ij v_j for each dense message, summed in rank order. Rejects with RosterChanged
   * if the roster changes meanwhile, and so do all other rounds.
   */
  mixVectors(parts: readonly RoundMessage[]): Promise<Message[]>
  /**
   * Mixes arrays in two halves: sends, then resolves with a function that waits for the others and
   * mixes. No other method may be called in between.
   */
  beginMix(arrays: RoundArray[]): Promise<() => Promise<void>>
  /**
   * Replaces v_i by the mean over all workers, or over those with the given ranks (the same list on
   * all workers), summed in rank order.
   * With `isPublic`, all workers know these arrays anyway, so secure aggregation allows fewer than
   * three ranks.
   */
  average(
    arrays: RoundArray[],
    ranks?: readonly number[],
    options?: { isPublic?: boolean },
  ): Promise<void>
  /** Like `average`, but returns the means of dense messages. */
  averageVectors(parts: readonly RoundMessage[], ranks?: readonly number[]): Promise<Message[]>
  /**
   * Adds up the arrays of all workers, and returns the sums as floats. The result does not depend
   * on the order of the workers.
   */
  sumFixedPoint(parts: readonly FixedPointArray[]): Promise<Float32Array[]>
  /**
   * Returns the mean of the messages of all workers, or of the ranks in `options.of`. It is summed
   * in rank order, so it is bitwise equal on every worker. Sparse messages give a sparse one at the
   * union of their positions. Blocks, which all have the same start and length, give a block. All
   * others give a sum.
   */
  averageMessage(
    kind: VectorKind,
    message: Message,
    options?: AveragingOptions & { of?: readonly number[] },
  ): Promise<Message>
  /**
   * Returns sum_j W_ij m_j for each message, summed in rank order. The result is sparse if all are
   * sparse, a block if all are the same block, and otherwise a sum. All of them travel in one
   * round.
   */
  mixMessages(
    kinds: VectorKind | readonly VectorKind[],
    messages: readonly Message[],
  ): Promise<Message[]>
  /**
   * Sends each neighbor (W_ji != 0) the arrays meant for it, and resolves with what each
   * in-neighbor (W_ij != 0) sent, by rank.
   */
  tradeWithNeighbors(arrays: ReadonlyMap<number, RoundArray[]>): Promise<Map<number, RoundArray[]>>
  /**
   * Like tradeWithNeighbors, but for messages. Each neighbor can get a different number of them.
   */
  tradeMessages(
    kind: VectorKind,
    messages: ReadonlyMap<number, readonly WireMessage[]>,
  ): Promise<Map<number, WireMessage[]>>
  /** Releases the messages that other workers have handed over on the device. */
  endStep(): void
  /** Ranks that this worker sends to in the next round, ascending, without its own. */
  neighbors(): number[]
  /** The weights W_ij of the next round, for every rank j != i where they are not 0. */
  weights(): ReadonlyMap<number, number>
  /**
   * To be called after RosterChanged: agrees with all workers in the new roster on the largest of
   * their step counts.
   */
  settle(step: number): Promise<number>
  sentBytes(): SentBytes
  /** Times of all rounds so far. */
  roundTimes(): RoundTimes
  /** The payload part of sentBytes, by the kind of vector. */
  sentBytesByKind(): PayloadByKind
}

/** The roster changed during a round, whose arrays are untouched. Call settle, then continue. */
export class RosterChanged extends Error {
  readonly kind = 'roster-changed'
  constructor(readonly roster: number) {
    super(`the roster changed (number ${roster}) during a round`)
  }
}

/**
 * Copies vectors to main memory, exchanges them in two halves as in Communicator.beginMix, and writes
 * the results back. If the round is rejected, the vectors keep their values.
 */
export async function beginExchange(
  vectors: ExchangedVectors,
  beginRound: (arrays: RoundArray[]) => Promise<() => Promise<void>>,
): Promise<() => Promise<void>> {
  const entries = Object.entries(vectors) as [VectorKind, Vector][]
  const arrays = await Promise.all(
    entries.map(async ([kind, vector]) => ({ kind, values: await vector.read() })),
  )
  const finishRound = await beginRound(arrays)
  return async () => {
    await finishRound()
    entries.forEach(([, vector], i) => {
      vector.write(arrays[i].values)
    })
  }
}

/**
 * Sends sums of models to the neighbors. The number of models in each sum travels beside it, as an
 * array with one value.
 */
export async function tradeModelSums(
  communicator: Communicator,
  messages: ReadonlyMap<number, CountedSum>,
): Promise<Map<number, CountedSum>> {
  const arrays = [...messages].map(([rank, { sum, count }]): [number, RoundArray[]] => [
    rank,
    [
      { kind: 'model', values: sum },
      { kind: 'evaluation', values: Float32Array.of(count) },
    ],
  ])
  const received = await communicator.tradeWithNeighbors(new Map(arrays))
  return new Map(
    [...received].map(([rank, [sum, count]]) => [
      rank,
      { sum: sum.values, count: count.values[0] },
    ]),
  )
}
