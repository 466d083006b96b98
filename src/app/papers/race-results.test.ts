import { expect, it } from 'vitest'
import { resolveStored } from '../../engine/index.ts'
import file from './findings.json'
import type { Findings, Race } from './findings.ts'
import { describeRace, describeRaceChart } from './race-results.ts'

const findings = file as unknown as Findings
const runs = ['1 worker', '2 workers', '4 workers'].map((name) => ({ name })) as Race['runs']

/** The loss falls evenly from 2, and passes 1 at this step. */
const createCurve = (arrival: number) =>
  Array.from({ length: 12 }, (_, i) => ({
    step: 100 * i,
    loss: 2 - (100 * i) / arrival,
    accuracy: 0.5,
  }))

it('names the steps and the speedup of each run, and one that misses the target', () => {
  expect(describeRace({ runs, targetLoss: 1 }, [1_000, 400, 5_000].map(createCurve))).toBe(
    'Steps to a loss of 1: 1 worker 1,000; 2 workers 400 (a speedup of 2.5); 4 workers did not get there.',
  )
})

it('draws the target across all curves, and nothing before the first one', () => {
  const listTarget = (curves) =>
    describeRaceChart({ runs, targetLoss: 1 }, curves).lines.at(-1).points
  expect(listTarget([[], [], []])).toEqual([])
  expect(listTarget([createCurve(500), [], []])).toEqual([
    { x: 0, y: 1 },
    { x: 1_000, y: 1 },
  ])
})

it.each([
  ['pr-sgd', ['workers', 'learningRate', 'steps', 'evaluateEvery']],
  ['gmc', ['algorithm', 'learningRate']],
] as const)('the rivals of %s differ only in %j', (paper, varied) => {
  for (const [dataset, race] of Object.entries(findings[paper].races)) {
    const configs = race.runs.map(({ config }) => resolveStored(config).config)
    const common = Object.entries(configs[0]).filter(
      ([name]) => !varied.some((one) => one === name),
    )
    for (const config of configs)
      expect(config).toMatchObject({ ...Object.fromEntries(common), dataset })
  }
})
