/*
 * Turns the metrics of a run into the rows that charts draw. A row holds the values of all lines at
 * one position of the x axis. Long runs are downsampled, and lines can be smoothed.
 */

import { computeWilsonInterval } from '../../../cluster/index.ts'
import {
  computeMean,
  isAttacker,
  lacksLocalResults,
  lacksPersonalizedResults,
  type RunConfig,
} from '../../../engine/index.ts'
import { type ChartLine, hasValue, type LineStyle } from '../../../library/index.ts'
import { downsampleLine } from '../metrics/downsample.ts'
import {
  findUploadPerWorker,
  listCompleteSketchedSteps,
  listEvaluatedSteps,
} from '../metrics/latest.ts'
import type {
  EvaluationColumn,
  MetricsStore,
  StepColumn,
  WorkerMetrics,
} from '../metrics/metrics-store.ts'
import { computeMovingAverage, type Smoothing, smoothingWindows } from '../metrics/smoothing.ts'

/** The choices for the x axis of the charts. */
export const xAxes = ['steps', 'epochs', 'megabytes', 'seconds'] as const
export type XAxis = (typeof xAxes)[number]

/** The maximum number of points of one line: about one per pixel of a chart. */
export const MAX_POINTS_PER_LINE = 320
/**
 * The maximum for all lines of a chart together. Drawing more would block the page for too long.
 */
const MAX_POINTS_PER_CHART = 4_000

const limitPointsPerLine = (lineCount: number) =>
  Math.min(MAX_POINTS_PER_LINE, Math.floor(MAX_POINTS_PER_CHART / Math.max(1, lineCount)))

/**
 * The values of all lines at one position of the x axis. `x` is the position of `step` on the axis,
 * as the mean over the workers. The workers' values have the keys `w0`, `w1` and so on, and
 * aggregates have keys such as `mean`. If a worker has not reported the step, its key is missing,
 * so that its line has a gap and not a zero.
 */
export type ChartRow = { x: number; step: number } & Record<string, number | undefined>

export const workerKey = (rank: number) => `w${rank}`

/** Returns the key under which a row keeps the raw value of a smoothed line. */
export const rawKey = (key: string) => `raw ${key}`

/**
 * `lowKey` and `highKey` return the keys of the two edges of a band around a line: the ends of a
 * confidence interval, or the edges of a stacked layer.
 */
export const lowKey = (key: string) => `low ${key}`
export const highKey = (key: string) => `high ${key}`

/** A line whose values are in the rows, under `key`. */
export interface RowLine extends LineStyle {
  key: string
  name: string
  /** Only some rows have a value for it, and the line connects these instead of showing gaps. */
  sparse?: boolean
}

export function readLine(rows: readonly ChartRow[], { key, sparse, ...line }: RowLine): ChartLine {
  const [low, high, raw] = [lowKey(key), highKey(key), rawKey(key)]
  const points = rows.map((row) => ({
    x: row.x,
    step: row.step,
    y: row[key] ?? Number.NaN,
    low: row[low],
    high: row[high],
    raw: row[raw],
  }))
  return { ...line, points: sparse ? points.filter(hasValue) : points }
}

/** Selects a value of each step: the sum of these columns, times `factor`. */
interface StepValueSource {
  columns: readonly StepColumn[]
  factor?: number
}

/**
 * Returns the position of a step on an x axis. A step that this page has not stored gets the
 * position of the last stored step before it.
 */
export function locateStep(metrics: MetricsStore, axis: XAxis, step: number): number {
  if (axis === 'steps') return step
  if (axis === 'megabytes') return findUploadPerWorker(metrics, step) / 1e6
  const means = metrics.stepMeans()
  let stepIndex = Math.min(step, means.length) - 1
  while (stepIndex >= 0 && means.count(stepIndex) === 0) stepIndex--
  if (stepIndex < 0) return 0
  return means.mean(stepIndex, axis === 'epochs' ? 'epoch' : 'seconds')
}

/**
 * Builds rows with the angles and distances between workers, as estimated from their sketches
 * (small random projections of their vectors).
 */
export const buildSketchRows = (metrics: MetricsStore, axis: XAxis): ChartRow[] =>
  listCompleteSketchedSteps(metrics).map(
    ({ step, gradientAngle, directionAngle, sketchedDistance }) => ({
      x: locateStep(metrics, axis, step),
      step,
      gradientAngle: gradientAngle ?? undefined,
      directionAngle: directionAngle ?? undefined,
      sketchedDistance,
    }),
  )

/** Chooses the steps to draw, by downsampling the curve of the mean loss. */
export function listDrawnSteps(metrics: MetricsStore): number[] {
  const means = metrics.stepMeans()
  const steps: number[] = []
  for (let stepIndex = 0; stepIndex < means.length; stepIndex++)
    if (means.count(stepIndex) > 0) steps.push(stepIndex + 1)
  const losses = steps.map((step) => means.mean(step - 1, 'loss'))
  const keptIndices = downsampleLine(steps, losses, limitPointsPerLine(metrics.workers.size))
  return keptIndices.map((index) => steps[index])
}

