// Helpers for SIMD vectors of four floats (lanes), and for arrays whose length is no multiple of four.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. A loop
// marked `@widen` is unrolled for 256-bit SIMD by setup/widen-kernels.mjs.

/** true in the module for 256-bit SIMD, whose loops setup/widen-kernels.mjs has unrolled */
export const IS_WIDE = false

/** Stores the first `count` of four floats. */
export function storeLanes(at: usize, value: v128, count: i32): void {
  if (count >= 4) {
    v128.store(at, value)
    return
  }
  v128.store32_lane(at, value, 0)
  if (count > 1) v128.store32_lane(at, value, 1, 4)
  if (count > 2) v128.store32_lane(at, value, 2, 8)
}

export function sumLanes(value: v128): f32 {
  return f32x4.extract_lane(value, 0) + f32x4.extract_lane(value, 1) + (f32x4.extract_lane(value, 2) + f32x4.extract_lane(value, 3))
}

export function maxLanes(value: v128): f32 {
  const pairs = f32x4.pmax(value, v128.shuffle<f32>(value, value, 2, 3, 0, 1))
  return max(f32x4.extract_lane(pairs, 0), f32x4.extract_lane(pairs, 1))
}

/** four lanes with all bits set, followed by four with none */
const masks: usize = memory.data<i32>([-1, -1, -1, -1, 0, 0, 0, 0])

/** Returns a mask with all bits set in the first `count` of four lanes. */
export function maskFirstLanes(count: i32): v128 {
  return v128.load(masks + ((<usize>(4 - min(4, count))) << 2))
}

/** Returns the first `count` of four floats, followed by zeros. */
export function keepFirstLanes(value: v128, count: i32): v128 {
  return v128.and(value, maskFirstLanes(count))
}

/** Computes sums [count] += values. */
export function addTo(sums: usize, values: usize, count: i32): void {
  // @widen
  for (let c = 0; c < count; c += 4) {
    const at = (<usize>c) << 2
    const sum = f32x4.add(v128.load(sums + at), v128.load(values + at))
    storeLanes(sums + at, sum, count - c)
  }
}

/** Returns a b + c. It is rounded once if the module is compiled with relaxed SIMD, and otherwise twice. */
export function multiplyAdd(a: v128, b: v128, c: v128): v128 {
  return ASC_FEATURE_RELAXED_SIMD ? f32x4.relaxed_madd(a, b, c) : f32x4.add(c, f32x4.mul(a, b))
}

/** Copies values to `to` [count]. */
export function copyTo(to: usize, values: usize, count: i32): void {
  for (let c = 0; c < count; c += 4) {
    const at = (<usize>c) << 2
    storeLanes(to + at, v128.load(values + at), count - c)
  }
}
