/* The manual's tables and figure of `lab paper main-models`. headlines.mts writes them. */

import { readFileSync } from 'node:fs'
import path from 'node:path'
import { projectFolder } from '../../../src/cli/system/paths.ts'
import { computeMean } from '../../../src/engine/index.ts'
import { renderSvg } from '../../../src/extras/experiments/figures/drawing.ts'
import { drawFigure, figureWidths } from '../../../src/extras/experiments/figures/figure.ts'
import {
  buildMethodFigure,
  listSweepMethods,
  nameMethod,
  type Settings,
} from '../../../src/extras/experiments/figures/methods.ts'
import { readSweepSummary } from '../../../src/extras/experiments/sweep/sweep-summary.ts'
import { formatMarkdownTable } from '../../../src/library/index.ts'

export const storedSweep = (name: string) =>
  readSweepSummary(readFileSync(path.join(projectFolder, `docs/results/${name}.json`), 'utf8'))

const WORKERS = 4
const summary = storedSweep('main-models-full')

const titles: Record<string, string> = {
  'd-psgd': 'Muon without tracking',
  centralized: 'centralized',
  local: 'no communication',
}
const titleOf = ({ algorithm, 'algorithm.trackingStrength': strength }: Settings) =>
  `${titles[String(algorithm)] ?? nameMethod({ algorithm })}${strength === 0 ? ' without tracking' : ''}`

export const rowsOf = (model: string, partition = 'dirichlet') =>
  listSweepMethods(summary)
    .map((method, i) => ({
      ...method,
      name: titleOf(summary.table[i].settings),
      settings: summary.table[i].settings,
    }))
    .filter(
      ({ settings, runs }) =>
        settings.model === model && settings.partition === partition && runs.length > 0,
    )

export const megabytes = (bytes: number[]) =>
  `${Math.round(computeMean(bytes) / 1e6).toLocaleString('en-US')} MB`
const points = (fraction: number) => (100 * fraction).toFixed(1)
export const percent = (fractions: number[]) => `${points(computeMean(fractions))} %`

/** The mean over the seeds, and each seed's figure if there are several. */
export const percentWithSeeds = (fractions: number[]) =>
  fractions.length > 1
    ? `${percent(fractions)} (${fractions.map(points).join(', ')})`
    : percent(fractions)

type Runs = ReturnType<typeof rowsOf>[number]['runs']

function accuracyOf(runs: Runs, which: 'averaged' | 'mean' = 'averaged'): string {
  return percentWithSeeds(runs.map(({ accuracy }) => Number(accuracy?.[which])))
}

export function algorithmTable(): string {
  const tasks = [rowsOf('resnet20-bn'), rowsOf('resnet20-bn', 'iid'), rowsOf('vit')]
  const rows = tasks[0].map(({ name, runs, settings }) => {
    // The average of unrelated models says little.
    const isAlone = settings.algorithm === 'local'
    return [
      isAlone ? `${name} (local models)` : name,
      ...tasks.map((task) =>
        accuracyOf(
          task.flatMap((row) => (row.name === name ? row.runs : [])),
          isAlone ? 'mean' : 'averaged',
        ),
      ),
      megabytes(runs.map(({ sentBytes }) => Number(sentBytes?.payload) / WORKERS)),
    ]
  })
  return formatMarkdownTable(
    ['algorithm', 'ResNet20, α 0.1', 'ResNet20, IID', 'ViT, α 0.1', 'upload per worker, ResNet20'],
    rows,
    { isAligned: false },
  )
}

const drawn = ['GT-Muon', 'GMC', 'PR-SGD-Momentum', 'GT-DSUM', 'D-SUM']

export function bytesFigure(): string {
  const methods = rowsOf('resnet20-bn').filter(({ name }) => drawn.includes(name))
  return renderSvg(drawFigure(buildMethodFigure(methods, 'megabytes').figure, figureWidths.page))
}
