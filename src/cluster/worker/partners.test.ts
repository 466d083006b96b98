import { expect, it } from 'vitest'
import {
  mixingMatrix,
  parseRunConfig,
  type RunConfigInput,
  resolveTopology,
} from '../../engine/index.ts'
import { totalBytes } from '../../p2p/index.ts'
import { createSwarm, listMemberIds } from '../../p2p/memory/swarm.fixture.ts'
import { listPartners } from './partners.ts'

const runs: [name: string, size: number, config: RunConfigInput, most: number][] = [
  ['a ring', 12, { topology: 'ring' }, 11],
  ['a ring of forty', 40, { topology: 'ring' }, 18],
  ['a torus of forty', 40, { topology: 'torus' }, 20],
  ['the exponential graph', 40, { topology: 'exponential' }, 32],
  ['one peer at a time', 20, { topology: 'one-peer-exponential' }, 19],
  ['random pairs', 12, { topology: 'random-matching' }, 11],
  ['the Base-2 graph', 40, { topology: 'base-2' }, 20],
  [
    'a graph of the user’s',
    12,
    {
      topology: 'own-graph',
      graph: Array.from({ length: 11 }, (_, i) => `${i >> 1} ${i + 1}`).join(';'),
    },
    11,
  ],
  ['a server', 12, { algorithm: { id: 'dmsgd' }, aggregation: 'server' }, 11],
  ['ring all-reduce', 40, { algorithm: { id: 'dmsgd' }, aggregation: 'ring' }, 18],
]

it.each(runs)(
  '%s of %i: whoever anything is sent to is a partner',
  { tags: 'long' },
  async (_, size, input, most) => {
    const config = parseRunConfig({ ...input, workers: size })
    const mixing = (n: number, round: number) =>
      mixingMatrix(resolveTopology(config), n, { seed: config.seed, round })
    const { exchanges, net } = createSwarm(size, { mixing, aggregation: config.aggregation })
    const arrays = () => [{ kind: 'model' as const, values: new Float32Array(3) }]
    for (let round = 0; round < 6; round++) {
      if (config.aggregation === 'all-gather')
        await Promise.all(exchanges.map((exchange) => exchange.mix(arrays())))
      await Promise.all(exchanges.map((exchange) => exchange.average(arrays())))
    }
    const roster = { number: 2, members: listMemberIds(size) }
    for (const exchange of exchanges) exchange.changeRoster(roster)
    await Promise.all(exchanges.map((exchange) => exchange.settle(1)))

    for (const self of roster.members) {
      const partners = listPartners(config, roster, self)
      expect(partners.length).toBeLessThanOrEqual(most)
      const ledger = net.ledger(self)
      for (const peer of ledger.peers())
        if (totalBytes(ledger.link(peer).sent) > 0) expect(partners).toContain(peer)
      for (const peer of partners) expect(listPartners(config, roster, peer)).toContain(self)
    }
  },
)

it('a tab that only watches has none', () => {
  expect(
    listPartners(parseRunConfig({}), { number: 1, members: listMemberIds(3) }, 'somebody'),
  ).toEqual([])
})
