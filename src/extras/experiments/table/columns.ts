/*
 * The columns of the one table that compares methods: in the terminal, in reports, on pages and in
 * papers. A method is a row of a sweep, and a result is the mean over its seeds ± their standard
 * deviation.
 */

import {
  bitsPerCharacter,
  computeMean,
  describeNetwork,
  isText,
  reachesTarget,
  stepsPerRound,
} from '../../../engine/index.ts'
import {
  getAxisLabel,
  getCommonProgressUnit,
  isSparse,
  type SweepMethod,
} from '../figures/methods.ts'
import type { CurvePoint } from '../sweep/sweep-summary.ts'
import {
  computeDeviation,
  estimatePairedDifference,
  formatRowSettings,
  formatRowValue,
} from '../sweep/table.ts'
import type { RunRecord } from '../sweep/tuning.ts'
import { groupByCondition } from './conditions.ts'

export interface Column {
  key: string
  title: string
  /** Whether the table for a paper has it too. */
  isInPaper?: true
  /** What the column is sorted by; null for an empty cell. */
  getValue(method: SweepMethod): number | string | null
  format(method: SweepMethod): string
}

export const EMPTY_CELL = '–'

/**
 * Lists the columns that follow the method's name.
 * @param target an accuracy as a fraction; columns say what it took to reach it
 */
export function listColumns(methods: readonly SweepMethod[], target: number | null): Column[] {
  const hasAny = (test: (method: SweepMethod) => unknown) => methods.some(test)
  const learnsText = ({ config }: SweepMethod) => config !== null && isText(config.dataset)
  const scoreName = hasAny(({ row }) => row.r2) ? 'R²' : 'Accuracy'
  const columns: (Column | false)[] = [
    {
      ...createSeedColumn('accuracy', `${scoreName} (%)`, (run) => toPercent(getScore(run))),
      isInPaper: true,
    },
    hasAny(learnsText) && {
      ...createSeedColumn('bits', 'Bits per character', getBits, (bits) => bits.toFixed(3)),
      isInPaper: true,
    },
    methods.length > 1 && createDifferenceColumn(methods),
    hasAny(({ row }) => row.localAccuracy) && localColumn,
    hasAny(({ row }) => row.personalizedAccuracy) &&
      createSeedColumn('personalized', 'Personalized (%)', (run) =>
        toPercent(run.personalizedAccuracy),
      ),
    {
      ...createMeanColumn('upload', getAxisLabel('megabytes', methods), (run, method) => {
        const bytes = countRunUpload(run, method)
        return bytes && bytes / 1e6
      }),
      isInPaper: true,
    },
    hasAny(({ runs }) => runs.some((run) => run.relativeCommunicationCost)) && {
      ...createMeanColumn('rcc', 'RCC (%)', (run) => toPercent(run.relativeCommunicationCost)),
      isInPaper: true,
    },
    hasAny((method) => nameNetwork(method) && nameNetwork(method) !== 'gossip') && networkColumn,
    {
      ...createMeanColumn(
        'steps',
        getAxisLabel('steps', methods),
        ({ steps }) => steps,
        formatWhole,
      ),
      isInPaper: true,
    },
    createMeanColumn('time', 'Seconds', ({ seconds }) => seconds),
    ...(target === null ? [] : listTargetColumns(methods, target)),
    runsColumn,
    hasAny(({ row }) => row.tuned) && tunedColumn,
  ]
  return columns.filter((column) => column !== false)
}

/** Returns the target that the runs had, or null if they had none, or different ones. */
export function findCommonTarget(methods: readonly SweepMethod[]): number | null {
  const [target, otherTarget] = new Set(
    methods.flatMap(({ config }) => config?.targetAccuracy ?? []),
  )
  return target && otherTarget === undefined ? target : null
}

export const getScore = ({ r2, accuracy }: RunRecord) => (r2 ?? accuracy)?.averaged

