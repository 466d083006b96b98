import { expect, it } from 'vitest'
import { resolveStored } from '../../engine/index.ts'
import file from './findings.json'
import type { Findings, Race } from './findings.ts'
import { describeRace, listRaceRows } from './race-results.ts'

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
  expect(listRaceRows({ runs, targetLoss: 1 }, [[], [], []])).toEqual([])
  const rows = listRaceRows({ runs, targetLoss: 1 }, [createCurve(500), [], []])
  expect([rows[0], rows.at(-1)]).toMatchObject([
    { x: 0, target: 1 },
    { x: 1_000, target: 1 },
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
