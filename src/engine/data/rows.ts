/*
 * Rows of numbers go the way of images: a row is an image of one line, with a byte for each number.
 * A table gives such rows, and so does a trained network that looks at photos. Numbers should be
 * about as large as 1.
 */

import type { ImageFormat } from './dataset.ts'

export const rowFormat = (width: number): ImageFormat => ({
  kind: 'rows',
  imageShape: [1, width, 1],
  mean: [0],
  std: [1],
  canFlip: false,
})

/** The byte that stands for 0. */
const ZERO = 128
const MAX_MAGNITUDE = 127

/** Steps are 0.02 near 0, where most numbers are, and grow so that the last ones reach 12. */
export function rowValue(byte: number): number {
  const t = Math.max(-1, (byte - ZERO) / MAX_MAGNITUDE)
  return 2.5 * t + 9.5 * t * t * t * t * t
}

/** Halfway between the values of each two bytes from ZERO on. */
const edges = Float64Array.from(
  { length: MAX_MAGNITUDE },
  (_, i) => (rowValue(ZERO + i) + rowValue(ZERO + i + 1)) / 2,
)

/** Returns the byte whose value is nearest. NaN becomes 0. */
export function rowByte(value: number): number {
  const size = Math.abs(value)
  let steps = 0
  for (let jump = 64; jump > 0; jump >>= 1) if (size > edges[steps + jump - 1]) steps += jump
  return value < 0 ? ZERO - steps : ZERO + steps
}
