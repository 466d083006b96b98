// @module-tag long

import { expect, it } from 'vitest'
import { resolve } from '../../engine/index.ts'
import { runCluster, smallNetwork } from './cluster.fixture.ts'

const small = {
  recipe: 'cifar10-resnet20',
  dataset: 'shapes10',
  ...smallNetwork,
  whitening: false,
  schedule: 'linear',
  // The control has the shards of version 7, so the other runs need the same.
  drawVersion: 5,
}
const size = {
  trainImages: 5_000,
  testImages: 500,
  ownModelTests: 10,
  calibrationImages: 128,
  evaluateEvery: 0,
}

async function accuracyOf(workers: number, version?: number): Promise<number> {
  const { summary } = await runCluster(resolve({ ...small, ...size, workers }, { version }).config)
  expect(summary.warnings).toEqual([])
  return 100 * Number(summary.accuracy?.averaged)
}

it('the main job’s recipe keeps its accuracy from 4 to 16 workers, which the ring of version 7 does not', async () => {
  const [ofFour, of7, of16, onRing] = [
    await accuracyOf(4),
    await accuracyOf(7),
    await accuracyOf(16),
    await accuracyOf(16, 7),
  ]
  expect(ofFour).toBeGreaterThan(70)
  expect(Math.min(of7, of16)).toBeGreaterThan(ofFour - 10)
  expect(onRing).toBeLessThan(ofFour - 20)
})
