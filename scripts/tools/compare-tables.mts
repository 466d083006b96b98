// Trains the lab on the splits of docs/compare/tables.py, which says how to run both: npx tsx
// scripts/tools/compare-tables.mts FOLDER
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { simulate, toTrainedModel } from '../../src/cluster/index.ts'
import { chooseBackend, openBackend } from '../../src/engine/index.ts'
import { ownDataSource } from '../../src/extras/own-data/loader/index.ts'
import { prepareUserDataRun } from '../../src/extras/own-data/pipeline/prepare.ts'
import { createTableSource } from '../../src/extras/own-data/pipeline/table-source.ts'
import { predictTableRows, type TableModel } from '../../src/extras/own-data/tables/findings.ts'
import { buildCellOptionsForLayout } from '../../src/extras/own-data/tables/read/cell-options.ts'
import { type ReadOptions, readTable } from '../../src/extras/own-data/tables/read/index.ts'
import { splitTableRoundRobin } from '../../src/extras/own-data/tables/table.ts'

const folder = path.join(process.argv[2], 'splits')
const splits: { id: string; label: string; isNumber: boolean }[] = JSON.parse(
  await readFile(path.join(folder, 'splits.json'), 'utf8'),
)
const backend = await openBackend(await chooseBackend('simd'))
const read = async (file: string, options?: ReadOptions) =>
  readTable(new Blob([await readFile(path.join(folder, file))]), file, options)

const runs = []
for (const split of splits) {
  const owners = splitTableRoundRobin(await read(`${split.id}-train.csv`), ['A', 'B', 'C', 'D'])
  const { config, shards } = await prepareUserDataRun(createTableSource(owners, split), {})
  let averaged: Float32Array = new Float32Array()
  await simulate({
    run: split.id,
    config,
    backend,
    dataAccess: { sources: [ownDataSource] },
    userExamples: shards,
    onInsight(insight) {
      if (insight.type === 'models') averaged = insight.averaged
    },
  })
  const trained = toTrainedModel(config, averaged) as TableModel
  const answers = (
    await predictTableRows(
      trained,
      await read(`${split.id}-test.csv`, buildCellOptionsForLayout(trained.layout)),
    )
  ).map((answer) =>
    'number' in answer
      ? answer.number
      : trained.classNames[answer.probabilities.indexOf(Math.max(...answer.probabilities))],
  )
  process.stderr.write(`${split.id}: ${config.model}\n`)
  runs.push({ ...split, model: config.model, answers })
}
await writeFile(path.join(folder, 'runs.json'), JSON.stringify(runs))
