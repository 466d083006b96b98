/*
 * Defines what a chart of a run consists of, and the lines and options that several charts share.
 */

import type { RunConfig, StepOrRound, Task } from '../../../engine/index.ts'
import type { ChartAxis, ReferencePoint } from '../../../library/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { getWorkerColor } from '../../base/theme.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { Smoothing } from '../metrics/smoothing.ts'
import type { TrafficContext } from '../metrics/traffic.ts'
import { type ChartRow, type RowLine, workerKey, type XAxis } from './rows.ts'
import { chartTexts } from './texts.ts'

/**
 * The definition of a chart of a run. Each chart has a file beside this one, and `index.ts` lists
 * them. The dashboard, exported images, reports and comparisons with earlier runs all use that
 * list. A chart of the learning rate, for example, would be:
 *
 *     export const learningRateChart: Chart = {
 *       name: 'learning-rate',
 *       title: 'Learning rate',
 *       help: 'How far each worker follows its gradient.',
 *       y: { label: '', format: formatNumber },
 *       redrawsOn: 'steps',
 *       buildRows: (metrics, axis, smoothing) =>
 *         buildStepRows(metrics, axis, smoothing, { columns: ['learningRate'] }),
 *       listLines: (workerLines) => workerLines,
 *       summaryKey: 'mean',
 *     }
 */
export interface Chart {
  name: string
  title: string
  /** what the chart shows, for people who see such a chart for the first time */
  help: string
  y: ChartAxis
  logX?: boolean
  /**
   * The task whose runs have this chart, or 'clients' for cross-device runs. If absent, all runs
   * have it.
   */
  appliesTo?: Task | 'clients'
  /**
   * The chart compares workers, or shows what they send to each other. Cross-device runs do not
   * have it, because their workers only simulate clients and all hold the same model.
   */
  comparesWorkers?: true
  /**
   * Computes the chart's data, with one row for each position on the x axis.
   */
  buildRows(
    metrics: MetricsStore,
    axis: XAxis,
    smoothing: Smoothing,
    run?: TrafficContext,
  ): ChartRow[]
  /** Lists the lines to draw, given one line for each worker. */
  listLines(workerLines: RowLine[], metrics?: MetricsStore): RowLine[]
  /** Lists published results to mark in the chart for comparison. */
  listReferences?(config: RunConfig): ReferencePoint[]
  /**
   * The key of the line that represents the whole run when a later run is compared with it. If
   * absent, that line is taken from the chart `summaryChartName`.
   */
  summaryKey?: string
  /** the name of another chart whose summary line this chart reuses */
  summaryChartName?: string
  /** the x axis of this chart, regardless of the user's choice */
  fixedAxis?: XAxis
  /**
   * The kind of new metric events after which the chart is redrawn. Sketches are small random
   * projections of the workers' vectors.
   */
  redrawsOn: 'steps' | 'evaluations' | 'sketches' | 'events'
  /** The chart marks the step from which BatchNorm uses fixed statistics. */
  marksBatchNormFreeze?: true
  canSmooth?: boolean
  /**
   * Says why this run has no data for the chart. Returns null if the general message for empty
   * charts applies.
   */
  explainEmpty?(run: ShownRun, metrics: MetricsStore): string | null
}

/**
 * Returns the x axis to use for the user's choice. Cross-device runs, which count rounds, fall back
 * from megabytes to rounds, because only the total upload of their clients is known.
 */
export const resolveXAxis = (chosenAxis: XAxis, stepOrRound: StepOrRound): XAxis =>
  stepOrRound === 'round' && chosenAxis === 'megabytes' ? 'steps' : chosenAxis

const { lines: lineNames } = chartTexts

export const meanLine: RowLine = {
  key: 'mean',
  name: lineNames.mean,
  color: 'var(--mean)',
  width: 2,
}
const worstLine: RowLine = {
  key: 'worst',
  name: lineNames.worst,
  color: 'var(--mean)',
  width: 1.5,
  dash: '1.5 3',
}
// The line of the averaged model must be solid, because several lines of earlier runs are blue as
// well and differ from it only by their dashes.
const averagedModelLine: RowLine = {
  key: 'averaged',
  name: lineNames.averaged,
  color: 'var(--accent)',
  width: 3,
  sparse: true,
}

/** Returns the lines of the worst, mean and averaged model. A run with one worker has none. */
export const listAggregateLines = (workerLines: readonly RowLine[]): RowLine[] =>
  workerLines.length > 1 ? [worstLine, meanLine, averagedModelLine] : []

export type WorkerLine = RowLine & { rank: number }

/**
 * Creates a line for each worker from the workers' names, which are in the order of their ranks.
 */
export const createWorkerLines = (names: readonly string[]): WorkerLine[] =>
  names.map((name, rank) => ({
    key: workerKey(rank),
    name,
    rank,
    color: getWorkerColor(rank),
    width: 1.25,
  }))
