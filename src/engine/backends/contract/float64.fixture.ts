import { expect } from 'vitest'
import type { Target } from './target.fixture.ts'

/** relative error allowed in float32 results */
const TOLERANCE = 1e-5
/**
 * The same for results that are stored as float16. These have 11 binary digits, and WGSL lets a
 * device round up or down, which changes a value by less than 2^-10 of it. Some results are
 * computed from others that are rounded too, so a few such errors add up.
 */
const HALF_TOLERANCE = 4 * 2 ** -10
/** step for finite differences of a float64 function */
const STEP = 1e-6

type Values = ArrayLike<number>

/**
 * Expects every error to be at most `tolerance` times the largest expected value. If the values are
 * sums whose terms can cancel, `terms` gives the size of these terms, and counts if it is larger.
 */
export function expectClose(
  actual: Float32Array,
  expected: Values,
  what: string,
  { tolerance = TOLERANCE, terms = 0 }: { tolerance?: number; terms?: number } = {},
): void {
  expect(actual.length, `${what}: length`).toBe(expected.length)
  let [largest, error] = [terms, 0]
  for (let i = 0; i < expected.length; i++) {
    largest = Math.max(largest, Math.abs(expected[i]))
    error = Math.max(error, Math.abs(actual[i] - expected[i]))
  }
  expect(error, `${what}: largest error`).toBeLessThanOrEqual(tolerance * largest)
}

/**
 * Returns `expectClose` for the results of a device, whose memory can allow less than a test does.
 */
export const expectCloseOn =
  ({ name }: Pick<Target, 'name'>): typeof expectClose =>
  (actual, expected, what, { tolerance = TOLERANCE, terms } = {}) =>
    expectClose(actual, expected, what, {
      tolerance: name === 'wgsl-f16' ? Math.max(tolerance, HALF_TOLERANCE) : tolerance,
      terms,
    })

/**
 * Returns the gradient of weights . f(at) by central differences in float64. Backpropagating the
 * weights through f must give the same.
 */
export function computeNumericalGradient(
  f: (at: Float64Array) => Values,
  at: Values,
  weights: Values,
): Float64Array {
  const moved = Float64Array.from(at)
  const sum = () => {
    const values = f(moved)
    let total = 0
    for (let i = 0; i < values.length; i++) total += weights[i] * values[i]
    return total
  }
  return moved.map((value, i) => {
    moved[i] = value + STEP
    const above = sum()
    moved[i] = value - STEP
    const below = sum()
    moved[i] = value
    return (above - below) / (2 * STEP)
  })
}
