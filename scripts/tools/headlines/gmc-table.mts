/* The manual's tables and curves in the setting of GMC's Table 2. headlines.mts writes them. */

import {
  computeEffectiveClasses,
  computeMean,
  drawPartition,
  type RunConfig,
} from '../../../src/engine/index.ts'
import { publishedEntries } from '../../../src/extras/experiments/commands/paper/claims/gmc-table-2.ts'
import { renderSvg } from '../../../src/extras/experiments/figures/drawing.ts'
import { drawFigure, figureWidths } from '../../../src/extras/experiments/figures/figure.ts'
import {
  buildMethodFigure,
  listSweepMethods,
} from '../../../src/extras/experiments/figures/methods.ts'
import { matchesRow } from '../../../src/extras/experiments/sweep/rows.ts'
import { countRunUpload } from '../../../src/extras/experiments/table/columns.ts'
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
  const classCount = config.dataset === 'cifar100' ? 100 : 10
  const { counts } = drawPartition({
    ...config,
    scheme: 'dirichlet',
    classCounts: new Array(classCount).fill(50_000 / classCount),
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

/** Each published entry of Table 2, with the runs of `lab paper gmc-table-2`. */
function listEntries() {
  const methods = listSweepMethods(storedSweep('gmc-table-2-night'))
  return publishedEntries.map(({ title, row, percent, gigabytes }) => {
    const method = methods.find(({ row: { settings } }) => matchesRow(settings, row))
    if (!method?.config) throw new Error(`${title} has no stored run`)
    const runs = method.runs.map((run) => ({
      seed: Number(run.settings.seed),
      accuracy: Number(run.accuracy?.averaged),
      trafficBytes: 2 * Number(countRunUpload(run, method)),
      seconds: run.seconds,
    }))
    const published = `${percent} %, ${formatGigabytes(1e9 * gigabytes)}`
    return { title, published, config: method.config, runs }
  })
}

const formatGigabytes = (bytes: number) => `${(bytes / 1e9).toFixed(2)} GB`

/** For the README: the mean of each entry. */
export function gossipSummary(): string {
  const rows = listEntries().map(({ title, published, config, runs }) => {
    const accuracy = percentAsPublished(computeMean(runs.map((run) => run.accuracy)))
    const traffic = formatGigabytes(computeMean(runs.map((run) => run.trafficBytes)))
    return [title, published, `${accuracy}, ${traffic}`, String(config.epochs), String(runs.length)]
  })
  const header = ['', 'the paper, 200 epochs', 'Tabswarm', 'epochs', 'seeds']
  return formatMarkdownTable(header, rows, { isAligned: false })
}

/** A line for each run. */
export function gossipTable(): string {
  const rows = listEntries().flatMap(({ title, published, config, runs }) =>
    runs.map(({ seed, accuracy, trafficBytes, seconds }) => [
      title,
      published,
      String(seed),
      classesOf({ ...config, seed }),
      String(config.epochs),
      percentAsPublished(accuracy),
      formatGigabytes(trafficBytes),
      (seconds / 60).toFixed(0),
    ]),
  )
  const header = [
    'entry',
    'the paper',
    'seed',
    'effective classes',
    'epochs',
    'accuracy',
    'traffic',
    'minutes',
  ]
  return formatMarkdownTable(header, rows, { isAligned: false })
}

export const gmcCurves = (epochs: keyof typeof byEpochs): string =>
  renderSvg(drawFigure(buildMethodFigure(byEpochs[epochs], 'epochs').figure, figureWidths.page))
