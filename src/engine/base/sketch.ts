/*
 * A count sketch (Charikar et al. 2002): each value of a long vector is added, with a random sign,
 * to one of a few buckets. It is linear, and keeps inner products in expectation. The kernels of
 * all backends compute this function.
 */

import { mixBits } from './random.ts'

export const SKETCH_SIZE = 128

/**
 * The vector is read in rows of SKETCH_SIZE values. Each row is rotated, so that a strong channel
 * does not fill a single bucket.
 */
export function computeSketch(values: Float32Array, seed: number): Float32Array {
  const sketch = new Float32Array(SKETCH_SIZE)
  for (const [i, value] of values.entries()) {
    const rowHash = mixBits(seed + Math.floor(i / SKETCH_SIZE))
    // Four neighboring values share one hash, of which each takes one bit as its sign. The rotation
    // is a multiple of four, so that they stay neighbors.
    const isNegative = mixBits(rowHash + (i >> 2)) & (1 << (i & 3))
    sketch[(i + 4 * rowHash) & (SKETCH_SIZE - 1)] += isNegative ? -value : value
  }
  return sketch
}
