// Trains the lab on tables for docs/compare/tables.py, which says how to run both: npx tsx scripts/tools/compare-tables.mts FOLDER [SEEDS]
import { readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { simulate, trainedIn } from '../../src/cluster/index.ts'
import {
  agreeHere,
  answersFor,
  chooseBackend,
  dealtPositions,
  encodeTable,
  exampleTables,
  labelsIn,
  openBackend,
  parseRunConfig,
  predictsNumber,
  readTable,
  rowsAt,
  setAside,
  type Table,
  type TableModel,
  tableRecipe,
} from '../../src/engine/index.ts'

const [folder, seeds = '10'] = process.argv.slice(2)
const WORKERS = 4
/** Large tables have so many test rows that a few seeds are enough. */
const [LARGE, SEEDS_OF_LARGE] = [10_000, 3]
const divisions = { equal: { partition: 'iid' }, skewed: { partition: 'dirichlet-uneven', alpha: 0.3 } } as const

const cases: { name: string; file: string; label: string; ignored?: string[] }[] = []
for (const { name, label, numberLabel, owners, file } of exampleTables) {
  await writeFile(path.join(folder, `${name}.csv`), await (await file()).text())
  const ignored = owners ? [owners] : []
  cases.push({ name, file: `${name}.csv`, label, ignored })
  if (numberLabel) cases.push({ name: `${name}, ${numberLabel}`, file: `${name}.csv`, label: numberLabel, ignored })
}
for (const file of await readdir(folder))
  if (file.endsWith('.csv') && !cases.some((one) => one.file === file)) cases.push({ name: file.slice(0, -4), file, label: 'target' })

const backend = await openBackend(await chooseBackend('simd'))

/** Trains with one owner for each list of rows. */
async function train(table: Table, choice: (typeof cases)[number], parts: number[][], seed: number) {
  const { layout, members, fit } = agreeHere(
    parts.map((rows) => rowsAt(table, rows)),
    choice,
  )
  const config = parseRunConfig({ ...tableRecipe(layout, members.length), seed })
  const ownPictures = members.map((member) => encodeTable(member, layout))
  let averaged: Float32Array | null = null
  const { summary } = await simulate({
    run: 'tables',
    config,
    backend,
    ownPictures,
    openDataset: () => Promise.reject(new Error('tables are no data sets')),
    onInsight(insight) {
      if (insight.type === 'models') averaged = insight.averaged
    },
  })
  if (!averaged) throw new Error('the run has left no model')
  const [learned, test]: number[][] = [[], []]
  for (const [rank, member] of members.entries()) {
    const aside = setAside(ownPictures[rank].labels, config, rank)
    const known = labelsIn(member, layout.label)
    const rows = parts[fit.members[rank]].filter((_, row) => (predictsNumber(layout) ? !Number.isNaN(known[row]) : known[row] >= 0))
    for (const [position, row] of rows.entries()) (aside.has(position) ? test : learned).push(row)
  }
  const trained = trainedIn(config, averaged) as TableModel
  const answers = (await answersFor(trained, rowsAt(table, test))).map((answer) =>
    'number' in answer ? answer.number : trained.classNames[answer.probabilities.indexOf(Math.max(...answer.probabilities))],
  )
  const [columns, dates] = [layout.columns, layout.columns.filter(({ kind }) => kind === 'date')].map((some) =>
    some.map(({ name }) => name),
  )
  return { ...choice, columns, dates, isNumber: predictsNumber(layout), train: learned, test, answers, seconds: summary.wallSeconds }
}

const runs = []
for (const one of cases) {
  const table = await readTable(new Blob([await readFile(path.join(folder, one.file))]), one.file)
  const { layout } = agreeHere([table], one)
  const { labels } = encodeTable(table, layout)
  for (const [owners, division] of Object.entries(divisions))
    for (let seed = 1; seed <= Math.min(Number(seeds), table.rows > LARGE ? SEEDS_OF_LARGE : Number.POSITIVE_INFINITY); seed++) {
      const parts = dealtPositions(labels, parseRunConfig({ ...tableRecipe(layout, WORKERS), ...division, seed }))
      runs.push({ owners, ...(await train(table, one, parts, seed)) })
    }
}
await writeFile(path.join(folder, 'runs.json'), JSON.stringify(runs))
