import { expect, test } from 'vitest'
import type { RoundArray } from '../../engine/index.ts'
import { createSwarm, listMemberIds } from '../memory/swarm.fixture.ts'
import { totalBytes } from '../wire/ledger.ts'
import { listGatherPartners, listGatherSteps } from './gather.ts'

const SIZES = [1, 2, 7, 8, 9, 10, 12, 16, 17, 23, 40, 63, 64, 65, 100]

test.each(SIZES)(
  '%i workers: all get the mean of all in rank order, over few links and with no byte more than all to all',
  { tags: 'long' },
  async (size) => {
    const { exchanges, net } = createSwarm(size)
    const arraysOf = (i: number): RoundArray[] => [
      { kind: 'model', values: Float32Array.from({ length: 5 }, (_, k) => 1 / (i + k + 1)) },
      { kind: 'momentum', values: Float32Array.from({ length: 2 }, (_, k) => i - 3.3 * k) },
    ]
    const arrays = exchanges.map((_, i) => arraysOf(i))
    await Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i])))
    const expected = arraysOf(0).map(({ values }, a) => {
      for (let i = 1; i < size; i++)
        arraysOf(i)[a].values.forEach((value, k) => (values[k] += value))
      return values.map((value) => value / size)
    })
    for (const own of arrays) expect(own.map(({ values }) => values)).toEqual(expected)

    for (const [i, peer] of listMemberIds(size).entries()) {
      const ledger = net.ledger(peer)
      expect(ledger.sent().payload).toBe((size - 1) * 4 * 7)
      const partners = listGatherPartners(i, size)
      expect(partners.length).toBeLessThanOrEqual(Math.min(size - 1, size <= 64 ? 28 : 42))
      const used = ledger
        .peers()
        .filter(
          (other) =>
            totalBytes(ledger.link(other).sent) + totalBytes(ledger.link(other).received) > 0,
        )
      expect(used.sort()).toEqual(partners.map((j) => listMemberIds(size)[j]).sort())
    }
  },
)

test.each([7, 20, 65])(
  '%i workers: the mean of some reaches all, and nobody else sends a part of its own',
  async (size) => {
    const { exchanges, net } = createSwarm(size)
    const some = [1, 4, size - 1]
    const arrays = exchanges.map((_, i): RoundArray[] => [
      { kind: 'model', values: Float32Array.of(i, 2 * i, 1) },
    ])
    await Promise.all(exchanges.map((exchange, i) => exchange.average(arrays[i], some)))
    const mean = Float32Array.of(
      ...[some[0] + some[1] + some[2], 2 * (some[0] + some[1] + some[2]), 3].map(
        (sum) => Math.fround(sum) / 3,
      ),
    )
    for (const [{ values }] of arrays) expect(values).toEqual(mean)
    const sent = listMemberIds(size).map((peer) => net.ledger(peer).sent().payload)
    expect(sent.reduce((a, b) => a + b, 0)).toBe(some.length * (size - 1) * 4 * 3)
  },
)

test('up to eight workers need one step', () => {
  expect(listGatherSteps(1)).toEqual([])
  expect(listGatherSteps(8)).toEqual([{ distances: [1, 2, 3, 4, 5, 6, 7], partCount: 1 }])
  expect(listGatherSteps(20)).toEqual([
    { distances: [1, 2, 3, 4, 5, 6, 7], partCount: 1 },
    { distances: [8], partCount: 8 },
    { distances: [16], partCount: 4 },
  ])
})

test('twenty members of a new view agree on the furthest step', async () => {
  const { exchanges } = createSwarm(21)
  const left = exchanges.slice(1)
  for (const exchange of left)
    exchange.changeRoster({ number: 2, members: listMemberIds(21).slice(1) })
  expect(await Promise.all(left.map((exchange, i) => exchange.settle(i === 13 ? 50 : i)))).toEqual(
    left.map(() => 50),
  )
})
