/*
 * The privacy accountant: computes the epsilon of a run with Gaussian noise, by Gaussian
 * differential privacy. Its parameter mu is sqrt(number of releases) / noise multiplier.
 *
 * Neighboring data sets differ by one added or removed example (unbounded DP, as in Opacus). Every
 * release must be a sum to which that example adds at most 1, in units of the clipping norm, while
 * the terms of all others stay the same.
 */

import erfc from '@stdlib/math-base-special-erfc'
import exp from '@stdlib/math-base-special-exp'

/**
 * Delta of (epsilon, delta) differential privacy: the probability that the promise of epsilon
 * fails. It should be below one divided by the number of images.
 */
export const DELTA = 1e-5

/**
 * Returns the smallest noise multiplier, rounded up to tenths, with which this many passes over the
 * data stay within an epsilon. It is infinite if `spentRho` has used that epsilon up.
 */
export function findNoiseMultiplier(epsilon: number, passes: number, spentRho = 0): number {
  const rho = Math.max(0, convertEpsilonToRho(epsilon) - spentRho)
  return Math.ceil(10 * Math.sqrt(passes / (2 * rho))) / 10
}

/** Returns the standard deviation of the noise that costs rho, if one example adds at most 1. */
export const computeNoiseDeviation = (rho: number): number => 1 / Math.sqrt(2 * rho)

/**
 * Up to release 0.6.0, batches had a fixed size, so one example took the place of another. That
 * moves a sum twice as far as was counted, and rho grows with the square.
 */
export const FIXED_BATCH_RHO_FACTOR = 4

/** The share of the rho of a thresholding that pays for its delta, and buys no noise. */
const RHO_SHARE_FOR_DELTA = 0.05
/**
 * Each unit of rho that is counted but not spent lowers the true delta by more than this, for any
 * epsilon up to 100. The derivative of `computeDelta` by rho is phi(epsilon / mu - mu / 2) / mu,
 * which is 2.5e-4 at an epsilon of 4, and 6e-6 at 100.
 */
const DELTA_PER_RHO = 1e-6

/**
 * Plans Gaussian thresholding (partition selection; Korolova et al. 2009, Wilkins et al. 2024),
 * which releases the keys whose noisy count is above a threshold. Each example has one key. A key
 * of a single example passes with the probability `delta`. A part of rho pays for that, so that
 * costs still add up in rho alone, however many thresholdings there are.
 */
export function planThresholding(rho: number) {
  const deviation = computeNoiseDeviation((1 - RHO_SHARE_FOR_DELTA) * rho)
  const delta = DELTA_PER_RHO * RHO_SHARE_FOR_DELTA * rho
  let hundredths = 0
  while (normalCdf(-hundredths / 100) > delta) hundredths++
  return { deviation, delta, threshold: 1 + (hundredths / 100) * deviation }
}

/**
 * Returns the epsilon of a value that was released several times with Gaussian noise. This is
 * exact: the releases reveal as much as a single one with noiseMultiplier / sqrt(releases) (Dong, Roth and Su
 * 2022, corollary 3.3).
 */
export function computeEpsilon(releases: number, noiseMultiplier: number, delta = DELTA): number {
  if (releases === 0) return 0
  const mu = Math.sqrt(releases) / noiseMultiplier
  let low = 0
  let high = 1
  while (computeDelta(high, mu) > delta) {
    if (high > MAX_EPSILON) return Number.POSITIVE_INFINITY
    high *= 2
  }
  // Bisection: 50 halvings reach the precision of a float64.
  for (let i = 0; i < 50; i++) {
    const middle = (low + high) / 2
    if (computeDelta(middle, mu) > delta) low = middle
    else high = middle
  }
  return high
}

/**
 * Returns the epsilon of a cost in zero-concentrated DP. That cost, rho, adds up over Gaussian
 * releases: each has 1 / (2 noiseMultiplier²).
 */
export const convertRhoToEpsilon = (rho: number): number => computeEpsilon(2 * rho, 1)

/** Returns the largest rho that stays within an epsilon. */
export function convertEpsilonToRho(epsilon: number): number {
  // Bisection over mu. Its upper bound has more than the largest epsilon that is computed.
  let [low, high] = [0, 32]
  for (let i = 0; i < 50; i++) {
    const middle = (low + high) / 2
    if (computeDelta(epsilon, middle) > DELTA) high = middle
    else low = middle
  }
  return (low * low) / 2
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
export const computeDelta = (epsilon: number, mu: number): number =>
  normalCdf(mu / 2 - epsilon / mu) - exp(epsilon) * normalCdf(-mu / 2 - epsilon / mu)

/** Phi, the distribution function of the normal distribution */
const normalCdf = (x: number) => erfc(-x / Math.SQRT2) / 2
