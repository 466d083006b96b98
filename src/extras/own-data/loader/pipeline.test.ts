// @module-tag long
/* User data from `prepareUserDataRun` to the summary: are the figures what their names say? */

import { InferenceSession, Tensor } from 'onnxruntime-web'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { listClassNotes, simulate, toTrainedModel } from '../../../cluster/index.ts'
import { DpBatches } from '../../../engine/data/dp-batches.ts'
import {
  chooseBackend,
  computeMean,
  openBackend,
  type RunConfigInput,
  randomStream,
} from '../../../engine/index.ts'
import { writeOnnx } from '../../models/export/onnx.ts'
import { prepareUserDataRun } from '../pipeline/prepare.ts'
import { splitExamples } from '../pipeline/split.ts'
import { createTableSource } from '../pipeline/table-source.ts'
import { selectHeldOutRows } from '../tables/encode.ts'
import { predictTableRows, type TableModel } from '../tables/findings.ts'
import { readTable } from '../tables/read/index.ts'
import { readLabelColumn } from '../tables/sums.ts'
import type { Table } from '../tables/table.ts'
import { ownDataSource } from './index.ts'

/** onnxruntime puts Node's workers here, which other libraries then mistake for a browser's. */
const { Worker } = globalThis
afterAll(() => Object.assign(globalThis, { Worker }))

/** A table with two numbers from -1 to 1, a category and a target. */
function tableOf(
  rows: number,
  target: (a: number, b: number, chance: number) => unknown,
  copies = 1,
) {
  const { uniform } = randomStream(rows, 'table')
  const lines = Array.from({ length: rows }, (_, i) => {
    const [a, b] = [2 * uniform() - 1, 2 * uniform() - 1]
    return `${a},${i % 50 === 9 ? '' : b},${'pqr'[i % 3]},${target(a, b, uniform())}\n`
  })
  return readTable(new Blob(['a,b,c,y\n', lines.join('').repeat(copies)]), `${rows} rows`)
}

const prepared = (tables: Table[], given: RunConfigInput = {}) =>
  prepareUserDataRun(createTableSource(tables, { label: 'y' }), given)

async function train(tables: Table[], given: RunConfigInput = {}) {
  const { config, shards, notes } = await prepared(tables, given)
  let weights: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'pipeline',
    config,
    dataAccess: { sources: [ownDataSource] },
    userExamples: shards,
    backend: await openBackend(await chooseBackend('simd')),
    onInsight(insight) {
      if (insight.type === 'models') weights = insight.averaged
    },
  })
  return { config, notes, summary, trained: toTrainedModel(config, weights) as TableModel }
}

const owners = (target: Parameters<typeof tableOf>[1], sizes = [150, 120, 90]) =>
  Promise.all(sizes.map((rows) => tableOf(rows, target)))

describe('regression', () => {
  it('reports R², RMSE and MAE of the numbers themselves, also with a long tail', async () => {
    const tables = await owners((a, _, chance) => 1_000 * a + 100 / (chance + 0.005))
    const { config, summary, trained } = await train(tables, { steps: 100 })
    const tests = tables.map((table) => selectHeldOutRows(table, trained.layout, config))
    const truth = tests.flatMap((test) => [...readLabelColumn(test, trained.layout.label)])
    const answers = (await Promise.all(tests.map((test) => predictTableRows(trained, test)))).flat()
    const errors = answers.map(
      (answer, i) => ('number' in answer ? answer.number : Number.NaN) - truth[i],
    )
    const [squares, variance] = [errors, truth.map((value) => value - computeMean(truth))].map(
      (all) => computeMean(all.map((one) => one * one)),
    )
    expect(summary.regression).toMatchObject({
      r2: { averaged: expect.closeTo(1 - squares / variance, 4) },
      rmse: { averaged: expect.closeTo(Math.sqrt(squares), 1) },
      mae: { averaged: expect.closeTo(computeMean(errors.map(Math.abs)), 1) },
    })
  })

  it('has a negative R² for a model that is worse than the mean, also in place of the accuracy', async () => {
    const { summary } = await train(await owners((a) => a), { steps: 1, learningRate: 4 })
    expect(summary.regression?.r2.averaged).toBeLessThan(-0.1)
    expect(summary.accuracy).toEqual(summary.regression?.r2)
  })
})

it('warns that a rare class is never predicted', async () => {
  const { summary, config } = await train(
    await owners((_, __, chance) => (chance < 0.07 ? 'fraud' : 'fine')),
    { steps: 100 },
  )
  expect(summary.accuracy?.averaged).toBeGreaterThan(0.88)
  expect(summary.classification).toMatchObject({ balancedAccuracy: 0.5, recall: [1, 0] })
  expect(listClassNotes(summary.classification, config)).toEqual([
    expect.stringMatching(/never finds fraud \(0 of \d\)/),
  ])
})

it('chooses the MLP only if it wins the cross-validation', async () => {
  const tables = await owners((a, b) => a * b, [400, 300])
  for (const given of [{ optimizer: { id: 'adamw' } }, { steps: 20 }] as const)
    expect((await prepared(tables, given)).config.model).toBe('logistic')
  const curved = await train(tables)
  expect([curved.config.model, curved.notes.at(-1)]).toEqual([
    'mlp-ple',
    expect.stringContaining('cross-validation'),
  ])
  expect(curved.summary.regression?.r2.averaged).toBeGreaterThan(0.9)
  expect(
    (await prepared(await owners((a, b, chance) => a + b + chance, [400, 300]))).config.model,
  ).toBe('logistic')
})

