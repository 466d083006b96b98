/*
 * Writes the page of `lab report` as Markdown: benchmarks, the verdicts on the papers' claims, and
 * a section for each sweep. A row is one combination of a sweep's settings. A run is either a
 * trial, which tunes a setting, or a result.
 */

import type { RunConfig } from '../../../../engine/index.ts'
import {
  formatMarkdownTable,
  getFieldValue,
  listActiveFields,
  toDraft,
} from '../../../../library/index.ts'
import { renderSvg } from '../../figures/drawing.ts'
import { drawFigure, figureWidths, MAX_FIGURE_LINES } from '../../figures/figure.ts'
import { buildMethodFigure, listSweepMethods, type MethodFigure } from '../../figures/methods.ts'
import { migrateRunKeys } from '../../sweep/former-keys.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { describeVariedSettings, formatRowValue, listSettingNames } from '../../sweep/table.ts'
import { listPossibleRuns } from '../../sweep/tuning.ts'
import { formatFullTable } from '../../table/text.ts'
import { type Claim, planClaim, scales } from '../paper/claim.ts'
import { claims } from '../paper/index.ts'
import { BENCHMARK_HEADER, formatBenchmarkCells, listBenchmarkRows } from '../paper/published.ts'
import type { MeasuredSpeedup } from '../paper/speedup.ts'
import {
  formatDifference,
  formatPublishedDifference,
  formatSpeedup,
  formatVerdict,
  nameSpeedupTest,
} from '../paper/text.ts'
import { type ClaimResults, evaluateClaim } from '../paper/verdict.ts'
import { drawDifferences, toForestRow } from './drawings.ts'

export interface ReportedSweep {
  /** the file from which the summary was read */
  file: string
  summary: SweepSummary
  /** configurations of the runs whose folders still exist, by key */
  configs: ReadonlyMap<string, RunConfig>
}

interface Section extends ClaimResults {
  title: string
  /** the claim that the sweep tests; null for other sweeps */
  claim: Claim | null
  /** the accuracy of the first rows, for sweeps that test no claim */
  curves: MethodFigure | null
  sweep: ReportedSweep
}

/** Lists the rows that have results, as methods for a figure. */
export const listReportedMethods = ({ summary, configs }: ReportedSweep) =>
  listSweepMethods(summary, configs).filter(({ runs }) => runs.length > 0)

/**
 * Builds a page of results in Markdown, and its figures, by file name.
 * @param includesRows whether each sweep gets a table of all its rows, and repeats its claim's
 * statement
 */
export function buildReport(
  sweeps: readonly ReportedSweep[],
  figuresFolder: string,
  includesRows = true,
): { page: string; figures: Map<string, string> } {
  const allSections = sweeps.map(buildSection)
  const benchmarks = allSections.flatMap(({ claim, sweep }) =>
    claim?.benchmark ? [{ claim, ...sweep }] : [],
  )
  const sections = allSections.filter(({ claim }) => !claim?.benchmark)
  const claimSections = sections.filter(({ claim }) => claim)
  const figures = new Map<string, string>()
  const sectionTexts = sections.map((section) => {
    const { comparisonResults, curves, sweep } = section
    // Sweeps in different folders may have the same name.
    let fileName = `${sweep.summary.name}.svg`
    for (let number = 1; figures.has(fileName); number++)
      fileName = `${sweep.summary.name}-${number}.svg`
    if (comparisonResults.length > 0)
      figures.set(fileName, renderSvg(drawDifferences(comparisonResults.map(toForestRow))))
    if (curves) figures.set(fileName, renderSvg(drawFigure(curves.figure, figureWidths.page)))
    return formatSection(section, `${figuresFolder}/${fileName}`, includesRows)
  })
  const page = [
    ...(benchmarks.length > 0 ? [formatBenchmarks(benchmarks)] : []),
    ...(claimSections.length > 0 ? [formatClaims(claimSections)] : []),
    ...sectionTexts,
  ].join('\n\n')
  return { page, figures }
}

function buildSection(sweep: ReportedSweep): Section {
  const { name } = sweep.summary
  const scale = scales.find((scale) => name.endsWith(`-${scale}`))
  const claim = claims.find((claim) => name === `${claim.name}-${scale}`) ?? null
  if (!claim || !scale) {
    const methods = listReportedMethods(sweep).slice(0, MAX_FIGURE_LINES)
    return {
      title: name,
      claim: null,
      comparisonResults: [],
      speedups: [],
      verdict: 'not decided',
      curves: methods.length > 0 ? buildMethodFigure(methods, 'steps') : null,
      sweep,
    }
  }
  const seedCount = new Set(sweep.summary.runs.map(({ settings }) => settings.seed)).size
  const configs =
    sweep.configs.size > 0
      ? sweep.configs
      : findPlannedConfigs(planClaim(claim, scale, Math.max(1, seedCount)), sweep.summary)
  return {
    title: `${claim.paper}: \`${scale}\``,
    claim,
    ...evaluateClaim(claim, sweep.summary),
    curves: null,
    sweep: { ...sweep, configs },
  }
}

/** Takes the configurations from the plan, for runs whose folders are missing. */
function findPlannedConfigs(plan: SweepPlan, { runs }: SweepSummary): Map<string, RunConfig> {
  const results = runs.filter(({ purpose }) => purpose === 'result')
  const configsByKey = new Map(listPossibleRuns(plan).map(({ key, config }) => [key, config]))
  return new Map(
    migrateRunKeys(results, plan).flatMap(({ key }, i) => {
      const config = configsByKey.get(key)
      return config ? [[results[i].key, config] as const] : []
    }),
  )
}