/** Counts as the method's curves do: per worker, if it can. */
export const countRunUpload = ({ sentBytes }: RunRecord, { config, isPerWorker }: SweepMethod) =>
  sentBytes && (sentBytes.payload + sentBytes.framing) / ((isPerWorker && config?.workers) || 1)

/** Returns, for each seed that has reached the target, its first evaluation that had it. */
export const listArrivals = ({ runs }: SweepMethod, target: number): CurvePoint[] =>
  runs.flatMap(({ curve }) => curve.find(({ accuracy }) => reachesTarget(accuracy, target)) ?? [])

type ReadRun = (run: RunRecord, method: SweepMethod) => number | null | undefined
type FormatNumber = (value: number) => string

export const listSeedValues = (method: SweepMethod, read: ReadRun): number[] =>
  method.runs.flatMap((run) => read(run, method) ?? []).filter(Number.isFinite)

const toPercent = (fraction?: number | null) => fraction && 100 * fraction
const getBits: ReadRun = ({ curve }) => bitsPerCharacter(curve.at(-1)?.loss ?? Number.NaN)
const formatWhole: FormatNumber = (value) => value.toFixed(0)
const formatTenths: FormatNumber = (value) => value.toFixed(1)
/** Three significant digits, and all that a larger number has before its point. */
const formatAmount: FormatNumber = (value) =>
  value >= 99.95 ? value.toFixed(0) : value.toPrecision(3)

/** `54.3 ± 1.2`, or only the value of a single seed. */
export function formatSpread(values: readonly number[], format = formatTenths): string {
  if (values.length === 0) return EMPTY_CELL
  const mean = format(computeMean(values))
  if (values.length === 1) return mean
  return `${mean} ± ${computeDeviation(values).toFixed(mean.split('.')[1]?.length ?? 0)}`
}

function createSeedColumn(
  key: string,
  title: string,
  read: ReadRun,
  format = formatTenths,
): Column {
  return {
    key,
    title,
    getValue(method) {
      const values = listSeedValues(method, read)
      return values.length > 0 ? computeMean(values) : null
    },
    format: (method) => formatSpread(listSeedValues(method, read), format),
  }
}

/** A column without a deviation, for what hardly depends on the seed. */
function createMeanColumn(
  key: string,
  title: string,
  read: ReadRun,
  format = formatAmount,
): Column {
  const column = createSeedColumn(key, title, read)
  return {
    ...column,
    format(method) {
      const mean = column.getValue(method)
      return mean === null ? EMPTY_CELL : format(Number(mean))
    },
  }
}

/** Marks the local models of workers that have trained alone since their last exchange. */
export const MID_ROUND_MARK = ' †'

const plainLocalColumn = createSeedColumn('local', 'Local models (%)', (run, { row }) =>
  row.localAccuracy ? toPercent((run.r2 ?? run.accuracy)?.mean) : null,
)
const localColumn: Column = {
  ...plainLocalColumn,
  format(method) {
    const { config, runs } = method
    const endsMidRound = config && runs.some(({ steps }) => steps % stepsPerRound(config) !== 0)
    return `${plainLocalColumn.format(method)}${endsMidRound ? MID_ROUND_MARK : ''}`
  },
}

/** The paired difference from the best method under the same conditions, with its 95 % interval. */
function createDifferenceColumn(methods: readonly SweepMethod[]): Column {
  const getMean = ({ row }: SweepMethod) =>
    (row.r2 ?? row.accuracy)?.mean ?? Number.NEGATIVE_INFINITY
  const conditions = groupByCondition(methods).map((condition) => [...condition.methods.values()])
  const estimate = (method: SweepMethod) => {
    const best = conditions
      .find((rivals) => rivals.includes(method))
      // A row's name may stand for another data set, whose accuracies cannot be compared.
      ?.filter(
        ({ row, config }) => !row.settings.control && config?.dataset === method.config?.dataset,
      )
      .sort((a, b) => getMean(a) - getMean(b))
      .at(-1)
    return best && best !== method ? estimatePairedDifference(method.runs, best.runs) : null
  }
  const formatSigned = (fraction: number) =>
    `${fraction < 0 ? '' : '+'}${(100 * fraction).toFixed(1)}`
  return {
    key: 'difference',
    title: 'To the best [95 %]',
    getValue: (method) => estimate(method)?.mean ?? null,
    format(method) {
      const { mean, interval } = estimate(method) ?? {}
      if (mean === undefined) return EMPTY_CELL
      return `${formatSigned(mean)}${interval ? ` [${interval.map(formatSigned).join(', ')}]` : ''}`
    },
  }
}

