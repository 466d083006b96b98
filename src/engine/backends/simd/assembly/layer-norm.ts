// Normalization of each row of x [rows, columns]. Statistics are [rows, 2]: mean and 1 / sqrt(variance + epsilon).
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { keepFirstLanes, multiplyAdd, storeLanes, sumLanes } from './lanes'

/** Computes y = scale (x - mean) / sqrt(variance + epsilon) + bias, and the statistics. */
export function layerNorm(x: usize, statistics: usize, scale: usize, bias: usize, y: usize, rows: i32, columns: i32, epsilon: f32): void {
  const zero = f32x4.splat(0)
  for (let r = 0; r < rows; r++) {
    let sums = zero
    for (let c = 0; c < columns; c += 4) sums = f32x4.add(sums, keepFirstLanes(v128.load(x + ((<usize>c) << 2)), columns - c))
    const mean = sumLanes(sums) / <f32>columns
    const means = f32x4.splat(mean)
    let squares = zero
    for (let c = 0; c < columns; c += 4) {
      const centered = keepFirstLanes(f32x4.sub(v128.load(x + ((<usize>c) << 2)), means), columns - c)
      squares = multiplyAdd(centered, centered, squares)
    }
    const inverse = <f32>1 / Mathf.sqrt(sumLanes(squares) / <f32>columns + epsilon)
    store<f32>(statistics, mean)
    store<f32>(statistics, inverse, 4)
    const inverses = f32x4.splat(inverse)
    for (let c = 0; c < columns; c += 4) {
      const at = (<usize>c) << 2
      const normalized = f32x4.mul(f32x4.sub(v128.load(x + at), means), inverses)
      storeLanes(y + at, multiplyAdd(normalized, v128.load(scale + at), v128.load(bias + at)), columns - c)
    }
    x += (<usize>columns) << 2
    y += (<usize>columns) << 2
    statistics += 8
  }
}

/** Computes dx (+ addend, unless it is 0), and the gradients of scale and bias. */
export function layerNormGradient(
  x: usize,
  dy: usize,
  statistics: usize,
  scale: usize,
  addend: usize,
  dx: usize,
  scaleGradient: usize,
  biasGradient: usize,
  rows: i32,
  columns: i32,
): void {
  const zero = f32x4.splat(0)
  const rowBytes = (<usize>columns) << 2
  memory.fill(scaleGradient, 0, rowBytes)
  memory.fill(biasGradient, 0, rowBytes)
  for (let r = 0; r < rows; r++) {
    const means = v128.load32_splat(statistics)
    const inverses = v128.load32_splat(statistics + 4)
    let sums = zero
    let products = zero
    for (let c = 0; c < columns; c += 4) {
      const at = (<usize>c) << 2
      const outputGradient = v128.load(dy + at)
      // Memory behind the last row may hold NaN, which a factor of zero would not remove. So those lanes are masked.
      const normalized = keepFirstLanes(f32x4.mul(f32x4.sub(v128.load(x + at), means), inverses), columns - c)
      const scaled = keepFirstLanes(f32x4.mul(outputGradient, v128.load(scale + at)), columns - c)
      sums = f32x4.add(sums, scaled)
      products = multiplyAdd(scaled, normalized, products)
      storeLanes(scaleGradient + at, multiplyAdd(outputGradient, normalized, v128.load(scaleGradient + at)), columns - c)
      storeLanes(biasGradient + at, f32x4.add(v128.load(biasGradient + at), outputGradient), columns - c)
    }
    // dx = inverse (scale dy - base + normalized slope), with base = mean(scale dy) and slope =
    // -mean(scale dy normalized).
    const base = f32x4.splat(sumLanes(sums) / <f32>columns)
    const slope = f32x4.splat(-sumLanes(products) / <f32>columns)
    for (let c = 0; c < columns; c += 4) {
      const at = (<usize>c) << 2
      const normalized = f32x4.mul(f32x4.sub(v128.load(x + at), means), inverses)
      const directTerm = f32x4.sub(f32x4.mul(v128.load(dy + at), v128.load(scale + at)), base)
      const change = multiplyAdd(normalized, slope, directTerm)
      const result = addend ? multiplyAdd(change, inverses, v128.load(addend + at)) : f32x4.mul(change, inverses)
      storeLanes(dx + at, result, columns - c)
    }
    x += rowBytes
    dy += rowBytes
    dx += rowBytes
    if (addend) addend += rowBytes
    statistics += 8
  }
}
