/*
 * Describes a chart of a run, with the user's choice of axis and smoothing, and with the earlier
 * runs that it is compared with. The dashboard and exported files both use it.
 */

import { findFreezeStep, type RunConfig, type StepOrRound } from '../../../engine/index.ts'
import type { ChartLine, ChartMark, LineChart } from '../../../library/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { type Chart, resolveXAxis } from '../charts/chart.ts'
import { locateStep, type RowLine, readLine, type XAxis } from '../charts/rows.ts'
import { chartTexts } from '../charts/texts.ts'
import { listDepartures } from '../departures.ts'
import { lacksAveragedCurve } from '../metrics/latest.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { Smoothing } from '../metrics/smoothing.ts'
import { getSummaryCurve, type NamedRun } from './earlier-runs.ts'
import { RUN_LINE_WIDTH } from './line-styles.ts'

export interface ChartView {
  axis: XAxis
  smoothing: Smoothing
  /** runs whose lines are drawn for comparison */
  earlier: readonly NamedRun[]
  /** A lesson's text may refer to the workers' lines, so they stay even beside earlier runs. */
  keepsWorkerLines?: boolean
}

interface ChartedRun {
  metrics: MetricsStore
  /** null before the first run */
  run: ShownRun | null
  workerLines: RowLine[]
  stepOrRound: StepOrRound
}

export function describeRunChart(
  chart: Chart,
  { metrics, run, workerLines, stepOrRound }: ChartedRun,
  view: ChartView,
): LineChart {
  const axis = chart.fixedAxis ?? resolveXAxis(view.axis, stepOrRound)
  const smoothing = chart.canSmooth ? view.smoothing : 'off'
  const traffic = run ? { ...run, workerCount: run.workers.length } : undefined
  const rows = chart.buildRows(metrics, axis, smoothing, traffic)
  const earlierLines = view.earlier.flatMap((earlierRun): ChartLine[] => {
    const { lineStyle, name, averagedDots } = earlierRun
    const points = getSummaryCurve(earlierRun, chart, axis, smoothing)
    const line = { ...lineStyle, name, width: RUN_LINE_WIDTH, points }
    const dots = getSummaryCurve({ curves: averagedDots }, chart, axis, 'off')
    if (dots.length === 0) return [line]
    return [line, { ...line, name: chartTexts.lines.averaged, points: dots, isDots: true }]
  })
  const isCompared = !view.keepsWorkerLines && earlierLines.some(({ points }) => points.length > 1)
  const allLines = chart.listLines(workerLines, metrics)
  const lines = isCompared ? reduceToSummary(allLines, metrics) : allLines
  const yLabels = [chart.y.label, smoothing !== 'off' && chartTexts.smoothing[smoothing]]
  return {
    title: chart.title,
    x: {
      label: axis === 'steps' ? `${stepOrRound}s` : chartTexts.xAxisUnits[axis],
      log: chart.logX,
      end: run ? findPlannedEnd(run, axis) : undefined,
    },
    y: { ...chart.y, label: yLabels.filter(Boolean).join(', ') },
    lines: [...lines.map((line) => readLine(rows, line)), ...earlierLines],
    marks: run
      ? [
          ...(chart.marksBatchNormFreeze ? listFreezeMarks(run.config, metrics, axis) : []),
          ...listDepartureMarks(run, metrics, axis),
        ]
      : [],
    references: run ? chart.listReferences?.(run.config) : undefined,
  }
}

/**
 * Draws the run on screen like the earlier runs: as the line of its averaged model. If that was
 * seldom tested, it gets dots, and the line is the mean of the local models.
 */
function reduceToSummary(lines: RowLine[], metrics: MetricsStore): RowLine[] {
  const averagedLine = lines.find(({ key }) => key === 'averaged')
  if (!averagedLine) return lines
  if (!lacksAveragedCurve(metrics)) return [averagedLine]
  const { color, width } = averagedLine
  return [
    ...lines.filter(({ key }) => key === 'mean').map((line) => ({ ...line, color, width })),
    { ...averagedLine, isDots: true },
  ]
}

/** The x axis reaches to the planned end of the run, if that is known in its unit. */
function findPlannedEnd({ phase, config }: ShownRun, axis: XAxis): number | undefined {
  const hasEndedEarly = phase === 'stopped' || phase === 'failed'
  return !hasEndedEarly && (axis === 'steps' || axis === 'epochs') ? config[axis] : undefined
}

const listDepartureMarks = (run: ShownRun, metrics: MetricsStore, axis: XAxis): ChartMark[] =>
  listDepartures(run, metrics).map(({ step, text }) => ({
    kind: 'incident',
    x: locateStep(metrics, axis, step),
    label: text,
    color: 'var(--bad)',
  }))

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
