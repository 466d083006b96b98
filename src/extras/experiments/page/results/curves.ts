/*
 * The curves of a sweep or a comparison: one for each row of its table, averaged over the seeds.
 * This file turns them into chart data, and into the sentences that compare the rows.
 */

import { createFreezeMark } from '../../../../app/api/charts.ts'
import { describeCommonSettings } from '../../../../app/api/records.ts'
import { getWorkerColor } from '../../../../app/api/widgets.ts'
import { findFreezeStep, type RunConfig } from '../../../../engine/index.ts'
import type { ChartMark, LineChart } from '../../../../library/index.ts'
import {
  averageOverSeeds,
  type FigureAxisName,
  figureAxes,
  listSweepMethods,
  type Method,
  type SeedsPoint,
  type SweepMethod,
} from '../../figures/methods.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { estimatePairedDifference } from '../../sweep/table.ts'
import { findCommonTarget } from '../../table/columns.ts'

type SweepRow = SweepSummary['table'][number]

/**
 * A row of the table with its curve. `rank` is the row's position in the file, which identifies it
 * on the whole page.
 */
export interface SweepCurve {
  rank: number
  row: SweepRow
  method: SweepMethod
  points: SeedsPoint[]
  /** default: the color for its rank */
  color?: string
}

/** More lines would be impossible to tell apart. */
export const MAX_DRAWN_CURVES = 12

export type PlottedCurve = Pick<SweepCurve, 'rank' | 'points' | 'color'> & { method: Method }

export const buildSweepCurves = (summary: Pick<SweepSummary, 'table' | 'runs'>): SweepCurve[] =>
  listSweepMethods(summary).map(toSweepCurve)

export const toSweepCurve = (method: SweepMethod, rank: number): SweepCurve => ({
  rank,
  row: method.row,
  method,
  points: averageOverSeeds(method.runs),
})

/** Returns a chart's lines in percent, each in a band from its worst seed to its best. */
export function buildSweepLines(
  curves: readonly PlottedCurve[],
  axis: FigureAxisName = 'steps',
): Pick<LineChart, 'lines' | 'marks'> {
  const lines = curves
    .filter(({ points }) => points.length > 0)
    .map(({ rank, method, color, points }) => ({
      name: method.name,
      rank,
      color,
      width: 1.75,
      points: points
        .map((point) => ({
          x: figureAxes[axis].getValue(point),
          y: 100 * point.mean,
          low: 100 * point.low,
          high: 100 * point.high,
          step: point.step,
        }))
        // A logarithmic axis cannot show runs that send nothing.
        .filter(({ x }) => axis !== 'megabytes' || x > 0),
    }))
  return { lines, marks: curves.flatMap((curve) => findFreezeMark(curve, axis) ?? []) }
}

/**
 * Finds where on the axis a run freezes BatchNorm. Every axis grows evenly with the steps, so the
 * last point gives the scale.
 */
function findFreezeMark(curve: PlottedCurve, axis: FigureAxisName): ChartMark | null {
  const { rank, method, points, color = getWorkerColor(rank) } = curve
  const step = method.config && findFreezeStep(method.config)
  const lastPoint = points.at(-1)
  if (!step || !lastPoint || points.length < 2) return null
  const x = (figureAxes[axis].getValue(lastPoint) * step) / lastPoint.step
  return x > 0 ? createFreezeMark(x, color) : null
}

const getRowScore = ({ r2, accuracy }: SweepRow) => r2 ?? accuracy

/**
 * Sorts the rows that have results, the best first. Control rows (IID, centralized, no
 * communication) are left out.
 */
const sortBestFirst = (curves: readonly SweepCurve[]) =>
  sortItems(
    curves.filter(({ row }) => getRowScore(row) && !row.settings.control),
    ({ row }) => getRowScore(row)?.mean,
    /* descending */ true,
  )

/**
 * Returns the default target in percent: that of the runs, or else the final accuracy that the
 * better half of the rows reach, and at least two of them.
 */
