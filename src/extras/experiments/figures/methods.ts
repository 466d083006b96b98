import type { Evaluation } from '../../../cluster/index.ts'
import {
  computeMean,
  countEvaluations,
  findAlgorithm,
  findUserData,
  getDataNouns,
  getTask,
  publishedDatasets,
  type RunConfig,
  readPastConfig,
  type StepOrRound,
  scores,
  speeches,
  usesClientSampling,
} from '../../../engine/index.ts'
import { formatRuleInOneLine, type LineChart, labelRule } from '../../../library/index.ts'
import type { SweepSummary } from '../sweep/sweep-summary.ts'
import { computeDeviation, type TableRow } from '../sweep/table.ts'
import type { RunRecord } from '../sweep/tuning.ts'

/*
 * A method is one line of a figure: runs with the same settings and different seeds, drawn as their
 * mean with a band around it. The runs come from a sweep, or have been chosen on the dashboard.
 */

export type Settings = SweepSummary['table'][number]['settings']

export interface MethodRun {
  curve: readonly Evaluation[]
  /** how many points the curve had, if a link has thinned it out */
  fullCurveLength?: number
}

export interface Method<Run extends MethodRun = MethodRun> {
  name: string
  /** the settings of one of its runs; null if unknown */
  config: RunConfig | null
  /** Its runs, one for each seed. */
  runs: readonly Run[]
  /** whether the runs count the bytes that one worker sent, instead of those of all workers */
  isPerWorker?: boolean
}

/** Results of an algorithm at one step, as means over its seeds. */
export interface SeedsPoint {
  step: number
  epoch: number
  seconds: number
  sentBytes: number
  mean: number
  /** the lowest and the highest of the seeds */
  low: number
  high: number
  /** the standard deviation of the seeds, with n - 1; 0 for a single one */
  deviation: number
}

/**
 * Averages the curves of a method's seeds. It uses only steps at which all were evaluated, or the
 * mean would jump where a seed is missing.
 */
export function averageOverSeeds(
  runs: Method['runs'],
  getResult: (evaluation: Evaluation) => number = ({ accuracy }) => accuracy,
): SeedsPoint[] {
  const evaluationsByStep = new Map<number, Evaluation[]>()
  for (const evaluation of runs.flatMap(({ curve }) => curve))
    evaluationsByStep.set(evaluation.step, [
      ...(evaluationsByStep.get(evaluation.step) ?? []),
      evaluation,
    ])
  return [...evaluationsByStep]
    .filter(([, evaluations]) => evaluations.length === runs.length)
    .map(([step, evaluations]) => {
      const values = evaluations.map(getResult)
      const mean = computeMean(values)
      return {
        step,
        epoch: computeMean(evaluations.map(({ epoch }) => epoch)),
        seconds: computeMean(evaluations.map(({ seconds }) => seconds)),
        sentBytes: computeMean(evaluations.map(({ sentBytes }) => sentBytes)),
        mean,
        low: Math.min(...values),
        high: Math.max(...values),
        deviation: computeDeviation(values),
      }
    })
    .sort((a, b) => a.step - b.step)
}

/** A row of a sweep's table with its finished runs, and with the trials of its tuning. */
export interface SweepMethod extends Method<RunRecord> {
  row: TableRow
  trials: readonly RunRecord[]
}

/**
 * Returns a method for each row of a sweep's table.
 * @param configs the settings of runs by key, because summaries of earlier releases lack them
 */
export function listSweepMethods(
  { table, runs }: Pick<SweepSummary, 'table' | 'runs'>,
  configs?: ReadonlyMap<string, RunConfig>,
): SweepMethod[] {
  const runsByRow = table.map((): RunRecord[] => [])
  // A row lacks the settings that do not apply to it, so several can match a run. The one with the
  // most settings wins.
  const rows = table
    .map(({ settings }, index) => ({ index, settings: Object.entries(settings) }))
    .sort((a, b) => b.settings.length - a.settings.length)
  for (const run of runs) {
    const row =
      rows.find(({ settings }) => settings.every(([name, value]) => run.settings[name] === value))
        ?.index ?? -1
    runsByRow[row]?.push(run)
  }
  const ruleTexts = listRuleTexts(table)
  const methods = table.map((row, i) => {
    const runs = runsByRow[i].filter(
      ({ purpose, status }) => purpose === 'result' && status === 'finished',
    )
    const config = readRowConfig(row) ?? configs?.get(runs[0]?.key) ?? null
    // If only seeds vary, there is a single row without settings of its own.
    const name =
      nameMethod(row.settings, ruleTexts) ||
      (config ? nameMethod({ algorithm: config.algorithm.id }) : `row ${i + 1}`)
    const trials = runsByRow[i].filter(({ purpose }) => purpose === 'trial')
    return { name, config, runs, row, trials }
  })
  return withBytesPerWorker(methods)
}