/**
 * Builds rows with a value that each worker reports at each step, and its `mean` over the workers.
 * Smoothed rows also contain the raw values.
 */
export function buildStepRows(
  metrics: MetricsStore,
  axis: XAxis,
  smoothing: Smoothing,
  { columns, factor = 1 }: StepValueSource,
): ChartRow[] {
  const workers = metrics.listWorkers()
  const readValue = ({ steps }: WorkerMetrics, stepIndex: number) =>
    factor * columns.reduce((sum, column) => sum + steps.at(stepIndex, column), 0)
  const rows = listDrawnSteps(metrics).map((step) =>
    buildRow(locateStep(metrics, axis, step), step, workers, (worker) => {
      const stepIndex = worker.steps.findRow('step', step)
      return stepIndex < 0 ? undefined : readValue(worker, stepIndex)
    }),
  )
  if (smoothing === 'off') return rows
  const windowSize = smoothingWindows.steps[smoothing]
  const workerKeys = workers.map((worker) => {
    const key = workerKey(worker.rank)
    const values = Float64Array.from({ length: worker.steps.length }, (_, stepIndex) =>
      readValue(worker, stepIndex),
    )
    smoothLine(rows, key, values, ({ step }) => worker.steps.findRow('step', step), windowSize)
    return key
  })
  for (const row of rows) {
    if (row.mean === undefined) continue
    row[rawKey('mean')] = row.mean
    row.mean = computeMean(workerKeys.flatMap((key) => row[key] ?? []))
  }
  return rows
}

/**
 * Smooths one line in place, using all its `values`, including those that downsampling has dropped.
 * @param findValueIndex returns the index of a row's value in `values`
 */
function smoothLine(
  rows: ChartRow[],
  key: string,
  values: ArrayLike<number>,
  findValueIndex: (row: ChartRow) => number,
  windowSize: number,
): void {
  const rowsWithValue = rows.filter((row) => row[key] !== undefined)
  const smoothedValues = computeMovingAverage(values, rowsWithValue.map(findValueIndex), windowSize)
  rowsWithValue.forEach((row, i) => {
    row[rawKey(key)] = row[key]
    row[key] = smoothedValues[i]
  })
}

/** Selects the results of an evaluation that a chart shows. */
interface ResultSource {
  /** the column with the result of each worker's local model */
  localColumn: EvaluationColumn
  /** the column with the result of the averaged model */
  averagedColumn?: EvaluationColumn
  /** converts the values to the chart's unit */
  factor: number
  pickWorst(values: number[]): number
}

/**
 * Builds rows with the test result of each worker, their `mean` and `worst`, and the result of the
 * `averaged` model. Workers that attack have only their own lines. Smoothed rows also contain the
 * raw values.
 */
export function buildResultRows(
  metrics: MetricsStore,
  axis: XAxis,
  smoothing: Smoothing,
  { localColumn, averagedColumn, factor, pickWorst }: ResultSource,
  config?: RunConfig,
): ChartRow[] {
  const workerKeys = metrics.listWorkers().map(({ rank }) => workerKey(rank))
  const honestKeys = metrics
    .listWorkers()
    .flatMap(({ rank }) => (config && isAttacker(config, rank) ? [] : workerKey(rank)))
  const lacksResults =
    localColumn === 'personalizedAccuracy' ? lacksPersonalizedResults : lacksLocalResults
  const hasLocalResults = !metrics
    .lastEvents()
    .some((event) => event.type === 'evaluation' && lacksResults(event))
  const buildRowAt = (step: number): ChartRow => {
    const row = buildEvaluationRow(metrics, axis, localColumn, step, factor)
    const averagedResult = averagedColumn && readSharedValue(metrics, step, averagedColumn)
    // Before the first step, all workers have the same model, and their results differ only because
    // each is tested on a few examples. So all are drawn with the averaged model's result.
    if (step === 0 && averagedResult !== undefined && hasLocalResults)
      for (const key of workerKeys) row[key] = averagedResult * factor
    const testedExamples =
      averagedColumn === 'averagedAccuracy' && readSharedValue(metrics, step, 'averagedExamples')
    if (testedExamples && averagedResult !== undefined) {
      const [low, high] = computeWilsonInterval(averagedResult * testedExamples, testedExamples)
      row[lowKey('averaged')] = low * factor
      row[highKey('averaged')] = high * factor
    }
    const localResults = hasLocalResults ? honestKeys.flatMap((key) => row[key] ?? []) : []
    return {
      ...row,
      mean: localResults.length > 0 ? computeMean(localResults) : undefined,
      worst: localResults.length > 0 ? pickWorst(localResults) : undefined,
      averaged: averagedResult === undefined ? undefined : averagedResult * factor,
    }
  }
  const rows = listDrawnEvaluationSteps(metrics, localColumn).map(buildRowAt)
  if (smoothing === 'off') return rows
  const allRows = listEvaluatedSteps(metrics.listWorkers()).map(buildRowAt)
  const indexByStep = new Map(allRows.map(({ step }, index) => [step, index]))
  for (const key of [...workerKeys, 'mean', 'worst', 'averaged']) {
    const values = allRows.map((row) => row[key] ?? Number.NaN)
    smoothLine(
      rows,
      key,
      values,
      ({ step }) => indexByStep.get(step) ?? Number.NaN,
      smoothingWindows.evaluations[smoothing],
    )
  }
  return rows
}

