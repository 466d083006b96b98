/* The measure of linear speedup: how many steps a run needs to reach a target loss. */

import { sum } from '../../engine/index.ts'

interface LossPoint {
  step: number
  /** The loss of the averaged model. Null stands for infinity. */
  loss: number | null
}

const SMOOTHED_EVALUATIONS = 3

/**
 * Returns a centered moving average. At a constant learning rate the loss jitters, and a single
 * lucky evaluation should not count as reaching the target.
 */
export function smoothLosses(curve: readonly LossPoint[]): { step: number; loss: number }[] {
  return curve.slice(SMOOTHED_EVALUATIONS - 1).map((_, first) => {
    const window = curve.slice(first, first + SMOOTHED_EVALUATIONS)
    const steps = window.map(({ step }) => step)
    const losses = window.map(({ loss }) => loss ?? Number.POSITIVE_INFINITY)
    return { step: sum(steps) / window.length, loss: sum(losses) / window.length }
  })
}

/**
 * Returns the step at which the smoothed loss first falls to the target, interpolated between two
 * evaluations; null if it never does.
 */
export function findStepsToLoss(curve: readonly LossPoint[], targetLoss: number): number | null {
  const smoothed = smoothLosses(curve)
  const arrival = smoothed.findIndex(({ loss }) => loss <= targetLoss)
  if (arrival < 0) return null
  const after = smoothed[arrival]
  const before = smoothed[arrival - 1]
  if (!before || !Number.isFinite(before.loss)) return after.step
  const share = (before.loss - targetLoss) / (before.loss - after.loss)
  return before.step + share * (after.step - before.step)
}

/**
 * Ranks trials of equal length; higher is better. Those that reach the target rank by their steps,
 * and all others come after them, by their lowest loss.
 */
export function scoreStepsToLoss(curve: readonly LossPoint[], targetLoss: number): number {
  const steps = findStepsToLoss(curve, targetLoss)
  if (steps !== null) return -steps
  const lowestLoss = Math.min(...smoothLosses(curve).map(({ loss }) => loss))
  const lastStep = curve.at(-1)?.step ?? Number.POSITIVE_INFINITY
  return (-lastStep * lowestLoss) / targetLoss
}
