/* The manual's tables and curves in the setting of GMC's Table 2. headlines.mts writes them. */

import {
  computeEffectiveClasses,
  computeMean,
  drawPartition,
  type RunConfig,
} from '../../../src/engine/index.ts'
import type { RowSelector } from '../../../src/extras/experiments/commands/paper/claim.ts'
import {
  comparisonRuns,
  publishedEntries,
} from '../../../src/extras/experiments/commands/paper/claims/gmc-table-2.ts'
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
    scheme: config.partition === 'iid' ? 'iid' : 'dirichlet',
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

/** What a line of the table says about one run. */
interface Result {
  name: string
  config: RunConfig
  accuracy: number
  gigabytes: number
}

/**
 * A worker's upload plus download, from the mean upload. A server is one of the workers, and every
 * byte passes between it and one of the others.
 */
const countTraffic = (upload: number, { aggregation, workers }: RunConfig) =>
  aggregation === 'server' ? (upload * workers) / (workers - 1) : 2 * upload

/** The stored runs of `lab paper gmc-table-2` that have these settings. */
function listResults(name: string, selector: RowSelector): Result[] {
  const methods = listSweepMethods(storedSweep('gmc-table-2-night'))
  const method = methods.find(({ row }) => matchesRow(row.settings, selector))
  const config = method?.config
  if (!method || !config) throw new Error(`${JSON.stringify(selector)} has no stored run`)
  return method.runs.map((run) => ({
    name,
    config: { ...config, seed: Number(run.settings.seed) },
    accuracy: Number(run.accuracy?.averaged),
    gigabytes: countTraffic(Number(countRunUpload(run, method)), config) / 1e9,
  }))
}

/** GMC's RCC in the first entry. */
const PUBLISHED_RCC = 0.0064

/** The lab's own GMC and DGC in the first entry, whose traffic is counted as the paper's is. */
const fullLengthResults: Result[] = byEpochs[200].map(({ name, config, runs: [run] }) => ({
  name: `our ${name}`,
  config,
  accuracy: Number(run.accuracy?.averaged),
  gigabytes:
    (publishedEntries[0].gigabytes * Number(run.relativeCommunicationCost)) / PUBLISHED_RCC,
}))

const formatGigabytes = (gigabytes: number) => `${gigabytes.toFixed(2)} GB`

/** For the README: the mean of each entry. */
export function gossipSummary(): string {
  const rows = publishedEntries.map(({ title, row, percent, gigabytes }) => {
    const results = listResults('gossip', row)
    const accuracy = percentAsPublished(computeMean(results.map((result) => result.accuracy)))
    const traffic = formatGigabytes(computeMean(results.map((result) => result.gigabytes)))
    return [
      title,
      `${percent} %, ${formatGigabytes(gigabytes)}`,
      `${accuracy}, ${traffic}`,
      String(results[0].config.epochs),
      String(results.length),
    ]
  })
  const header = ['', 'the paper, 200 epochs', 'Tabswarm', 'epochs', 'seeds']
  return formatMarkdownTable(header, rows, { isAligned: false })
}

const formatResultCells = ({ name, config, accuracy, gigabytes }: Result) => [
  name,
  String(config.seed),
  classesOf(config),
  String(config.epochs),
  percentAsPublished(accuracy),
  formatGigabytes(gigabytes),
]

/** Each published entry, and below it a line for each of the lab's runs. */
export function gossipTable(): string {
  const rows = publishedEntries.flatMap(({ title, row, percent, gigabytes }, index) => {
    const comparisons = comparisonRuns.filter(({ entry }) => entry === title)
    const results = [
      ...listResults('gossip', row),
      ...comparisons.flatMap((comparison) => listResults(comparison.name, comparison.row)),
      ...(index === 0 ? fullLengthResults : []),
    ]
    return [
      [title, 'the paper', '-', '-', '200', `${percent} %`, formatGigabytes(gigabytes)],
      ...results.map((result) => ['', ...formatResultCells(result)]),
    ]
  })
  const header = ['entry', 'run', 'seed', 'effective classes', 'epochs', 'accuracy', 'traffic']
  return formatMarkdownTable(header, rows, { isAligned: false })
}

export const gmcCurves = (epochs: keyof typeof byEpochs): string =>
  renderSvg(drawFigure(buildMethodFigure(byEpochs[epochs], 'epochs').figure, figureWidths.page))
