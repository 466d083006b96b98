// Dense layers on integer dot products, which do eight multiplications where floats do four. Numbers of inputs and outputs must be multiples of 8.
//
// Sums are exact in 32 bits over blocks of at most BLOCK products, because 512 x 2047^2 = 2,145,387,008 < 2^31. Blocks are scaled, and added in order as floats.

import { packColumns, packRows, panelBytes, placeOf } from './int16-pack'

const BLOCK: i32 = 512
/** number of rows of the left factor that are packed at once */
const ROWS: i32 = 64
/** number of columns whose panels stay in the cache while those rows pass */
const COLUMNS: i32 = 64
/** [4, COLUMNS] integers */
const sums: usize = (memory.data(16 * COLUMNS + 64) + 63) & ~63

/** Returns the number of floats of scratch for a product with n columns. */
export function int16Scratch(n: i32): i32 {
  return (ROWS + n) * (BLOCK / 2 + 1)
}

/**
 * Computes c [m, n] = a [m, k] b [k, n]. Either factor may be stored as its transpose. Unless `added` is 0, the matrix at this address is added. Its rows
 * are `ldAdded` floats apart; with 0, one row is added to all.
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
  added: usize,
  ldAdded: i32,
  scratch: usize,
): void {
  const left = scratch
  const right = left + <usize>(2 * ROWS * BLOCK)
  const leftScales = right + <usize>(2 * n * BLOCK)
  const rightScales = leftScales + <usize>(4 * ROWS)
  const rowM = (<usize>m) << 2
  const rowK = (<usize>k) << 2
  const rowN = (<usize>n) << 2
  let rowAdded = (<usize>ldAdded) << 2
  const blocks = (k + BLOCK - 1) / BLOCK
  const block = ((k + blocks - 1) / blocks + 7) & ~7
  for (let first = 0; first < k; first += block) {
    const depth = min(block, k - first)
    if (isBTransposed) packRows(b + ((<usize>first) << 2), rowK, n, depth, right, rightScales)
    else packColumns(b + <usize>first * rowN, rowN, depth, n, right, rightScales)
    for (let top = 0; top < m; top += ROWS) {
      const rows = min(ROWS, m - top)
      if (isATransposed) packColumns(a + <usize>first * rowM + ((<usize>top) << 2), rowM, depth, rows, left, leftScales)
      else packRows(a + <usize>top * rowK + ((<usize>first) << 2), rowK, rows, depth, left, leftScales)
      for (let j = 0; j < n; j += COLUMNS) {
        const width = min(COLUMNS, n - j)
        const at = (<usize>j) << 2
        for (let i = 0; i < rows; i += 4) {
          fourRows(placeOf(left, i, depth), placeOf(right, j, depth), panelBytes(depth), width >> 3, sums)
          for (let r = 0; r < min(4, rows - i); r++) {
            const row = <usize>(top + i + r)
            const own = sums + <usize>(4 * COLUMNS * r)
            storeScaled(
              own,
              leftScales + ((<usize>(i + r)) << 2),
              rightScales + at,
              added ? added + row * rowAdded + at : 0,
              c + row * rowN + at,
              width,
            )
          }
        }
      }
    }
    added = c
    rowAdded = rowN
  }
}

function storeScaled(from: usize, scale: usize, scales: usize, added: usize, to: usize, count: i32): void {
  const ofRow = v128.load32_splat(scale)
  // @widen
  for (let j = 0; j < count; j += 4) {
    const at = (<usize>j) << 2
    let value = f32x4.mul(f32x4.mul(f32x4.convert_i32x4_s(v128.load(from + at)), ofRow), v128.load(scales + at))
    if (added) value = f32x4.add(value, v128.load(added + at))
    v128.store(to + at, value)
  }
}

/** Multiplies four rows of a panel by `count` panels of b, into rows of COLUMNS integers. */
function fourRows(a: usize, b: usize, bytes: usize, count: i32, to: usize): void {
  do {
    let c00 = i32x4.splat(0)
    let c01 = c00
    let c10 = c00
    let c11 = c00
    let c20 = c00
    let c21 = c00
    let c30 = c00
    let c31 = c00
    let from = a
    const end = b + bytes
    do {
      let b0 = v128.load(b, 0)
      let b1 = v128.load(b, 16)
      let x = v128.load32_splat(from, 0)
      c00 = i32x4.add(c00, i32x4.dot_i16x8_s(x, b0))
      c01 = i32x4.add(c01, i32x4.dot_i16x8_s(x, b1))
      x = v128.load32_splat(from, 4)
      c10 = i32x4.add(c10, i32x4.dot_i16x8_s(x, b0))
      c11 = i32x4.add(c11, i32x4.dot_i16x8_s(x, b1))
      x = v128.load32_splat(from, 8)
      c20 = i32x4.add(c20, i32x4.dot_i16x8_s(x, b0))
      c21 = i32x4.add(c21, i32x4.dot_i16x8_s(x, b1))
      x = v128.load32_splat(from, 12)
      c30 = i32x4.add(c30, i32x4.dot_i16x8_s(x, b0))
      c31 = i32x4.add(c31, i32x4.dot_i16x8_s(x, b1))
      b0 = v128.load(b, 32)
      b1 = v128.load(b, 48)
      x = v128.load32_splat(from, 32)
      c00 = i32x4.add(c00, i32x4.dot_i16x8_s(x, b0))
      c01 = i32x4.add(c01, i32x4.dot_i16x8_s(x, b1))
      x = v128.load32_splat(from, 36)
      c10 = i32x4.add(c10, i32x4.dot_i16x8_s(x, b0))
      c11 = i32x4.add(c11, i32x4.dot_i16x8_s(x, b1))
      x = v128.load32_splat(from, 40)
      c20 = i32x4.add(c20, i32x4.dot_i16x8_s(x, b0))
      c21 = i32x4.add(c21, i32x4.dot_i16x8_s(x, b1))
      x = v128.load32_splat(from, 44)
      c30 = i32x4.add(c30, i32x4.dot_i16x8_s(x, b0))
      c31 = i32x4.add(c31, i32x4.dot_i16x8_s(x, b1))
      from += 64
      b += 64
    } while (b !== end)
    v128.store(to, c00, 0)
    v128.store(to, c01, 16)
    v128.store(to, c10, 256)
    v128.store(to, c11, 272)
    v128.store(to, c20, 512)
    v128.store(to, c21, 528)
    v128.store(to, c30, 768)
    v128.store(to, c31, 784)
    to += 32
  } while (--count)
}
