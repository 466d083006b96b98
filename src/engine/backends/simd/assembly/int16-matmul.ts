// Matrix products on integer dot products, which do eight multiplications where floats do four. Sums over blocks of at most BLOCK products are exact
// (int16-pack.ts). Blocks are scaled, and added in order as floats. A row of the result depends on no other row of the left factor.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { addressInPanels, packColumns, packRows, panelBytes } from './int16-pack'

export const BLOCK: i32 = 512
/** number of rows of the left factor that are packed at once */
const ROW_BLOCK: i32 = 32
const packedLeft: usize = (memory.data(ROW_BLOCK * (2 * BLOCK + 4) + 64) + 63) & ~63

/** Whether this instance is the backend int16. Beyond that, shapes alone decide which products use integers. */
export let usesIntegers = false

export function enableIntegers(): void {
  usesIntegers = true
}

/**
 * Whether a dense layer uses integers. Quantizing a value pays only if it takes part in at least 32
 * products.
 */
export function isQuantized(rows: i32, inputs: i32, outputs: i32): bool {
  return usesIntegers && inputs % 16 === 0 && outputs % 16 === 0 && min(rows, min(inputs, outputs)) >= 32
}

/** Returns the number of floats of scratch for a product with n columns and at most k terms in each sum. */
export function int16Scratch(n: i32, k: i32): i32 {
  return usesIntegers ? ((n + 15) >> 4) * <i32>(panelBytes(min(k, BLOCK)) >> 2) : 0
}

/**
 * Computes c [m, n] = a [m, k] b [k, n], where n is a multiple of 16. Either factor may be stored as its transpose. Unless `addend` is 0, the matrix at
 * this address is added. Its rows are `ldAddend` floats apart; with 0, one row is added to all.
 */
export function int16Multiply(
  a: usize,
  isATransposed: bool,
  b: usize,
  isBTransposed: bool,
  c: usize,
  m: i32,
  k: i32,
  n: i32,
  addend: usize,
  ldAddend: i32,
  scratch: usize,
): void {
  // The k terms of each sum are cut into blocks of about equal length. That length, `block`, is a
  // multiple of 8.
  const blocks = (k + BLOCK - 1) / BLOCK
  const block = ((k + blocks - 1) / blocks + 7) & ~7
  for (let first = 0; first < k; first += block) {
    const depth = min(block, k - first)
    const at = (<usize>first) << 2
    if (isBTransposed) packRows(b + at, k, n, depth, scratch)
    else packColumns(b + at * <usize>n, n, depth, n, scratch)
    multiplyPanels(
      a + (isATransposed ? at * <usize>m : at),
      isATransposed ? m : k,
      isATransposed,
      scratch,
      c,
      n,
      m,
      depth,
      n,
      addend,
      ldAddend,
    )
    addend = c
    ldAddend = n
  }
}

/**
 * Does the same as `int16Multiply` for a single block, with a right factor that is already packed
 * into panels. A panel holds 16 quantized rows or columns, followed by their scales. `lda` and
 * `ldc` are the distances between rows, in floats.
 */
export function multiplyPanels(
  a: usize,
  lda: i32,
  isTransposed: bool,
  panels: usize,
  c: usize,
  ldc: i32,
  m: i32,
  k: i32,
  n: i32,
  addend: usize = 0,
  ldAddend: i32 = 0,
): void {
  const rowC = (<usize>ldc) << 2
  const rowAddend = (<usize>ldAddend) << 2
  const pairBytes = (<usize>((k + 3) & ~3)) << 5
  for (let top = 0; top < m; top += ROW_BLOCK) {
    const rows = min(ROW_BLOCK, m - top)
    if (isTransposed) packColumns(a + ((<usize>top) << 2), lda, k, rows, packedLeft)
    else packRows(a + ((<usize>(top * lda)) << 2), lda, rows, k, packedLeft)
    for (let j = 0; j < n; j += 16)
      for (let i = 0; i < rows; i += 16) {
        const at = (<usize>j) << 2
        const row = <usize>(top + i)
        const tileAddend = addend ? addend + row * rowAddend + at : 0
        multiplyTwoPanels(
          addressInPanels(packedLeft, i, k),
          addressInPanels(panels, j, k),
          pairBytes,
          min(16, rows - i),
          tileAddend,
          rowAddend,
          c + row * rowC + at,
          rowC,
        )
      }
  }
}

