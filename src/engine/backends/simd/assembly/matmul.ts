// Matrices are row-major. A leading dimension (ld) is the distance between rows in floats. The right factor of a product is packed into panels
// of 16 columns, [columns / 16][k][16], with zeros behind the last column. A tile of 2 x 16 results fits into the 16 registers of x86.
// a' is the transpose of a. In the innermost loops, `nextA`, `nextAddend` and `nextC` are the bytes between rows, `stepA` and `stepB` the bytes
// between the terms of a sum, and `c12` accumulates row 1 and the third four columns of a tile.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { IS_WIDE, keepFirstLanes, multiplyAdd, storeLanes } from './lanes'
import { multiplyRowQuads } from './wide-tile'

/** 2 x 16 or 4 x 8 floats for the results of a tile that is not entirely inside its matrix */
const edgeTile: usize = memory.data(128, 16)

/** Returns the number of floats in a packed matrix [k, n]. */
export function packedSize(k: i32, n: i32): i32 {
  return ((n + 15) & ~15) * k
}

/** Packs b [k, n]. */
export function pack(b: usize, ldb: i32, k: i32, n: i32, packed: usize): void {
  for (let j = 0; j < n; j += 16) {
    let from = b + ((<usize>j) << 2)
    for (let i = 0; i < k; i++) {
      if (n - j >= 16) {
        v128.store(packed, v128.load(from))
        v128.store(packed, v128.load(from, 16), 16)
        v128.store(packed, v128.load(from, 32), 32)
        v128.store(packed, v128.load(from, 48), 48)
      } else
        for (let c = 0; c < 16; c += 4)
          v128.store(packed + ((<usize>c) << 2), keepFirstLanes(v128.load(from + ((<usize>c) << 2)), n - j - c))
      from += (<usize>ldb) << 2
      packed += 64
    }
  }
}

/** Packs the transpose [k, n] of b [n, k]. */
export function packTransposed(b: usize, ldb: i32, k: i32, n: i32, packed: usize): void {
  const row = (<usize>ldb) << 2
  for (let j = 0; j < n; j += 16) {
    if (n - j < 16) memory.fill(packed, 0, (<usize>k) << 6)
    const from = b + <usize>j * row
    for (let c = 0; c < min(16, n - j); c += 4) {
      const width = min(4, n - j - c)
      const rows = from + <usize>c * row
      const to = packed + ((<usize>c) << 2)
      let i = 0
      if (width === 4) for (; i + 4 <= k; i += 4) transposeFour(rows + ((<usize>i) << 2), row, to + ((<usize>i) << 6))
      for (; i < k; i++)
        for (let r = 0; r < width; r++)
          store<f32>(to + ((<usize>i) << 6) + ((<usize>r) << 2), load<f32>(rows + <usize>r * row + ((<usize>i) << 2)))
    }
    packed += (<usize>k) << 6
  }
}

/**
 * Transposes 4 x 4 floats from four rows of a matrix, which are `row` bytes apart, to four rows of
 * a panel.
 */
function transposeFour(from: usize, row: usize, to: usize): void {
  const a = v128.load(from)
  const b = v128.load(from + row)
  const c = v128.load(from + 2 * row)
  const d = v128.load(from + 3 * row)
  const ab = v128.shuffle<f32>(a, b, 0, 4, 1, 5)
  const cd = v128.shuffle<f32>(c, d, 0, 4, 1, 5)
  const ab2 = v128.shuffle<f32>(a, b, 2, 6, 3, 7)
  const cd2 = v128.shuffle<f32>(c, d, 2, 6, 3, 7)
  v128.store(to, v128.shuffle<f64>(ab, cd, 0, 2))
  v128.store(to, v128.shuffle<f64>(ab, cd, 1, 3), 64)
  v128.store(to, v128.shuffle<f64>(ab2, cd2, 0, 2), 128)
  v128.store(to, v128.shuffle<f64>(ab2, cd2, 1, 3), 192)
}

/**
 * Computes c [m, n] = a [m, k] b, where b [k, n] is packed. Unless `addend` is 0, the matrix at this address is added. Its rows are `ldAddend`
 * floats apart; with 0, one row is added to all.
 */
export function multiply(
  a: usize,
  lda: i32,
  packed: usize,
  c: usize,
  ldc: i32,
  m: i32,
  k: i32,
  n: i32,
  addend: usize = 0,
  ldAddend: i32 = 0,
): void {
  multiplyWindows(a, lda, 1, 0, packed, c, ldc, m, k, n, addend, ldAddend)
}

