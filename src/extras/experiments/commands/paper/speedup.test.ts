import { expect, it } from 'vitest'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import type { SpeedupTest } from './claim.ts'
import { measureSpeedups } from './speedup.ts'
import { formatSpeedup } from './text.ts'

const LAST_STEP = 1_000

const test: SpeedupTest = {
  series: 'IID',
  model: 'cnn-tiny',
  workers: 8,
  interval: 4,
  varies: 'workers',
  targetLoss: 1,
  row: { workers: 8 },
  oneWorker: { workers: 1 },
}

/** For each seed, a run whose loss falls evenly from 2, and passes 1 at this step. */
const createRuns = (workers: number, arrivals: number[]) =>
  arrivals.map((arrival, i) => ({
    purpose: 'result',
    status: 'finished',
    settings: { workers, seed: i + 1 },
    steps: LAST_STEP,
    curve: Array.from({ length: 101 }, (_, k) => ({ step: 10 * k, loss: 2 - (10 * k) / arrival })),
  }))

function measure(ofOne: number[], ofEight: number[]) {
  const table = [1, 8].map((workers) => ({ settings: { workers } }))
  const runs = [...createRuns(1, ofOne), ...createRuns(8, ofEight)]
  return measureSpeedups([test], { table, runs } as unknown as SweepSummary)[0]
}

it('averages the ratios of paired seeds geometrically', () => {
  const measured = measure([800, 400], [200, 25])
  expect(measured.speedup?.mean).toBeCloseTo(8, 6)
  expect(measured.steps).toBeCloseTo(Math.sqrt(200 * 25), 6)
})

it.each([
  ['holds', [100, 105, 110]],
  ['not decided', [150, 200, 260]],
  ['does not hold', [390, 400, 410]],
])('%s against half the number of workers, with %j steps for 800', (verdict, ofEight) => {
  expect(measure([800, 800, 800], ofEight).verdict).toBe(verdict)
})

it('gives only an upper bound if the workers miss the target', () => {
  const measured = measure([800, 800], [5_000, 5_000])
  expect(measured).toMatchObject({ misses: 2, verdict: 'does not hold' })
  expect(formatSpeedup(measured)).toBe('below 0.8')
})

it('leaves out a seed with which the single worker misses the target', () => {
  expect(measure([5_000, 800], [100, 100])).toMatchObject({ seeds: 1, verdict: 'not decided' })
})
