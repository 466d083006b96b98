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
