/*
 * Describes a chart of a run, with the user's choice of axis and smoothing, and with the earlier
 * runs that it is compared with. The dashboard and exported files both use it.
 */

import { findFreezeStep, type RunConfig, type StepOrRound } from '../../../engine/index.ts'
import type { ChartLine, ChartMark, LineChart } from '../../../library/index.ts'
import { type Chart, resolveXAxis } from '../charts/chart.ts'
import { locateStep, type RowLine, readLine, type XAxis } from '../charts/rows.ts'
import { chartTexts } from '../charts/texts.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { Smoothing } from '../metrics/smoothing.ts'
import type { TrafficContext } from '../metrics/traffic.ts'
import { getSummaryCurve, type NamedRun } from './earlier-runs.ts'
import { RUN_LINE_WIDTH } from './line-styles.ts'

export interface ChartView {
  axis: XAxis
  smoothing: Smoothing
  /** runs whose lines are drawn for comparison */
  earlier: readonly NamedRun[]
}

interface ChartedRun {
  metrics: MetricsStore
  /** absent before the first run */
  run?: TrafficContext
  /** those of the chart's lines that are drawn */
  lines: readonly RowLine[]
  stepOrRound: StepOrRound
}

/** Returns the x axis of a chart, given the user's choice. */
export const chooseXAxis = (chart: Chart, chosenAxis: XAxis, stepOrRound: StepOrRound): XAxis =>
  chart.fixedAxis ?? resolveXAxis(chosenAxis, stepOrRound)

export function describeRunChart(
  chart: Chart,
  { metrics, run, lines, stepOrRound }: ChartedRun,
  view: ChartView,
): LineChart {
  const axis = chooseXAxis(chart, view.axis, stepOrRound)
  const smoothing = chart.canSmooth ? view.smoothing : 'off'
  const rows = chart.buildRows(metrics, axis, smoothing, run)
  const earlierLines = view.earlier.map(
    (earlierRun): ChartLine => ({
      ...earlierRun.lineStyle,
      name: earlierRun.name,
      width: RUN_LINE_WIDTH,
      points: getSummaryCurve(earlierRun, chart, axis, smoothing),
    }),
  )
  const yLabels = [chart.y.label, smoothing !== 'off' && chartTexts.smoothing[smoothing]]
  return {
    title: chart.title,
    x: {
      label: axis === 'steps' ? `${stepOrRound}s` : chartTexts.xAxisUnits[axis],
      log: chart.logX,
    },
    y: { ...chart.y, label: yLabels.filter(Boolean).join(', ') },
    lines: [...lines.map((line) => readLine(rows, line)), ...earlierLines],
    marks: run && chart.marksBatchNormFreeze ? listFreezeMarks(run.config, metrics, axis) : [],
    references: run && chart.listReferences?.(run.config),
  }
}

/** On other axes than steps, the position of the freeze is known only once the run has reached it. */
function listFreezeMarks(config: RunConfig, metrics: MetricsStore, axis: XAxis): ChartMark[] {
  const step = findFreezeStep(config)
  if (step === null || (axis !== 'steps' && metrics.maxStep < step)) return []
  return [createFreezeMark(locateStep(metrics, axis, step))]
}

/**
 * Marks where BatchNorm begins to use fixed statistics, because accuracy can jump there.
 * @param color that of the run's line, in a chart of several runs
 */
export const createFreezeMark = (x: number, color?: string): ChartMark => ({
  kind: 'freeze',
  label: chartTexts.freeze.label,
  x,
  color,
})
