// Writes the README's table of results from their raw data: npx tsx scripts/tools/headlines.mts

import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'csv-parse/sync'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { readSweepSummary } from '../../src/cluster/index.ts'
import { readRecord } from '../../src/cluster/records/index.ts'
import { meanOf } from '../../src/engine/index.ts'
import { markdownTable } from '../../src/sweep/index.ts'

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

function endOfCurve(name: string): Run {
  const { step, averagedAccuracy, payloadBytes, seconds } = linesOf(name).at(-1) ?? {}
  return { steps: Number(step), accuracy: Number(averagedAccuracy), bytes: Number(payloadBytes), seconds: Number(seconds) }
}

const ofSweep = (name: string, algorithm: string): Run[] =>
  readSweepSummary(read(`docs/results/${name}.json`))
    .runs.filter(({ purpose, settings }) => purpose === 'result' && settings.algorithm === algorithm)
    .map(({ steps, accuracy, sentBytes }) => ({ steps, accuracy: Number(accuracy?.averaged), bytes: Number(sentBytes?.payload) }))

const row = (model: string, algorithm: string, [workers, batchSize]: number[], runs: Run[], { seconds } = runs[0]) => [
  model,
  algorithm,
  String(workers),
  String(Number(((runs[0].steps * workers * batchSize) / CIFAR_IMAGES).toFixed(1))),
  String(runs.length),
  `${(100 * meanOf(runs.map(({ accuracy }) => accuracy))).toFixed(1)} %`,
  `${Math.round(meanOf(runs.map(({ bytes }) => bytes)) / 1e6).toLocaleString('en-US')} MB`,
  seconds ? `${Math.round(seconds / 60)} min` : '',
]

export function withHeadlines(readme: string): string {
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
    row('[ResNet20, GroupNorm](docs/results.md#what-the-tests-suggest)', 'GMC, top 0.25 %', [8, 16], ofSweep('gmc-resnet20-night', 'gmc')),
  ]
  const table = markdownTable(['model', 'algorithm', 'workers', 'epochs', 'seeds', 'accuracy', 'sent', 'time'], rows, { isAligned: false })
  return readme.replace(/(?<=headlines\.mts writes this table -->\n\n)(\|.*\n)+/, `${table}\n`)
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  writeFileSync(path.join(projectFolder, 'README.md'), withHeadlines(read('README.md')))
