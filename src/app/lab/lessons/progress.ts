/* Says how far somebody has got through the runs of a lesson (runs.ts). */

import { type LessonRun, type LessonTrial, listLessonTrials } from './runs.ts'
import type { LessonPosition } from './schema.ts'

export interface LessonProgress {
  /** for each trial of the current step, whether its run is complete */
  isTriedByTrial: boolean[]
  /** the first trial of the current step that has no run */
  nextTrial: LessonTrial | undefined
  /** the first trial of an earlier step that has no run */
  skippedTrial: LessonTrial | undefined
  /** the first trial of the lesson without a complete run, for which the conclusion waits */
  incompleteTrial: LessonTrial | undefined
}

export function computeLessonProgress(
  { lesson, step }: Pick<LessonPosition, 'lesson' | 'step'>,
  runs: readonly LessonRun[],
): LessonProgress {
  const trials = listLessonTrials(lesson)
  const findRun = ({ letterIndex }: LessonTrial) =>
    runs.find((run) => run.letterIndex === letterIndex)
  const isComplete = (trial: LessonTrial) => findRun(trial)?.state === 'complete'
  const requiredTrials = trials.filter(({ isDraft }) => !isDraft)
  // A run that was stopped has a curve, so the user is not sent back to it.
  const missingTrials = requiredTrials.filter((trial) => !findRun(trial))
  return {
    isTriedByTrial: trials.filter((trial) => trial.step === step).map(isComplete),
    nextTrial: missingTrials.find((trial) => trial.step === step),
    skippedTrial: missingTrials.find((trial) => trial.step < step),
    incompleteTrial: requiredTrials.find((trial) => !isComplete(trial)),
  }
}
