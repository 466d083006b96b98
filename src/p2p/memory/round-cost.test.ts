import { expect, it } from 'vitest'
import { roundCost } from '../../../scripts/bench/support/round-cost.ts'
import { buildGraph, mixingMatrix, topologyNames } from '../../engine/index.ts'
import { totalBytes } from '../wire/ledger.ts'
import type { LinkModel } from './simulated-time.ts'
import { createSwarm, listMemberIds } from './swarm.fixture.ts'

const LENGTH = 3_000
const links: LinkModel = { bitsPerSecond: 20e6, downBitsPerSecond: 100e6, latencyMs: 15 }
const values = () => new Float32Array(LENGTH)
const arrays = [
  { kind: 'model' as const, message: { kind: 'dense' as const, size: LENGTH, values: values() } },
]

/** Measures the lab's own exchange over the network in memory. */
function measured({ net }: ReturnType<typeof createSwarm>, size: number) {
  const peers = listMemberIds(size)
  return {
    seconds: [Math.max(...peers.map((peer) => net.clock(peer).seconds))],
    sentBytes: Math.max(...peers.map((peer) => totalBytes(net.ledger(peer).sent()))),
  }
}

it.each(topologyNames)(
  'a round of gossip costs what it does over the network in memory: %s',
  async (topology) => {
    for (const size of [4, 12]) {
      const run = createSwarm(size, {
        network: { links },
        mixing: () => mixingMatrix(topology, size),
      })
      await Promise.all(
        run.exchanges.map((exchange) => exchange.mix([{ kind: 'model', values: values() }])),
      )
      expect(
        await roundCost({ size, way: buildGraph(topology, size), arrays, networks: [links] }),
      ).toEqual(measured(run, size))
    }
  },
)

it.each(['all-gather', 'server', 'ring'] as const)(
  'a global average costs what it does over the network in memory: %s',
  async (way) => {
    for (const size of [4, 12]) {
      const run = createSwarm(size, { network: { links }, aggregation: way })
      await Promise.all(
        run.exchanges.map((exchange) => exchange.average([{ kind: 'model', values: values() }])),
      )
      expect(await roundCost({ size, way, arrays, networks: [links] })).toEqual(measured(run, size))
    }
  },
)

it('computing and coding hold up what comes after them', async () => {
  const cost = (more: object) =>
    roundCost({ size: 3, way: buildGraph('ring', 3), arrays, networks: [{}], ...more })
  const { sentBytes } = await cost({})
  expect(await cost({ computingSeconds: 2 })).toEqual({ seconds: [2], sentBytes })
  const [seconds] = (
    await cost({ computingSeconds: 2, codingSecondsPerByte: { made: 1e-6, read: 2e-6 } })
  ).seconds
  // Both neighbors receive the same frame, so one is written and two are read. Writing it does not
  // include the chunk header of 16 bytes.
  expect(seconds).toBeCloseTo(2 + 1e-6 * (sentBytes / 2 - 16) + 2e-6 * sentBytes, 9)
})
