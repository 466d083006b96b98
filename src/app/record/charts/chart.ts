import {
  findFreezeStep,
  type RunConfig,
  type StepOrRound,
  type Task,
} from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { workerColor } from '../../base/theme.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { Smoothing } from '../metrics/smoothing.ts'
import type { RunShape } from '../metrics/traffic.ts'
import type { ChartLine, ChartProps, FreezeMark } from './drawing/props.ts'
import { type ChartRow, workerKey, type XAxis, xOfStep } from './rows.ts'
import { chartTexts } from './texts.ts'

/**
 * A chart of a run. Each chart has a file beside this one, which says everything about it;
 * `index.ts` lists them. The screen, exported pictures, reports and comparisons with earlier runs
 * read it from there. A chart of the learning rate, for example, would be:
 *
 *     export const learningRate: Chart = {
 *       name: 'learning-rate',
 *       title: 'Learning rate',
 *       help: 'How far each worker follows its gradient.',
 *       format: formatNumber,
 *       follows: 'steps',
 *       rows: (metrics, axis, smoothing) => stepRows(metrics, axis, smoothing, { columns: ['learningRate'] }),
 *       lines: (workers) => workers,
 *       summary: 'mean',
 *     }
 */
export interface Chart
  extends Pick<
    ChartProps,
    'title' | 'unit' | 'help' | 'format' | 'formatTick' | 'log' | 'logX' | 'fromZero'
  > {
  name: string
  /** the runs that have it; absent: all */
  of?: Task | 'clients'
  /**
   * it is about single workers, or what they send to each other. Runs with clients, whose workers
   * all have the same model, do not have it
   */
  aboutWorkers?: true
  /** @param run absent for an earlier run, of which only the line of `summary` is kept */
  rows(metrics: MetricsStore, axis: XAxis, smoothing: Smoothing, run?: RunShape): ChartRow[]
  lines(workers: ChartLine[]): ChartLine[]
  referencesFor?(config: RunConfig): ChartProps['references']
  /**
   * the line that stands for a whole run when a later one is compared with it; absent: the line of
   * `summaryOf`
   */
  summary?: string
  /** the name of the chart that keeps this line */
  summaryOf?: string
  /** the x axis whatever the user chooses */
  axis?: XAxis
  /** what makes it worth drawing again */
  follows: 'steps' | 'evaluations' | 'sketches' | 'events'
  /** it marks where BatchNorm freezes */
  marksFreeze?: true
  /** its lines can be smoothed */
  noisy?: boolean
  /**
   * why this run has nothing to show here, or not yet; null: for the same reason as the other
   * charts
   */
  whyEmpty?(run: ShownRun, metrics: MetricsStore): string | null
}

/**
 * With clients, only the total that they would send is known, not how much it was after each round.
 */
export const axisFor = (chosen: XAxis, counted: StepOrRound): XAxis =>
  counted === 'round' && chosen === 'megabytes' ? 'steps' : chosen

/**
 * How a chart is drawn if the user has chosen this axis and smoothing: in the dashboard and in
 * exported pictures.
 * @param counted in its run
 */
export function drawnAs(
  chart: Chart,
  chosen: { axis: XAxis; smoothing: Smoothing },
  counted: StepOrRound,
) {
  const axis = chart.axis ?? axisFor(chosen.axis, counted)
  const smoothing = chart.noisy ? chosen.smoothing : 'off'
  const units = [
    ...(chart.unit ? [chart.unit] : []),
    ...(smoothing === 'off' ? [] : [chartTexts.smoothing[smoothing]]),
  ]
  const xUnit = axis === 'steps' ? `${counted}s` : chartTexts.xAxisUnits[axis]
  return { axis, smoothing, unit: units.join(', ') || undefined, xUnit, counted }
}

/** On other axes than steps, the place of the freeze is known once the run has got there. */
export function listFreezeMarks(
  chart: Chart,
  config: RunConfig,
  metrics: MetricsStore,
  axis: XAxis,
): FreezeMark[] {
  const step = chart.marksFreeze ? findFreezeStep(config) : null
  if (step === null) return []
  if (axis === 'steps') return [{ x: step }]
  return metrics.maxStep >= step ? [{ x: xOfStep(metrics, axis, step) }] : []
}

const { lines } = chartTexts

export const mean: ChartLine = {
  key: 'mean',
  name: lines.mean,
  rank: null,
  color: 'var(--mean)',
  width: 2,
}
const worst: ChartLine = {
  key: 'worst',
  name: lines.worst,
  rank: null,
  color: 'var(--mean)',
  width: 1.5,
  dash: '1.5 3',
}
// Without dashes, which belong to earlier runs. Several of those are blue, too.
const averaged: ChartLine = {
  key: 'averaged',
  name: lines.averaged,
  rank: null,
  color: 'var(--accent)',
  width: 3,
  sparse: true,
  hasInterval: true,
}

/** The lines over all workers in charts of test results. A single worker has none. */
export const overall = (workers: readonly ChartLine[]): ChartLine[] =>
  workers.length > 1 ? [worst, mean, averaged] : []

/** The lines of the workers, by rank. */
export const workerLines = (names: readonly string[]): ChartLine[] =>
  names.map((name, rank) => ({
    key: workerKey(rank),
    name,
    rank,
    color: workerColor(rank),
    width: 1.25,
  }))
