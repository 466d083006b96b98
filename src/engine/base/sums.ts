/** Adds in the order of the values, so that the last bits are the same everywhere. */
export function sum(values: Iterable<number>): number {
  let total = 0
  for (const value of values) total += value
  return total
}

export const computeMean = (values: readonly number[]): number => sum(values) / values.length

/** The middle value. If their number is even, the larger of the two in the middle. */
export const computeMedian = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1]

export const computeProduct = (values: readonly number[]): number =>
  values.reduce((product, value) => product * value, 1)

export const euclideanNorm = (values: Float32Array): number => Math.sqrt(squaredNorm(values))

/** |values - expected| / |expected|, and 0 if they are equal. */
export function relativeError(values: Float32Array, expected: Float32Array): number {
  const squares = squaredDistance(values, expected)
  return squares === 0 ? 0 : Math.sqrt(squares) / euclideanNorm(expected)
}

/** Returns value / whole, or 0 if the whole is 0. */
export const divideOrZero = (value: number, whole: number) => (whole === 0 ? 0 : value / whole)

/** This uses a loop, because `reduce` would take several times as long. */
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
