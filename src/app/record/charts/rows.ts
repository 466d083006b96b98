import { wilsonInterval } from '../../../cluster/index.ts'
import { meanOf } from '../../../engine/index.ts'
import { largestTriangles } from '../metrics/downsample.ts'
import { evaluatedSteps, sketchedStepsOf } from '../metrics/latest.ts'
import type {
  EvaluationColumn,
  MetricsStore,
  StepColumn,
  WorkerMetrics,
} from '../metrics/metrics-store.ts'
import { type Smoothing, smoothedAt, smoothingWindows } from '../metrics/smoothing.ts'

/** The choices for the x axis of the charts. */
export const xAxes = ['steps', 'epochs', 'megabytes', 'seconds'] as const
export type XAxis = (typeof xAxes)[number]

/** Most points of one line: about one per pixel of a chart. */
export const MAX_POINTS = 320
/**
 * Most points of all lines of a chart together. More would block the page for too long while it
 * draws.
 */
const MAX_POINTS_TOGETHER = 4_000

const pointsPerLine = (lines: number) =>
  Math.min(MAX_POINTS, Math.floor(MAX_POINTS_TOGETHER / Math.max(1, lines)))

/**
 * All lines at one position of the x axis: `step`, `x` (mean over the workers), `w0`, `w1`, ... and
 * the lines over all workers. If a worker has not reported the step, its key is missing, so that
 * its line has a gap and not a zero.
 */
export type ChartRow = { x: number; step: number } & Record<string, number | undefined>

export const workerKey = (rank: number) => `w${rank}`

/** Key of the measured value in the row of a smoothed one. */
export const rawKey = (key: string) => `raw ${key}`

/**
 * Keys of the worst and the best run in the row of their mean, of the ends of a confidence
 * interval, or of the edges of a layer.
 */
export const lowKey = (key: string) => `low ${key}`
export const highKey = (key: string) => `high ${key}`

/** What the workers report at each step: the sum of these columns, times `factor`. */
interface StepValue {
  columns: readonly StepColumn[]
  factor?: number
}

/**
 * Where a step lies on an axis. One that this page has not kept lies where the last one before it
 * does.
 */
export function xOfStep(metrics: MetricsStore, axis: XAxis, step: number): number {
  if (axis === 'steps') return step
  const means = metrics.stepMeans()
  let row = Math.min(step, means.length) - 1
  while (row >= 0 && means.count(row) === 0) row--
  if (row < 0) return 0
  return axis === 'megabytes'
    ? means.mean(row, 'bytes') / 1e6
    : means.mean(row, axis === 'epochs' ? 'epoch' : 'seconds')
}

/** How far the workers disagree, by their sketches. */
export const sketchRows = (metrics: MetricsStore, axis: XAxis): ChartRow[] =>
  sketchedStepsOf(metrics).map(({ step, gradientAngle, directionAngle, sketchedDistance }) => ({
    x: xOfStep(metrics, axis, step),
    step,
    gradientAngle: gradientAngle ?? undefined,
    directionAngle: directionAngle ?? undefined,
    sketchedDistance,
  }))

/** The steps that are drawn: those that keep the shape of the mean loss. */
export function listDrawnSteps(metrics: MetricsStore): number[] {
  const means = metrics.stepMeans()
  const steps: number[] = []
  for (let row = 0; row < means.length; row++) if (means.count(row) > 0) steps.push(row + 1)
  const losses = steps.map((step) => means.mean(step - 1, 'loss'))
  const chosen = largestTriangles(steps, losses, pointsPerLine(metrics.workers.size))
  return chosen.map((index) => steps[index])
}

/**
 * What each worker reports at each step, and the mean over the workers as `mean`. Smoothed rows
 * also contain the measured values.
 */
export function stepRows(
  metrics: MetricsStore,
  axis: XAxis,
  smoothing: Smoothing,
  { columns, factor = 1 }: StepValue,
): ChartRow[] {
  const workers = metrics.ranked()
  const valueAt = ({ steps }: WorkerMetrics, row: number) =>
    factor * columns.reduce((sum, column) => sum + steps.at(row, column), 0)
  const rows = listDrawnSteps(metrics).map((step) =>
    rowOf(xOfStep(metrics, axis, step), step, workers, (worker) => {
      const workerRow = worker.steps.find('step', step)
      return workerRow < 0 ? undefined : valueAt(worker, workerRow)
    }),
  )
  if (smoothing === 'off') return rows
  const window = smoothingWindows.steps[smoothing]
  const keys = workers.map((worker) => {
    const key = workerKey(worker.rank)
    const values = Float64Array.from({ length: worker.steps.length }, (_, row) =>
      valueAt(worker, row),
    )
    smoothLine(rows, key, values, ({ step }) => worker.steps.find('step', step), window)
    return key
  })
  for (const row of rows) {
    if (row.mean === undefined) continue
    row[rawKey('mean')] = row.mean
    row.mean = meanOf(keys.flatMap((key) => row[key] ?? []))
  }
  return rows
}

/**
 * Smooths one line of the rows, using all its `values`, also those between the rows.
 * @param placeOf index of a row's value in `values`
 */
function smoothLine(
  rows: ChartRow[],
  key: string,
  values: ArrayLike<number>,
  placeOf: (row: ChartRow) => number,
  window: number,
): void {
  const own = rows.filter((row) => row[key] !== undefined)
  const smoothed = smoothedAt(values, own.map(placeOf), window)
  own.forEach((row, i) => {
    row[rawKey(key)] = row[key]
    row[key] = smoothed[i]
  })
}

