import type { Evaluation } from '../../../cluster/index.ts'
import {
  computeMean,
  countEvaluations,
  datasetFormats,
  findAlgorithm,
  findUserData,
  getDataNouns,
  getTask,
  hasClients,
  type RunConfig,
  readPastConfig,
  type StepOrRound,
  scores,
  speeches,
} from '../../../engine/index.ts'
import { formatRuleInOneLine, labelRule } from '../../../library/index.ts'
import type { SweepSummary } from '../sweep/sweep-summary.ts'
import type { Figure } from './figure.ts'

/*
 * Algorithms that are compared: runs with the same settings and other seeds make one line, with a
 * band around it. They come from a sweep, or from runs that somebody has chosen on the dashboard.
 */

export type Settings = SweepSummary['table'][number]['settings']

export interface Method<
  Run extends { curve: readonly Evaluation[] } = { curve: readonly Evaluation[] },
> {
  name: string
  /** the settings of one of its runs; null if unknown */
  config: RunConfig | null
  /** all with another seed */
  runs: readonly Run[]
  /** their bytes are those of one worker, not of all */
  isPerWorker?: boolean
}

/** Results of an algorithm at one step, as means over its seeds. */
export interface SeedsPoint {
  step: number
  epoch: number
  seconds: number
  /** sent by all workers together */
  sentBytes: number
  mean: number
  /** the lowest and the highest of the seeds */
  low: number
  high: number
  /** the standard deviation of the seeds, with n - 1; 0 for a single one */
  deviation: number
}

/**
 * Uses only steps at which all seeds were evaluated. Otherwise the mean would jump where a seed is
 * missing.
 */
export function overSeeds(
  runs: Method['runs'],
  resultOf: (evaluation: Evaluation) => number = ({ accuracy }) => accuracy,
): SeedsPoint[] {
  const bySteps = new Map<number, Evaluation[]>()
  for (const evaluation of runs.flatMap(({ curve }) => curve))
    bySteps.set(evaluation.step, [...(bySteps.get(evaluation.step) ?? []), evaluation])
  return [...bySteps]
    .filter(([, evaluations]) => evaluations.length === runs.length)
    .map(([step, evaluations]) => {
      const values = evaluations.map(resultOf)
      const mean = computeMean(values)
      return {
        step,
        epoch: computeMean(evaluations.map(({ epoch }) => epoch)),
        seconds: computeMean(evaluations.map(({ seconds }) => seconds)),
        sentBytes: computeMean(evaluations.map(({ sentBytes }) => sentBytes)),
        mean,
        low: Math.min(...values),
        high: Math.max(...values),
        deviation: Math.sqrt(
          values.reduce((sum, value) => sum + (value - mean) ** 2, 0) /
            Math.max(1, values.length - 1),
        ),
      }
    })
    .sort((a, b) => a.step - b.step)
}

/**
 * The rows of a sweep's table. Trials of the tuning are left out, because they are evaluated on
 * other images.
 */
export function methodsOf({
  table,
  runs,
}: Pick<SweepSummary, 'table' | 'runs'>): Method<SweepSummary['runs'][number]>[] {
  const ofRows = table.map((): SweepSummary['runs'] => [])
  // A row lacks the settings that it has no use for, so a run belongs to the one that has most of
  // its own.
  const rows = table
    .map(({ settings }, index) => ({ index, settings: Object.entries(settings) }))
    .sort((a, b) => b.settings.length - a.settings.length)
  for (const run of runs) {
    const row =
      rows.find(({ settings }) => settings.every(([name, value]) => run.settings[name] === value))
        ?.index ?? -1
    if (row >= 0 && run.purpose === 'result' && run.status === 'finished') ofRows[row].push(run)
  }
  const rules = table.flatMap(({ settings }) => (RULE in settings ? String(settings[RULE]) : []))
  return table.map((row, i) => {
    const config = configOf(row)
    // If only seeds vary, there is a single row without settings of its own.
    const name =
      nameOf(row.settings, rules) ||
      (config ? nameOf({ algorithm: config.algorithm.id }) : `row ${i + 1}`)
    return { name, config, runs: ofRows[i] }
  })
}

/** The settings of a row's first run; null if the file does not have them. */
export function configOf({ config }: SweepSummary['table'][number]): RunConfig | null {
  try {
    return config ? readPastConfig(config) : null
  } catch {
    // The file may come from anybody.
    return null
  }
}

const RULE = 'algorithm.rule'

/**
 * The name of an algorithm among others, from the settings in which they differ:
 * `GT-DSUM, alpha 0.1, 4 local steps`.
 * @param rules what others have typed: of a rule, only what these do not say is named
 */
