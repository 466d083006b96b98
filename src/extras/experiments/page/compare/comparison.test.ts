// @module-tag long

import { expect, it } from 'vitest'
import { loadStoredRuns, storeRun } from '../../../../app/lab/past-runs/stored-runs.ts'
import { isBasicField } from '../../../../app/lab/run/find-fields.ts'
import { MetricsStore } from '../../../../app/record/metrics/metrics-store.ts'
import { toImportedRun } from '../../../../app/record/past-runs/stored-run.ts'
import { createMetricHeader } from '../../../../cluster/index.ts'
import { runCluster } from '../../../../cluster/worker/cluster.fixture.ts'
import {
  algorithms,
  getEffectiveOptimizer,
  parseRunConfig,
  type RunConfig,
  resolveConfig,
} from '../../../../engine/index.ts'
import { controlIds } from '../../sweep/controls.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import type { RunRecord } from '../../sweep/tuning.ts'
import { listColumns } from '../../table/columns.ts'
import { describeWinner, sortItems } from '../results/curves.ts'
import { createRunningSweep } from '../sweep/sweep.fixture.ts'
import {
  listOfferedValues,
  listVariableFields,
  planComparison,
  type Variation,
  writeComparisonSweep,
} from './definition.ts'
import { buildManualRunCurves, buildPlanCurves, findStoredRecords } from './results.ts'

function planFor(config: RunConfig, variation: Partial<Variation>): SweepPlan {
  const { plan, problems } = planComparison(
    writeComparisonSweep(config, {
      path: 'algorithm.id',
      values: [config.algorithm.id],
      seeds: 1,
      controls: [],
      ...variation,
    }),
  )
  expect(problems).toEqual([])
  return plan as SweepPlan
}
const firstRuns = ({ rows }: SweepPlan) =>
  rows.map(({ candidates }) => candidates[0].runs[0].config)
const mainJob = resolveConfig({ recipe: 'cifar10-resnet20' }).config

it('repeats the run itself, and gives another algorithm its own learning rate', () => {
  const [same, other] = firstRuns(planFor(mainJob, { values: ['gt-muon', 'd-sum'] }))
  expect(same).toEqual(mainJob)
  expect(other).toEqual(resolveConfig({ recipe: 'cifar10-resnet20', algorithm: 'd-sum' }).config)
})

it('each control differs from the run in one setting, even if the run’s own value is not ticked', () => {
  const [, iid, centralized, alone] = firstRuns(
    planFor(mainJob, { values: ['d-sum'], controls: controlIds }),
  )
  const { steps, learningRate, batchSize } = mainJob
  const optimizer = getEffectiveOptimizer(mainJob)
  expect(iid).toMatchObject({
    partition: 'iid',
    algorithm: mainJob.algorithm,
    valueBits: mainJob.valueBits,
    steps,
  })
  expect(centralized).toMatchObject({ workers: 1, batchSize: 4 * batchSize, steps, optimizer })
  expect(alone).toMatchObject({
    algorithm: { id: 'local' },
    workers: 4,
    alpha: 0.1,
    steps,
    learningRate,
    optimizer,
  })
})

it.each(algorithms.map(({ id }) => id).filter((id) => id !== 'centralized'))(
  'a run of %s has its controls',
  { tags: 'long' },
  (id) => {
    expect(
      planFor(
        parseRunConfig({ algorithm: { id }, ...(id === 'relay-sgd' && { topology: 'chain' }) }),
        { controls: controlIds },
      ).rows,
    ).toHaveLength(id === 'local' ? 3 : 4)
  },
)

it.each([parseRunConfig({}), mainJob])(
  'every main setting of $model can be varied',
  { tags: 'long' },
  (config) => {
    const fields = listVariableFields(config, true).filter(({ path }) => isBasicField(path))
    expect(fields.map(({ path }) => path)).toEqual(
      expect.arrayContaining(['valueBits', 'alpha', 'topology', 'learningRate', 'model']),
    )
    for (const field of fields) {
      const { rows } = planFor(config, {
        path: field.path,
        values: listOfferedValues(field, config).slice(0, 2),
      })
      expect(
        rows.map(({ settings }) => Object.keys(settings).length),
        field.path,
      ).toEqual([1, 1])
    }
  },
)

