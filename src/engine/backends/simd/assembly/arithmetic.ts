// Element-wise arithmetic on two vectors, from which activations and the formulas of vectors are composed, and
// arithmetic with a vector that is repeated for each row.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0. A loop marked `@widen` is unrolled for 256-bit SIMD by
// setup/widen-kernels.mjs.

import { addTo, storeLanes } from './lanes'

export function add(a: usize, b: usize, y: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.add(v128.load(a + at), v128.load(b + at))
    storeLanes(y + at, result, count - i)
  }
}

export function sub(a: usize, b: usize, y: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.sub(v128.load(a + at), v128.load(b + at))
    storeLanes(y + at, result, count - i)
  }
}

export function mul(a: usize, b: usize, y: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.mul(v128.load(a + at), v128.load(b + at))
    storeLanes(y + at, result, count - i)
  }
}

export function div(a: usize, b: usize, y: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.div(v128.load(a + at), v128.load(b + at))
    storeLanes(y + at, result, count - i)
  }
}

/** Computes y = a / sqrt(b). */
export function overRoot(a: usize, b: usize, y: usize, count: i32): void {
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    storeLanes(y + at, f32x4.div(v128.load(a + at), f32x4.sqrt(v128.load(b + at))), count - i)
  }
}

/** Computes y = sqrt(a). */
export function root(a: usize, _: usize, y: usize, count: i32): void {
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    storeLanes(y + at, f32x4.sqrt(v128.load(a + at)), count - i)
  }
}

/** Computes y = b where a is finite, and 0 elsewhere. */
export function ifFinite(a: usize, b: usize, y: usize, count: i32): void {
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const mask = f32x4.le(f32x4.abs(v128.load(a + at)), f32x4.splat(f32.MAX_VALUE))
    storeLanes(y + at, v128.and(mask, v128.load(b + at)), count - i)
  }
}

export function minimum(a: usize, b: usize, y: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.pmin(v128.load(a + at), v128.load(b + at))
    storeLanes(y + at, result, count - i)
  }
}

export function maximum(a: usize, b: usize, y: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = f32x4.pmax(v128.load(a + at), v128.load(b + at))
    storeLanes(y + at, result, count - i)
  }
}

/** Computes y = 1 where a > b, and 0 elsewhere. */
export function above(a: usize, b: usize, y: usize, count: i32): void {
  const one = f32x4.splat(1)
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const result = v128.and(f32x4.gt(v128.load(a + at), v128.load(b + at)), one)
    storeLanes(y + at, result, count - i)
  }
}

/** Computes y [batch, positions, channels] = a times, or plus, b [batch, channels]. */
export function broadcast(multiplies: bool, a: usize, b: usize, y: usize, batch: i32, positions: i32, channels: i32): void {
  const row = (<usize>channels) << 2
  for (let n = 0; n < batch; n++, b += row)
    for (let p = 0; p < positions; p++, a += row, y += row)
      if (multiplies) mul(a, b, y, channels)
      else add(a, b, y, channels)
}

/** Computes sums [batch, channels] over the positions of a [batch, positions, channels], or of the product a b if b is present. */
export function sumPositions(a: usize, b: usize, sums: usize, batch: i32, positions: i32, channels: i32): void {
  const row = (<usize>channels) << 2
  memory.fill(sums, 0, <usize>batch * row)
  let at: usize = 0
  for (let n = 0; n < batch; n++, sums += row)
    for (let p = 0; p < positions; p++, at += row)
      if (b) addProducts(sums, a + at, b + at, channels)
      else addTo(sums, a + at, channels)
}

function addProducts(sums: usize, a: usize, b: usize, count: i32): void {
  // @widen
  for (let i = 0; i < count; i += 4) {
    const at = (<usize>i) << 2
    const sum = f32x4.add(v128.load(sums + at), f32x4.mul(v128.load(a + at), v128.load(b + at)))
    storeLanes(sums + at, sum, count - i)
  }
}
