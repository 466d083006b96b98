// @module-tag long

import { expect, it } from 'vitest'
import { simulate, toTrainedModel } from '../../../cluster/index.ts'
import {
  buildTableRecipe,
  chooseBackend,
  computeMean,
  openBackend,
  parseRunConfig,
} from '../../../engine/index.ts'
import { agreeOnLayoutLocally } from '../pipeline/table-source.ts'
import { compareAloneAndTogether } from '../tables/alone-and-together.ts'
import { encodeTable } from '../tables/encode.ts'
import { exampleTables } from '../tables/examples.ts'
import type { TableModel } from '../tables/findings.ts'
import { readTable } from '../tables/read/index.ts'
import { type Column, createNameLookup, splitTableByOwner } from '../tables/table.ts'
import { ownDataSource } from './index.ts'

it.each([
  ['hospitals', 465, 2],
  ['wine', 178, 3],
  ['breast-cancer', 569, 2],
])('the example %s is read without a guess, and has its classes', async (name, rows, classes) => {
  const [{ loadFile, label }] = exampleTables.filter((example) => example.name === name)
  const table = await readTable(await loadFile(), name)
  expect(table).toMatchObject({ rows, notes: [] })
  expect(agreeOnLayoutLocally([table], { label }).layout).toMatchObject({
    rows,
    label: { categories: { length: classes } },
  })
})

it('each synthetic hospital scores better with federated training than alone', {
  timeout: 120_000,
}, async () => {
  const [{ loadFile, label, owners = '' }] = exampleTables
  const table = await readTable(await loadFile(), 'hospitals')
  const parts = splitTableByOwner(table, createNameLookup(table.columns)(owners) as Column, [
    'City',
    'Hillside',
    'Lakeview',
  ])
  const { layout } = agreeOnLayoutLocally(parts, { label })
  const gains = parts.map((): number[] => [])
  for (const seed of [1, 2, 3, 4, 5]) {
    const config = parseRunConfig({ ...buildTableRecipe(layout, parts.length), seed })
    let weights: Float32Array = new Float32Array()
    await simulate({
      run: 'hospitals',
      config,
      backend: await openBackend(await chooseBackend('simd')),
      dataAccess: { sources: [ownDataSource] },
      userExamples: parts.map((part) => encodeTable(part, layout)),
      onInsight(insight) {
        if (insight.type === 'models') weights = insight.own
      },
    })
    const found = await compareAloneAndTogether(
      toTrainedModel(config, weights) as TableModel,
      config,
      parts,
    )
    for (const [i, { alone, together }] of found.owners.entries())
      gains[i].push(together - (alone ?? 1))
  }
  for (const own of gains) expect(own.filter((gain) => gain > 0).length).toBeGreaterThanOrEqual(3)
  expect(computeMean(gains.flat())).toBeGreaterThan(0.05)
})
