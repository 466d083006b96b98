// Updates of whole parameter vectors, in place, as optimizers and compressors need them.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. A loop
// marked `@widen` is unrolled for 256-bit SIMD by setup/widen-kernels.mjs.

import { keepFirstLanes, storeLanes } from './lanes'

/** Computes v = a v. */
export function scale(v: usize, a: f32, count: i32): void {
  const factor = f32x4.splat(a)
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = v + ((<usize>i) << 2)
    const result = f32x4.mul(v128.load(at), factor)
    storeLanes(at, result, count - i)
  }
}

/** Computes v = v + a w. */
export function addScaled(v: usize, a: f32, w: usize, count: i32): void {
  const factor = f32x4.splat(a)
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.add(v128.load(v + at), f32x4.mul(factor, v128.load(w + at)))
    storeLanes(v + at, result, count - i)
  }
}

/** Adds the squares in float64. */
export function euclideanNorm(v: usize, count: i32): f64 {
  let sums = f64x2.splat(0)
  for (let i = 0; i < count; i += 4) {
    const lanes = keepFirstLanes(v128.load(v + ((<usize>i) << 2)), count - i)
    const lower = f64x2.promote_low_f32x4(lanes)
    const upper = f64x2.promote_low_f32x4(v128.shuffle<f64>(lanes, lanes, 1, 1))
    sums = f64x2.add(sums, f64x2.add(f64x2.mul(lower, lower), f64x2.mul(upper, upper)))
  }
  return sqrt(f64x2.extract_lane(sums, 0) + f64x2.extract_lane(sums, 1))
}

/**
 * Writes positions and values of the nonzero entries whose magnitude reaches the threshold. Returns their number, or `maxCount` + 1 if there are
 * more than `maxCount`.
 */
export function findLargeEntries(v: usize, count: i32, threshold: f32, maxCount: i32, indices: usize, values: usize): i32 {
  const bound = f32x4.splat(threshold)
  const zero = f32x4.splat(0)
  let foundCount = 0
  for (let i = 0; i < count; i += 4) {
    const lanes = v128.load(v + ((<usize>i) << 2))
    // The mask has a bit for each of the four entries that qualifies. The loop below takes its bits
    // from the lowest on.
    let mask = i32x4.bitmask(v128.and(f32x4.ge(f32x4.abs(lanes), bound), f32x4.ne(lanes, zero)))
    if (count - i < 4) mask &= (1 << (count - i)) - 1
    while (mask) {
      if (foundCount === maxCount) return maxCount + 1
      const index = i + ctz(mask)
      store<i32>(indices + ((<usize>foundCount) << 2), index)
      store<f32>(values + ((<usize>foundCount) << 2), load<f32>(v + ((<usize>index) << 2)))
      foundCount++
      mask &= mask - 1
    }
  }
  return foundCount
}
