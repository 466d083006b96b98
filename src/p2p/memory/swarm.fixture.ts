/* Several workers that exchange over a network in memory, for tests of the exchange. */

import { decodeMessage } from '../../engine/base/message.ts'
import type { RoundArray } from '../../engine/index.ts'
import { Exchange as PlainExchange } from '../exchange/exchange.ts'
import type { ExchangeOptions } from '../exchange/exchange-options.ts'
import { roundWeights } from '../exchange/gossip.ts'
import { createDenseArray } from '../exchange/round.ts'
import type { PeerId, Roster } from '../wire/types.ts'
import { createMemoryNetwork, type MemoryNetworkOptions } from './memory-network.ts'

export interface SwarmOptions
  extends Partial<
    Pick<
      ExchangeOptions,
      | 'mixing'
      | 'aggregation'
      | 'float16'
      | 'maxStaleness'
      | 'robustAggregation'
      | 'secureAggregation'
    >
  > {
  network?: MemoryNetworkOptions
  /** Returns the options that only this worker has. */
  ofRank?(rank: number): Partial<ExchangeOptions>
}

/** Stands for the engine's error of the same kind. */
export class InterruptedRound extends Error {
  readonly kind = 'roster-changed'
  constructor(readonly roster: number) {
    super(`view ${roster}`)
  }
}

/** An exchange that can also mix arrays in place. */
export class Exchange extends PlainExchange {
  async mix(arrays: RoundArray[]): Promise<void> {
    const results = await this.mixVectors(
      arrays.map(({ kind, values }) => createDenseArray(kind, values)),
    )
    const mixed = results.map(decodeMessage)
    for (const [k, { values }] of arrays.entries()) values.set(mixed[k])
  }
}

export const RUN = 'run-1'

/** Returns the ids of the ranks 0, 1, 2, ... */
export function listMemberIds(size: number): PeerId[] {
  return Array.from({ length: size }, (_, i) => `peer-${i}`)
}

/**
 * Gives each worker and its two neighbors a weight of one third. With fewer than three workers, all
 * weights are equal.
 */
export function ringMatrix(size: number): number[][] {
  if (size <= 3) return Array.from({ length: size }, () => new Array(size).fill(1 / size))
  return Array.from({ length: size }, (_, i) =>
    Array.from({ length: size }, (_, j) =>
      [0, 1, size - 1].includes((j - i + size) % size) ? 1 / 3 : 0,
    ),
  )
}

/**
 * Each worker receives only from its predecessor, so nobody needs an answer from those to which it
 * sends.
 */
export function directedRingMatrix(size: number): number[][] {
  return Array.from({ length: size }, (_, i) =>
    Array.from({ length: size }, (_, j) => (j === i ? 0.5 : j === (i + size - 1) % size ? 0.5 : 0)),
  )
}

/**
 * Links the members of a roster and a stranger in memory. `without` returns the roster after a
 * loss.
 */
export function createSwarm(
  size: number,
  { network, mixing = ringMatrix, ofRank, ...options }: SwarmOptions = {},
) {
  const peers = listMemberIds(size)
  const net = createMemoryNetwork([...peers, 'stranger'], network)
  const roster: Roster = { number: 1, members: peers }
  const rosterChanged = (number: number) => new InterruptedRound(number)
  const exchanges = peers.map(
    (self, rank) =>
      new Exchange({
        run: RUN,
        self,
        roster,
        transport: net.transport(self),
        mixing,
        createRosterChangedError: rosterChanged,
        ...options,
        ...ofRank?.(rank),
      }),
  )
  const without = (number: number, ...lost: number[]): Roster => ({
    number,
    members: peers.filter((_, i) => !lost.includes(i)),
  })
  return { net, roster, exchanges, without }
}

/** Lets everything under way happen. */
export function flush(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}

/**
 * Delivers messages in an order chosen by `pick`, a few microtasks apart, until every worker is
 * done. Throws if nothing happens any more.
 */
export function createShuffledDeliveries(pick: (count: number) => number) {
  const deliveries: (() => void)[] = []
  const schedule = (deliver: () => void) => deliveries.push(deliver)
  const until = async <T>(work: Promise<T>, beforeEach: () => void = () => {}): Promise<T> => {
    let done = false
    work.then(
      () => (done = true),
      () => (done = true),
    )
    for (let idle = 0; !done;) {
      beforeEach()
      const deliver = deliveries.splice(pick(deliveries.length), 1).at(0)
      deliver?.()
      for (let ticks = pick(4); ticks > 0; ticks--) await Promise.resolve()
      if (deliver) idle = 0
      else if (++idle > 200) throw new Error('standstill')
      else await flush()
    }
    return work
  }
  return { schedule, until }
}

/**
 * Returns a small random number generator for one case, so that thousands of choices shrink as one
 * number.
 */
export function createRandomPicker(seed: number): (count: number) => number {
  let state = seed | 1
  return (count) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * count)
  }
}

/** A second implementation of the same arithmetic: float32 after every addition, in rank order. */
export function computeExpectedMix(matrix: number[][], vectors: number[][]): number[][] {
  return matrix.map((row, rank) =>
    vectors[0].map((_, k) =>
      roundWeights(row, rank).reduce(
        (sum, weight, j) =>
          weight === 0 ? sum : Math.fround(sum + Math.fround(weight * Math.fround(vectors[j][k]))),
        0,
      ),
    ),
  )
}

export function computeExpectedMean(vectors: number[][]): number[] {
  return vectors[0].map((_, k) =>
    Math.fround(
      vectors.reduce((sum, vector) => Math.fround(sum + Math.fround(vector[k])), 0) /
        vectors.length,
    ),
  )
}

export const randomVectors = (size: number, length = 50) =>
  Array.from({ length: size }, (_, i) =>
    Array.from({ length }, (_, k) => Math.sin(1 + i * 97 + k * 3) * 10),
  )

export const toModelArrays = (...values: number[]): RoundArray[] => [
  { kind: 'model', values: Float32Array.from(values) },
]
export const readFirstValues = (arrays: RoundArray[][]) => arrays.map(([{ values }]) => [...values])
