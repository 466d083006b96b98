/* What the page “Papers”, the README and the manual show of the papers. headlines.mts writes it. */

import { paperIds, papers } from '../../../src/app/base/papers.ts'
import type { Findings, SpeedupSeries } from '../../../src/app/papers/findings.ts'
import { describeSpeedupChart } from '../../../src/app/papers/speedup-chart.ts'
import { formatDifference, formatSigned, formatSpeedup } from '../../../src/app/papers/texts.ts'
import { computeMean } from '../../../src/engine/index.ts'
import {
  gmcMethods,
  gmcTables,
} from '../../../src/extras/experiments/commands/paper/claims/gmc-tables.ts'
import { formatEstimate } from '../../../src/extras/experiments/commands/paper/text.ts'
import {
  drawDifferences,
  toForestRow,
} from '../../../src/extras/experiments/commands/report/drawings.ts'
import { renderSvg } from '../../../src/extras/experiments/figures/drawing.ts'
import { drawFigure, figureWidths } from '../../../src/extras/experiments/figures/figure.ts'
import { matchesRow } from '../../../src/extras/experiments/sweep/rows.ts'
import { formatMarkdownTable } from '../../../src/library/index.ts'
import {
  type EvaluatedExperiment,
  gmcExperiments,
  listExperiments,
  readResults,
  speedupsByInterval,
  speedupsByWorkers,
  umpExperiments,
} from './paper-experiments.mts'
import { findRow, planCompressionRaces, planSpeedupRaces } from './paper-races.mts'
import { verdicts } from './paper-verdicts.mts'

const formatTable = (header: string[], rows: string[][]) =>
  formatMarkdownTable(header, rows, { isAligned: false })

const roundNumber = (_: string, value: unknown) =>
  typeof value === 'number' ? Number(value.toPrecision(6)) : value

export function formatFindings(): string {
  const findings: Findings = {
    'pr-sgd': {
      verdict: verdicts['pr-sgd'],
      byWorkers: speedupsByWorkers,
      byInterval: speedupsByInterval,
      races: planSpeedupRaces(),
    },
    ump: { verdict: verdicts.ump, experiments: listExperiments(umpExperiments) },
    gmc: {
      verdict: verdicts.gmc,
      experiments: listExperiments(gmcExperiments),
      races: planCompressionRaces(),
    },
  }
  // The last digits of a logarithm depend on the version of Node.
  const roundSpeedups = (key: string, value: unknown) =>
    ['byWorkers', 'byInterval'].includes(key)
      ? JSON.parse(JSON.stringify(value, roundNumber))
      : value
  return `${JSON.stringify(findings, roundSpeedups)}\n`
}

const claimTitles = { 'pr-sgd': 'linear speedup', ump: 'GT-DSUM beats D-SUM', gmc: 'GMC beats DGC' }

/** For the README. */
export const tabulateVerdicts = (): string =>
  formatTable(
    ['paper', 'claim', 'verdict'],
    paperIds.map((id) => {
      const { name, arxiv } = papers[id]
      return [`[${name}](https://arxiv.org/abs/${arxiv})`, claimTitles[id], verdicts[id]]
    }),
  )

export function tabulateSpeedups(
  series: readonly SpeedupSeries[],
  across: 'workers' | 'period',
): string {
  const places = series.flatMap(({ points }) => points.map((point) => point[across]))
  const columns = [...new Set(places)].sort((a, b) => a - b)
  const hasBounds = across === 'period'
  const rows = series.map(({ title, points, theoremBound }) => [
    title,
    ...columns.map((column) => {
      const point = points.find((one) => one[across] === column)
      return point ? formatSpeedup(point) : '-'
    }),
    ...(hasBounds ? [theoremBound?.toFixed(1) ?? '-'] : []),
  ])
  const header = hasBounds
    ? ['steps between averages', ...columns.map(String), 'the theorem’s longest interval']
    : ['workers', ...columns.map(String)]
  return formatTable(header, rows)
}

export const drawSpeedups = (): string =>
  renderSvg(drawFigure(describeSpeedupChart('workers', speedupsByWorkers), figureWidths.page))

export function tabulateDifferences(experiments: Record<string, EvaluatedExperiment>): string {
  const rows = listExperiments(experiments).flatMap(({ title, differences }) =>
    differences.map((difference, i) => [
      i === 0 ? title : '',
      difference.title,
      formatDifference(difference),
      difference.published === undefined ? '-' : formatSigned(difference.published),
    ]),
  )
  return formatTable(['runs', 'difference', 'points', 'published'], rows)
}

export function drawExperiments(experiments: Record<string, EvaluatedExperiment>): string {
  const rows = Object.values(experiments).flatMap(({ title, compared }) =>
    compared.map(toForestRow).map((row) => ({ ...row, title: `${title}: ${row.title}` })),
  )
  return renderSvg(drawDifferences(rows))
}

/** Tables 1, 2 and 4 of the GMC paper. */
export function tabulateGmcMethods(): string {
  const results = readResults(gmcTables, 'night')
  const rows = (['iid', 'dirichlet'] as const).flatMap((partition) =>
    Object.values(gmcMethods).flatMap(({ title, row, published }) => {
      const wanted = { ...row, partition }
      const measured = results.table.find(({ settings }) => matchesRow(settings, wanted))
      if (!measured?.accuracy) return []
      const costs = findRow(results, wanted).runs.map((run) =>
        Number(run.relativeCommunicationCost),
      )
      const { accuracy, rcc, place } = published[partition]
      return [
        [
          partition === 'iid' ? 'IID' : 'α 0.1',
          title,
          String(measured.tuned?.learningRate),
          formatEstimate(measured.accuracy),
          `${(100 * computeMean(costs)).toFixed(2)} %`,
          `${accuracy.toFixed(2)} % (${place})`,
          rcc ? `${rcc} %` : '-',
        ],
      ]
    }),
  )
  const header = ['shards', 'method', 'learning rate', 'accuracy', 'RCC', 'published', 'its RCC']
  return formatTable(header, rows)
}
