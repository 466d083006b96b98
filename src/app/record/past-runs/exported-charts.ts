import {
  getProgressUnit,
  getTask,
  isPersonalized,
  usesClientSampling,
} from '../../../engine/index.ts'
import { hasValue, type LineChart } from '../../../library/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { createWorkerLines } from '../charts/chart.ts'
import { listCharts } from '../charts/index.ts'
import { ownMetricsChart } from '../charts/own-metrics.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import { type ChartView, describeRunChart } from './run-chart.ts'

/**
 * Builds the charts of a run for export, with the same options as on screen. Empty charts are left
 * out.
 */
export function buildExportedCharts(
  run: ShownRun,
  metrics: MetricsStore,
  view: ChartView,
): LineChart[] {
  const { workers, config } = run
  const workerLines = createWorkerLines(workers.map(({ name }) => name))
  const stepOrRound = getProgressUnit(config)
  const charts = listCharts(getTask(config), usesClientSampling(config), isPersonalized(config))
  return [...charts, ownMetricsChart]
    .map((chart) => describeRunChart(chart, { metrics, run, workerLines, stepOrRound }, view))
    .filter(({ lines }) => lines.some(({ letter, points }) => !letter && points.some(hasValue)))
}