export const nameOf = (settings: Settings, rules: readonly string[] = []): string =>
  Object.entries(settings)
    .map(([name, value]) => {
      if (name === 'algorithm') return findAlgorithm(String(value))?.title ?? String(value)
      if (name === 'control')
        return `Control: ${value === 'iid' ? 'IID' : String(value).replace('-', ' ')}`
      if (name === RULE)
        return labelRule(String(value), rules) || formatRuleInOneLine(String(value))
      const last = name.split('.').at(-1) ?? name
      // The numbers of a rule are called as it calls them.
      const words = name.startsWith(RULE)
        ? last
        : last.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
      return typeof value === 'boolean'
        ? `${value ? 'with' : 'without'} ${words}`
        : `${words} ${value}`
    })
    .join(', ')

/** What the horizontal axis of a figure may count. */
export const figureAxes = {
  steps: { label: 'Steps', of: ({ step }: SeedsPoint) => step },
  epochs: { label: 'Epochs', of: ({ epoch }: SeedsPoint) => epoch },
  megabytes: {
    label: 'MB sent by all workers',
    log: true,
    of: ({ sentBytes }: SeedsPoint) => sentBytes / 1e6,
  },
  seconds: { label: 'Seconds', of: ({ seconds }: SeedsPoint) => seconds },
}
export type FigureAxisName = keyof typeof figureAxes
/** What they count in runs with clients. */
const ofClients: { [Axis in FigureAxisName]?: string } = {
  steps: 'Rounds',
  megabytes: 'MB that clients would send',
}

export const axisLabelOf = (axis: FigureAxisName, methods: readonly Method[]): string =>
  (countedByAll(methods) === 'round' && ofClients[axis]) ||
  (axis === 'megabytes' && methods[0]?.isPerWorker && 'MB sent per worker') ||
  figureAxes[axis].label

/** What these algorithms count: rounds if all of them have clients. */
export const countedByAll = (methods: readonly Method[]): StepOrRound =>
  methods.length > 0 && methods.every(({ config }) => config && hasClients(config))
    ? 'round'
    : 'step'

export interface MethodFigure {
  figure: Figure
  /** what stands below it in a paper */
  caption: string
  /** why curves have fewer points than expected, and what to do; null if they do not */
  note: string | null
}

/** The figure of these algorithms. */
export function figureOf(methods: readonly Method[], axis: FigureAxisName): MethodFigure {
  const { of, ...chosen } = figureAxes[axis]
  const x = { ...chosen, label: axisLabelOf(axis, methods) }
  const configs = methods.flatMap(({ config }) => config ?? [])
  const dataset = common(configs.map((config) => titleOf(config.dataset)))
  const score = scores[getTask(configs[0] ?? {})]
  const on = dataset ? ` on ${dataset}` : ''
  const label = `${score.title}${on}${score.unit ? ` (${score.unit})` : ''}`
  const resultOf = (evaluation: Evaluation) =>
    score.factor * (evaluation[score.field] ?? Number.NaN)
  const lines = methods.map(({ name, runs }) => ({
    name,
    points: overSeeds(runs, resultOf)
      // A logarithmic axis cannot show 0, and a model that has diverged has no result.
      .filter((point) => Number.isFinite(point.mean) && (!('log' in x) || of(point) > 0))
      .map((point) => ({
        x: of(point),
        y: point.mean,
        ...(runs.length > 1 && {
          low: Math.max(0, point.mean - point.deviation),
          high: Math.min(score.max, point.mean + point.deviation),
        }),
      })),
  }))
  const title = `${score.title} of the averaged model${on}`
  const workers = common(configs.map((config) => config.workers))
  const caption = `${title}${workers ? ` with ${workers} worker${workers === 1 ? '' : 's'}` : ''}. ${averagedText(methods)}`
  return {
    figure: { title, x, y: { label }, lines },
    caption,
    note: methods.some(isSparse) ? SPARSE : null,
  }
}

const SPARSE =
  'The averaged model was tested at some of the evaluations only. For whole curves, train with “Evaluate averaged model” (--evaluate-averaged) set to always.'
/** Curves that are thinned, because they are long, keep more points than this. */
const MANY = 50

const isSparse = ({ config, runs }: Method) =>
  config !== null &&
  runs.some(({ curve }) => curve.length < Math.min(MANY, 0.8 * countEvaluations(config)))

/** What the lines and bands of a figure are. */
function averagedText(methods: readonly Method[]): string {
  const counts = [...new Set(methods.map(({ runs }) => runs.length))].sort((a, b) => a - b)
  const [fewest, most] = [counts[0], counts[counts.length - 1]]
  if (most === 1) return 'Each line is a single run.'
  return `Lines are means over ${fewest === most ? most : `${fewest} to ${most}`} seeds, and bands show one standard deviation.`
}

/** The value that all have; undefined if they differ, or if there are none. */
const common = <Value>(values: readonly Value[]): Value | undefined =>
  new Set(values).size === 1 ? values[0] : undefined

function titleOf(dataset: string): string {
  if (findUserData({ dataset })) return `own ${getDataNouns(dataset).data}`
  const own = { shapes10: 'Shapes-10', speeches: speeches.title }
  return (
    own[dataset as keyof typeof own] ??
    Object.values(datasetFormats).find(({ name }) => name === dataset)?.title ??
    dataset
  )
}
