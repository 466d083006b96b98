import { type RunConfig, stepsPerRound } from '../../../../engine/index.ts'
import {
  formatMarkdownTable,
  getFieldValue,
  getScriptDefault,
  listActiveFields,
  toDraft,
} from '../../../../library/index.ts'
import { svgOf } from '../../figures/drawing.ts'
import { drawFigure, figureWidths, MAX_LINES } from '../../figures/figure.ts'
import { figureOf, type Method, type MethodFigure, methodsOf } from '../../figures/methods.ts'
import type { SweepPlan } from '../../sweep/plan.ts'
import { isRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import {
  estimateText,
  settingNames,
  settingsText,
  settingText,
  type TableRow,
} from '../../sweep/table.ts'
import { possibleChoices } from '../../sweep/tuning.ts'
import {
  type Claim,
  getDefaultSeedCounts,
  planOfClaim,
  scales,
  type WantedSettings,
} from '../paper/claim.ts'
import { claims } from '../paper/index.ts'
import { besideCells, besideHeader, besidePublished } from '../paper/published.ts'
import type { MeasuredSpeedup } from '../paper/speedup.ts'
import {
  differenceText,
  formatSpeedup,
  nameSpeedupTest,
  publishedText,
  verdictText,
} from '../paper/text.ts'
import { type ClaimResults, evaluateClaim, pairedDifference } from '../paper/verdict.ts'
import { drawDifferences } from './drawings.ts'

export interface ReportedSweep {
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

/**
 * The rows that have results, as algorithms. Summaries of earlier releases do not have the
 * settings, but the folders of the runs do.
 */
export const methodsIn = ({ summary, configs }: ReportedSweep): Method[] =>
  methodsOf(summary).flatMap((method) =>
    method.runs.length === 0
      ? []
      : { ...method, config: method.config ?? configs.get(method.runs[0].key) ?? null },
  )

/**
 * Writes a page of results in Markdown, and its figures, by file name.
 * @param rows with a table of all rows of each sweep. Without it, the page is short: it does not
 * spell out what its overview shows
 */
export function reportOf(
  sweeps: readonly ReportedSweep[],
  figuresFolder: string,
  rows = true,
): { page: string; figures: Map<string, string> } {
  const all = sweeps.map(sectionOf)
  const benchmarks = all.flatMap(({ claim, sweep }) =>
    claim?.benchmark ? [{ claim, ...sweep }] : [],
  )
  const sections = all.filter(({ claim }) => !claim?.benchmark)
  const claimed = sections.filter(({ claim }) => claim)
  const figures = new Map(
    sections.flatMap(({ compared, curves, sweep: { summary } }) => [
      ...(compared.length > 0
        ? [[`${summary.name}.svg`, svgOf(drawDifferences(compared))] as [string, string]]
        : []),
      ...(curves
        ? [
            [`${summary.name}.svg`, svgOf(drawFigure(curves.figure, figureWidths.page))] as [
              string,
              string,
            ],
          ]
        : []),
    ]),
  )
  const page = [
    ...(benchmarks.length > 0 ? [benchmarksText(benchmarks)] : []),
    ...(claimed.length > 0 ? [claimsText(claimed)] : []),
    ...sections.map((section) => sectionText(section, figuresFolder, rows)),
  ].join('\n\n')
  return { page, figures }
}

function sectionOf(sweep: ReportedSweep): Section {
  const { name } = sweep.summary
  const scale = scales.find((scale) => name.endsWith(`-${scale}`))
  const claim = claims.find((claim) => name === `${claim.name}-${scale}`) ?? null
  if (!claim || !scale) {
    const methods = methodsIn(sweep).slice(0, MAX_LINES)
    return {
      title: name,
      claim: null,
      compared: [],
      speedups: [],
      verdict: 'not decided',
      curves: methods.length > 0 ? figureOf(methods, 'steps') : null,
      sweep,
    }
  }
  const configs =
    sweep.configs.size > 0
      ? sweep.configs
      : configsOf(planOfClaim(claim, scale, getDefaultSeedCounts(claim, scale).most), sweep.summary)
  return {
    title: `${claim.paper}: \`${scale}\``,
    claim,
    ...evaluateClaim(claim, sweep.summary),
    curves: null,
    sweep: { ...sweep, configs },
  }
}

/** The configurations of runs whose folders are elsewhere. */
function configsOf(plan: SweepPlan, { runs }: SweepSummary): Map<string, RunConfig> {
  const results = new Set(runs.filter(({ purpose }) => purpose === 'result').map(({ key }) => key))
  const planned = possibleChoices(plan).flatMap((choice) => choice.runs)
  return new Map(
    planned.filter(({ key }) => results.has(key)).map(({ key, config }) => [key, config]),
  )
}

/**
 * The benchmarks that others cite: one table of all results, and then what each of them is, and
 * where it differs.
 */
function benchmarksText(benchmarks: readonly (ReportedSweep & { claim: Claim })[]): string {
  const rows = benchmarks.flatMap(({ claim, summary }) =>
    besidePublished(claim, summary)
      .filter(({ seeds }) => seeds > 0)
      .map((beside) => [claim.paper, ...besideCells(beside), String(beside.seeds)]),
  )
  const notes = benchmarks.map(({ claim, summary, configs }) => {
    const settings =
      configs.size > 0
        ? ` All runs: ${commonText([...configs.values()], settingNames(summary.table))}.`
        : ''
    return `**${claim.paper}** (\`lab paper ${claim.name}\`): ${claim.says}. ${claim.benchmark?.differs}${settings}`
  })
  return [
    '## Benchmarks',
    formatMarkdownTable(['benchmark', ...besideHeader, 'seeds'], rows),
    ...notes,
  ].join('\n\n')
}

const EXPLANATION = `The word after a paper is the size of its runs, as in \`lab paper --scale\`.
A comparison is the difference in the averaged model's test accuracy, in percentage points, between runs with the same seed, and so with the same data, shards and starting weights.
It *holds* if its whole 95 % confidence interval over seeds (Student's t) lies in the range that the claim expects, *does not hold* if all of it lies outside, and is *not decided* otherwise. One seed gives no interval, so it decides nothing, however large the difference.
A speedup is the ratio of the steps that one worker and N workers need to reach a loss, and is expected to be at least N / 2.
A claim holds if all of its comparisons with several seeds do. Where a paper's formulas were not available, the runs test the lab's reconstruction of its algorithms and cannot refute the paper, so a comparison that fails is *not reproduced by our reconstruction*. Figures show the expected range shaded, intervals as lines, and published values as diamonds.`

function claimsText(sections: readonly Section[]): string {
  const rows = sections.map(({ title, claim, compared, speedups, verdict }) => {
    const all = [...compared, ...speedups]
    const holding = all.filter((one) => one.verdict === 'holds')
    const share = all.length > 1 ? `: ${holding.length} of ${all.length} comparisons hold` : ''
    return [title, claim?.says ?? '', `**${verdictText(verdict, claim)}**${share}`]
  })
  return `## Claims of the papers\n\n${formatMarkdownTable(['paper', 'claim', 'where it holds'], rows)}\n\n${EXPLANATION}`
}

/** Marks accuracies of workers that have trained alone since their last exchange. */
const ALONE = ' *'
const ALONE_EXPLANATION =
  '\\* These runs end in the middle of a round. Their workers have drifted apart since the last exchange, so their local models are usually worse than right after one.'

function sectionText(
  { title, claim, compared, speedups, curves, sweep }: Section,
  figuresFolder: string,
  rows: boolean,
): string {
  const { summary, configs } = sweep
  const { name, status, runs, runCount, table } = summary
  const [header, cells] = rows ? tableCells(sweep) : [[], []]
  const comparisons = compared.map((one) => [
    one.comparison.says,
    verdictText(one.verdict, claim),
    differenceText(one),
    String(one.seeds),
    publishedText(one.comparison),
  ])
  return [
    `## ${title}`,
    ...(status === 'finished' ? [] : [`${runs.length} of ${runCount} runs are done.`]),
    ...(speedups.length > 0 ? [tabulateSpeedups(speedups)] : []),
    ...(claim && compared.length > 0
      ? [
          ...(rows ? [`${claim.says}.`] : []),
          formatMarkdownTable(
            ['comparison', 'verdict', 'difference, points', 'seeds', 'published'],
            comparisons,
          ),
          `![Differences of accuracy](${figuresFolder}/${name}.svg)`,
        ]
      : []),
    ...(curves ? [`![${curves.figure.title}](${figuresFolder}/${name}.svg)`, curves.caption] : []),
    ...(rows ? [formatMarkdownTable(header, cells)] : []),
    ...(cells.flat().some((cell) => cell.endsWith(ALONE)) ? [ALONE_EXPLANATION] : []),
    ...(configs.size > 0
      ? [`All runs: ${commonText([...configs.values()], settingNames(table))}.`]
      : []),
  ].join('\n\n')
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

function tableCells({ summary: { table, runs }, configs }: ReportedSweep): [string[], string[][]] {
  const names = settingNames(table)
  const isTuned = table.some(({ tuned }) => tuned)
  const best = table.reduce((best, row) =>
    (row.accuracy?.mean ?? 0) > (best.accuracy?.mean ?? 0) ? row : best,
  )
  // Settings that the row lacks become `undefined`, which distinguishes it from rows that have
  // them. What was tuned for it, its runs have.
  const wanted = ({ settings, tuned }: TableRow): WantedSettings =>
    Object.fromEntries(
      names
        .filter((name) => !(tuned && Object.hasOwn(tuned, name)))
        .map((name) => [name, settings[name]]),
    )
  const endsAlone = (row: TableRow) =>
    runs.some(({ key, settings }) => {
      const config = isRow(settings, wanted(row)) && configs.get(key)
      return config && config.steps % stepsPerRound(config) !== 0
    })
  const header = [
    ...names,
    ...(isTuned ? ['chosen, of'] : []),
    'runs',
    'averaged model',
    'to the best, points',
    "workers' local models",
    'MB sent',
  ]
  const cells = table.map((row) => [
    ...names.map((name) => settingText(row.settings[name] ?? '')),
    ...(isTuned ? [chosenText(row, wanted(row), runs)] : []),
    `${row.finished}${row.failed > 0 ? `, ${row.failed} failed` : ''}`,
    estimateText(row.accuracy),
    row === best
      ? ''
      : differenceText(pairedDifference({ more: [wanted(row)], less: [wanted(best)] }, runs)),
    `${estimateText(row.localAccuracy)}${endsAlone(row) ? ALONE : ''}`,
    row.sentBytes === null ? '-' : (row.sentBytes / 1e6).toFixed(1),
  ])
  return [header, cells]
}

/**
 * The tuned settings of a row, and all values that were tried: `learningRate 0.01, of 0.005, 0.01`
 */
function chosenText(
  { tuned }: TableRow,
  wanted: WantedSettings,
  runs: SweepSummary['runs'],
): string {
  if (!tuned) return '-'
  const trials = runs.filter(
    ({ purpose, settings: own }) => purpose === 'trial' && isRow(own, wanted),
  )
  const tried = trials.map(({ settings: own }) =>
    Object.keys(tuned)
      .map((name) => settingText(own[name]))
      .join(' and '),
  )
  return `${settingsText(tuned)}, of ${tried.join(', ')}`
}

/** The settings that all runs share, except those with their default value. */
function commonText(configs: readonly RunConfig[], varied: readonly string[]): string {
  const drafts = configs.map(toDraft)
  return listActiveFields(drafts[0])
    .map((field) => ({
      field,
      name: field.path.replace(/\.id$/, ''),
      value: getFieldValue(drafts[0], field),
    }))
    .filter(
      ({ field, name, value }) =>
        !varied.includes(name) &&
        name !== 'seed' &&
        String(value) !== String(getScriptDefault(field)),
    )
    .filter(({ field, value }) => drafts.every((draft) => getFieldValue(draft, field) === value))
    .map(({ name, value }) => `${name} ${settingText(value)}`)
    .join(', ')
}