/** The results of an evaluation that a chart shows. */
interface Result {
  own: EvaluationColumn
  averaged?: EvaluationColumn
  factor: number
  worst(values: number[]): number
}

/**
 * Test results of each worker, as `mean` and `worst` over the workers, and of the `averaged` model.
 * Smoothed rows also contain the measured values.
 */
export function resultRows(
  metrics: MetricsStore,
  axis: XAxis,
  smoothing: Smoothing,
  { own, averaged, factor, worst }: Result,
): ChartRow[] {
  const lines = metrics.ranked().map(({ rank }) => workerKey(rank))
  const rowAt = (step: number): ChartRow => {
    const row = evaluationRow(metrics, axis, own, step, factor)
    const common = averaged && shared(metrics, step, averaged)
    // Before the first step, every worker has the averaged model. Their results differ only because
    // each is tested on a few examples of its own.
    if (step === 0 && common !== undefined)
      for (const key of [...lines, 'mean']) row[key] = common * factor
    const examples = averaged === 'averagedAccuracy' && shared(metrics, step, 'averagedExamples')
    if (examples && common !== undefined)
      [row[lowKey('averaged')], row[highKey('averaged')]] = wilsonInterval(
        common * examples,
        examples,
      ).map((end) => end * factor)
    return {
      ...row,
      worst: worst(lines.flatMap((key) => row[key] ?? [])),
      averaged: common === undefined ? undefined : common * factor,
    }
  }
  const rows = drawnSteps(metrics, own).map(rowAt)
  if (smoothing === 'off') return rows
  const all = evaluatedSteps(metrics.ranked()).map(rowAt)
  const placeOfStep = new Map(all.map(({ step }, place) => [step, place]))
  for (const key of [...lines, 'mean', 'worst', 'averaged']) {
    const values = all.map((row) => row[key] ?? Number.NaN)
    smoothLine(
      rows,
      key,
      values,
      ({ step }) => placeOfStep.get(step) ?? Number.NaN,
      smoothingWindows.evaluations[smoothing],
    )
  }
  return rows
}

/** What each worker reports at each evaluation. Where it was not measured, there is no value. */
const evaluationRows = (metrics: MetricsStore, axis: XAxis, column: EvaluationColumn): ChartRow[] =>
  drawnSteps(metrics, column).map((step) => evaluationRow(metrics, axis, column, step))

/**
 * A number that all workers report alike, as `key`. Evaluations that have not measured it are left
 * out.
 */
export const sharedRows = <Key extends string>(
  metrics: MetricsStore,
  axis: XAxis,
  column: EvaluationColumn,
  key: Key,
) =>
  evaluationRows(metrics, axis, 'accuracy').flatMap(({ x, step }) => {
    const value = shared(metrics, step, column)
    return value === undefined
      ? []
      : [{ x, step, [key]: value } as Record<'x' | 'step' | Key, number>]
  })

/** What the workers report at the evaluation after this step. */
function evaluationRow(
  metrics: MetricsStore,
  axis: XAxis,
  column: EvaluationColumn,
  step: number,
  factor = 1,
): ChartRow {
  const workers = metrics.ranked().filter(({ evaluations }) => evaluations.find('step', step) >= 0)
  const places = workers.map((worker) =>
    xOfEvaluation(worker, worker.evaluations.find('step', step), axis),
  )
  return rowOf(
    meanOf(places),
    step,
    workers,
    ({ evaluations }) => evaluations.at(evaluations.find('step', step), column) * factor,
  )
}

/**
 * The evaluations that are drawn, which are the same for every x axis: the mean over the workers
 * keeps its shape.
 */
function drawnSteps(metrics: MetricsStore, column: EvaluationColumn): number[] {
  const workers = [...metrics.workers.values()]
  const steps = evaluatedSteps(workers)
  const most = pointsPerLine(workers.length)
  if (steps.length <= most) return steps
  const means = steps.map((step) => {
    let [sum, count] = [0, 0]
    for (const { evaluations } of workers) {
      const row = evaluations.find('step', step)
      const value = row < 0 ? Number.NaN : evaluations.at(row, column)
      if (!Number.isFinite(value)) continue
      sum += value
      count++
    }
    return sum / count
  })
  return largestTriangles(steps, means, most).map((index) => steps[index])
}

function rowOf(
  x: number,
  step: number,
  workers: WorkerMetrics[],
  value: (worker: WorkerMetrics) => number | undefined,
): ChartRow {
  const row: ChartRow = { x, step }
  const values: number[] = []
  for (const worker of workers) {
    const y = value(worker)
    if (y === undefined || !Number.isFinite(y)) continue
    row[workerKey(worker.rank)] = y
    values.push(y)
  }
  if (values.length > 0) row.mean = meanOf(values)
  return row
}

function xOfEvaluation({ evaluations }: WorkerMetrics, row: number, axis: XAxis): number {
  switch (axis) {
    case 'steps':
      return evaluations.at(row, 'step')
    case 'epochs':
      return evaluations.at(row, 'epoch')
    case 'megabytes':
      return (evaluations.at(row, 'payloadBytes') + evaluations.at(row, 'framingBytes')) / 1e6
    case 'seconds':
      return evaluations.at(row, 'seconds')
    default:
      axis satisfies never
      return Number.NaN
  }
}

/**
 * A number that is the same for every worker, from the first that has reported it; undefined if it
 * was not measured.
 */
function shared(metrics: MetricsStore, step: number, column: EvaluationColumn): number | undefined {
  for (const { evaluations } of metrics.workers.values()) {
    const row = evaluations.find('step', step)
    if (row >= 0) return known(evaluations.at(row, column))
  }
  return undefined
}

const known = (value: number) => (Number.isNaN(value) ? undefined : value)
