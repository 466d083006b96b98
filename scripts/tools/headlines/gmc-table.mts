/* The manual's table and curves of GMC against DGC. headlines.mts writes them. */

import {
  computeEffectiveClasses,
  computeMean,
  drawPartition,
  type RunConfig,
} from '../../../src/engine/index.ts'
import { renderSvg } from '../../../src/extras/experiments/figures/drawing.ts'
import { drawFigure, figureWidths } from '../../../src/extras/experiments/figures/figure.ts'
import {
  buildMethodFigure,
  listSweepMethods,
} from '../../../src/extras/experiments/figures/methods.ts'
import { formatMarkdownTable } from '../../../src/library/index.ts'
import { storedSweep } from './main-models.mts'

const named = (sweep: string) =>
  listSweepMethods(storedSweep(sweep)).flatMap(({ config, runs }) =>
    config ? { config, runs, name: config.algorithm.id.toUpperCase() } : [],
  )

const byEpochs = { 50: named('sweeps/gmc-50-epochs'), 200: named('gmc-resnet20-full') }

const percentAsPublished = (fraction?: number | null) =>
  typeof fraction === 'number' ? `${(100 * fraction).toFixed(2)} %` : '-'

/** The stored summaries lack the effective classes, which follow from the seed. */
function classesOf(config: RunConfig): string {
  const { counts } = drawPartition({
    ...config,
    scheme: 'dirichlet',
    classCounts: new Array(10).fill(5_000),
  })
  return computeMean(counts.map(computeEffectiveClasses)).toFixed(1)
}

export function gmcTable(): string {
  const rows = Object.values(byEpochs)
    .flat()
    .map(({ name, config, runs: [run] }) => [
      ...[name, config.epochs, classesOf(config), config.learningRate].map(String),
      name !== 'DMSGD' && 'ratio' in config.compressor ? `1/${1 / config.compressor.ratio}` : '1',
      ...[run.accuracy?.averaged, run.relativeCommunicationCost, run.relativeUnicastCost].map(
        percentAsPublished,
      ),
    ])
  const header = [
    'algorithm',
    'epochs',
    'classes',
    'learning rate',
    'ratio',
    'accuracy',
    'RCC',
    'unicast RCC',
  ]
  return formatMarkdownTable(header, rows, { isAligned: false })
}

export const gmcCurves = (epochs: keyof typeof byEpochs): string =>
  renderSvg(drawFigure(buildMethodFigure(byEpochs[epochs], 'epochs').figure, figureWidths.page))
