/** Adds in the order of the values, so that the last bits are the same everywhere. */
export function sum(values: Iterable<number>): number {
  let total = 0
  for (const value of values) total += value
  return total
}

export const meanOf = (values: readonly number[]): number => sum(values) / values.length

/** The middle value. If their number is even, the larger of the two in the middle. */
export const medianOf = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1]

export const productOf = (values: readonly number[]): number =>
  values.reduce((all, value) => all * value, 1)

/** Euclidean length. */
export const lengthOf = (values: Float32Array): number => Math.sqrt(squaredNorm(values))

/** |values - expected| / |expected|, and 0 if they are equal. */
export function relativeError(values: Float32Array, expected: Float32Array): number {
  const squares = squaredDistance(values, expected)
  return squares === 0 ? 0 : Math.sqrt(squares) / lengthOf(expected)
}

/** A share, and 0 of nothing. */
export const relativeTo = (value: number, whole: number) => (whole === 0 ? 0 : value / whole)

/** A loop, because `reduce` would take several times as long. */
export function squaredNorm(a: Float32Array): number {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += a[i] * a[i]
  return sum
}

export function squaredDistance(a: Float32Array, b: Float32Array): number {
  let sum = 0
  for (let i = 0; i < a.length; i++) sum += (a[i] - b[i]) * (a[i] - b[i])
  return sum
}
