// @module-tag long
/* What the model file of a simulation with differential privacy says about single rows. */

import { expect, it } from 'vitest'
import { simulate, toModelWithProvenance, writeSafetensors } from '../../../cluster/index.ts'
import {
  chooseBackend,
  openBackend,
  parseTableLayout,
  type ResolveOptions,
} from '../../../engine/index.ts'
import { prepareUserDataRun } from '../pipeline/prepare.ts'
import { createTableSource } from '../pipeline/table-source.ts'
import type { Table } from '../tables/table.ts'
import { addRows, generateFlats, neighboringFlats } from '../tables/tables.fixture.ts'
import { ownDataSource } from './index.ts'

const towns = [0, 1, 2].map((i) => generateFlats(`Town ${i}`, 400, i))

const prepare = (tables: Table[], settings: object, options?: ResolveOptions, label = 'dear') =>
  prepareUserDataRun(
    createTableSource(tables, { label }),
    { differentialPrivacy: true, repeatableNoise: true, ...settings },
    options,
  )

async function train({ config, shards }: Awaited<ReturnType<typeof prepare>>) {
  let weights: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'private-tables',
    config,
    dataAccess: { sources: [ownDataSource] },
    userExamples: shards,
    backend: await openBackend(await chooseBackend('simd')),
    onInsight(insight) {
      if (insight.type === 'models') weights = insight.averaged
    },
  })
  return { summary, model: toModelWithProvenance(config, weights, summary.privacy) }
}

it.each(neighboringFlats)(
  'the model file has no trace of $what',
  async ({ cells, count, secret }) => {
    const tables = [addRows(towns[0], cells, count), ...towns.slice(1)]
    const { model } = await train(await prepare(tables, { steps: 5 }))
    const file = new TextDecoder().decode(writeSafetensors(model))
    expect(file).toContain('harbor')
    expect(file).not.toContain(secret)
    expect(model.layout?.columns.map(({ name }) => name)).toEqual([
      'area',
      'district',
      'floor',
      'rent',
    ])
  },
)

it.each([
  ['area', 77.7],
  ['rent', 1e9],
])('means with and without a row do not give away its %s', async (name, value) => {
  const readMean = async (tables: Table[], seed: number) => {
    const layout = parseTableLayout((await prepare(tables, { seed }, {}, 'rent')).config.table)
    const column = [layout?.label, ...(layout?.columns ?? [])].find((one) => one?.name === name)
    return column && 'mean' in column ? column.mean : Number.NaN
  }
  const neighbors = [addRows(towns[0], { [name]: value }), ...towns.slice(1)]
  for (const seed of [1, 2, 3]) {
    // The attacker even knows the exact number of rows.
    const guess =
      1_201 * (await readMean(neighbors, seed)) - 1_200 * (await readMean(towns, 10 + seed))
    expect(Math.abs(guess - value)).toBeGreaterThan(value / 2)
  }
})

it.each([
  { targetEpsilon: 4, settings: {} },
  { targetEpsilon: 1.5, settings: { steps: 20 } },
  {
    targetEpsilon: 4,
    settings: { steps: 20, batchSize: 16, partition: 'dirichlet', sizeAlpha: 2 },
  },
])('statistics and training stay within the target: %j', async ({ targetEpsilon, settings }) => {
  const { summary } = await train(await prepare(towns, settings, { targetEpsilon }))
  expect(summary.epsilon).toBeLessThanOrEqual(targetEpsilon)
  expect(summary.epsilon).toBeGreaterThan(0.8 * targetEpsilon)
})

it('draws the noise of the statistics from the seed only on request', async () => {
  const measure = async (repeatableNoise: boolean) =>
    (await prepare(towns, { repeatableNoise })).config.table
  expect(await measure(true)).toBe(await measure(true))
  expect(await measure(false)).not.toBe(await measure(false))
})

it('replaces an exact layout in stored settings', async () => {
  const { table } = (await prepare(towns, { differentialPrivacy: false, model: 'logistic' })).config
  expect(parseTableLayout(table)?.noise).toBeUndefined()
  expect(parseTableLayout((await prepare(towns, { table })).config.table)?.noise?.rho).toBe(0.21)
})