/** Builds a row for each drawn evaluation. Values that were not measured are absent. */
const buildEvaluationRows = (
  metrics: MetricsStore,
  axis: XAxis,
  column: EvaluationColumn,
): ChartRow[] =>
  listDrawnEvaluationSteps(metrics, column).map((step) =>
    buildEvaluationRow(metrics, axis, column, step),
  )

/**
 * Builds rows with a value that is the same for all workers, stored under `key`. Evaluations that
 * have not measured it are left out.
 */
export const buildSharedValueRows = <Key extends string>(
  metrics: MetricsStore,
  axis: XAxis,
  column: EvaluationColumn,
  key: Key,
) =>
  buildEvaluationRows(metrics, axis, 'accuracy').flatMap(({ x, step }) => {
    const value = readSharedValue(metrics, step, column)
    return value === undefined
      ? []
      : [{ x, step, [key]: value } as Record<'x' | 'step' | Key, number>]
  })

/** Builds the row of the evaluation after this step. */
function buildEvaluationRow(
  metrics: MetricsStore,
  axis: XAxis,
  column: EvaluationColumn,
  step: number,
  factor = 1,
): ChartRow {
  const workers = metrics
    .listWorkers()
    .filter(({ evaluations }) => evaluations.findRow('step', step) >= 0)
  const readAll = (name: EvaluationColumn) =>
    workers.map(({ evaluations }) => evaluations.at(evaluations.findRow('step', step), name))
  // An evaluation knows its epoch and its time even if its step has been thinned out.
  const locators = {
    steps: () => step,
    epochs: () => computeMean(readAll('epoch')),
    megabytes: () => locateStep(metrics, axis, step),
    seconds: () => Math.max(...readAll('seconds')),
  }
  return buildRow(
    locators[axis](),
    step,
    workers,
    ({ evaluations }) => evaluations.at(evaluations.findRow('step', step), column) * factor,
  )
}

/**
 * Chooses the evaluations to draw, by downsampling the mean of `column` over the workers. The
 * choice is the same for every x axis.
 */
function listDrawnEvaluationSteps(metrics: MetricsStore, column: EvaluationColumn): number[] {
  const workers = [...metrics.workers.values()]
  const steps = listEvaluatedSteps(workers)
  const maxPoints = limitPointsPerLine(workers.length)
  if (steps.length <= maxPoints) return steps
  const means = steps.map((step) => {
    let sum = 0
    let count = 0
    for (const { evaluations } of workers) {
      const evaluationIndex = evaluations.findRow('step', step)
      const value = evaluationIndex < 0 ? Number.NaN : evaluations.at(evaluationIndex, column)
      if (!Number.isFinite(value)) continue
      sum += value
      count++
    }
    return sum / count
  })
  return downsampleLine(steps, means, maxPoints).map((index) => steps[index])
}

function buildRow(
  x: number,
  step: number,
  workers: WorkerMetrics[],
  readWorkerValue: (worker: WorkerMetrics) => number | undefined,
): ChartRow {
  const row: ChartRow = { x, step }
  const values: number[] = []
  for (const worker of workers) {
    const y = readWorkerValue(worker)
    if (y === undefined || !Number.isFinite(y)) continue
    row[workerKey(worker.rank)] = y
    values.push(y)
  }
  if (values.length > 0) row.mean = computeMean(values)
  return row
}

/**
 * Reads a value that is the same for all workers, from the first one that has this evaluation.
 * Returns undefined if the value was not measured.
 */
function readSharedValue(
  metrics: MetricsStore,
  step: number,
  column: EvaluationColumn,
): number | undefined {
  for (const { evaluations } of metrics.workers.values()) {
    const evaluationIndex = evaluations.findRow('step', step)
    if (evaluationIndex >= 0) return undefinedIfNaN(evaluations.at(evaluationIndex, column))
  }
  return undefined
}

const undefinedIfNaN = (value: number) => (Number.isNaN(value) ? undefined : value)