export const listRuleTexts = (rows: readonly { settings: Settings }[]): string[] =>
  rows.flatMap(({ settings }) => (RULE_PATH in settings ? String(settings[RULE_PATH]) : []))

/**
 * Converts the curves from the upload of all workers, as it is stored, to that per worker. They stay
 * as they are if any has simulated clients, or an unknown number of workers.
 */
export function withBytesPerWorker<Row extends Method<RunRecord>>(methods: Row[]): Row[] {
  const hasWorkers = ({ config, runs }: Method) =>
    config ? !usesClientSampling(config) : runs.length === 0
  if (!methods.every(hasWorkers)) return methods
  return methods.map((method) => {
    const workers = method.config?.workers ?? 1
    const runs = method.runs.map((run) => ({
      ...run,
      curve: run.curve.map((point) => ({ ...point, sentBytes: point.sentBytes / workers })),
    }))
    return { ...method, runs, isPerWorker: true }
  })
}

/** Returns the settings of a row's first run; null if the sweep's summary does not have them. */
function readRowConfig({ config }: SweepSummary['table'][number]): RunConfig | null {
  try {
    return config ? readPastConfig(config) : null
  } catch {
    // The file may come from anybody.
    return null
  }
}

const RULE_PATH = 'algorithm.rule'

/**
 * Names a method by the settings in which it differs from the others: `GT-DSUM, alpha 0.1, 4 local
 * steps`.
 * @param rules the update rules that the user has typed for any of the methods; a rule is named by
 * what distinguishes it from these
 */
export const nameMethod = (settings: Settings, rules: readonly string[] = []): string =>
  Object.entries(settings)
    .map(([name, value]) => {
      if (name === 'name') return String(value)
      if (name === 'algorithm') return findAlgorithm(String(value))?.title ?? String(value)
      if (name === 'control')
        return `Control: ${value === 'iid' ? 'IID' : String(value).replace('-', ' ')}`
      if (name === RULE_PATH)
        return labelRule(String(value), rules) || formatRuleInOneLine(String(value))
      const key = name.split('.').at(-1) ?? name
      // The constants of a typed rule keep their names.
      const words = name.startsWith(RULE_PATH)
        ? key
        : key.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
      return typeof value === 'boolean'
        ? `${value ? 'with' : 'without'} ${words}`
        : `${words} ${value}`
    })
    .join(', ')

/** What the horizontal axis of a figure may count. */
export const figureAxes = {
  steps: { label: 'Steps', getValue: ({ step }: SeedsPoint) => step },
  epochs: { label: 'Epochs', getValue: ({ epoch }: SeedsPoint) => epoch },
  megabytes: {
    label: 'MB uploaded by all workers',
    log: true,
    getValue: ({ sentBytes }: SeedsPoint) => sentBytes / 1e6,
  },
  seconds: { label: 'Seconds', getValue: ({ seconds }: SeedsPoint) => seconds },
}
export type FigureAxisName = keyof typeof figureAxes
/** The labels of the axes for runs with simulated clients. */
const clientAxisLabels: { [Axis in FigureAxisName]?: string } = {
  steps: 'Rounds',
  megabytes: 'MB that clients would send',
}

export function getAxisLabel(axis: FigureAxisName, methods: readonly Method[]): string {
  const clientLabel = clientAxisLabels[axis]
  if (clientLabel && getCommonProgressUnit(methods) === 'round') return clientLabel
  if (axis === 'megabytes' && methods.some(({ isPerWorker }) => isPerWorker))
    return 'MB uploaded per worker'
  return figureAxes[axis].label
}

