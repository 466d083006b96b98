// @module-tag long

import { expect, it } from 'vitest'
import type { RunConfig } from '../../../engine/index.ts'
import { planSweep } from './plan.ts'
import { readSweep } from './read-sweep.ts'
import { buildSweepTable } from './table.ts'
import {
  countRuns,
  findBestCandidate,
  listNeededRuns,
  listPossibleCandidates,
  type RunRecord,
} from './tuning.ts'

const GRID = 'axes: { seed: [1, 2] }\ntune: { learningRate: [0.02, 0.01, 0.04] }'
const planOf = (text: string) => planSweep(readSweep('s.yaml', text))

/** Plays a whole sweep. @param accuracyOf null for a run that diverges */
function swept(text: string, accuracyOf: (config: RunConfig) => number | null) {
  const plan = planOf(text)
  const records = new Map<string, RunRecord>()
  const rates: number[] = []
  const next = () => listNeededRuns(plan, records).find(({ key }) => !records.has(key))
  for (let run = next(); run; run = next()) {
    const averaged = accuracyOf(run.config)
    records.set(
      run.key,
      (averaged === null
        ? { status: 'failed', diverged: true }
        : {
            status: 'finished',
            accuracy: { averaged, mean: bestAt(0.02)(run.config) },
          }) as unknown as RunRecord,
    )
    if (run.purpose === 'trial') rates.push(run.config.learningRate)
  }
  expect(countRuns(plan, records)).toBe(records.size)
  const possible = listPossibleCandidates(plan).flatMap(({ trial, runs }) =>
    [trial, ...runs].map(({ key }) => key),
  )
  expect(possible).toEqual(expect.arrayContaining([...records.keys()]))
  return {
    added: rates.slice(plan.rows[0].candidates.length),
    tuned: buildSweepTable(plan, records)[0].tuned,
  }
}

const bestAt =
  (best: number) =>
  ({ learningRate }: RunConfig) =>
    Math.min(learningRate / best, best / learningRate)

it.each([
  [0.02, []],
  [0.04, [0.08]],
  [0.16, [0.08, 0.16, 0.32]],
  [0.005, [0.005, 0.0025]],
])('the grid grows until the best rate, %f, lies inside it', (learningRate, added) => {
  expect(swept(GRID, bestAt(learningRate))).toEqual({ added, tuned: { learningRate } })
})

it('it grows downward while all trials diverge, and ends where rates make no difference', () => {
  expect(swept(GRID, ({ learningRate }) => (learningRate > 0.003 ? null : 0.5)).added).toEqual([
    0.005, 0.0025, 0.00125,
  ])
})

it('it grows by six rates at most, and not beyond those that are allowed', () => {
  expect(swept(GRID, bestAt(1e-9)).added).toHaveLength(6)
  expect(swept('tune: { learningRate: [0.000001, 1] }', bestAt(1e9))).toEqual({
    added: [],
    tuned: { learningRate: 1 },
  })
})

it('other tuned settings keep their best values meanwhile', () => {
  const text = 'tune: { learningRate: [0.01, 0.02], batchSize: [8, 16] }'
  expect(swept(text, (config) => (bestAt(0.04)(config) * config.batchSize) / 16)).toEqual({
    added: [0.04, 0.08],
    tuned: { learningRate: 0.04, batchSize: 16 },
  })
})

it('workers that never exchange are tuned by their local models', () => {
  expect(swept(`base: { algorithm: local }\n${GRID}`, bestAt(0.16)).tuned).toEqual({
    learningRate: 0.02,
  })
})

it('centralized training is tuned on all held-out images, like the averaged model of several workers', () => {
  expect(
    swept(`base: { algorithm: centralized, workers: 1 }\n${GRID}`, bestAt(0.16)).tuned,
  ).toEqual({ learningRate: 0.16 })
})

it('controls freeze BatchNorm when their run does', () => {
  const { rows } = planOf(
    'base: { recipe: cifar10-resnet20 }\naxes: { seed: [1] }\ncontrols: [iid, centralized, no-communication]',
  )
  expect(rows.map(({ candidates }) => candidates[0].runs[0].config.freezeBatchNorm)).toEqual([
    0.75, 0.75, 0.75, 0.75,
  ])
})

it('a sweep of an earlier release keeps its grid', () => {
  expect(swept(`defaults: 6\n${GRID}`, bestAt(0.16))).toEqual({
    added: [],
    tuned: { learningRate: 0.04 },
  })
})

it.each([
  ['steps: 400', 100, 400],
  ['epochs: 2, trainImages: 6400, batchSize: 16, workers: 4', 50, 200],
  ['clients: 20, algorithm: fedavg, rounds: 40', 10, 40],
])('trials can be shorter than runs with %s', (base, ...steps) => {
  const [{ trial, runs, tuned }] = planOf(`base: { ${base} }\n${GRID}\ntrialLength: 0.25`).rows[0]
    .candidates
  expect([trial.config.steps, runs[0].config.steps, tuned]).toEqual([
    ...steps,
    { learningRate: 0.02 },
  ])
})

it.each([
  [
    `${GRID}\ntrialLength: 2`,
    'trialLength: got 2; allowed: a share of a run’s steps, above 0 and at most 1',
  ],
  ['trialLength: 0.5', 'trialLength: got 0.5; allowed only beside tune'],
])('refuses %j', (text, message) => {
  expect(() => planOf(text)).toThrow(message)
})

it('with a target loss, the trial that reaches it first wins, however accurate the others end', () => {
  const [row] = planOf(GRID).rows
  const records = new Map(
    row.candidates.map(({ trial }) => {
      const isFastest = trial.config.learningRate === 0.02
      const losses = isFastest ? [2, 1, 1, 1, 1] : [2, 2, 2, 0.1, 0.1]
      const curve = losses.map((loss, step) => ({ step, loss }))
      const record = { curve, accuracy: { averaged: isFastest ? 0.5 : 0.9 } }
      return [trial.key, record as unknown as RunRecord]
    }),
  )
  expect(findBestCandidate({ ...row, targetLoss: 1.3 }, records)?.tuned).toEqual({
    learningRate: 0.02,
  })
})
