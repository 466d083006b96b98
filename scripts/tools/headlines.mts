// Writes the README's and the manual's tables of results from their raw data: npx tsx scripts/tools/headlines.mts

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'csv-parse/sync'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { readRecord } from '../../src/extras/experiments/leaderboard/record.ts'
import type { SweepSummary } from '../../src/extras/experiments/sweep/sweep-summary.ts'
import { markdownTable } from '../../src/library/index.ts'
import { gmcCurves, gmcRows, gmcTable, gmcTrials } from './gmc-table.mts'
import { algorithmTable, bytesFigure, megabytes, percent, rowsOf } from './main-models.mts'
import { workersFigure, workersTable } from './workers.mts'

interface Run {
  steps: number
  accuracy: number
  bytes: number
  seconds?: number
}

const CIFAR_IMAGES = 50_000
const read = (file: string) => readFileSync(path.join(projectFolder, file), 'utf8')
const linesOf = (name: string): Record<string, string>[] => parse(read(`docs/results/${name}.csv`), { columns: true })

const ofRecipe = (name: string): Run[] =>
  linesOf('main-job')
    .filter(({ recipe }) => recipe === name)
    .map((run) => ({ steps: Number(run.steps), accuracy: Number(run.testAccuracy), bytes: Number(run.payloadBytes) }))

const ofSweep = ({ steps, accuracy, sentBytes }: SweepSummary['runs'][number]): Run => ({
  steps,
  accuracy: Number(accuracy?.averaged),
  bytes: Number(sentBytes?.payload),
})

function endOfCurve(name: string): Run {
  const { step, averagedAccuracy, payloadBytes, seconds } = linesOf(name).at(-1) ?? {}
  return { steps: Number(step), accuracy: Number(averagedAccuracy), bytes: Number(payloadBytes), seconds: Number(seconds) }
}

const epochsText = (epochs: number) => String(Number(epochs.toFixed(epochs < 10 ? 1 : 0)))

const row = (model: string, algorithm: string, [workers, batchSize]: number[], runs: Run[], { seconds } = runs[0]) => [
  model,
  algorithm,
  String(workers),
  epochsText((runs[0].steps * workers * batchSize) / CIFAR_IMAGES),
  String(runs.length),
  percent(runs.map(({ accuracy }) => accuracy)),
  megabytes(runs.map(({ bytes }) => bytes)),
  seconds ? `${Math.round(seconds / 60)} min` : '',
]

function tunedRow(algorithm: string): string[] {
  const { config, runs = [] } = rowsOf('resnet20-bn').find(({ name }) => name === algorithm) ?? {}
  if (!config) throw new Error(`main-models-full.json has no results of ${algorithm}`)
  return row('[ResNet20](docs/cifar10.md#the-algorithms-compared)', algorithm, [config.workers, config.batchSize], runs.map(ofSweep))
}

function headlines(): string {
  const mainJob = 'docs/cifar10.md#the-main-job'
  const { result } = readRecord(JSON.parse(read('records/d-muon.json')))
  const rows = [
    row(`[ResNet20](${mainJob})`, 'GT-Muon, 4 bits', [4, 64], ofRecipe('cifar10-resnet20'), endOfCurve('main-job-tabs')),
    row(`[ViT](${mainJob})`, 'GT-Muon, 4 bits', [4, 192], ofRecipe('cifar10-vit')),
    row(
      '[ResNet-18, pretrained](docs/guides/pytorch.md#resnet-18-in-four-tabs)',
      'GT-Muon, 4 bits',
      [4, 128],
      [endOfCurve('resnet18-tabs')],
    ),
    row('[a small CNN](docs/cifar10.md#few-bytes)', 'D-Muon, sparse signs', [16, 48], [result]),
    ...['D-SUM', 'GT-DSUM', 'PR-SGD-Momentum', 'GMC', 'GMC+', 'GT-Muon', 'Muon without tracking'].map(tunedRow),
    ...gmcRows.map(({ run, paper }) =>
      row('[ResNet20, GroupNorm](docs/results.md#gmc-at-full-length)', paper.name, [8, 16], [ofSweep(run)]),
    ),
  ]
  return markdownTable(['model', 'algorithm', 'workers', 'epochs', 'seeds', 'accuracy', 'sent', 'time'], rows, { isAligned: false })
}

function withTables(page: string, tables: string[]): string {
  const [first, ...rest] = read(page).split(/(?<=headlines\.mts writes this table -->\n\n)(?:\|.*\n)+/)
  if (rest.length !== tables.length) throw new Error(`${page} marks ${rest.length} tables; expected ${tables.length}`)
  return first + rest.map((text, i) => `${tables[i]}\n${text}`).join('')
}

/** What each file must say. */
export const resultFiles = (): Record<string, string> => ({
  'README.md': withTables('README.md', [headlines()]),
  'docs/cifar10.md': withTables('docs/cifar10.md', [
    ...['full', 'rules', 'short', 'slow'].map(workersTable),
    algorithmTable('resnet20-bn'),
    algorithmTable('resnet20-bn', 'iid'),
    algorithmTable('vit'),
  ]),
  'docs/results.md': withTables('docs/results.md', [gmcTable(), gmcTrials()]),
  'docs/figures/main-models.svg': bytesFigure(),
  'docs/figures/workers.svg': workersFigure(),
  'docs/figures/gmc-curves.svg': gmcCurves(),
})

if (process.argv[1] === fileURLToPath(import.meta.url))
  for (const [file, text] of Object.entries(resultFiles())) writeFileSync(path.join(projectFolder, file), text)
