// Writes the README's and the manual's tables of results from their raw data: npx tsx
// scripts/tools/headlines.mts

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'csv-parse/sync'
import { mainJobTexts } from '../../src/app/front/texts.ts'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { findAlgorithm, meanOf } from '../../src/engine/index.ts'
import { recordsPage } from '../../src/extras/experiments/commands/records.ts'
import { markdownTable } from '../../src/library/index.ts'
import { gmcCurves, gmcTable } from './gmc-table.mts'
import { algorithmTable, bytesFigure, megabytes, percent, rowsOf } from './main-models.mts'
import { trackingTable } from './tracking-table.mts'
import { seedsTable, workersFigure, workersTable } from './workers.mts'

const read = (file: string) => readFileSync(path.join(projectFolder, file), 'utf8')
const linesOf = (name: string): Record<string, string>[] =>
  parse(read(`docs/results/${name}.csv`), { columns: true })
const leaderboard = await recordsPage(path.join(projectFolder, 'records'))

/** @param runs the accuracy of each seed, and the bytes of one worker */
const row = (
  model: string,
  section: string,
  algorithm: string,
  workers: number,
  epochs: number,
  runs: unknown[][],
) => [
  `[${model}](docs/cifar10.md#${section})`,
  ...[algorithm, workers, epochs, runs.length].map(String),
  percent(runs.map(([accuracy]) => Number(accuracy))),
  megabytes(runs.map(([, bytes]) => Number(bytes))),
]

function headlines(): string {
  const mainJob = (count: number) =>
    linesOf('workers')
      .filter(
        ({ group, workers }) => ['full', 'seeds'].includes(group) && Number(workers) === count,
      )
      .map((run) => [run.accuracy, run.mostBytes])
  const vit = linesOf('main-job').flatMap((run) =>
    run.recipe === 'cifar10-vit' ? [[run.testAccuracy, Number(run.payloadBytes) / 4]] : [],
  )
  const gmc = rowsOf('resnet20-bn')
    .flatMap(({ name, runs }) => (name === 'GMC' ? runs : []))
    .map((run) => [run.accuracy?.averaged, Number(run.sentBytes?.payload) / 4])
  const rows = [
    row('ResNet20', 'the-main-job', 'GT-Muon', 4, 7, mainJob(4)),
    row('ResNet20', 'more-workers', 'GT-Muon', 30, 7, mainJob(30)),
    row('ResNet20', 'the-algorithms-compared', 'GMC', 4, 4, gmc),
    row('ViT', 'the-main-job', 'GT-Muon', 4, 4.4, vit),
  ]
  return markdownTable(
    ['model', 'algorithm', 'workers', 'epochs', 'seeds', 'accuracy', 'upload per worker'],
    rows,
    { isAligned: false },
  )
}

/**
 * The accuracies that the start page announces: means over the seeds. A run's name is its recipe,
 * algorithm, length and data set.
 */
function measuredRuns(): string {
  const runs = linesOf('workers').flatMap((run): (typeof run)[] => {
    if (['full', 'seeds'].includes(run.group))
      return [{ ...run, name: 'cifar10-resnet20 gt-muon full cifar10' }]
    return run.group === 'start page' ? [run] : []
  })
  const distinct = new Map(runs.map((run) => [`${run.name} ${run.workers}`, run]))
  const means = [...distinct.values()].map(({ name, workers }) => {
    const seeds = runs.filter((run) => run.name === name && run.workers === workers)
    return {
      name,
      workers: Number(workers),
      accuracy: Number(meanOf(seeds.map((run) => Number(run.accuracy))).toFixed(4)),
    }
  })
  return `${JSON.stringify(means, null, 2)}\n`
}

function shortRunsTable(): string {
  const accuracyOf = (name: string) =>
    percent(linesOf('workers').flatMap((run) => (run.name === name ? Number(run.accuracy) : [])))
  const rows = Object.keys(mainJobTexts.algorithms).map((id) => [
    findAlgorithm(id)?.title ?? id,
    ...['cifar10', 'shapes10'].map((dataset) =>
      accuracyOf(`cifar10-resnet20 ${id} short ${dataset}`),
    ),
  ])
  return markdownTable(['algorithm', 'CIFAR-10, 0.7 epochs', 'demo, 48 steps'], rows, {
    isAligned: false,
  })
}

function withTables(page: string, tables: string[]): string {
  const [first, ...rest] = read(page).split(
    /(?<=headlines\.mts writes this table -->\n\n)(?:\|.*\n)+/,
  )
  if (rest.length !== tables.length)
    throw new Error(`${page} marks ${rest.length} tables; expected ${tables.length}`)
  return first + rest.map((text, i) => `${tables[i]}\n${text}`).join('')
}

/** What each file must say. */
export const resultFiles = (): Record<string, string> => ({
  'README.md': withTables('README.md', [headlines()]),
  'docs/cifar10.md': withTables('docs/cifar10.md', [
    shortRunsTable(),
    seedsTable(),
    workersTable(),
    algorithmTable(),
  ]).replace(/^## Leaderboard\n.*?(?=\n## )/ms, () => `#${leaderboard}`),
  'docs/results.md': withTables('docs/results.md', [trackingTable(), gmcTable()]),
  'src/app/front/measured-runs.json': measuredRuns(),
  'docs/figures/main-models.svg': bytesFigure(),
  'docs/figures/workers.svg': workersFigure(),
  'docs/figures/gmc-curves.svg': gmcCurves(200),
  'docs/figures/gmc-50-epochs.svg': gmcCurves(50),
})

if (process.argv[1] === fileURLToPath(import.meta.url))
  for (const [file, text] of Object.entries(resultFiles()))
    writeFileSync(path.join(projectFolder, file), text)