/** A mean over only the seeds that have reached the target would flatter a method, so all must. */
function listTargetColumns(methods: readonly SweepMethod[], target: number): Column[] {
  const createColumn = (
    key: string,
    unit: string,
    read: (point: CurvePoint) => number,
    format = formatAmount,
  ): Column => {
    const hasArrived = (method: SweepMethod) =>
      method.runs.length > 0 && listArrivals(method, target).length === method.runs.length
    return {
      key,
      title: `${unit} to ${Number((100 * target).toFixed(2))} %`,
      isInPaper: true,
      getValue: (method) =>
        hasArrived(method) ? computeMean(listArrivals(method, target).map(read)) : null,
      format(method) {
        const arrivals = listArrivals(method, target)
        const { length: seedCount } = method.runs
        if (seedCount === 0) return EMPTY_CELL
        if (arrivals.length === 0) return 'not reached'
        if (arrivals.length < seedCount) return `${arrivals.length} of ${seedCount} seeds`
        // A run in tabs may have reached it at an evaluation that left out the averaged model.
        return `${isSparse(method) ? 'at most ' : ''}${formatSpread(arrivals.map(read), format)}`
      },
    }
  }
  const stepUnit = getCommonProgressUnit(methods) === 'round' ? 'Rounds' : 'Steps'
  const byteUnit = methods[0]?.isPerWorker ? 'MB per worker' : 'MB of all'
  return [
    createColumn('steps to', stepUnit, ({ step }) => step, formatWhole),
    createColumn('bytes to', byteUnit, ({ sentBytes }) => sentBytes / 1e6),
    createColumn('time to', 'Seconds', ({ seconds }) => seconds),
  ]
}

/** How precisely the seeds determine the mean. Only pages have room for it; CSV has `low` and `high`. */
export const intervalColumn: Column = {
  key: 'interval',
  title: 'Mean (95 % interval)',
  getValue: ({ row }) => (row.r2 ?? row.accuracy)?.interval?.[0] ?? null,
  format({ row }) {
    const score = row.r2 ?? row.accuracy
    if (!score?.interval) return EMPTY_CELL
    const [mean, low, high] = [score.mean, ...score.interval].map((x) => formatTenths(100 * x))
    return `${mean} % (${low} to ${high})`
  },
}

const nameNetwork = ({ config }: SweepMethod) => config && describeNetwork(config)

/** The same algorithm uploads far more in an all-gather than in a ring. */
const networkColumn: Column = {
  key: 'network',
  title: 'Network',
  isInPaper: true,
  getValue: nameNetwork,
  format: (method) => nameNetwork(method) ?? EMPTY_CELL,
}

const runsColumn: Column = {
  key: 'runs',
  title: 'Runs',
  getValue: ({ row }) => row.finished,
  format: ({ row: { finished, planned, failed } }) =>
    `${finished} of ${planned}${failed > 0 ? `, ${failed} failed` : ''}`,
}

/** The chosen values, and all that were tried: `learningRate 0.01, of 0.005, 0.01` */
function describeTuning({ row: { tuned }, trials }: SweepMethod): string | null {
  if (!tuned) return null
  const triedValues = trials.map(({ settings }) =>
    Object.keys(tuned)
      .map((name) => formatRowValue(settings[name]))
      .join(' and '),
  )
  return `${formatRowSettings(tuned)}, of ${triedValues.join(', ')}`
}

const tunedColumn: Column = {
  key: 'tuned',
  title: 'Tuned',
  getValue: describeTuning,
  format: (method) => describeTuning(method) ?? EMPTY_CELL,
}