/**
 * Computes c [rows, 16] (+ addend) from the panels a and b, two rows at a time. A panel has
 * `pairBytes` bytes of int16 pairs, and then its scales. `rowAddend` and `rowC` are the distances
 * between rows, in bytes.
 */
function multiplyTwoPanels(a: usize, b: usize, pairBytes: usize, rows: i32, addend: usize, rowAddend: usize, c: usize, rowC: usize): void {
  const scales = b + pairBytes
  do {
    let c00 = i32x4.splat(0)
    let c01 = c00
    let c02 = c00
    let c03 = c00
    let c10 = c00
    let c11 = c00
    let c12 = c00
    let c13 = c00
    let left = a
    let right = b
    do {
      let x0 = v128.load32_splat(left, 0)
      let x1 = v128.load32_splat(left, 4)
      let y = v128.load(right, 0)
      c00 = i32x4.add(c00, i32x4.dot_i16x8_s(x0, y))
      c10 = i32x4.add(c10, i32x4.dot_i16x8_s(x1, y))
      y = v128.load(right, 16)
      c01 = i32x4.add(c01, i32x4.dot_i16x8_s(x0, y))
      c11 = i32x4.add(c11, i32x4.dot_i16x8_s(x1, y))
      y = v128.load(right, 32)
      c02 = i32x4.add(c02, i32x4.dot_i16x8_s(x0, y))
      c12 = i32x4.add(c12, i32x4.dot_i16x8_s(x1, y))
      y = v128.load(right, 48)
      c03 = i32x4.add(c03, i32x4.dot_i16x8_s(x0, y))
      c13 = i32x4.add(c13, i32x4.dot_i16x8_s(x1, y))
      x0 = v128.load32_splat(left, 64)
      x1 = v128.load32_splat(left, 68)
      y = v128.load(right, 64)
      c00 = i32x4.add(c00, i32x4.dot_i16x8_s(x0, y))
      c10 = i32x4.add(c10, i32x4.dot_i16x8_s(x1, y))
      y = v128.load(right, 80)
      c01 = i32x4.add(c01, i32x4.dot_i16x8_s(x0, y))
      c11 = i32x4.add(c11, i32x4.dot_i16x8_s(x1, y))
      y = v128.load(right, 96)
      c02 = i32x4.add(c02, i32x4.dot_i16x8_s(x0, y))
      c12 = i32x4.add(c12, i32x4.dot_i16x8_s(x1, y))
      y = v128.load(right, 112)
      c03 = i32x4.add(c03, i32x4.dot_i16x8_s(x0, y))
      c13 = i32x4.add(c13, i32x4.dot_i16x8_s(x1, y))
      left += 128
      right += 128
    } while (right !== scales)
    inline.always(storeRow(c00, c01, c02, c03, v128.load32_splat(left), scales, addend, c))
    if (rows === 1) return
    inline.always(storeRow(c10, c11, c12, c13, v128.load32_splat(left, 4), scales, addend ? addend + rowAddend : 0, c + rowC))
    if (addend) addend += 2 * rowAddend
    c += 2 * rowC
    a += 8
    rows -= 2
  } while (rows)
}

/**
 * Converts 16 integer sums to floats, multiplies them by the row's `scale` and the columns'
 * `scales`, adds the addend, and stores them.
 */
function storeRow(c0: v128, c1: v128, c2: v128, c3: v128, scale: v128, scales: usize, addend: usize, to: usize): void {
  c0 = f32x4.mul(f32x4.mul(f32x4.convert_i32x4_s(c0), scale), v128.load(scales, 0))
  c1 = f32x4.mul(f32x4.mul(f32x4.convert_i32x4_s(c1), scale), v128.load(scales, 16))
  c2 = f32x4.mul(f32x4.mul(f32x4.convert_i32x4_s(c2), scale), v128.load(scales, 32))
  c3 = f32x4.mul(f32x4.mul(f32x4.convert_i32x4_s(c3), scale), v128.load(scales, 48))
  if (addend) {
    c0 = f32x4.add(c0, v128.load(addend, 0))
    c1 = f32x4.add(c1, v128.load(addend, 16))
    c2 = f32x4.add(c2, v128.load(addend, 32))
    c3 = f32x4.add(c3, v128.load(addend, 48))
  }
  v128.store(to, c0, 0)
  v128.store(to, c1, 16)
  v128.store(to, c2, 32)
  v128.store(to, c3, 48)
}
