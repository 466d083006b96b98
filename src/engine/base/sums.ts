/** Adds in the order of the values, so that the last bits are the same everywhere. */
export function sum(values: Iterable<number>): number {
  let total = 0
  for (const value of values) total += value
  return total
}

export const meanOf = (values: readonly number[]): number => sum(values) / values.length

/** The middle value. If their number is even, the larger of the two in the middle. */
export const medianOf = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]

export const productOf = (values: readonly number[]): number => values.reduce((all, value) => all * value, 1)

/** Euclidean length. A loop, because `reduce` would take several times as long. */
export function lengthOf(values: Float32Array): number {
  let squares = 0
  for (let k = 0; k < values.length; k++) squares += values[k] * values[k]
  return Math.sqrt(squares)
}

/** |values - expected| / |expected|, and 0 if they are equal. */
export function relativeError(values: Float32Array, expected: Float32Array): number {
  let squares = 0
  for (let k = 0; k < values.length; k++) squares += (values[k] - expected[k]) * (values[k] - expected[k])
  return squares === 0 ? 0 : Math.sqrt(squares) / lengthOf(expected)
}
