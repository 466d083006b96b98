import { expect, it } from 'vitest'
import {
  chooseBackend,
  countActiveWorkers,
  countLocalSteps,
  type MetricEvent,
  openBackend,
  parseRunConfig,
  type RunConfigInput,
} from '../../engine/index.ts'
import { simulate } from './simulation.ts'

const config = (input: RunConfigInput) =>
  parseRunConfig({
    workers: 4,
    speedRatio: 4,
    algorithm: { id: 'fedavg', localSteps: 12 },
    ...input,
  })
const ownSteps = (input: RunConfigInput = {}) =>
  [0, 1, 2, 3].map((worker) => countLocalSteps(config(input), worker))
const descending = (numbers: number[]) => numbers.toSorted((a, b) => b - a)

it('gives each worker the steps that it has time for, from all to a quarter of them, and at least one', () => {
  expect(descending(ownSteps())).toEqual([12, 6, 4, 3])
  expect(descending(ownSteps({ speedRatio: 100 }))).toEqual([12, 1, 1, 1])
  expect(ownSteps({ speedRatio: 1 })).toEqual([12, 12, 12, 12])
  expect(countActiveWorkers(config({}), 4)).toBeCloseTo((12 + 6 + 4 + 3) / 12, 12)
})

it('draws the workers’ speeds from the seed', () => {
  const drawn = Array.from({ length: 20 }, (_, seed) => ownSteps({ seed }).join())
  expect(drawn).toEqual(Array.from({ length: 20 }, (_, seed) => ownSteps({ seed }).join()))
  expect(new Set(drawn).size).toBeGreaterThan(5)
})

it('lets the slower ones rest at the end of each round', async () => {
  const run = config({
    trainImages: 80,
    testImages: 10,
    steps: 8,
    batchSize: 4,
    evaluateEvery: 0,
    algorithm: { id: 'fednova', localSteps: 4 },
  })
  const events: MetricEvent[] = []
  await simulate({
    run: 'speeds',
    config: run,
    backend: await openBackend(await chooseBackend('simd')),
    onEvent: (event) => events.push(event),
  })
  for (let worker = 0; worker < 4; worker++) {
    const own = countLocalSteps(run, worker)
    const learned = events.flatMap((event) =>
      event.type === 'step' && event.rank === worker && !Number.isNaN(event.loss)
        ? [event.step]
        : [],
    )
    expect(learned).toEqual([1, 2, 3, 4, 5, 6, 7, 8].filter((step) => (step - 1) % 4 < own))
  }
})

it('is refused where an algorithm needs the same number of steps from all workers', () => {
  expect(() => config({ algorithm: { id: 'd-sum' } })).toThrow(
    /^speedRatio: got 4; allowed: 1 with D-SUM, .* fednova/,
  )
})
