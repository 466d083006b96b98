// A loop that measures the CPU's peak rate of multiply-adds, against which benchmarks compare the kernels.

import { multiplyAdd } from './lanes'

/**
 * Multiplies and adds in registers alone: 12 times four floats in every round, which depend on each other only from round to round, so that no unit
 * waits for a result. Returns a value that depends on all of them, so that compilers keep them. With a factor below 1, they stay finite.
 */
export function multiplyAdds(rounds: i32, factor: f32): f32 {
  const f = f32x4.splat(factor)
  let a0 = f32x4.splat(0)
  let a1 = f32x4.splat(1)
  let a2 = f32x4.splat(2)
  let a3 = f32x4.splat(3)
  let a4 = f32x4.splat(4)
  let a5 = f32x4.splat(5)
  let a6 = f32x4.splat(6)
  let a7 = f32x4.splat(7)
  let a8 = f32x4.splat(8)
  let a9 = f32x4.splat(9)
  let a10 = f32x4.splat(10)
  let a11 = f32x4.splat(11)
  for (let i = 0; i < rounds; i++) {
    a0 = multiplyAdd(a0, f, f)
    a1 = multiplyAdd(a1, f, f)
    a2 = multiplyAdd(a2, f, f)
    a3 = multiplyAdd(a3, f, f)
    a4 = multiplyAdd(a4, f, f)
    a5 = multiplyAdd(a5, f, f)
    a6 = multiplyAdd(a6, f, f)
    a7 = multiplyAdd(a7, f, f)
    a8 = multiplyAdd(a8, f, f)
    a9 = multiplyAdd(a9, f, f)
    a10 = multiplyAdd(a10, f, f)
    a11 = multiplyAdd(a11, f, f)
  }
  const sum = f32x4.add(
    f32x4.add(f32x4.add(f32x4.add(a0, a1), f32x4.add(a2, a3)), f32x4.add(a4, a5)),
    f32x4.add(f32x4.add(f32x4.add(a6, a7), f32x4.add(a8, a9)), f32x4.add(a10, a11)),
  )
  return f32x4.extract_lane(sum, 0)
}
