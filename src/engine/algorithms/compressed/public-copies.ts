/*
 * In compressed gossip, workers send only the changes of their models, so each must remember what
 * the others already know of it. That version of a model is its public copy, h. W is the mixing
 * matrix, and gamma the consensus step size.
 */

import type { Memory } from '../../base/memory.ts'
import {
  countScalars,
  type Message,
  readMessage,
  type VectorKind,
  type WireMessage,
} from '../../base/message.ts'
import type { Vector } from '../../base/vector.ts'
import type { StepContext } from '../types.ts'

/**
 * What one worker keeps of the public copies h_j, which stand for the models in gossip. Only their
 * compressed increments are sent:
 *
 *     h_i = h_i + increment
 *     x_i = x_i + gamma sum_j W_ij (h_j - h_i)
 */
export interface PublicCopies {
  /** This worker's public copy, h_i. */
  readonly ownCopy: Vector
  gossip(
    x: Vector,
    gamma: number,
    increment: Message,
    context: StepContext,
    kind?: VectorKind,
  ): Promise<void>
  /** Writes sum_j W_ij (h_j - h_i), the direction in which the copies pull the model. */
  writePull?(into: Vector): void
  /**
   * Sets the public copies of all workers to this vector, which must be the same on every worker.
   */
  restart(common: Vector): void
}

/**
 * Public copies whose gossip can be done in two halves, for an algorithm that sends several vectors
 * in one round.
 */
export interface MixedCopies extends PublicCopies {
  /**
   * Adds this worker's increment, and its neighbors' increments as mixed by W, after they were
   * exchanged.
   */
  addIncrements(increment: Message, mixedIncrements: Message): void
  /** x_i = x_i + gamma sum_j W_ij (h_j - h_i) */
  pull(x: Vector, gamma: number): void
}

/**
 * Creates public copies for a fixed W. mix(h) then grows by mix(increments), so one vector is
 * enough for any number of neighbors.
 * @param nameSuffix is added to the names in memory when an algorithm has several kinds of copies
 * @param start the initial value of all copies, the same on every worker; default zero
 */
export function createMixedCopies(memory: Memory, nameSuffix = '', start?: Vector): MixedCopies {
  const ownCopy = memory.vector(`own copy${nameSuffix}`, start)
  const mixedCopies = memory.vector(`mixed copies${nameSuffix}`, start)
  return {
    ownCopy,
    addIncrements(increment, mixedIncrements) {
      mixedCopies.addMessage(1, mixedIncrements)
      ownCopy.addMessage(1, increment)
    },
    writePull: (into) => into.set(mixedCopies).add(-1, ownCopy),
    pull(x, gamma) {
      x.add(gamma, mixedCopies).add(-gamma, ownCopy)
    },
    async gossip(x, gamma, increment, context) {
      const [mixedIncrements] = await context.mixMessages([increment])
      this.addIncrements(increment, mixedIncrements)
      this.pull(x, gamma)
    },
    restart(common) {
      ownCopy.set(common)
      mixedCopies.set(common)
    },
  }
}

/**
 * Public copies for a changing W, where a sum mixed with an old W is useless. There is one copy for
 * each worker that was ever a neighbor. When two workers meet again, each sends the increments that
 * the other has missed, or all of h if that is shorter. A copy equals its original, bitwise unless
 * only one of them was decoded on a GPU.
 */
export function createSeparateCopies(
  memory: Memory,
  nameSuffix = '',
  start?: Vector,
): PublicCopies {
  const ownCopy = memory.vector(`own copy${nameSuffix}`, start)
  /** the value that every copy starts from */
  const initialCopy = memory.vector(`first copy${nameSuffix}`, start)
  const copiesByRank = new Map<number, Vector>()
  const incrementLog = memory.value(`increments${nameSuffix}`, {
    /** the latest increments, as long as together they are shorter than h */
    recent: [] as WireMessage[],
    /** the number of increments that this worker has made */
    made: 0,
    /** for each rank, how many of these increments it has received */
    known: {} as Record<number, number>,
    /** ranks whose copies this worker keeps */
    heard: [] as number[],
  })
  // Checkpoints of release 0.2.0 have increments without their codes. Sending all of h gives the
  // same copies.
  if (
    incrementLog.value.recent.some(
      (message) => 'values' in message && message.bits && !message.codes,
    )
  )
    incrementLog.value.recent = []

  const recordIncrement = (increment: WireMessage) => {
    const { recent } = incrementLog.value
    incrementLog.value.made++
    recent.push(increment)
    let recentScalarCount = recent.reduce((sum, message) => sum + countScalars(message), 0)
    while (recentScalarCount >= ownCopy.size)
      recentScalarCount -= countScalars(recent.shift() as Message)
  }
  const getNeighborCopy = (rank: number): Vector => {
    const copy = copiesByRank.get(rank) ?? memory.vector(`copy ${rank}${nameSuffix}`, initialCopy)
    copiesByRank.set(rank, copy)
    if (!incrementLog.value.heard.includes(rank)) incrementLog.value.heard.push(rank)
    return copy
  }
  return {
    ownCopy,
    async gossip(x, gamma, increment, context, kind) {
      ownCopy.addMessage(1, increment)
      recordIncrement(await readMessage(increment))
      const { recent, made: incrementCount, known: receivedCounts } = incrementLog.value
      const messages = new Map<number, WireMessage[]>()
      for (const rank of context.neighbors()) {
        const missedCount = incrementCount - (receivedCounts[rank] ?? 0)
        messages.set(
          rank,
          missedCount <= recent.length
            ? recent.slice(-missedCount)
            : [{ kind: 'dense', size: ownCopy.size, values: await ownCopy.read() }],
        )
        receivedCounts[rank] = incrementCount
      }
      const weights = context.weights()
      const received = await context.tradeMessages(messages, kind)
      for (const [rank, increments] of received)
        for (const message of increments) {
          // A dense message without quantization is the neighbor's whole h, since such an increment
          // would be no shorter than h. It replaces the copy.
          if (message.kind === 'dense' && !message.bits) getNeighborCopy(rank).zero()
          getNeighborCopy(rank).addMessage(1, message)
        }
      // A neighbor from which no valid increments were received is left out, so its weight stays
      // with this worker.
      for (const [rank, weight] of weights)
        if (received.has(rank))
          x.add(gamma * weight, getNeighborCopy(rank)).add(-gamma * weight, ownCopy)
    },
    restart(common) {
      for (const rank of incrementLog.value.heard) memory.deleteVector(`copy ${rank}${nameSuffix}`)
      copiesByRank.clear()
      incrementLog.value = { recent: [], made: 0, known: {}, heard: [] }
      ownCopy.set(common)
      initialCopy.set(common)
    },
  }
}