/** Does the same as `multiply`, but b [k, n] is not packed. */
export function multiplyUnpacked(a: usize, lda: i32, b: usize, c: usize, m: i32, k: i32, n: i32, addend: usize, ldAddend: i32): void {
  for (let j = 0; j < n; j += 16) {
    const at = (<usize>j) << 2
    multiplyPanel(a, lda, 1, 1, 0, b + at, n, c + at, n, m, k, n - j, addend ? addend + at : 0, ldAddend)
  }
}

/** Does the same as `multiply`, but each row of a is a window: `lines` of k floats, which are `pitch` floats apart. b [lines k, n] is packed. */
export function multiplyWindows(
  a: usize,
  lda: i32,
  lines: i32,
  pitch: i32,
  packed: usize,
  c: usize,
  ldc: i32,
  m: i32,
  k: i32,
  n: i32,
  addend: usize = 0,
  ldAddend: i32 = 0,
): void {
  for (let j = 0; j < n; j += 16) {
    const at = (<usize>j) << 2
    multiplyPanel(a, lda, 1, lines, pitch - k, packed, 16, c + at, ldc, m, k, n - j, addend ? addend + at : 0, ldAddend)
    packed += (<usize>(lines * k)) << 6
  }
}

/**
 * Computes c [m, n] = a [m, k] b' (+ addend, like c), where b [n, k] is read once, in order. k and n must be multiples of 4. Each result is the sum of
 * four sums, over every fourth product.
 */
export function multiplyRows(a: usize, b: usize, c: usize, m: i32, k: i32, n: i32, addend: usize): void {
  const row = (<usize>k) << 2
  const rowC = (<usize>n) << 2
  for (let j = 0; j < n; j += 4) {
    const at = (<usize>j) << 2
    for (let i = 0; i < m; i += 2) {
      const first = a + <usize>i * row
      const to = at + <usize>i * rowC
      const isPair = i + 1 < m
      dotTwoByFour(first, isPair ? first + row : first, b, row, k)
      v128.store(c + to, addend ? f32x4.add(v128.load(edgeTile), v128.load(addend + to)) : v128.load(edgeTile))
      if (isPair) {
        const next = to + rowC
        v128.store(c + next, addend ? f32x4.add(v128.load(edgeTile, 16), v128.load(addend + next)) : v128.load(edgeTile, 16))
      }
    }
    b += 4 * row
  }
}

/** Writes the products of two rows with four others to `edgeTile`, as two vectors. */
function dotTwoByFour(a0: usize, a1: usize, b: usize, row: usize, k: i32): void {
  let c00 = f32x4.splat(0)
  let c01 = c00
  let c02 = c00
  let c03 = c00
  let c10 = c00
  let c11 = c00
  let c12 = c00
  let c13 = c00
  let b1 = b + row
  let b2 = b1 + row
  let b3 = b2 + row
  let remaining = k >> 2
  do {
    const x0 = v128.load(a0)
    const x1 = v128.load(a1)
    let y = v128.load(b)
    c00 = multiplyAdd(x0, y, c00)
    c10 = multiplyAdd(x1, y, c10)
    y = v128.load(b1)
    c01 = multiplyAdd(x0, y, c01)
    c11 = multiplyAdd(x1, y, c11)
    y = v128.load(b2)
    c02 = multiplyAdd(x0, y, c02)
    c12 = multiplyAdd(x1, y, c12)
    y = v128.load(b3)
    c03 = multiplyAdd(x0, y, c03)
    c13 = multiplyAdd(x1, y, c13)
    a0 += 16
    a1 += 16
    b += 16
    b1 += 16
    b2 += 16
    b3 += 16
  } while (--remaining)
  v128.store(edgeTile, sumLanesOfEach(c00, c01, c02, c03))
  v128.store(edgeTile, sumLanesOfEach(c10, c11, c12, c13), 16)
}

/** Returns the sum of the lanes of each vector. */
function sumLanesOfEach(a: v128, b: v128, c: v128, d: v128): v128 {
  const ab = f32x4.add(v128.shuffle<f32>(a, b, 0, 4, 1, 5), v128.shuffle<f32>(a, b, 2, 6, 3, 7))
  const cd = f32x4.add(v128.shuffle<f32>(c, d, 0, 4, 1, 5), v128.shuffle<f32>(c, d, 2, 6, 3, 7))
  return f32x4.add(v128.shuffle<f32>(ab, cd, 0, 1, 4, 5), v128.shuffle<f32>(ab, cd, 2, 3, 6, 7))
}

