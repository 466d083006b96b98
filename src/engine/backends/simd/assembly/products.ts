// Products of the matrices within flat vectors, for Muon and low-rank compression. Packed matrices and panels are described in matmul.ts.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

import { keepFirstLanes, storeLanes } from './lanes'
import { multiply, multiplyTransposed, pack, packedSize, packTransposed } from './matmul'

/** The left factor is read in blocks of this many of its stored rows, which stay in the cache. */
const BLOCK_ROWS = 128

/** Returns the number of floats that `addProduct` needs beside its matrices. */
export function productScratch(m: i32, k: i32, n: i32): i32 {
  return packedSize(m, n) + packedSize(k, n) + packedSize(BLOCK_ROWS, m)
}

/** Computes out [m, n] = scale a b + addendFactor addend, for a [m, k] and b [k, n], which may be stored transposed. */
export function addProduct(
  out: usize,
  scale: f32,
  a: usize,
  isATransposed: bool,
  b: usize,
  isBTransposed: bool,
  addendFactor: f32,
  addend: usize,
  m: i32,
  k: i32,
  n: i32,
  isSymmetric: bool,
  scratch: usize,
): void {
  const product = scratch
  const packedB = product + 4 * packedSize(m, n)
  const packedA = packedB + 4 * packedSize(k, n)
  memory.fill(product, 0, 4 * m * n)
  // Of a symmetric product, only the panels that reach the upper triangle are computed.
  if (isATransposed)
    for (let first = 0; first < k; first += BLOCK_ROWS) {
      const count = min(BLOCK_ROWS, k - first)
      if (isZero(a + 4 * first * m, count * m)) continue
      pack(a + 4 * first * m, m, count, m, packedA)
      if (isBTransposed) packTransposed(b + 4 * first, k, count, n, packedB)
      else pack(b + 4 * first * n, n, count, n, packedB)
      for (let i = 0; i < m; i += 16)
        for (let j = isSymmetric ? i : 0; j < n; j += 16)
          multiplyTransposed(
            packedA + 4 * i * count,
            16,
            packedB + 4 * j * count,
            16,
            product + 4 * (i * n + j),
            n,
            min(16, m - i),
            count,
            min(16, n - j),
            true,
          )
    }
  else {
    if (isBTransposed) packTransposed(b, k, k, n, packedB)
    else pack(b, n, k, n, packedB)
    for (let first = 0; first < m; first += BLOCK_ROWS) {
      const end = min(m, first + BLOCK_ROWS)
      const block = a + 4 * first * k
      if (isZero(block, (end - first) * k)) continue
      for (let j = isSymmetric ? first : 0; j < n; j += 16) {
        const count = (isSymmetric ? min(end, j + 16) : end) - first
        multiply(block, k, packedB + 4 * j * k, product + 4 * (first * n + j), n, count, k, min(16, n - j))
      }
    }
  }
  if (isSymmetric)
    for (let i = 1; i < n; i++) for (let j = 0; j < i; j++) store<f32>(product + 4 * (i * n + j), load<f32>(product + 4 * (j * n + i)))
  for (let i = 0; i < m * n; i += 4) {
    const scaled = f32x4.mul(f32x4.splat(scale), v128.load(product + 4 * i))
    const sum = addendFactor === 0 ? scaled : f32x4.add(scaled, f32x4.mul(f32x4.splat(addendFactor), v128.load(addend + 4 * i)))
    storeLanes(out + 4 * i, sum, m * n - i)
  }
}

/**
 * Whether a block is all zeros, and so can be skipped. Filter positions that see only padding have
 * no gradient: on small images, more than half of ResNet-18's weights.
 */
function isZero(x: usize, size: i32): bool {
  for (let i = 0; i < size; i += 4) if (v128.any_true(keepFirstLanes(f32x4.abs(v128.load(x + 4 * i)), size - i))) return false
  return true
}
