/* The metrics of classification and regression, from sums that workers can add up. */

import { computeMean, sum } from '../base/sums.ts'

/** The mean recall of the classes that have test examples. */
export const computeBalancedAccuracy = (
  recalls: readonly number[],
  testCountsByClass: readonly number[],
): number => computeMean(recalls.filter((_, label) => testCountsByClass[label] > 0))

/**
 * Returns the accuracy if the classes were as frequent as in a worker's shard of the training data.
 * Returns null if none of the shard's classes has test examples.
 */
export function reweightAccuracy(
  recalls: readonly number[],
  testCountsByClass: readonly number[],
  shardCounts: readonly number[],
): number | null {
  const weights = recalls.map((_, label) => (testCountsByClass[label] > 0 ? shardCounts[label] : 0))
  return sum(weights) > 0
    ? sum(recalls.map((recall, label) => recall * weights[label])) / sum(weights)
    : null
}

/** Returns the sums of the targets, their squares, the squared errors and the absolute errors. */
export function sumErrors(targets: ArrayLike<number>, outputs: ArrayLike<number>): number[] {
  const sums = [0, 0, 0, 0]
  for (let i = 0; i < targets.length; i++) {
    const error = outputs[i] - targets[i]
    sums[0] += targets[i]
    sums[1] += targets[i] * targets[i]
    sums[2] += error * error
    sums[3] += Math.abs(error)
  }
  return sums
}

/**
 * The sums are sent as float32. A variance below this share of the targets' mean square is only
 * rounding error.
 */
const MIN_RELATIVE_VARIANCE = 1e-6

/**
 * Computes R², RMSE and MAE from the result of `sumErrors`. If all targets are equal, R² is 0, as
 * in scikit-learn.
 * @param targetDeviation the standard deviation by which the targets were divided
 */
export function computeRegressionMetrics(
  [targetSum, targetSquareSum, squaredErrors, absoluteErrors]: readonly number[],
  count: number,
  targetDeviation = 1,
) {
  const totalSquares = targetSquareSum - (targetSum * targetSum) / count
  return {
    r2:
      totalSquares > MIN_RELATIVE_VARIANCE * targetSquareSum ? 1 - squaredErrors / totalSquares : 0,
    rmse: targetDeviation * Math.sqrt(squaredErrors / count),
    mae: (targetDeviation * absoluteErrors) / count,
  }
}

/**
 * Returns R² for a numeric target that is predicted as one of several evenly
 * spaced bins. Tables in the layout of version 1 do regression that way. The result takes the place
 * of the accuracy.
 */
export function computeExplainedVariance(confusion: readonly Uint32Array[]): number {
  const counts = confusion.map((row) => sum(row))
  const mean = sum(counts.map((count, bin) => count * bin)) / sum(counts)
  const sumSquaredDistances = (weights: ArrayLike<number>, center: number) =>
    sum(Array.from(weights, (count, bin) => count * (bin - center) * (bin - center)))
  const totalSquares = sumSquaredDistances(counts, mean)
  // A row's index is its true bin, so `map` measures each row's predictions from the truth.
  return totalSquares === 0 ? 0 : 1 - sum(confusion.map(sumSquaredDistances)) / totalSquares
}

/** An accuracy may be rounded to just below a target that it equals. */
export const reachesTarget = (accuracy: number | null, target: number): boolean =>
  accuracy !== null && accuracy >= target - 1e-9

/** Whether a run ends with the evaluation after this step. */
export const isFinalEvaluation = (
  run: { steps: number; stopAtTarget: boolean; targetAccuracy: number },
  step: number,
  averagedAccuracy: number | null,
): boolean =>
  step >= run.steps || (run.stopAtTarget && reachesTarget(averagedAccuracy, run.targetAccuracy))
