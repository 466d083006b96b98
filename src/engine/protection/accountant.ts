/*
 * The privacy accountant: computes the epsilon of a run with Gaussian noise, by Gaussian
 * differential privacy. Its parameter mu is sqrt(number of releases) / noise multiplier.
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
 * data stay within an epsilon.
 */
export function findNoiseMultiplier(epsilon: number, passes: number): number {
  let tenths = 1
  // The second argument is mu for a noise multiplier of tenths / 10.
  while (computeDelta(epsilon, (10 * Math.sqrt(passes)) / tenths) > DELTA) tenths++
  return tenths / 10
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
