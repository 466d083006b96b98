// @module-tag long

import { expect, it } from 'vitest'
import {
  createPlainVectorSpace,
  createWorkerCompressors,
  getAlgorithmWithCompression,
  parseRunConfig,
  type RunConfigInput,
  sum,
} from '../../engine/index.ts'
import { runQuadratic } from '../reference/quadratic-run.ts'
import { createMixingSchedule } from '../worker/partners.ts'

const WORKERS = 16
/** Quantizers scale groups of values, so a single value would stay exact. */
const DIMENSION = 64
/** Each worker's optimum follows the ring's slowest eigenvector, and their mean is 1. */
const minimizer = Array.from({ length: WORKERS }, (_, i) =>
  Array.from(
    { length: DIMENSION },
    (_, k) => 1 + Math.cos((2 * Math.PI * i) / WORKERS + k * k) / (1 + (k % 7)),
  ),
)

async function solveOnRing(settings: RunConfigInput, learningRate: number[]) {
  const config = parseRunConfig({ workers: WORKERS, topology: 'ring', ...settings })
  const run = {
    workers: WORKERS,
    dimension: DIMENSION,
    steps: learningRate.length,
    problem: { curvature: minimizer.map((row) => row.map(() => 1)), minimizer },
    learningRate,
    weightDecay: 0,
    initial: new Array(DIMENSION).fill(0),
    ...createWorkerCompressors(config, { size: DIMENSION, seed: 1, worker: 0 }),
    definition: getAlgorithmWithCompression(config),
    hyperparameters: config.algorithm,
    matrices: [createMixingSchedule(config)(WORKERS, 0)],
  }
  let models: number[] = []
  await runQuadratic(run, { vectors: createPlainVectorSpace }, async (step, all) => {
    if (step < learningRate.length) return
    models = await Promise.all(all.map(async ({ algorithm }) => (await algorithm.model.read())[0]))
  })
  return { mean: sum(models) / WORKERS, spread: Math.max(...models) - Math.min(...models) }
}

it('mixes a ring of 16 far faster, and keeps the mean', async () => {
  const oneStepThenGossip = [1, ...new Array(39).fill(0)]
  const solve = (gossipMomentum: number) =>
    solveOnRing({ algorithm: { id: 'd-psgd' }, gossipMomentum }, oneStepThenGossip)
  const [plain, accelerated] = [await solve(0), await solve(0.6)]
  expect(plain.spread).toBeGreaterThan(0.2)
  expect(accelerated.spread).toBeLessThan(0.002)
  expect(accelerated.mean).toBeCloseTo(1, 5)
})

it.each([32, 4] as const)(
  'gradient tracking with %i bits reaches the optimum',
  async (valueBits) => {
    const compression = {
      compressUpdates: true,
      compressor: { id: 'identity' },
      valueBits,
    } as const
    const settings = { algorithm: { id: 'gt-dsgd' }, gossipMomentum: 0.6, ...compression } as const
    const { mean, spread } = await solveOnRing(settings, new Array(300).fill(0.03))
    expect(mean).toBeCloseTo(1, 3)
    expect(spread).toBeLessThan(1e-3)
  },
)

it.each<RunConfigInput>([
  { topology: 'kautz' },
  { topology: 'random-matching' },
  { compressUpdates: true, compressor: { id: 'identity' }, valueBits: 1 },
  { compressUpdates: true, compressor: { id: 'top-k' } },
])('is refused with %j, where it can diverge', (settings) => {
  expect(() => parseRunConfig({ workers: WORKERS, gossipMomentum: 0.6, ...settings })).toThrow(
    /gossipMomentum.*allowed: 0/,
  )
})
