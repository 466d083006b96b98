import {
  getProgressUnit,
  getTask,
  isPersonalized,
  usesClientSampling,
} from '../../../engine/index.ts'
import { createWorkerLines, listFreezeMarks, resolveChartOptions } from '../charts/chart.ts'
import type { ExportedChart } from '../charts/drawing/chart-file.tsx'
import { listCharts } from '../charts/index.ts'
import type { XAxis } from '../charts/rows.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { Smoothing } from '../metrics/smoothing.ts'
import { getSummaryCurve, type NamedRun } from './earlier-runs.ts'
import type { StoredRun } from './stored-run.ts'

interface ChartViewOptions {
  axis: XAxis
  smoothing: Smoothing
  /** runs whose lines are drawn for comparison */
  earlier: readonly NamedRun[]
}

/**
 * Builds the charts of a run for export, with the same options as on screen. Empty charts are left
 * out.
 */
export function buildExportedCharts(
  { seats: workers, config, parameters }: StoredRun,
  metrics: MetricsStore,
  { earlier: earlierRuns, ...userChoice }: ChartViewOptions,
): ExportedChart[] {
  const workerLines = createWorkerLines(workers.map(({ name }) => name))
  const charts = listCharts(
    getTask(config),
    usesClientSampling(config),
    isPersonalized(config),
  ).map((chart): ExportedChart => {
    const { axis, smoothing, unit, xUnit } = resolveChartOptions(
      chart,
      userChoice,
      getProgressUnit(config),
    )
    return {
      ...chart,
      unit,
      xUnit,
      references: chart.listReferences?.(config),
      /** These marks show where BatchNorm's statistics were frozen. */
      freezes: listFreezeMarks(chart, config, metrics, axis),
      rows: chart.buildRows(metrics, axis, smoothing, {
        config,
        parameters,
        workerCount: workers.length,
      }),
      lines: chart.listLines(workerLines),
      earlierLines: earlierRuns.map((run) => ({
        ...run,
        points: getSummaryCurve(run, chart, axis, smoothing),
      })),
    }
  })
  return charts.filter(({ rows, lines }) =>
    rows.some((row) => lines.some(({ key }) => row[key] !== undefined)),
  )
}
