import { getTask } from '../../../engine/index.ts'
import type { Exportable } from '../../lab/extras.ts'
import { useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { useLab } from '../../lab/store.ts'
import { nameComparedRuns } from '../../record/past-runs/earlier-runs.ts'
import { buildExportedCharts } from '../../record/past-runs/exported-charts.ts'

/**
 * Returns a file name that depends only on the run's id. Users' scripts find the CSV with settings
 * and the report by this name, so it must not change.
 */
export const toStableFileName = (run: Exportable['run']) =>
  `tabswarm-${run.id.replace(/[^A-Za-z0-9_-]/g, '-')}`

/**
 * Builds a run's charts for export, with the x axis and smoothing that the screen has now. Lines of
 * other runs are included only if the run itself is on screen.
 */
export function buildChartsAsShown({ run, metrics }: Exportable) {
  const { xAxis: axis, smoothing, earlierRuns, run: shownRun } = useLab.getState()
  const storedRuns = useStoredRuns.getState().runs
  const isOnScreen = shownRun?.id === run.id
  const comparedRuns = isOnScreen
    ? nameComparedRuns(earlierRuns, run, getTask(run.config), storedRuns).earlier
    : []
  return buildExportedCharts(run, metrics, { axis, smoothing, earlier: comparedRuns })
}
