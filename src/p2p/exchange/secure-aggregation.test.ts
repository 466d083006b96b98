import { describe, expect, test } from 'vitest'
import type { Message, RoundArray } from '../../engine/index.ts'
import { createMemoryNetwork } from '../memory/memory-network.ts'
import { createSwarm, listMemberIds, readFirstValues } from '../memory/swarm.fixture.ts'
import { decodeFrame } from '../wire/frame.ts'
import type { Transport } from '../wire/types.ts'
import { getDenseValues } from './round.ts'

const arraysOf = (size: number) =>
  Array.from({ length: size }, (_, i): RoundArray[] => [
    {
      kind: 'model',
      values: Float32Array.from({ length: 53 }, (_, k) => Math.sin(1 + i * 97 + k * 3) * 10),
    },
    { kind: 'evaluation', values: Float32Array.of(i, 3e6 + i, -1e-6) },
  ])

/** Returns a swarm and what each worker has sent of its model, as 32-bit words, by round. */
function tapped(size: number) {
  const network = createMemoryNetwork(listMemberIds(size))
  const sent: { from: number; words: Uint32Array }[] = []
  const tap = (from: number, transport: Transport): Transport => ({
    send: (to, message) => {
      const decoded = decodeFrame(message.slice(0))
      const arrays = decoded.ok && decoded.frame.type === 'round' ? decoded.frame.arrays : []
      for (const array of arrays.filter(({ kind }) => kind === 'model')) {
        const floats = getDenseValues(array)
        sent.push({ from, words: new Uint32Array(floats.buffer, floats.byteOffset, floats.length) })
      }
      transport.send(to, message)
    },
    onMessage: (handler) => transport.onMessage(handler),
  })
  const world = createSwarm(size, {
    secureAggregation: true,
    aggregation: 'server',
    ofRank: (rank) => ({ transport: tap(rank, network.transport(listMemberIds(size)[rank])) }),
  })
  return { ...world, sent }
}

describe('averages that hide what each worker sends', () => {
  test('a sum of one worker is refused', async () => {
    await expect(
      createSwarm(1, { secureAggregation: true }).exchanges[0].average(arraysOf(1)[0]),
    ).rejects.toThrow('only 1 is left')
  })

  test.each([3, 8, 9])(
    '%i workers all get the mean, to the last bit the same with and without a server',
    async (size) => {
      const [shared, served] = [arraysOf(size), arraysOf(size)]
      for (const [arrays, aggregation] of [
        [shared, 'all-gather'] as const,
        [served, 'server'] as const,
      ]) {
        const { exchanges } = createSwarm(size, { secureAggregation: true, aggregation })
        await Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i])))
      }
      for (const own of [...shared, ...served]) expect(own).toEqual(shared[0])
      const arrays = arraysOf(size)
      shared[0].forEach(({ values }, a) => {
        values.forEach((value, k) => {
          const mean = arrays.reduce((sum, own) => sum + own[a].values[k], 0) / size
          expect(Math.abs(value - mean)).toBeLessThanOrEqual(2 ** -33 + Math.abs(mean) * 2 ** -24)
        })
      })
    },
  )

  test('what a worker sends is noise, and another noise when it sends the same again', async () => {
    const { exchanges, sent, without } = tapped(4)
    const zeros = () => [{ kind: 'model' as const, values: new Float32Array(5_000) }]
    const average = (of: typeof exchanges) =>
      Promise.all(of.map((exchange) => exchange.average(zeros())))
    await average(exchanges)
    await average(exchanges)
    const left = exchanges.slice(0, 3)
    for (const exchange of left) exchange.changeRoster(without(2, 3))
    await Promise.all(left.map((exchange) => exchange.settle(0)))
    await average(left)

    const noise = sent.filter(({ from }) => from === 1).map(({ words }) => words)
    expect(noise).toHaveLength(3)
    // The difference of two rounds must be noise too.
    const [a, b, c] = noise
    for (const words of [
      ...noise,
      a.map((word, k) => word ^ b[k]),
      a.map((word, k) => word ^ c[k]),
    ]) {
      const bits = words.reduce((sum, word) => sum + word.toString(2).replaceAll('0', '').length, 0)
      expect(Math.abs(bits / (32 * words.length) - 0.5)).toBeLessThan(0.01)
    }
  })

  test('a subset counts alone, and blocks stay blocks', async () => {
    const { exchanges } = createSwarm(4, { secureAggregation: true })
    const arrays = [1, 2, 30, 400].map((value): RoundArray[] => [
      { kind: 'model', values: Float32Array.of(value) },
    ])
    await Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i], [0, 1, 2])))
    expect(readFirstValues(arrays)).toEqual([[11], [11], [11], [11]])
    const block = (...values: number[]): Message => ({
      kind: 'blocks',
      size: 10,
      edges: Uint32Array.of(8, 10),
      values: Float32Array.from(values),
    })
    const means = await Promise.all(
      exchanges.map((exchange, i) => exchange.averageMessage('residual', block(i, 2 * i, -1))),
    )
    expect(means).toEqual([0, 1, 2, 3].map(() => block(1.5, 3, -1)))
  })

  test('two workers are too few', async () => {
    const { exchanges } = createSwarm(2, { secureAggregation: true })
    await expect(exchanges[0].average(arraysOf(2)[0])).rejects.toMatchObject({
      kind: 'too-few-to-hide',
    })
  })
})
