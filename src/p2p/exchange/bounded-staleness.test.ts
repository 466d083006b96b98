// @module-tag long

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  computeExpectedMean,
  computeExpectedMix,
  createRandomPicker,
  createShuffledDeliveries,
  createSwarm,
  flush,
  RUN,
  randomVectors,
  readFirstValues,
  ringMatrix,
  toModelArrays,
} from '../memory/swarm.fixture.ts'
import { encodeFrame, hashRunId, type RoundFrame } from '../wire/frame.ts'

/** Returns `peer-0` of three. The frames of its neighbors are written by the test. */
function alone(maxStaleness: number) {
  const { net, exchanges } = createSwarm(3, { maxStaleness })
  const receive = async (from: number, round: number, ...values: number[]) => {
    const arrays: RoundFrame['arrays'] = [
      {
        kind: 'model',
        message: { kind: 'dense', size: values.length, values: Float32Array.from(values) },
      },
    ]
    const frame: RoundFrame = {
      type: 'round',
      run: hashRunId(RUN),
      roster: 1,
      round,
      phase: 0,
      operation: 'mix',
      arrays,
    }
    net.transport(`peer-${from}`).send('peer-0', encodeFrame(frame))
    await flush()
  }
  const mix = async (value: number) => {
    const arrays = toModelArrays(value)
    await exchanges[0].mix(arrays)
    // The weights are not exactly a third, and the mean only has to tell which vectors were used.
    return Number(readFirstValues([arrays])[0][0].toFixed(4))
  }
  return { exchange: exchanges[0], receive, mix }
}

describe('asynchronous gossip', () => {
  it('goes on with the newest vector of each neighbor, for as many rounds as it may, and then waits', async () => {
    const { exchange, receive, mix } = alone(2)
    await receive(1, 0, 3)
    const first = mix(0)
    await flush()
    expect(exchange.waitingFor(), 'there must be one at all').toEqual(['peer-2'])
    await receive(2, 0, 6)
    expect(await first).toBe(3)
    await receive(1, 1, 9)
    expect(await mix(0)).toBe(5)
    await receive(1, 3, 12)
    await receive(1, 2, 100)
    expect(await mix(0), 'the newest, though it is ahead').toBe(6)
    const late = mix(0)
    await flush()
    expect(exchange.waitingFor()).toEqual(['peer-2'])
    await receive(2, 0, 60)
    await receive(2, 1, 30)
    expect(await late).toBe(14)
    expect(exchange.dropped).toEqual({ duplicate: 2 })
  })

  it('takes no vector of the wrong length, also where a right one has been there', async () => {
    const { exchange, receive, mix } = alone(4)
    await receive(1, 0, 3)
    const first = mix(0)
    await receive(1, 1, 1, 2)
    await receive(2, 0, 6)
    expect(await first).toBe(3)
    const second = mix(0)
    await flush()
    expect(exchange.waitingFor()).toEqual(['peer-1'])
    expect(exchange.dropped).toEqual({ mismatch: 1 })
    await receive(1, 2, 9)
    expect(await second).toBe(5)
  })

  it('keeps one vector of each neighbor, however far ahead that is', async () => {
    const { exchange, receive, mix } = alone(16)
    for (let round = 0; round < 200; round++) await receive(1, round, round)
    await receive(2, 0, 1)
    expect(await mix(0)).toBeCloseTo(200 / 3)
    expect(exchange.dropped).toEqual({})
  })

  it('ends in every order of delivery, with averages of all at the same place, and with vectors of its own view only', async () => {
    const start = randomVectors(5, 3)
    await fc.assert(
      fc.property(
        fc.integer({ min: 0, max: 2 ** 31 }),
        fc.integer({ min: 1, max: 4 }),
        async (seed, maxStaleness) => {
          const { schedule, until } = createShuffledDeliveries(createRandomPicker(seed))
          const { exchanges, without } = createSwarm(5, { maxStaleness, network: { schedule } })
          const arrays = start.map((vector) => toModelArrays(...vector))
          const train = async (workers: number[]) => {
            await Promise.all(
              workers.map(async (i) => {
                for (let round = 0; round < 8; round++) await exchanges[i].mix(arrays[i])
              }),
            )
          }
          await until(train([0, 1, 2, 3, 4]))
          const before = readFirstValues(arrays)
          await until(Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i]))))
          expect(readFirstValues(arrays)).toEqual(before.map(() => computeExpectedMean(before)))

          const left = [0, 1, 3, 4]
          for (const i of left) exchanges[i].changeRoster(without(2, 2))
          await until(Promise.all(left.map((i) => exchanges[i].settle(8))))
          left.forEach((i) => arrays[i][0].values.set(start[i]))
          await until(Promise.all(left.map((i) => exchanges[i].mix(arrays[i]))))
          // The new roster has no older vectors yet, so the first round is exact.
          const exact = computeExpectedMix(
            ringMatrix(4),
            left.map((i) => start[i]),
          )
          expect(readFirstValues(left.map((i) => arrays[i]))).toEqual(exact)
        },
      ),
      { numRuns: 100 },
    )
  })
})
