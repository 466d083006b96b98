// Muon's orthogonalization by Newton-Schulz iterations, in float32. The iterations work on the small Gram matrix alone, and
// their product is applied to the matrix once at the end. Packed matrices and panels are described in matmul.ts.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

import { keepFirstLanes } from './lanes'
import { multiply, multiplyTransposed, pack, packedSize, packTransposed } from './matmul'
import { addScaled, scale } from './vector'

/**
 * A tall matrix is read in blocks of rows that stay in the cache. That needs whole panels of 16
 * columns, because otherwise the order of the sums would change.
 */
function rowsPerBlock(rows: i32, columns: i32): i32 {
  return rows > columns && columns % 16 === 0 ? min(rows, 128) : rows
}

/** Returns the number of floats that `orthogonalize` needs beside its matrix. */
export function orthogonalScratch(rows: i32, columns: i32): i32 {
  const n = min(rows, columns)
  return 4 * packedSize(n, n) + 2 * packedSize((max(n, rowsPerBlock(rows, columns)) + 15) & ~15, columns)
}

/**
 * Whether a block is all zeros, and so can be skipped. Filter positions that see only padding have
 * no gradient: on small images, more than half of ResNet-18's weights.
 */
function isZero(x: usize, size: i32): bool {
  for (let i = 0; i < size; i += 4) if (v128.any_true(keepFirstLanes(f32x4.abs(v128.load(x + 4 * i)), size - i))) return false
  return true
}

/** Computes c [n, n] = x' x for x [rows, n], which is not zero. */
function computeGram(x: usize, rows: i32, n: i32, c: usize, packed: usize): void {
  for (let first = 0, accumulates = false; first < rows; first += rowsPerBlock(rows, n)) {
    const k = min(rowsPerBlock(rows, n), rows - first)
    if (isZero(x + 4 * first * n, k * n)) continue
    pack(x + 4 * first * n, n, k, n, packed)
    for (let i = 0; i < n; i += 16)
      for (let j = i; j < n; j += 16)
        multiplyTransposed(
          packed + 4 * i * k,
          16,
          packed + 4 * j * k,
          16,
          c + 4 * (i * n + j),
          n,
          min(16, n - i),
          k,
          min(16, n - j),
          accumulates,
        )
    accumulates = true
  }
  mirrorUpperTriangle(c, n)
}

/** Copies the upper triangle of c [n, n] to the lower one. */
function mirrorUpperTriangle(c: usize, n: i32): void {
  for (let i = 1; i < n; i++) for (let j = 0; j < i; j++) store<f32>(c + 4 * (i * n + j), load<f32>(c + 4 * (j * n + i)))
}

/** Computes c [n, n] = a [n, k] b, where b is packed and the result is known to be symmetric. */
function multiplySymmetric(a: usize, packed: usize, c: usize, n: i32, k: i32): void {
  for (let j = 0; j < n; j += 16) multiply(a, k, packed + 4 * j * k, c + 4 * j, n, min(n, j + 16), k, min(16, n - j))
  mirrorUpperTriangle(c, n)
}

/** Scales x to a Frobenius norm of 1. Returns false if it is zero. */
function normalize(x: usize, size: i32): bool {
  let sums = f64x2.splat(0)
  for (let i = 0; i < size; i += 4) {
    const lanes = keepFirstLanes(v128.load(x + 4 * i), size - i)
    const lower = f64x2.promote_low_f32x4(lanes)
    const upper = f64x2.promote_low_f32x4(v128.shuffle<f64>(lanes, lanes, 1, 1))
    sums = f64x2.add(sums, f64x2.add(f64x2.mul(lower, lower), f64x2.mul(upper, upper)))
  }
  const norm = sqrt(f64x2.extract_lane(sums, 0) + f64x2.extract_lane(sums, 1))
  // x is scaled twice by the square root, because the inverse of a tiny norm is beyond float32.
  for (let half = 0; half < 2 && norm !== 0; half++) scale(x, <f32>sqrt(1 / norm), size)
  return norm !== 0
}

/**
 * Replaces x [rows, columns] by its orthogonal form, times the factor `length`. Each iteration
 * multiplies x by a I + b A + c A^2, where A is its Gram matrix.
 */
export function orthogonalize(
  x: usize,
  rows: i32,
  columns: i32,
  length: f32,
  iterations: i32,
  a: f32,
  b: f32,
  c: f32,
  scratch: usize,
): void {
  if (!normalize(x, rows * columns)) return
  const n = min(rows, columns)
  const squareBytes = 4 * packedSize(n, n)
  const gramMatrix = scratch
  const factor = gramMatrix + squareBytes
  const accumulated = factor + squareBytes
  const product = accumulated + squareBytes
  const packed = product + squareBytes
  if (rows === n) {
    packTransposed(x, columns, columns, n, packed)
    multiplySymmetric(x, packed, gramMatrix, n, columns)
  } else computeGram(x, rows, n, gramMatrix, packed)
  for (let i = 0; i < iterations; i++) {
    pack(gramMatrix, n, n, n, packed)
    multiplySymmetric(gramMatrix, packed, factor, n, n)
    scale(factor, c, n * n)
    addScaled(factor, b, gramMatrix, n * n)
    for (let k = 0; k < n * n; k += n + 1) store<f32>(factor + 4 * k, load<f32>(factor + 4 * k) + a)
    pack(factor, n, n, n, packed)
    if (i > 0) multiplySymmetric(accumulated, packed, product, n, n)
    memory.copy(accumulated, i > 0 ? product : factor, 4 * n * n)
    if (i === iterations - 1) break
    multiplySymmetric(gramMatrix, packed, product, n, n)
    multiplySymmetric(product, packed, gramMatrix, n, n)
  }
  scale(accumulated, length, n * n)
  pack(rows === n ? x : accumulated, columns, n, columns, packed)
  const result = packed + 4 * packedSize(n, columns)
  for (let first = 0; first < rows; first += rowsPerBlock(rows, columns)) {
    const count = min(rowsPerBlock(rows, columns), rows - first)
    const block = x + 4 * first * columns
    if (isZero(block, count * columns)) continue
    multiply(rows === n ? accumulated : block, n, packed, result, columns, count, n, columns)
    memory.copy(block, result, 4 * count * columns)
  }
}
