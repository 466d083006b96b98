// Measures what differential privacy costs on the example tables, with three owners each, and
// prints the rows of docs/results/private-tables.csv: npx tsx scripts/tools/private-tables.mts
// With the arguments FILE:LABEL, it measures those tables instead.
import { readFile } from 'node:fs/promises'
import { simulate, toTrainedModel } from '../../src/cluster/index.ts'
import { chooseBackend, LabError, openBackend, sum } from '../../src/engine/index.ts'
import { ownDataSource } from '../../src/extras/own-data/loader/index.ts'
import { prepareUserDataRun } from '../../src/extras/own-data/pipeline/prepare.ts'
import { createTableSource } from '../../src/extras/own-data/pipeline/table-source.ts'
import { selectHeldOutRows } from '../../src/extras/own-data/tables/encode.ts'
import { exampleTables } from '../../src/extras/own-data/tables/examples.ts'
import {
  scoreBaseline,
  scoreTableModel,
  type TableModel,
} from '../../src/extras/own-data/tables/findings.ts'
import { readTable } from '../../src/extras/own-data/tables/read/index.ts'
import { selectLabeledRows } from '../../src/extras/own-data/tables/sums.ts'
import {
  createNameLookup,
  splitTableByOwner,
  splitTableRoundRobin,
  type Table,
} from '../../src/extras/own-data/tables/table.ts'

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]
const backend = await openBackend(await chooseBackend('simd'))

async function measure(tables: Table[], label: string, isPrivate: boolean, seed: number) {
  const { config, shards } = await prepareUserDataRun(createTableSource(tables, { label }), {
    seed,
    model: 'logistic',
    ...(isPrivate && { differentialPrivacy: true, repeatableNoise: true }),
  })
  let averaged: Float32Array = new Float32Array()
  const { summary } = await simulate({
    run: 'private-tables',
    config,
    backend,
    dataAccess: { sources: [ownDataSource] },
    userExamples: shards,
    onInsight(insight) {
      if (insight.type === 'models') averaged = insight.averaged
    },
  })
  const trained = toTrainedModel(config, averaged) as TableModel
  const { layout } = trained
  const testTables = tables.map((table) => selectHeldOutRows(table, layout, config))
  const scores: number[] = []
  for (const table of testTables) scores.push(...(await scoreTableModel(trained, table)).byRow)
  const guesses = testTables.flatMap((table) => [...scoreBaseline(layout, table).byRow])
  // The test set lacks the classes that the model does not know, so their rows count as wrong.
  const knownShare =
    sum(tables.map((table) => selectLabeledRows(table, layout.label).rows)) /
    sum(tables.map(({ rows }) => rows))
  const pool = (byRow: number[]) => ((knownShare * sum(byRow)) / byRow.length).toFixed(4)
  return [summary.epsilon?.toFixed(3), layout.columns.length, pool(scores), pool(guesses)]
}

const givenTables = process.argv.slice(2).map((argument) => {
  const [name, label] = argument.split(':')
  return { name, label, owners: undefined, loadFile: async () => new Blob([await readFile(name)]) }
})
process.stdout.write('table,privacy,seed,epsilon,columns,score,guessing\n')
for (const { name, label, owners, loadFile } of givenTables.length > 0
  ? givenTables
  : exampleTables) {
  const table = await readTable(await loadFile(), name)
  const ownerColumn = createNameLookup(table.columns)(owners ?? '')
  const tables =
    ownerColumn?.kind === 'category'
      ? splitTableByOwner(table, ownerColumn, ownerColumn.categories)
      : splitTableRoundRobin(table, ['A', 'B', 'C'])
  for (const isPrivate of [false, true])
    for (const seed of SEEDS) {
      // A run that is refused gets a row without figures.
      const figures = await measure(tables, label, isPrivate, seed).catch((error) => {
        if (error instanceof LabError) return ['', '', '', '']
        throw error
      })
      process.stdout.write(`${[name, isPrivate ? 'dp' : 'none', seed, ...figures]}\n`)
    }
}
