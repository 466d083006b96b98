/*
 * Reads recorded runs up to a point in time. The runs have different batch sizes, so time is
 * counted in epochs and not in steps.
 */

import type { RecordedRun } from './recorded-runs.ts'

export const RECORDED_EPOCHS = 7

const countSteps = ({ evaluations }: RecordedRun) => evaluations[evaluations.length - 1].step

/**
 * Returns a run as it was at an epoch: its latest snapshot of the workers' gradients (`frame`), and
 * its evaluations so far.
 */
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

/** Returns where BatchNorm freezes on each axis, given that every step sends the same bytes. */
export function locateFreeze(run: RecordedRun): { epochs: number; megabytes: number } | null {
  if (run.freezeStep === null) return null
  const fractionBeforeFreeze = run.freezeStep / countSteps(run)
  const { megabytes } = run.evaluations[run.evaluations.length - 1]
  return {
    epochs: fractionBeforeFreeze * RECORDED_EPOCHS,
    megabytes: fractionBeforeFreeze * megabytes,
  }
}
