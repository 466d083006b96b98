// @module-tag long

import { expect, it } from 'vitest'
import { type RunConfig, resolveConfig } from '../../engine/index.ts'
import { runCluster, smallNetwork } from './cluster.fixture.ts'

const small = {
  recipe: 'cifar10-resnet20',
  dataset: 'shapes10',
  ...smallNetwork,
  whitening: false,
  schedule: 'linear',
}
const size = {
  trainImages: 5_000,
  testImages: 500,
  ownModelTests: 10,
  calibrationImages: 128,
  evaluateEvery: 0,
}

const configure = (settings: object) => resolveConfig({ ...small, ...size, ...settings }).config

async function train(config: RunConfig) {
  const { summary } = await runCluster(config)
  expect(summary.warnings).toEqual([])
  return {
    accuracy: 100 * Number(summary.accuracy?.averaged),
    shards: summary.workers.map(({ effectiveClasses }) => effectiveClasses),
  }
}

it('the main job’s recipe wins back most of what a ring with the batches of four workers loses from 4 to 16 workers', async () => {
  const { accuracy: ofFour } = await train(configure({ workers: 4 }))
  expect(ofFour).toBeGreaterThan(70)

  // The default shards, with a control on the same ones.
  const byDefault = configure({ workers: 16 })
  const { topology, batchSize, learningRate, algorithm } = configure({ workers: 4 })
  const ofFourWorkers = { topology, batchSize, learningRate, algorithm }
  const of16 = await train(byDefault)
  const onRing = await train(configure({ workers: 16, ...ofFourWorkers }))
  expect(onRing.shards).toEqual(of16.shards)
  expect(onRing.accuracy).toBeLessThan(ofFour - 20)
  expect(ofFour - of16.accuracy).toBeLessThan((ofFour - onRing.accuracy) / 2)

  // This bound guards against regressions, and is no claim: with 16 workers, this small network
  // loses 5 to 13 points, depending on the seed and the Dirichlet groups.
  for (const settings of [{ workers: 7 }, { workers: 16, dirichletGroups: 'tens' }])
    expect((await train(configure(settings))).accuracy).toBeGreaterThan(ofFour - 10)
})
