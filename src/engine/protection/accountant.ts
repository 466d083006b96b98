/*
 * The privacy accountant: how much a run with Gaussian noise can have revealed, together with the
 * runs from whose model it began.
 */

import erfc from '@stdlib/math-base-special-erfc'
import exp from '@stdlib/math-base-special-exp'

/**
 * Delta of (epsilon, delta) differential privacy: the probability that the promise of epsilon
 * fails. It should be below one divided by the number of images.
 */
export const DELTA = 1e-5

/** The smallest noise multiplier, in tenths, with which so many passes stay within an epsilon. */
export function noiseFor(epsilon: number, passes: number): number {
  let tenths = 1
  while (deltaOf(epsilon, (10 * Math.sqrt(passes)) / tenths) > DELTA) tenths++
  return tenths / 10
}

/**
 * Epsilon of a value that was revealed `times` times with Gaussian noise. This is exact: together
 * it reveals as much as once with noise / sqrt(times) (Dong, Roth and Su 2022, corollary 3.3).
 */
export function epsilonOf(times: number, noise: number, delta = DELTA): number {
  if (times === 0) return 0
  const mu = Math.sqrt(times) / noise
  let [low, high] = [0, 1]
  while (deltaOf(high, mu) > delta) {
    if (high > MAX_EPSILON) return Number.POSITIVE_INFINITY
    high *= 2
  }
  for (let i = 0; i < 50; i++) {
    const middle = (low + high) / 2
    if (deltaOf(middle, mu) > delta) low = middle
    else high = middle
  }
  return high
}

/**
 * The largest epsilon that is computed. Beyond it exp is not finite, and nothing is protected any
 * more.
 */
const MAX_EPSILON = 300

/**
 * The smallest delta for an epsilon: Phi(mu / 2 - epsilon / mu) - e^epsilon Phi(-mu / 2 - epsilon /
 * mu) (Balle and Wang 2018, theorem 8).
 */
export const deltaOf = (epsilon: number, mu: number): number =>
  belowNormal(mu / 2 - epsilon / mu) - exp(epsilon) * belowNormal(-mu / 2 - epsilon / mu)

/** Phi, the distribution function of the normal distribution */
const belowNormal = (x: number) => erfc(-x / Math.SQRT2) / 2