/** Returns the unit of progress: rounds if all methods have simulated clients. */
export const getCommonProgressUnit = (methods: readonly Method[]): StepOrRound =>
  methods.length > 0 && methods.every(({ config }) => config && usesClientSampling(config))
    ? 'round'
    : 'step'

export interface MethodFigure {
  figure: LineChart
  /** the text below the figure in a paper */
  caption: string
  /** why curves have fewer points than expected, and what to do; null if they do not */
  note: string | null
}

export function buildMethodFigure(methods: readonly Method[], axis: FigureAxisName): MethodFigure {
  const { getValue: getX, ...axisOptions } = figureAxes[axis]
  const x = { ...axisOptions, label: getAxisLabel(axis, methods) }
  const configs = methods.flatMap(({ config }) => config ?? [])
  const dataset = findCommonValue(configs.map((config) => getDatasetTitle(config.dataset)))
  const score = scores[getTask(configs[0] ?? {})]
  const datasetPhrase = dataset ? ` on ${dataset}` : ''
  const label = `${score.title}${datasetPhrase}${score.unit ? ` (${score.unit})` : ''}`
  const getResult = (evaluation: Evaluation) =>
    score.factor * (evaluation[score.field] ?? Number.NaN)
  // Only R² can be negative.
  const minResult = score === scores.regression ? Number.NEGATIVE_INFINITY : 0
  const lines = methods.map(({ name, runs }) => ({
    name,
    points: averageOverSeeds(runs, getResult)
      // A logarithmic axis cannot show 0, and a model that has diverged has no result.
      .filter((point) => Number.isFinite(point.mean) && (!('log' in x) || getX(point) > 0))
      .map((point) => ({
        x: getX(point),
        y: point.mean,
        ...(runs.length > 1 && {
          low: Math.max(minResult, point.mean - point.deviation),
          high: Math.min(score.max, point.mean + point.deviation),
        }),
      })),
  }))
  const title = `${score.title} of the averaged model${datasetPhrase}`
  const workers = findCommonValue(configs.map((config) => config.workers))
  const caption = `${title}${workers ? ` with ${workers} worker${workers === 1 ? '' : 's'}` : ''}. ${explainBands(methods)}`
  return {
    figure: { title, x, y: { label }, lines },
    caption,
    note: methods.some(isSparse) ? SPARSE_CURVES_NOTE : null,
  }
}

const SPARSE_CURVES_NOTE =
  'The averaged model was tested at some of the evaluations only. For whole curves, train with “Evaluate averaged model” (--evaluate-averaged) set to always.'
/** Long curves are downsampled, but keep more points than this. */
const MIN_DOWNSAMPLED_POINTS = 50

/** Tells whether a run's curve lacks more than a fifth of its evaluations. */
export const isSparse = ({ config, runs }: Method) =>
  config !== null &&
  !config.stopAtTarget &&
  runs.some(
    ({ curve, fullCurveLength = curve.length }) =>
      fullCurveLength < Math.min(MIN_DOWNSAMPLED_POINTS, 0.8 * countEvaluations(config)),
  )

/** Explains the lines and bands, for a caption. */
function explainBands(methods: readonly Method[]): string {
  const seedCounts = [...new Set(methods.map(({ runs }) => runs.length))].sort((a, b) => a - b)
  const [minSeeds, maxSeeds] = [seedCounts[0], seedCounts[seedCounts.length - 1]]
  if (maxSeeds === 1) return 'Each line is a single run.'
  return `Lines are means over ${minSeeds === maxSeeds ? maxSeeds : `${minSeeds} to ${maxSeeds}`} seeds, and bands show one standard deviation.`
}

/** The value that all have; undefined if they differ, or if there are none. */
const findCommonValue = <Value>(values: readonly Value[]): Value | undefined =>
  new Set(values).size === 1 ? values[0] : undefined

function getDatasetTitle(dataset: string): string {
  if (findUserData({ dataset })) return `own ${getDataNouns(dataset).data}`
  const builtInTitles = { shapes10: 'Shapes-10', speeches: speeches.title }
  return (
    builtInTitles[dataset as keyof typeof builtInTitles] ??
    Object.values(publishedDatasets).find(({ name }) => name === dataset)?.title ??
    dataset
  )
}