it.each([
  ['axes: { seed: 1-201 }', /201 runs; at most 200/],
  ['axes: { alpha: [-1] }', /^axes.alpha: got -1/],
  ['controls: [none]', /^controls: got none; allowed: iid, centralized, no-communication/],
  ['base: { dataset: "table:a.csv" }', /your own data/],
])('refuses %s', (text, message) => {
  expect(planComparison(text)).toEqual({ plan: null, problems: [expect.stringMatching(message)] })
})

it('finds the results of a plan among the kept runs, and groups runs that were started by hand', {
  tags: 'long',
}, async () => {
  const config = parseRunConfig({
    workers: 2,
    steps: 8,
    batchSize: 4,
    trainImages: 100,
    testImages: 20,
    evaluateEvery: 4,
    backend: 'simd',
  })
  const plan = planFor(config, { path: 'valueBits', values: ['32', '2'], seeds: 2 })
  for (const [i, { key, config }] of plan.rows
    .flatMap(({ candidates }) => candidates[0].runs)
    .entries()) {
    const metrics = new MetricsStore()
    for (const event of (await runCluster(config)).events) metrics.add(event)
    await storeRun(
      toImportedRun(
        { ...createMetricHeader({ run: key, simulated: true, config }), config },
        metrics,
        i,
      ),
      metrics,
      null,
    )
  }
  const kept = await loadStoredRuns()
  expect(kept.map(({ end }) => end)).toEqual(new Array(4).fill('finished'))
  expect(
    (await findStoredRecords(plan, false, kept)).size,
    'times of the simulator are not those of tabs',
  ).toBe(0)
  const planned = buildPlanCurves(plan, await findStoredRecords(plan, true, kept))
  expect(planned.map(({ method }) => [method.name, method.runs.length])).toEqual([
    ['Compression 32-bit values', 2],
    ['Compression 2-bit values', 2],
  ])
  const byHand = await buildManualRunCurves(kept)
  expect(byHand.map(({ row, points }) => [row.accuracy, points])).toEqual(
    planned.map(({ row, points }) => [row.accuracy, points]),
  )
  const bytesTo = (target: number) =>
    listColumns(
      planned.map(({ method }) => method),
      target,
    )
      .find(({ key }) => key === 'bytes to')
      ?.getValue(planned[0].method)
  expect([bytesTo(0), bytesTo(1)]).toEqual([
    expect.closeTo(Number(planned[0].row.sentBytes) / 4e6, 6),
    null,
  ])
})

it.each([
  [
    [0.32, 0.53, 0.74],
    /^“GMC” is ahead of “D-SUM” by 3.0 points, with a 95 % interval of 0.5 to 5.5 over 3 paired seeds/,
  ],
  [[0.74, 0.53, 0.32], /^The seeds do not decide/],
])('compares seed by seed: %j', (accuracies, verdict) => {
  const plan = planFor(parseRunConfig({}), { values: ['d-sum', 'gmc'], seeds: 3 })
  const records = plan.rows
    .flatMap(({ candidates }) => candidates[0].runs)
    .map(({ key, settings }, i): [string, RunRecord] => [
      key,
      {
        ...createRunningSweep.runs[0],
        key,
        settings,
        accuracy: { mean: 0, worst: 0, averaged: [0.3, 0.5, 0.7, ...accuracies][i] },
      },
    ])
  expect(describeWinner(buildPlanCurves(plan, new Map(records)))).toMatch(verdict)
  expect(describeWinner(buildPlanCurves(plan, new Map(records.slice(1))))).toBeNull()
})

it('sorts numbers that are written as text by their size, and names in their natural order', () => {
  expect(sortItems(['0.01', '0.002', '0.1'], String, false)).toEqual(['0.002', '0.01', '0.1'])
  expect(sortItems(['base 10', 'base 2'], String, false)).toEqual(['base 2', 'base 10'])
})
