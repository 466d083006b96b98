// The exponential function on whole arrays.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. A loop
// marked `@widen` is unrolled for 256-bit SIMD by setup/widen-kernels.mjs.

import { keepFirstLanes, multiplyAdd, sumLanes } from './lanes'

/** 1.5 x 2^23. A float of this size has no digits after the point, and its last bits are a whole number. */
const ROUNDING_SHIFT: f32 = 12582912

// Constants are read from memory, because WebAssembly engines create other constants anew at every use, which takes longer than the arithmetic.
// By byte offset: 0 the smallest exponent, 4 log2(e), 8 the rounding shift, 12 and 16 -ln 2, 20 to 40 the coefficients of the polynomial,
// 44 one, and 48 the largest exponent.
const constants: usize = memory.data<f32>([
  -87,
  <f32>Math.LOG2E,
  ROUNDING_SHIFT,
  // -ln 2, in two parts
  -0.693359375,
  2.1219444e-4,
  1.98756915e-4,
  1.3981999507e-3,
  8.3334519073e-3,
  4.1665795894e-2,
  1.6666665459e-1,
  0.5,
  1,
  88,
])

/** Does the same as `exponentiate`, with zeros behind the results up to a whole vector of four, and returns their sum. */
export function exponentiateAndSum(from: usize, to: usize, factor: f32, shift: f32, count: i32): f32 {
  exponentiate(from, to, factor, shift, count)
  const last = to + ((<usize>(count & ~3)) << 2)
  if (count & 3) v128.store(last, keepFirstLanes(v128.load(last), count & 3))
  let sums = f32x4.splat(0)
  for (let i = 0; i < count; i += 4) sums = f32x4.add(sums, v128.load(to + ((<usize>i) << 2)))
  return sumLanes(sums)
}

/**
 * Computes to [count] = e^x for x = factor from + shift, in whole vectors of four. The error is
 * about 1 unit in the last place. The result is 0 for x < -87, and e^88 for x > 88. It uses Cody
 * and Waite's reduction, as in Cephes' expf.
 */
export function exponentiate(from: usize, to: usize, factor: f32, shift: f32, count: i32): void {
  const roundingShift = v128.load32_splat(constants + 8)
  const one = v128.load32_splat(constants + 44)
  const factors = f32x4.splat(factor)
  const shifts = f32x4.splat(shift)
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    // This must round twice, so that e^(x - x) is 1.
    const x = f32x4.add(f32x4.mul(factors, v128.load(from + at)), shifts)
    const bounded = f32x4.pmin(v128.load32_splat(constants + 48), x)
    const shiftedInteger = multiplyAdd(bounded, v128.load32_splat(constants + 4), roundingShift)
    const n = f32x4.sub(shiftedInteger, roundingShift)
    // x = n ln 2 + r
    const r = multiplyAdd(n, v128.load32_splat(constants + 16), multiplyAdd(n, v128.load32_splat(constants + 12), bounded))
    // Neighboring terms of the polynomial are combined first, because they can be computed at the same time.
    const square = f32x4.mul(r, r)
    const high = multiplyAdd(v128.load32_splat(constants + 20), r, v128.load32_splat(constants + 24))
    const middle = multiplyAdd(v128.load32_splat(constants + 28), r, v128.load32_splat(constants + 32))
    const low = multiplyAdd(v128.load32_splat(constants + 36), r, v128.load32_splat(constants + 40))
    const terms = multiplyAdd(multiplyAdd(high, square, middle), square, low)
    const p = f32x4.add(multiplyAdd(terms, square, r), one)
    // This computes 2^n by adding n to the exponent of 1.
    const power = i32x4.add(i32x4.shl(shiftedInteger, 23), one)
    const result = v128.and(f32x4.mul(p, power), f32x4.ge(x, v128.load32_splat(constants)))
    v128.store(to + at, result)
  }
}
