/* The manual's tables and figure of `lab paper main-models`. headlines.mts writes them. */

import { readFileSync } from 'node:fs'
import path from 'node:path'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { meanOf } from '../../src/engine/index.ts'
import { svgOf } from '../../src/extras/experiments/figures/drawing.ts'
import { drawFigure, figureWidths } from '../../src/extras/experiments/figures/figure.ts'
import { figureOf, methodsOf, nameOf, type Settings } from '../../src/extras/experiments/figures/methods.ts'
import { readSweepSummary } from '../../src/extras/experiments/sweep/sweep-summary.ts'
import { markdownTable } from '../../src/library/index.ts'

export const storedSweep = (name: string) => readSweepSummary(readFileSync(path.join(projectFolder, `docs/results/${name}.json`), 'utf8'))

const summary = storedSweep('main-models-full')

const titles: Record<string, string> = { 'd-psgd': 'Muon without tracking', centralized: 'centralized', local: 'no communication' }
const titleOf = ({ algorithm, 'algorithm.trackingStrength': strength }: Settings) =>
  `${titles[String(algorithm)] ?? nameOf({ algorithm })}${strength === 0 ? ' without tracking' : ''}`

export const rowsOf = (model: string, partition = 'dirichlet') =>
  methodsOf(summary)
    .map((method, i) => ({ ...method, name: titleOf(summary.table[i].settings), settings: summary.table[i].settings }))
    .filter(({ settings, runs }) => settings.model === model && settings.partition === partition && runs.length > 0)

export const megabytes = (bytes: number[]) => `${Math.round(meanOf(bytes) / 1e6).toLocaleString('en-US')} MB`
const points = (fraction: number) => (100 * fraction).toFixed(1)
export const percent = (fractions: number[]) => `${points(meanOf(fractions))} %`

export function algorithmTable(model: string, partition?: string): string {
  const rows = rowsOf(model, partition).map(({ name, config, runs }) => {
    const averaged = runs.map(({ accuracy }) => Number(accuracy?.averaged))
    return [
      name,
      String(config?.learningRate),
      runs.length > 1 ? `${percent(averaged)} (${averaged.map(points).join(', ')})` : percent(averaged),
      config?.workers === 1 ? '' : percent(runs.map(({ accuracy }) => Number(accuracy?.mean))),
      megabytes(runs.map(({ sentBytes }) => Number(sentBytes?.payload))),
    ]
  })
  return markdownTable(['algorithm', 'rate', 'averaged model', "workers' own", 'sent by all'], rows, { isAligned: false })
}

const drawn = ['GT-Muon', 'GMC', 'PR-SGD-Momentum', 'GT-DSUM', 'D-SUM']

export function bytesFigure(): string {
  const methods = rowsOf('resnet20-bn').filter(({ name }) => drawn.includes(name))
  return svgOf(drawFigure(figureOf(methods, 'megabytes').figure, figureWidths.page))
}
