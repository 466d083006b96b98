/* What recorded runs show at a moment. Their steps differ in size, so moments are counted in epochs. */

import type { ChartRow } from '../../record/charts/rows.ts'
import type { RecordedRun } from './recorded-runs.ts'

export const RECORDED_EPOCHS = 7

const countSteps = ({ evaluations }: RecordedRun) => evaluations[evaluations.length - 1].step

/** The latest sketch, and all evaluations so far. */
export function cutRunAt(run: RecordedRun, epoch: number) {
  const totalSteps = countSteps(run)
  const step = (totalSteps * epoch) / RECORDED_EPOCHS
  return {
    frame: run.frames.findLast((frame) => frame.step <= step) ?? run.frames[0],
    evaluations: run.evaluations
      .filter((evaluation) => evaluation.step <= step)
      .map((evaluation) => ({
        ...evaluation,
        epochs: (RECORDED_EPOCHS * evaluation.step) / totalSteps,
      })),
  }
}

/** Where BatchNorm freezes on each axis. Every step sends the same bytes. */
export function locateFreeze(run: RecordedRun): { epochs: number; megabytes: number } | null {
  if (run.freezeStep === null) return null
  const share = run.freezeStep / countSteps(run)
  const { megabytes } = run.evaluations[run.evaluations.length - 1]
  return { epochs: share * RECORDED_EPOCHS, megabytes: share * megabytes }
}

export type PlayedRun = ReturnType<typeof cutRunAt>

/** The accuracies of several runs in percent, each under its key, in the order of the axis. */
export function listAccuracyRows(
  runs: readonly (Pick<PlayedRun, 'evaluations'> & { key: string })[],
  axis: 'epochs' | 'megabytes',
): ChartRow[] {
  const rows = runs.flatMap(({ key, evaluations }) =>
    evaluations.map((evaluation) => ({
      x: evaluation[axis],
      step: evaluation.step,
      [key]: 100 * evaluation.accuracy,
    })),
  )
  return rows.sort((a, b) => a.x - b.x)
}
