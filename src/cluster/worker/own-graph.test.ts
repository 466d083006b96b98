// @module-tag long

import { expect, it } from 'vitest'
import { resolveConfig } from '../../engine/index.ts'
import { runCluster } from './cluster.fixture.ts'
import { createMixingSchedule } from './partners.ts'

const small = {
  model: 'logistic',
  trainImages: 100,
  testImages: 10,
  steps: 8,
  batchSize: 2,
  evaluateEvery: 0,
}
const configOf = (chosen: object) => resolveConfig({ ...small, ...chosen }).config
const tree = { topology: 'own-graph', graph: '0 1;1 2;1 3' }

it.each([
  { algorithm: 'qg-dsum' },
  { algorithm: 'd2' },
  { algorithm: 'gt-dsum', valueBits: 4 },
  { algorithm: 'gt-dsgd', dropRate: 0.2 },
])('the edges of a ring train as the ring, bitwise: %j', { tags: 'long' }, async (chosen) => {
  const hashOf = async (more: object) =>
    (await runCluster(configOf({ ...chosen, ...more }))).summary.parametersSha256
  const ring = await hashOf({ topology: 'ring' })
  expect(await hashOf({ topology: 'own-graph', graph: '0 1;0 3;1 2;2 3' })).toBe(ring)
  expect(await hashOf(tree)).not.toBe(ring)
})

it.each([{ valueBits: 4 }, { dropRate: 0.3 }])(
  'trackers keep their sum on a directed graph with zeros on its diagonal: %j',
  async (chosen) => {
    const graph = '0,0.3,0.7;1,0,0;0,0.7,0.3'
    const { events, summary } = await runCluster(
      configOf({ algorithm: 'gt-dsgd', topology: 'own-graph', graph, ...chosen }),
    )
    const errors = events.flatMap((event) =>
      event.type === 'evaluation' ? [event.trackerError] : [],
    )
    expect(errors).toHaveLength(3)
    for (const error of errors) expect(error).toBeLessThan(0.001)
    expect(summary.warnings ?? []).toEqual([])
  },
)

it.each([
  ['d-psgd', 'ring'],
  ['relay-sgd', 'chain'],
])('while a worker is away, %s gossips on a %s and says so', async (algorithm, standIn) => {
  const config = configOf({ ...tree, algorithm })
  const { events } = await runCluster(config, [
    { step: 2, what: 'store', worker: 2 },
    { step: 2, what: 'leave', worker: 2 },
    { step: 4, what: 'join', worker: 2 },
  ])
  expect(
    events.flatMap((event) => (event.type === 'view' && event.rank === 0 ? [event.message] : [])),
  ).toEqual([
    `something has happened The topology does not exist for 3 workers, so they gossip on a ${standIn}.`,
    'something has happened',
  ])
  expect(events.filter(({ type }) => type === 'finished')).toHaveLength(4)
  expect(createMixingSchedule(config)(3, 0)[0][2]).toBe(standIn === 'ring' ? 1 / 3 : 0)
  expect(createMixingSchedule(config)(4, 0)[1]).toEqual([1 / 4, 1 / 4, 1 / 4, 1 / 4])
})
