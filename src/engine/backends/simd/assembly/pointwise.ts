// Element-wise layers: ReLU, dropout and GELU.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0. A loop marked `@widen` is unrolled for 256-bit SIMD by
// setup/widen-kernels.mjs.

import { exponentiate } from './exp'
import { multiplyAdd, storeLanes } from './lanes'

export function relu(x: usize, y: usize, count: i32): void {
  const zero = f32x4.splat(0)
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.pmax(zero, v128.load(x + at))
    storeLanes(y + at, result, count - i)
  }
}

export function reluGradient(y: usize, dy: usize, dx: usize, count: i32): void {
  const zero = f32x4.splat(0)
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = v128.and(v128.load(dy + at), f32x4.gt(v128.load(y + at), zero))
    storeLanes(dx + at, result, count - i)
  }
}

/**
 * Computes y [batch, size] from x: each value times `factor`, or 0 if its random bits are below
 * `threshold`. These bits are a hash of the image's seed, the layer's `index`, and the value's
 * position modulo `period` (models/dropout.ts).
 */
export function dropout(
  x: usize,
  seeds: usize,
  y: usize,
  batch: i32,
  size: i32,
  period: i32,
  index: i32,
  threshold: u32,
  factor: f32,
): void {
  const thresholds = i32x4.splat(threshold)
  const factors = f32x4.splat(factor)
  // With a period of 1, a whole image is one row whose values all have the same place.
  const row = period === 1 ? size : period
  const lanes = period === 1 ? i32x4.splat(0) : i32x4(0, 1, 2, 3)
  const counterStep = i32x4.splat(period === 1 ? 0 : 4)
  for (let n = 0; n < batch; n++) {
    const imageSeed = mixBits(i32x4.splat(load<i32>(seeds + ((<usize>n) << 2)) + index))
    for (let first = 0; first < size; first += row) {
      let counters = i32x4.add(imageSeed, lanes)
      for (let i = 0; i < row; i += 4) {
        const at = (<usize>i) << 2
        storeLanes(y + at, v128.and(f32x4.mul(v128.load(x + at), factors), i32x4.ge_u(mixBits(counters), thresholds)), row - i)
        counters = i32x4.add(counters, counterStep)
      }
      x += (<usize>row) << 2
      y += (<usize>row) << 2
    }
  }
}

/** Does the same as `mixBits` in random.ts, for four numbers. */
function mixBits(h: v128): v128 {
  h = i32x4.mul(v128.xor(h, i32x4.shr_u(h, 16)), i32x4.splat(<i32>0x85ebca6b))
  h = i32x4.mul(v128.xor(h, i32x4.shr_u(h, 13)), i32x4.splat(<i32>0xc2b2ae35))
  return v128.xor(h, i32x4.shr_u(h, 16))
}

/** number of values for which GELU is computed at once */
const BLOCK: i32 = 512
const gaussians: usize = (memory.data(4 * BLOCK + 64) + 63) & ~63
/**
 * Constants are read from memory, since engines would build SIMD literals anew at every use. By
 * byte offset, they are: -0.5 (0), 1 / sqrt(2 pi) (4), p / sqrt(2) (8) and a5 down to a1 (12 to 28)
 * of the erf approximation in `gelu`, 0.5 (32), and 1 (36).
 */
const constants: usize = memory.data<f32>([
  -0.5,
  0.3989422804014327,
  <f32>(0.3275911 / Math.SQRT2),
  1.061405429,
  -1.453152027,
  1.421413741,
  -0.284496736,
  0.254829592,
  0.5,
  1,
])

/**
 * Computes y = x Phi(x), or the gradient dy (Phi(x) + x phi(x)) unless dy is 0. phi is the normal density and Phi the normal distribution
 * function, computed with Abramowitz and Stegun's erf (7.1.26; error at most 1.5e-7).
 */
export function gelu(x: usize, dy: usize, y: usize, count: i32): void {
  for (let first = 0; first < count; first += BLOCK) {
    const at = (<usize>first) << 2
    const blockLength = min(BLOCK, count - first)
    fillGaussians(x + at, blockLength)
    geluFromGaussians(x + at, dy ? dy + at : 0, y + at, blockLength)
  }
}

function geluFromGaussians(x: usize, dy: usize, y: usize, count: i32): void {
  const one = v128.load32_splat(constants + 36)
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const value = v128.load(x + at)
    const gaussian = v128.load(gaussians + at)
    const t = f32x4.div(one, multiplyAdd(v128.load32_splat(constants + 8), f32x4.abs(value), one))
    let tail = multiplyAdd(v128.load32_splat(constants + 12), t, v128.load32_splat(constants + 16))
    tail = multiplyAdd(tail, t, v128.load32_splat(constants + 20))
    tail = multiplyAdd(tail, t, v128.load32_splat(constants + 24))
    tail = multiplyAdd(tail, t, v128.load32_splat(constants + 28))
    // This is the probability beyond x, on the side away from zero.
    const tailProbability = f32x4.mul(f32x4.mul(f32x4.mul(tail, t), gaussian), v128.load32_splat(constants + 32))
    const probability = v128.bitselect(tailProbability, f32x4.sub(one, tailProbability), f32x4.lt(value, f32x4.splat(0)))
    let result = f32x4.mul(value, probability)
    if (dy) {
      const density = f32x4.mul(gaussian, v128.load32_splat(constants + 4))
      result = f32x4.mul(v128.load(dy + at), multiplyAdd(value, density, probability))
    }
    storeLanes(y + at, result, count - i)
  }
}

/** Fills `gaussians` with exp(-x^2 / 2). */
function fillGaussians(x: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const value = v128.load(x + ((<usize>i) << 2))
    v128.store(gaussians + ((<usize>i) << 2), f32x4.mul(value, value))
  }
  exponentiate(gaussians, gaussians, -0.5, 0, count)
}
