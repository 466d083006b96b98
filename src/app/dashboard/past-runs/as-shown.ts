import { taskOf } from '../../../engine/index.ts'
import type { Exportable } from '../../lab/extras.ts'
import { useKeptRuns } from '../../lab/past-runs/kept-runs.ts'
import { useLab } from '../../lab/store.ts'
import { chartPicturesOf } from '../../record/past-runs/chart-images.ts'
import { nameComparedRuns } from '../../record/past-runs/earlier-runs.ts'

/**
 * Scripts find the CSV with settings and the report of a run by this name, so it must stay as it
 * is.
 */
export const lastingNameOf = (run: Exportable['run']) =>
  `tabswarm-${run.id.replace(/[^A-Za-z0-9_-]/g, '-')}`

/**
 * The charts with the axis and the smoothing of the screen. Lines of other runs are included only
 * if the run itself is on screen.
 */
export function picturesAsShown({ run, metrics }: Exportable) {
  const { xAxis: axis, smoothing, earlier, run: onScreen } = useLab.getState()
  return chartPicturesOf(run, metrics, {
    axis,
    smoothing,
    earlier:
      onScreen?.id === run.id
        ? nameComparedRuns(earlier, run, taskOf(run.config), useKeptRuns.getState().runs).earlier
        : [],
  })
}