/**
 * Formats the published benchmarks: one table of all results, and then for each benchmark what it
 * is, and where the lab's runs differ from it.
 */
function formatBenchmarks(benchmarks: readonly (ReportedSweep & { claim: Claim })[]): string {
  const rows = benchmarks.flatMap(({ claim, summary }) =>
    listBenchmarkRows(claim, summary)
      .filter(({ runCount }) => runCount > 0)
      .map((benchmarkRow) => [
        claim.paper,
        ...formatBenchmarkCells(benchmarkRow),
        String(benchmarkRow.runCount),
      ]),
  )
  const notes = benchmarks.map(({ claim, summary, configs }) => {
    const settings =
      configs.size > 0
        ? ` All runs: ${describeSharedSettings([...configs.values()], listSettingNames(summary.table))}.`
        : ''
    return `**${claim.paper}** (\`lab paper ${claim.name}\`): ${claim.statement}. ${claim.benchmark?.differences}${settings}`
  })
  return [
    '## Benchmarks',
    formatMarkdownTable(['benchmark', ...BENCHMARK_HEADER, 'seeds'], rows),
    ...notes,
  ].join('\n\n')
}

const VERDICT_EXPLANATION = `The word after a paper is the size of its runs, as in \`lab paper --scale\`.
A comparison is the difference in the averaged model's test accuracy, in percentage points, between runs with the same seed, and so with the same data, shards and starting weights.
It *holds* if its whole 95 % confidence interval over seeds (Student's t) lies in the range that the claim expects, *does not hold* if all of it lies outside, and is *not decided* otherwise. One seed gives no interval, so it decides nothing, however large the difference.
A speedup is the ratio of the steps that one worker and N workers need to reach a loss, and is expected to be at least N / 2.
A claim holds if all of its comparisons with several seeds do. Where a paper's formulas were not available, the runs test the lab's reconstruction of its algorithms and cannot refute the paper, so a comparison that fails is *not reproduced by our reconstruction*. Figures show the expected range shaded, intervals as lines, and published values as diamonds.`

function formatClaims(sections: readonly Section[]): string {
  const rows = sections.map(({ title, claim, comparisonResults, speedups, verdict }) => {
    const outcomes = [...comparisonResults, ...speedups]
    const holdingOutcomes = outcomes.filter((outcome) => outcome.verdict === 'holds')
    const holdingCountText =
      outcomes.length > 1
        ? `: ${holdingOutcomes.length} of ${outcomes.length} comparisons hold`
        : ''
    return [
      title,
      claim?.statement ?? '',
      `**${formatVerdict(verdict, claim)}**${holdingCountText}`,
    ]
  })
  return `## Claims of the papers\n\n${formatMarkdownTable(['paper', 'claim', 'where it holds'], rows)}\n\n${VERDICT_EXPLANATION}`
}

function formatSection(
  { title, claim, comparisonResults, speedups, curves, sweep }: Section,
  figurePath: string,
  includesRows: boolean,
): string {
  const { summary, configs } = sweep
  const { status, runs, runCount, table } = summary
  const comparisons = comparisonResults.map((outcome) => [
    outcome.comparison.statement,
    formatVerdict(outcome.verdict, claim),
    formatDifference(outcome),
    String(outcome.seeds),
    formatPublishedDifference(outcome.comparison),
  ])
  const paragraphs = [`## ${title}`]
  if (status !== 'finished') paragraphs.push(`${runs.length} of ${runCount} runs are done.`)
  if (speedups.length > 0) paragraphs.push(tabulateSpeedups(speedups))
  if (claim && comparisonResults.length > 0) {
    if (includesRows) paragraphs.push(`${claim.statement}.`)
    const comparisonHeader = ['comparison', 'verdict', 'difference, points', 'seeds', 'published']
    paragraphs.push(formatMarkdownTable(comparisonHeader, comparisons))
    paragraphs.push(`![Differences of accuracy](${figurePath})`)
  }
  if (curves) paragraphs.push(`![${curves.figure.title}](${figurePath})`, curves.caption)
  if (includesRows) paragraphs.push(formatFullTable(listSweepMethods(summary, configs)))
  const variedSettings = describeVariedSettings(table)
  if (!claim && variedSettings) paragraphs.push(`Varied: ${variedSettings}.`)
  if (configs.size > 0)
    paragraphs.push(
      `All runs: ${describeSharedSettings([...configs.values()], listSettingNames(table))}.`,
    )
  return paragraphs.join('\n\n')
}

function tabulateSpeedups(speedups: readonly MeasuredSpeedup[]): string {
  const rows = speedups.map((measured) => [
    nameSpeedupTest(measured.test),
    measured.verdict,
    formatSpeedup(measured),
    String(measured.test.targetLoss),
    String(measured.seeds),
    String(measured.misses),
  ])
  const header = ['runs', 'verdict', 'speedup', 'target loss', 'seeds', 'seeds that miss it']
  return formatMarkdownTable(header, rows)
}

/** The settings that all runs share, except those with their default value. */
function describeSharedSettings(
  configs: readonly RunConfig[],
  variedNames: readonly string[],
): string {
  const settingsOfRuns = configs.map(toDraft)
  return listActiveFields(settingsOfRuns[0])
    .map((field) => ({
      field,
      name: field.path.replace(/\.id$/, ''),
      value: getFieldValue(settingsOfRuns[0], field),
    }))
    .filter(
      ({ field, name, value }) =>
        !variedNames.includes(name) && name !== 'seed' && String(value) !== String(field.initial),
    )
    .filter(({ field, value }) =>
      settingsOfRuns.every((runSettings) => getFieldValue(runSettings, field) === value),
    )
    .map(({ name, value }) => `${name} ${formatRowValue(value)}`)
    .join(', ')
}