it('gives a single worker the model of a tab that has the same table', async () => {
  const tables = await owners((a) => a, [100])
  const [dealt, owned] = [
    await train(tables, { workers: 1, steps: 10 }),
    await train(tables, { workers: 1, steps: 10, partition: 'owners' }),
  ]
  expect(dealt.summary.parametersSha256).toBe(owned.summary.parametersSha256)
})

describe('the split', () => {
  const sides = async (tables: Table[], given?: RunConfigInput) => {
    const { config, shards, notes } = await prepared(tables, given)
    const splits = shards.map((shard, rank) => splitExamples(shard, config, rank))
    const [learned, tested] = (['shard', 'test'] as const).map((side) =>
      splits.flatMap((split) => [...(split[side].targets ?? [])]),
    )
    return {
      notes,
      learned,
      tested,
      leaked: tested.filter((target) => learned.includes(target)).length,
    }
  }

  it('keeps duplicates on one side, also when rows are partitioned among several workers', async () => {
    const thrice = await tableOf(150, (a) => a, 3)
    const { leaked, tested, notes } = await sides([thrice])
    expect([leaked, notes.at(-1)]).toEqual([
      0,
      expect.stringContaining('Duplicates: 300 of the 450 rows. All copies'),
    ])
    expect(tested.length).toBeGreaterThan(70)
  })

  it('takes a validation set from the training rows, and leaves the test rows alone', async () => {
    const tables = await owners((a) => a)
    const [usual, tuning] = [await sides(tables), await sides(tables, { heldOutImages: 50 })]
    expect([...tuning.learned, ...tuning.tested].sort()).toEqual(usual.learned.sort())
    expect(tuning.tested.length).toBeGreaterThan(40)
  })
})

describe('differential privacy', () => {
  // Epsilon at delta 1e-5 is from dp-accounting's PLDAccountant, for a GaussianDpEvent(3) that is
  // composed so many times, and a GaussianDpEvent(1 / sqrt(2 × 0.21)) for the statistics.
  it.each([
    { sizes: [200, 64, 120], batchesPerPass: 3, uses: 14, epsilon: 6.52507 },
    { sizes: [200, 15, 120], batchesPerPass: 1, uses: 40, epsilon: 11.28504 },
  ])(
    'counts how often a row is really used, with tables of $sizes',
    async ({ sizes, batchesPerPass, uses, epsilon }) => {
      const take = vi.spyOn(DpBatches.prototype, 'take')
      onTestFinished(() => take.mockRestore())
      const { summary } = await train(await owners((a) => a, sizes), {
        steps: 40,
        batchSize: 16,
        trainImages: sizes.length * batchesPerPass * 16,
        privacy: { id: 'secure-aggregation-and-dp', noiseMultiplier: 3 },
        repeatableNoise: true,
      })
      const batches: number[][] = take.mock.results.map(({ value }) =>
        value.isEmpty ? [] : [...value.targets],
      )
      expect(batches.every((targets) => new Set(targets).size === targets.length)).toBe(true)
      const counts = new Map<number, number>()
      for (const target of batches.flat()) counts.set(target, (counts.get(target) ?? 0) + 1)
      expect(Math.max(...counts.values())).toBe(uses)
      expect(summary.epsilon).toBeCloseTo(epsilon, 3)
    },
  )

  it.each([{}, { epochs: 200 }])(
    'learns a table with an epsilon of about 4, with %j',
    async (length) => {
      const { summary } = await train(await owners((a, b) => a + b > 0), {
        ...length,
        repeatableNoise: true,
        privacy: { id: 'secure-aggregation-and-dp' },
      })
      expect(summary.epsilon).toBeCloseTo(4, 0)
      expect(summary.accuracy?.averaged).toBeGreaterThan(0.8)
    },
  )
})

it.each([
  ['classes', (a: number, b: number) => a + b > 0, false],
  ['a number', (a: number, b: number) => 7 + a + b, false],
  ['a number in version 1', (a: number, b: number) => 7 + a + b, true],
])(
  'the ONNX file of a model for %s takes raw cells, and predicts the same as the lab',
  async (_, target, isLegacy) => {
    const tables = (await owners(target)).map((table) => ({ ...table, isLegacy }))
    const { trained } = await train(tables, { model: 'mlp-ple', steps: 20, learningRate: 0.05 })
    const [table] = tables
    const columns = trained.layout.columns.map((column) => readLabelColumn(table, column))
    const cells = new Float32Array(3 * table.rows).map((_, i) => columns[i % 3][Math.floor(i / 3)])
    const session = await InferenceSession.create(writeOnnx(trained))
    const { value, probabilities = value } = await session.run({
      cells: new Tensor('float32', cells, [table.rows, 3]),
    })
    const expected = (await predictTableRows(trained, table)).flatMap((answer) =>
      'number' in answer ? answer.number : answer.probabilities,
    )
    // The lab rounds features to a byte.
    expect(
      Math.max(...expected.map((own, i) => Math.abs(own - Number(probabilities.data[i])))),
    ).toBeLessThan(0.03)
    expect(Math.max(...expected) - Math.min(...expected)).toBeGreaterThan(0.3)
  },
)
