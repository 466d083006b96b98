import { getTask } from '../../../engine/index.ts'
import type { ChartLine, LineChart } from '../../../library/index.ts'
import type { Exportable } from '../../lab/extras.ts'
import { useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { useLab } from '../../lab/store.ts'
import { isAggregate } from '../../record/charts/drawing/line-style.tsx'
import { nameComparedRuns } from '../../record/past-runs/earlier-runs.ts'
import { buildExportedCharts } from '../../record/past-runs/exported-charts.ts'
import { toReplayedRun } from '../../record/past-runs/stored-run.ts'

/**
 * Returns a file name that depends only on the run's id. Users' scripts find the CSV with settings
 * and the report by this name, so it must not change.
 */
export const toStableFileName = (run: Exportable['run']) =>
  `tabswarm-${run.id.replace(/[^A-Za-z0-9_-]/g, '-')}`

/**
 * Builds a run's charts for export, with the x axis and smoothing that the screen has now. If the
 * run is on screen beside others, they are included, and its own lines carry its name.
 */
export function buildChartsAsShown({ run, metrics }: Exportable): LineChart[] {
  const { xAxis: axis, smoothing, earlierRuns, run: shownRun, lesson } = useLab.getState()
  if (shownRun?.id !== run.id)
    return buildExportedCharts({ ...toReplayedRun(run), phase: run.end }, metrics, {
      axis,
      smoothing,
      earlier: [],
    })
  const storedRuns = useStoredRuns.getState().runs
  const { earlier, currentName } = nameComparedRuns(
    earlierRuns,
    run,
    getTask(run.config),
    storedRuns,
  )
  const view = { axis, smoothing, earlier, keepsWorkerLines: lesson !== null }
  const nameLine = (line: ChartLine) =>
    earlier.length > 0 && isAggregate(line) && !line.isLayer
      ? { ...line, name: `${currentName}: ${line.name}` }
      : line
  return buildExportedCharts(shownRun, metrics, view).map((chart) => ({
    ...chart,
    lines: chart.lines.map(nameLine),
  }))
}