/** Computes c [m, n] = a' b, or with `accumulate` c + a' b. Neither a [k, m] nor b [k, n] is packed. */
export function multiplyTransposed(
  a: usize,
  lda: i32,
  b: usize,
  ldb: i32,
  c: usize,
  ldc: i32,
  m: i32,
  k: i32,
  n: i32,
  accumulate: bool,
): void {
  multiplyTransposedLines(a, lda, 1, 0, b, ldb, c, ldc, m, k, n, accumulate)
}

/** Does the same as `multiplyTransposed`, but a consists of `lines` blocks of k rows, which begin `pitch` floats apart. b is [lines k, n]. */
export function multiplyTransposedLines(
  a: usize,
  lda: i32,
  lines: i32,
  pitch: i32,
  b: usize,
  ldb: i32,
  c: usize,
  ldc: i32,
  m: i32,
  k: i32,
  n: i32,
  accumulate: bool,
): void {
  for (let j = 0; j < n; j += 16) {
    const at = (<usize>j) << 2
    multiplyPanel(a, 1, lda, lines, pitch - k * lda, b + at, ldb, c + at, ldc, m, k, n - j, accumulate ? c + at : 0, ldc)
  }
}

/**
 * Computes up to 16 columns of c. Rows and columns of a are `rowA` and `columnA` floats apart. `skip` is the distance from the end of a line to
 * the next.
 */
function multiplyPanel(
  a: usize,
  rowA: i32,
  columnA: i32,
  lines: i32,
  skip: i32,
  b: usize,
  rowB: i32,
  c: usize,
  rowC: i32,
  m: i32,
  k: i32,
  width: i32,
  addend: usize,
  rowAddend: i32,
): void {
  const nextA = (<usize>rowA) << 2
  const stepA = (<usize>columnA) << 2
  const stepB = (<usize>rowB) << 2
  const nextC = (<usize>rowC) << 2
  const nextAddend = (<usize>rowAddend) << 2
  const skipA = (<usize>skip) << 2
  if (width <= 8) {
    // A tile of 4 x 8 results wastes less than one of 2 x 16, and gives bitwise equal results.
    for (let i = 0; i < m; i += 4) {
      const rows = min(4, m - i)
      multiplyNarrowTile(a, nextA, rows - 1, stepA, lines, skipA, b, stepB, k)
      storeEdge(rows, width, 32, addend, nextAddend, c, nextC)
      a += 4 * nextA
      c += 4 * nextC
      if (addend) addend += 4 * nextAddend
    }
    return
  }
  if (IS_WIDE && width >= 16 && m >= 4) {
    const rows = <usize>(m & ~3)
    multiplyRowQuads(m >> 2, a, nextA, stepA, lines, skipA, b, stepB, k, addend, nextAddend, c, nextC)
    a += rows * nextA
    c += rows * nextC
    if (addend) addend += rows * nextAddend
    m &= 3
  }
  const wholePairs = width >= 16 ? m >> 1 : 0
  if (wholePairs) {
    multiplyRowPairs(wholePairs, a, nextA, stepA, lines, skipA, b, stepB, k, addend, nextAddend, c, nextC)
    a += 2 * <usize>wholePairs * nextA
    c += 2 * <usize>wholePairs * nextC
    if (addend) addend += 2 * <usize>wholePairs * nextAddend
  }
  for (let i = 2 * wholePairs; i < m; i += 2) {
    // With an odd number of rows, the last one is read twice, so that nothing beyond it is read.
    multiplyRowPairs(1, a, i + 1 < m ? nextA : 0, stepA, lines, skipA, b, stepB, k, 0, 0, edgeTile, 64)
    storeEdge(min(2, m - i), min(16, width), 64, addend, nextAddend, c, nextC)
    a += 2 * nextA
    c += 2 * nextC
    if (addend) addend += 2 * nextAddend
  }
}

/**
 * Computes `count` tiles c [2, 16] = a b (+ addend), one below the other. All distances are in
 * bytes.
 */
