// @module-tag long

import * as fc from 'fast-check'
import { describe, expect, test, vi } from 'vitest'
import { isTimeVarying, mixingMatrix, topologyNames } from '../../engine/index.ts'
import {
  computeExpectedMean,
  computeExpectedMix,
  createRandomPicker,
  createShuffledDeliveries,
  createSwarm,
  directedRingMatrix,
  InterruptedRound,
  randomVectors,
  readFirstValues,
  ringMatrix,
  toModelArrays,
} from '../memory/swarm.fixture.ts'
import { createUniformRandom, randomMessage, toComparableBits } from '../wire/messages.fixture.ts'
import type { Exchange } from './exchange.ts'

// There are thousands of cases, and the machine may be busy.
vi.setConfig({ testTimeout: 60_000 })

describe('any order of delivery', () => {
  test('gives bitwise equal results: 300 interleavings', async () => {
    const rounds = ['mix', 'mix', 'average', 'mix', 'average', 'mix'] as const
    const matrix = (size: number, round: number) =>
      round % 2 === 0 ? ringMatrix(size) : directedRingMatrix(size)
    const start = randomVectors(4, 3)
    const expected = rounds.reduce<number[][]>(
      (vectors, operation, round) =>
        operation === 'mix'
          ? computeExpectedMix(matrix(4, round), vectors)
          : vectors.map(() => computeExpectedMean(vectors)),
      start,
    )
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
        const { schedule, until } = createShuffledDeliveries(createRandomPicker(seed))
        const { exchanges } = createSwarm(4, { mixing: matrix, network: { schedule } })
        const arrays = start.map((vector) => toModelArrays(...vector))
        const worker = async (exchange: Exchange, i: number) => {
          for (const operation of rounds) await exchange[operation](arrays[i])
        }
        await until(Promise.all(exchanges.map(worker)))
        expect(readFirstValues(arrays)).toEqual(expected)
        expect(exchanges.map(({ dropped }) => dropped)).toEqual([{}, {}, {}, {}])
      }),
      { numRuns: 300 },
    )
  })

  test.each(topologyNames.filter(isTimeVarying))(
    'loses no early frame on %s, where some are rounds ahead of those they do not need',
    async (topology) => {
      const matrix = (size: number, round: number) =>
        mixingMatrix(topology, size, { seed: 1, round })
      const start = randomVectors(7, 3)
      const expected = Array.from({ length: 20 }, (_, round) => matrix(7, round)).reduce(
        (vectors, W) => computeExpectedMix(W, vectors),
        start,
      )
      await fc.assert(
        fc.property(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
          const { schedule, until } = createShuffledDeliveries(createRandomPicker(seed))
          const { exchanges } = createSwarm(7, { mixing: matrix, network: { schedule } })
          const arrays = start.map((vector) => toModelArrays(...vector))
          const worker = async (exchange: Exchange, i: number) => {
            for (let round = 0; round < 20; round++) await exchange.mix(arrays[i])
          }
          await until(Promise.all(exchanges.map(worker)))
          expect(readFirstValues(arrays)).toEqual(expected)
          expect(exchanges.map(({ dropped }) => dropped)).toEqual(exchanges.map(() => ({})))
        }),
        { numRuns: 100 },
      )
    },
  )

  test.each(['server', 'ring'] as const)(
    'gives bitwise equal results by %s, of arrays and of messages',
    async (aggregation) => {
      const start = randomVectors(4, 5)
      const messages = start.map((_, i) => randomMessage('sparse', 20, 0.3, createUniformRandom(i)))
      const run = async (seed: number) => {
        const { schedule, until } = createShuffledDeliveries(createRandomPicker(seed))
        const { exchanges } = createSwarm(4, { aggregation, network: { schedule } })
        const arrays = start.map((vector) => toModelArrays(...vector))
        const worker = async (exchange: Exchange, i: number) => {
          await exchange.average(arrays[i])
          const first = await exchange.averageMessage('gradient', messages[i])
          await exchange.mix(arrays[i])
          const second = await exchange.averageMessage('gradient', first)
          await exchange.average(arrays[i])
          return [first, second].map(toComparableBits)
        }
        const means = await until(Promise.all(exchanges.map(worker)))
        expect(exchanges.map(({ dropped }) => dropped)).toEqual([{}, {}, {}, {}])
        return { arrays: readFirstValues(arrays), means }
      }
      const expected = await run(0)
      await fc.assert(
        fc.property(fc.integer({ min: 1, max: 2 ** 31 }), async (seed) => {
          expect(await run(seed)).toEqual(expected)
        }),
        { numRuns: 100 },
      )
    },
  )

  test.each([
    ['all-gather', 150],
    ['server', 100],
    ['ring', 100],
  ] as const)(
    '%s: a member lost at any moment, learned of by each at its own time: everyone settles once on the same step and finishes',
    async (aggregation, numRuns) => {
      await fc.assert(
        fc.property(
          fc.integer({ min: 0, max: 2 ** 31 }),
          fc.nat(3),
          fc.nat(5),
          async (seed, lost, lastStep) => {
            const pick = createRandomPicker(seed)
            const { schedule, until } = createShuffledDeliveries(pick)
            const { exchanges, net, without } = createSwarm(4, {
              aggregation,
              network: { schedule },
            })
            const steps = lastStep + 6
            const settledOn: number[][] = [[], [], [], []]
            const worker = async (exchange: Exchange, i: number) => {
              const arrays = toModelArrays(i)
              for (let step = 0; step < (i === lost ? lastStep : steps);) {
                try {
                  await (step % 3 === 2 ? exchange.average(arrays) : exchange.mix(arrays))
                  step++
                } catch (error) {
                  if (!(error instanceof InterruptedRound)) throw error
                  step = await exchange.settle(step)
                  settledOn[i].push(step)
                }
              }
              if (i === lost) net.disconnect(`peer-${i}`)
            }
            const uninformed = exchanges.filter((_, i) => i !== lost)
            let isLost = false
            const workers = exchanges.map(worker)
            workers[lost].then(() => (isLost = true))
            await until(Promise.all(workers), () => {
              if (isLost && uninformed.length > 0 && pick(3) === 0)
                uninformed.splice(pick(uninformed.length), 1)[0].changeRoster(without(2, lost))
            })
            const survivors = settledOn.filter((_, i) => i !== lost)
            expect(
              survivors.every((settled) => settled.length === 1 && settled[0] === survivors[0][0]),
            ).toBe(true)
            expect(settledOn[lost]).toEqual([])
          },
        ),
        { numRuns },
      )
    },
  )
})
