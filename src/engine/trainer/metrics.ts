/* The metrics of classification and regression, from sums that workers can add up. */

import { computeMean, sum } from '../base/sums.ts'

/** The mean recall of the classes that have test examples. */
export const computeBalancedAccuracy = (
  recalls: readonly number[],
  support: readonly number[],
): number => computeMean(recalls.filter((_, label) => support[label] > 0))

/**
 * The accuracy if classes were as frequent as in a shard. Null if none of its classes has test
 * examples.
 */
export function reweightAccuracy(
  recalls: readonly number[],
  support: readonly number[],
  counts: readonly number[],
): number | null {
  const weights = recalls.map((_, label) => (support[label] > 0 ? counts[label] : 0))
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

/** Sums travel as float32, so a smaller share of the squares is rounding and no variance. */
const MIN_SPREAD = 1e-6

/**
 * R², RMSE and MAE from `sumErrors`. If all targets are equal, R² is 0, as in scikit-learn.
 * @param deviation by which the targets were divided
 */
export function computeRegressionMetrics(
  [total, squares, squaredErrors, absoluteErrors]: readonly number[],
  count: number,
  deviation = 1,
) {
  const totalSquares = squares - (total * total) / count
  return {
    r2: totalSquares > MIN_SPREAD * squares ? 1 - squaredErrors / totalSquares : 0,
    rmse: deviation * Math.sqrt(squaredErrors / count),
    mae: (deviation * absoluteErrors) / count,
  }
}

/**
 * For a target in a layout of version 1, whose classes are evenly spaced steps: the share of its
 * variance that the predictions explain (R squared), or 0 if the mean would be better. It takes the
 * place of the accuracy.
 */
export function computeExplainedVariance(confusion: readonly Uint32Array[]): number {
  const counts = confusion.map((row) => sum(row))
  const mean = sum(counts.map((count, step) => count * step)) / sum(counts)
  const squares = (weights: ArrayLike<number>, center: number) =>
    sum(Array.from(weights, (count, step) => count * (step - center) * (step - center)))
  const totalSquares = squares(counts, mean)
  return totalSquares === 0 ? 0 : Math.max(0, 1 - sum(confusion.map(squares)) / totalSquares)
}
