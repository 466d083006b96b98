import { getProgressUnit, hasClients, isPersonalized, taskOf } from '../../../engine/index.ts'
import { createWorkerLines, listFreezeMarks, resolveChartOptions } from '../charts/chart.ts'
import type { ExportedChart } from '../charts/drawing/chart-file.tsx'
import { listCharts } from '../charts/index.ts'
import type { XAxis } from '../charts/rows.ts'
import type { MetricsStore } from '../metrics/metrics-store.ts'
import type { Smoothing } from '../metrics/smoothing.ts'
import { curveOf, type NamedRun } from './earlier-runs.ts'
import type { KeptRun } from './kept-run.ts'

interface Shown {
  axis: XAxis
  smoothing: Smoothing
  /** runs whose lines are drawn for comparison */
  earlier: readonly NamedRun[]
}

/** The charts of a run, drawn as on the screen. Empty charts are left out. */
export function chartPicturesOf(
  { seats, config, parameters }: KeptRun,
  metrics: MetricsStore,
  { earlier, ...chosen }: Shown,
): ExportedChart[] {
  const workers = createWorkerLines(seats.map(({ name }) => name))
  const pictures = listCharts(taskOf(config), hasClients(config), isPersonalized(config)).map(
    (chart): ExportedChart => {
      const { axis, smoothing, unit, xUnit } = resolveChartOptions(
        chart,
        chosen,
        getProgressUnit(config),
      )
      return {
        ...chart,
        unit,
        xUnit,
        references: chart.listReferences?.(config),
        freezes: listFreezeMarks(chart, config, metrics, axis),
        rows: chart.buildRows(metrics, axis, smoothing, {
          config,
          parameters,
          workerCount: seats.length,
        }),
        lines: chart.listLines(workers),
        earlierLines: earlier.map((run) => ({
          ...run,
          points: curveOf(run, chart, axis, smoothing),
        })),
      }
    },
  )
  return pictures.filter(({ rows, lines }) =>
    rows.some((row) => lines.some(({ key }) => row[key] !== undefined)),
  )
}
