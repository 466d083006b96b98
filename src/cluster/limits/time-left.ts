/* Estimates how long a run that is under way will still take, from its pace so far. */

import { countEvaluations, type RunConfig } from '../../engine/index.ts'

import { countEvaluatedExamples, countTrainedExamples, EVALUATION_COST_RATIO } from './run-work.ts'

/** An estimate never shows an unfinished evaluation as complete. */
const MAX_ESTIMATED_FRACTION = 0.99
/** The first steps include compilation, so they do not show the pace. */
const WARM_UP_STEPS = 5
/**
 * A quick evaluation takes about as long as this many steps. They must be counted, because half of
 * a run's quick evaluations come at its very beginning, and would distort the pace.
 */
const STEPS_PER_QUICK_EVALUATION = 3

/**
 * Estimates how long a run will still take at its pace so far, including the last evaluation.
 * Returns null at its very beginning.
 */
export function estimateSecondsLeft(
  config: RunConfig,
  step: number,
  elapsedSeconds: number,
): number | null {
  if (step < WARM_UP_STEPS) return null
  // The time of the last evaluation, in steps. With `evaluateEvery: 0`, it is the only one.
  const lastEvaluationSteps =
    (config.steps *
      EVALUATION_COST_RATIO *
      countEvaluatedExamples({ ...config, evaluateEvery: 0 })) /
    countTrainedExamples(config)
  const countStepsWithEvaluations = (steps: number) =>
    steps +
    (config.quickEvaluations
      ? STEPS_PER_QUICK_EVALUATION * countEvaluations({ ...config, steps })
      : 0)
  const doneSteps = countStepsWithEvaluations(step)
  const remainingSteps = countStepsWithEvaluations(config.steps) - doneSteps + lastEvaluationSteps
  return (elapsedSeconds / doneSteps) * remainingSteps
}

export interface EvaluationProgress {
  fraction: number
  /** Null once the evaluation has taken longer than expected. */
  secondsLeft: number | null
}

/**
 * Estimates the progress of the evaluation after the last step. That evaluation reports nothing
 * until it ends, so the estimate follows from the pace of training.
 */
export function estimateLastEvaluation(
  config: RunConfig,
  trainedSeconds: number,
  waitedSeconds: number,
): EvaluationProgress {
  const expectedSeconds = estimateSecondsLeft(config, config.steps, trainedSeconds) ?? 0
  if (waitedSeconds >= expectedSeconds)
    return { fraction: MAX_ESTIMATED_FRACTION, secondsLeft: null }
  return {
    fraction: Math.min(MAX_ESTIMATED_FRACTION, waitedSeconds / expectedSeconds),
    secondsLeft: expectedSeconds - waitedSeconds,
  }
}