export function chooseDefaultTarget(curves: readonly SweepCurve[]): number {
  const target = findCommonTarget(curves.map(({ method }) => method))
  if (target !== null) return Number((100 * target).toFixed(2))
  const sortedCurves = sortBestFirst(curves)
  return Math.floor(
    100 * (sortedCurves.at(Math.floor(sortedCurves.length / 2))?.row.accuracy?.mean ?? 0),
  )
}

/**
 * Says whether the difference between the two best rows is significant over the seeds. Returns null
 * while either row waits for runs, or if they have different data sets.
 */
export function describeWinner(curves: readonly SweepCurve[]): string | null {
  const [best, runnerUp] = sortBestFirst(curves)
  if (
    !runnerUp ||
    [best, runnerUp].some(({ row }) => row.finished < row.planned) ||
    best.method.config?.dataset !== runnerUp.method.config?.dataset
  )
    return null
  const [bestName, runnerUpName] = [best, runnerUp].map(({ method }) => `“${method.name}”`)
  const difference = estimatePairedDifference(best.method.runs, runnerUp.method.runs)
  if (!difference?.interval)
    return `To tell ${bestName} and ${runnerUpName} apart, run both with several seeds.`
  const [mean, low, high] = [difference.mean, ...difference.interval].map((value) =>
    (100 * value).toFixed(1),
  )
  const differenceText = `${mean} points, with a 95 % interval of ${low} to ${high} over ${difference.seeds} paired seeds`
  return difference.interval[0] > 0
    ? `${bestName} is ahead of ${runnerUpName} by ${differenceText}.`
    : `The seeds do not decide between ${bestName} and ${runnerUpName}: the difference is ${differenceText}.`
}

const listNonControlConfigs = (curves: readonly SweepCurve[]) =>
  curves.flatMap(({ row, method }) => (row.settings.control ? [] : (method.config ?? [])))

/** The settings that all rows have, except for the controls. */
export function describeSharedConfig(curves: readonly SweepCurve[]): string | null {
  const sharedSettings = describeCommonSettings(listNonControlConfigs(curves))
  return sharedSettings.length > 0 ? `In common: ${sharedSettings.join(' · ')}` : null
}

/** The conditions that must be equal for the order of the rows to rank their methods. */
const valuesByCondition: Record<string, (config: RunConfig) => unknown[]> = {
  data: (run) => [run.dataset, run.trainImages, run.testImages, run.heldOutImages],
  shards: (run) => [run.partition, run.alpha, run.classesPerWorker, run.clients || run.workers],
  length: (run) =>
    run.epochs > 0 || run.megabytes > 0 ? [run.epochs, run.megabytes] : [run.steps, run.batchSize],
}

export function warnOfUnequalConditions(curves: readonly SweepCurve[]): string | null {
  const differingConditions = Object.keys(valuesByCondition).filter(
    (name) =>
      new Set(listNonControlConfigs(curves).map((run) => valuesByCondition[name](run).join()))
        .size > 1,
  )
  return differingConditions.length > 0
    ? `The rows differ in their ${new Intl.ListFormat('en-GB').format(differingConditions)}, so their order is no ranking of methods.`
    : null
}

export type SortValue = string | number | boolean | null | undefined

/**
 * Sorts numbers by size and everything else by name. Items without a value come last in both
 * directions.
 */
export function sortItems<T>(
  items: readonly T[],
  sortBy: (item: T) => SortValue,
  descending: boolean,
): T[] {
  return items.toSorted((itemA, itemB) => {
    const [a, b] = [sortBy(itemA) ?? null, sortBy(itemB) ?? null]
    if (a === null || b === null) return Number(a === null) - Number(b === null)
    // Runs that were started by hand have their settings as text, so values are compared as numbers
    // first. In the order of the texts, 0.01 would come before 0.002.
    const difference = Number(a) - Number(b)
    const order = !Number.isNaN(difference)
      ? difference
      : String(a).localeCompare(String(b), 'en', { numeric: true })
    return descending ? -order : order
  })
}