function multiplyRowPairs(
  count: i32,
  a: usize,
  nextA: usize,
  stepA: usize,
  lines: i32,
  skip: usize,
  b: usize,
  stepB: usize,
  k: i32,
  addend: usize,
  nextAddend: usize,
  c: usize,
  nextC: usize,
): void {
  do {
    let c00 = f32x4.splat(0)
    let c01 = c00
    let c02 = c00
    let c03 = c00
    let c10 = c00
    let c11 = c00
    let c12 = c00
    let c13 = c00
    if (addend) {
      c00 = v128.load(addend)
      c01 = v128.load(addend, 16)
      c02 = v128.load(addend, 32)
      c03 = v128.load(addend, 48)
      addend += nextAddend
      c10 = v128.load(addend)
      c11 = v128.load(addend, 16)
      c12 = v128.load(addend, 32)
      c13 = v128.load(addend, 48)
      addend += nextAddend
    }
    let a0 = a
    let a1 = a + nextA
    let from = b
    let line = lines
    do {
      let remaining = k
      do {
        const b0 = v128.load(from)
        const b1 = v128.load(from, 16)
        const b2 = v128.load(from, 32)
        const b3 = v128.load(from, 48)
        let x = v128.load32_splat(a0)
        c00 = multiplyAdd(x, b0, c00)
        c01 = multiplyAdd(x, b1, c01)
        c02 = multiplyAdd(x, b2, c02)
        c03 = multiplyAdd(x, b3, c03)
        x = v128.load32_splat(a1)
        c10 = multiplyAdd(x, b0, c10)
        c11 = multiplyAdd(x, b1, c11)
        c12 = multiplyAdd(x, b2, c12)
        c13 = multiplyAdd(x, b3, c13)
        a0 += stepA
        a1 += stepA
        from += stepB
      } while (--remaining)
      a0 += skip
      a1 += skip
    } while (--line)
    v128.store(c, c00)
    v128.store(c, c01, 16)
    v128.store(c, c02, 32)
    v128.store(c, c03, 48)
    c += nextC
    v128.store(c, c10)
    v128.store(c, c11, 16)
    v128.store(c, c12, 32)
    v128.store(c, c13, 48)
    c += nextC
    a += 2 * nextA
  } while (--count)
}

/**
 * Computes `edgeTile` [4, 8] = a b. `last` is the index of the last row of a, which is read in
 * place of all later rows. All distances are in bytes.
 */
function multiplyNarrowTile(
  a: usize,
  nextA: usize,
  last: i32,
  stepA: usize,
  lines: i32,
  skip: usize,
  b: usize,
  stepB: usize,
  k: i32,
): void {
  let c00 = f32x4.splat(0)
  let c01 = c00
  let c10 = c00
  let c11 = c00
  let c20 = c00
  let c21 = c00
  let c30 = c00
  let c31 = c00
  let a1 = a + <usize>min(1, last) * nextA
  let a2 = a + <usize>min(2, last) * nextA
  let a3 = a + <usize>last * nextA
  do {
    let remaining = k
    do {
      const b0 = v128.load(b)
      const b1 = v128.load(b, 16)
      let x = v128.load32_splat(a)
      c00 = multiplyAdd(x, b0, c00)
      c01 = multiplyAdd(x, b1, c01)
      x = v128.load32_splat(a1)
      c10 = multiplyAdd(x, b0, c10)
      c11 = multiplyAdd(x, b1, c11)
      x = v128.load32_splat(a2)
      c20 = multiplyAdd(x, b0, c20)
      c21 = multiplyAdd(x, b1, c21)
      x = v128.load32_splat(a3)
      c30 = multiplyAdd(x, b0, c30)
      c31 = multiplyAdd(x, b1, c31)
      a += stepA
      a1 += stepA
      a2 += stepA
      a3 += stepA
      b += stepB
    } while (--remaining)
    a += skip
    a1 += skip
    a2 += skip
    a3 += skip
  } while (--lines)
  v128.store(edgeTile, c00)
  v128.store(edgeTile, c01, 16)
  v128.store(edgeTile, c10, 32)
  v128.store(edgeTile, c11, 48)
  v128.store(edgeTile, c20, 64)
  v128.store(edgeTile, c21, 80)
  v128.store(edgeTile, c30, 96)
  v128.store(edgeTile, c31, 112)
}

/** Copies the part of `edgeTile` that is inside the matrix to c, and adds `addend`. Rows of `edgeTile` are `row` bytes apart. */
function storeEdge(rows: i32, columns: i32, row: usize, addend: usize, nextAddend: usize, c: usize, nextC: usize): void {
  for (let r: usize = 0; r < <usize>rows; r++)
    for (let j = 0; j < columns; j += 4) {
      const at = (<usize>j) << 2
      let value = v128.load(edgeTile + r * row + at)
      if (addend) value = f32x4.add(value, v128.load(addend + r * nextAddend + at))
      storeLanes(c + r * nextC + at, value, columns - j)
    }
}
