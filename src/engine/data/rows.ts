/*
 * Stores feature vectors (rows of a table, or embeddings) in the same form as images: as an image
 * of height 1, with each feature quantized to a byte. Features should have about unit scale.
 */

import type { ImageFormat } from './dataset.ts'

export const createRowFormat = (width: number): ImageFormat => ({
  kind: 'rows',
  imageShape: [1, width, 1],
  mean: [0],
  std: [1],
  canFlip: false,
})

/** The byte that stands for 0. */
const ZERO_BYTE = 128
const MAX_MAGNITUDE = 127

/**
 * Returns the value of a byte. The scale is nonlinear: steps are 0.02 near 0, where most features
 * are, and grow so that the largest magnitude is 12.
 */
export function dequantizeFeature(byte: number): number {
  const t = Math.max(-1, (byte - ZERO_BYTE) / MAX_MAGNITUDE)
  return 2.5 * t + 9.5 * t * t * t * t * t
}

/** The midpoints between the values of consecutive bytes, from `ZERO_BYTE` on. */
const thresholds = Float64Array.from(
  { length: MAX_MAGNITUDE },
  (_, i) => (dequantizeFeature(ZERO_BYTE + i) + dequantizeFeature(ZERO_BYTE + i + 1)) / 2,
)

/** Returns the byte whose value is nearest. NaN becomes 0. */
export function quantizeFeature(value: number): number {
  const magnitude = Math.abs(value)
  // This binary search uses comparisons as numbers, because no processor could predict its branches.
  let steps = 0
  for (let jump = 64; jump > 0; jump >>= 1)
    steps += jump * Number(magnitude > thresholds[steps + jump - 1])
  return ZERO_BYTE + steps * (1 - 2 * Number(value < 0))
}
