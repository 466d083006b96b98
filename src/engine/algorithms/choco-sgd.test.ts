import { expect, it } from 'vitest'
import { createPlainVectorSpace } from '../backends/plain/device.ts'
import { Memory } from '../base/memory.ts'
import { decodeMessage, type Message } from '../base/message.ts'
import { exactTopK } from '../compression/top-k.ts'
import { chocoSgd } from './choco-sgd.ts'
import type { RosterChangeContext } from './types.ts'

/** Exchanges the values of two workers, both of which have to call. */
function swapping() {
  let first: { value: unknown; take(value: unknown): void } | null = null
  return <T>(value: T): Promise<T> =>
    new Promise((resolve) => {
      if (first) {
        first.take(value)
        resolve(first.value as T)
        first = null
      } else first = { value, take: resolve as (value: unknown) => void }
    })
}

it.each([false, true])(
  'keeps equal models equal after workers join or leave (time-varying graph: %s)',
  async (isGraphChanging) => {
    const space = createPlainVectorSpace(2)
    const swap = swapping()
    const mean = (a: Float32Array, b: Float32Array) => a.map((value, k) => (value + b[k]) / 2)
    const contextOf = (rank: number): RosterChangeContext => ({
      rank,
      size: 2,
      step: 0,
      learningRate: 0,
      gradient: async () => space.zeros(),
      mix: async () => {},
      beginMix: async () => async () => {},
      average: async () => {},
      async makeEqualOnAllWorkers(vectors) {
        for (const vector of Object.values(vectors)) {
          const own = await vector.read()
          vector.write(mean(own, await swap(own)))
        }
      },
      averageMessage: async (message) => message,
      mixMessages: async ([message]): Promise<Message[]> => [
        {
          kind: 'dense',
          size: 2,
          values: mean(decodeMessage(message), decodeMessage(await swap(message))),
        },
      ],
      neighbors: () => [1 - rank],
      weights: () => new Map([[1 - rank, 0.5]]),
      trade: async () => new Map(),
      tradeMessages: async (messages) =>
        new Map([[1 - rank, [...(await swap(messages.get(1 - rank) ?? []))]]]),
    })
    // Each worker has its larger entry in the other place, and top-1 sends this one first.
    const workers = [
      [5, 5.001],
      [5.001, 5],
    ].map((values, rank) => {
      const memory = new Memory(space)
      const model = memory.vector('model')
      model.write(Float32Array.from(values))
      const compressor = exactTopK(1)
      const parts = { model, memory, compressor, resetCompressor: compressor, isGraphChanging }
      return { algorithm: chocoSgd.create({ gamma: 1 }, parts), context: contextOf(rank) }
    })
    await Promise.all(workers.map(({ algorithm, context }) => algorithm.onRosterChange(context)))
    for (let step = 0; step < 3; step++) {
      await Promise.all(workers.map(({ algorithm, context }) => algorithm.step(context)))
      for (const { algorithm } of workers)
        for (const value of await algorithm.model.read()) expect(value).toBeCloseTo(5.0005, 2)
    }
  },
)
