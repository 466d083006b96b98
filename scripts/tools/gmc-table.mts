/* The manual's tables and curves of `lab paper gmc-resnet20 --scale full`. headlines.mts writes them. */

import { publishedRows } from '../../src/extras/experiments/commands/paper/claims/gmc-resnet20.ts'
import { svgOf } from '../../src/extras/experiments/figures/drawing.ts'
import { drawFigure, figureWidths } from '../../src/extras/experiments/figures/figure.ts'
import { figureOf, methodsOf } from '../../src/extras/experiments/figures/methods.ts'
import { markdownTable } from '../../src/library/index.ts'
import { megabytes, storedSweep } from './main-models.mts'

const summary = storedSweep('gmc-resnet20-full')

const percentAsPublished = (fraction?: number | null) => `${(100 * Number(fraction)).toFixed(2)} %`

const gmcRows = methodsOf(summary).flatMap(({ config, runs }) =>
  runs.map((run) => ({ config, run, paper: publishedRows[String(run.settings.algorithm)] })),
)

export function gmcTable(): string {
  const rows = gmcRows.map(({ config, run, paper }) => [
    paper.name,
    String(config?.learningRate),
    ...[run.accuracy?.averaged, paper.accuracy / 100, run.relativeCommunicationCost, paper.rcc / 100].map(percentAsPublished),
    megabytes([Number(run.sentBytes?.payload)]),
  ])
  return markdownTable(['algorithm', 'rate', 'accuracy', 'published', 'RCC', 'published', 'sent by all'], rows, { isAligned: false })
}

export function gmcCurves(): string {
  const methods = methodsOf(summary).map((method) => ({
    ...method,
    name: `${publishedRows[String(method.config?.algorithm.id)].name}, rate ${method.config?.learningRate}`,
  }))
  return svgOf(drawFigure(figureOf(methods, 'epochs').figure, figureWidths.page))
}
