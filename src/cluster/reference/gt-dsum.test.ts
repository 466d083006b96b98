// @module-tag long

import { describe, expect, it } from 'vitest'
import { mixingMatrix, type TopologyName } from '../../engine/index.ts'
import { runRuleInFloat64 } from './float64.fixture.ts'

// What gradient tracking promises with local steps: the optimum of all shards together, however
// much they differ.

const WORKERS = 8
const DIMENSION = 2
const STEPS = 4_000
const BETA = 0.9

const wave = (i: number, d: number, phase: number) =>
  Math.sin(12.9898 * (i + 1) + 78.233 * (d + 1) + phase)
const table = (value: (i: number, d: number) => number) =>
  Array.from({ length: WORKERS }, (_, i) =>
    Array.from({ length: DIMENSION }, (_, d) => value(i, d)),
  )
const curvature = table((i, d) => 1 + 0.7 * wave(i, d, 0))

interface Run {
  localSteps: number
  learningRate: number
  /** How far the minimizers of the shards are apart. */
  zeta?: number
  topology?: TopologyName
}

/** Returns the largest distance of a worker's value from the optimum after the last step. */
async function distance(
  algorithm: { id: string } & Record<string, unknown>,
  run: Run,
): Promise<number> {
  const { localSteps, learningRate, zeta = 1, topology = 'ring' } = run
  const minimizer = table((i, d) => zeta * wave(i, d, 1))
  const optimum = curvature[0].map((_, d) => {
    const pull = curvature.reduce((sum, row, i) => sum + row[d] * minimizer[i][d], 0)
    return pull / curvature.reduce((sum, row) => sum + row[d], 0)
  })
  const states = await runRuleInFloat64(
    { beta: BETA, s: 0, localSteps, ...algorithm },
    {
      steps: STEPS,
      problem: { curvature, minimizer },
      kept: DIMENSION,
      matrices: [mixingMatrix(topology, WORKERS)],
      learningRate: new Array<number>(STEPS).fill(learningRate),
      weightDecay: 0,
      initial: new Array<number>(DIMENSION).fill(0),
    },
  )
  return Math.max(
    ...(states.at(-1)?.x ?? []).flatMap((row) =>
      row.map((value, d) => Math.abs(value - optimum[d])),
    ),
  )
}

const dSum = { id: 'd-sum' }
const qgDsum = { id: 'qg-dsum' }
const eachStep = { id: 'gt-dsum', momentumChanges: 'each-step' }
const eachRound = { id: 'gt-dsum', momentumChanges: 'each-round' }

describe.each([1, 2, 4, 8])('with %i local steps', (localSteps) => {
  it.each([eachStep, eachRound])(
    '$momentumChanges reaches the optimum, however much shards differ',
    async (tracking) => {
      for (const zeta of [1, 100])
        expect(
          (await distance(tracking, { localSteps, learningRate: 0.01, zeta })) / zeta,
        ).toBeLessThan(1e-6)
    },
  )

  it('D-SUM misses the optimum, by more the more shards differ', async () => {
    for (const zeta of [1, 100])
      expect(
        (await distance(dSum, { localSteps, learningRate: 0.01, zeta })) / zeta,
      ).toBeGreaterThan(0.1)
  })

  it('QG-DSUM has no corrections and misses the optimum too, but by less than D-SUM', async () => {
    const run = { localSteps, learningRate: 0.01 }
    const near = await distance(qgDsum, run)
    expect(near).toBeGreaterThan(1e-3)
    expect(near).toBeLessThan((await distance(dSum, run)) / 2)
  })

  // On one worker, heavy ball diverges above 2 (1 + beta) / curvature, which is at least 2.2 here.
  it.each(['ring', 'exponential', 'torus'] as const)(
    'each-round does not diverge at half the highest stable learning rate of one worker (%s)',
    async (topology) => {
      expect(await distance(eachRound, { localSteps, learningRate: 1.1, topology })).toBeLessThan(1)
    },
  )
})

it('with 8 local steps, each-step diverges at a learning rate at which D-SUM and each-round are stable', async () => {
  const run = { localSteps: 8, learningRate: 0.2 }
  expect(await distance(eachStep, run)).toBeGreaterThan(1e6)
  expect(await distance(dSum, run)).toBeLessThan(1)
  expect(await distance(eachRound, run)).toBeLessThan(0.1)
})

it('the less of the correction GT-DSUM applies, the farther it stays from the optimum', async () => {
  const [full, half, little] = await Promise.all(
    [1, 0.5, 0.01].map((trackingStrength) =>
      distance({ ...eachRound, trackingStrength }, { localSteps: 4, learningRate: 0.01 }),
    ),
  )
  expect(full).toBeLessThan(1e-6)
  expect(half).toBeGreaterThan(1e-3)
  expect(half).toBeLessThan(little)
})

it('QG-DSUM would diverge on a torus if its momentum took up all of gossip’s movement, as it does on other undirected graphs', async () => {
  const run = { localSteps: 4, learningRate: 0.05 }
  for (const topology of ['ring', 'complete', 'chain', 'star'] as const)
    expect(await distance(qgDsum, { ...run, topology }), topology).toBeLessThan(1)
  expect(await distance(qgDsum, { ...run, topology: 'torus' })).toBeGreaterThan(1e6)
})
