// Rounds floats to 12-bit integers for int16-dense.ts. All values that are summed together share a scale: their largest magnitude over LIMIT. Two neighbors
// along the sum make a pair of 32 bits. A panel is [pairs][8]: eight rows of a left factor, or eight columns of a right one.
//
// No value exceeds LIMIT: |x| <= largest, and two roundings of float32 make |x (LIMIT / largest)| at most LIMIT (1 + 2^-22), which rounds to LIMIT.
// Magnitudes are compared by their bits, so NaN and infinity are the largest. They become the scale, and with it no result is finite.

const LIMIT: f32 = 2047

/** Constants are in memory for the same reason as in exp.ts. */
const numbers: usize = memory.data<u32>([
  // all bits but the sign
  0x7fffffff,
  // 2^-100. No magnitude counts as smaller, so that its inverse is finite.
  0x0d800000,
  // 1.5 x 2^23. Adding it rounds to a whole number, which is then in the last 16 bits.
  0x4b400000,
])

/** Packs the columns of matrix [k, n], whose rows are `row` bytes apart, and writes scales [n]. Zeros fill k up to a multiple of 4. */
export function packColumns(matrix: usize, row: usize, k: i32, n: i32, panels: usize, scales: usize): void {
  const magnitude = v128.load32_splat(numbers)
  const magic = v128.load32_splat(numbers + 8)
  for (let j = 0; j < n; j += 8) {
    const first = matrix + ((<usize>j) << 2)
    const end = first + <usize>k * row
    let left = v128.load32_splat(numbers + 4)
    let right = left
    for (let at = first; at < end; at += row) {
      left = i32x4.max_s(left, v128.and(v128.load(at), magnitude))
      right = i32x4.max_s(right, v128.and(v128.load(at, 16), magnitude))
    }
    left = factorsFor(left, scales)
    right = factorsFor(right, scales + 16)
    let at = first
    let to = panels
    for (; at + row < end; at += 2 * row) {
      const next = at + row
      const a = paired(rounded(v128.load(at), left, magic), rounded(v128.load(next), left, magic))
      const b = paired(rounded(v128.load(at, 16), right, magic), rounded(v128.load(next, 16), right, magic))
      v128.store(to, a)
      v128.store(to, b, 16)
      to += 32
    }
    if (k & 1) {
      v128.store(to, paired(rounded(v128.load(at), left, magic), magic))
      v128.store(to, paired(rounded(v128.load(at, 16), right, magic), magic), 16)
      to += 32
    }
    panels += panelBytes(k)
    if (to < panels) memory.fill(to, 0, 32)
    scales += 32
  }
}

/** Packs the rows of matrix [m, k], and writes scales [m]. k must be a multiple of 8. The last row is repeated up to a multiple of 4. */
export function packRows(matrix: usize, row: usize, m: i32, k: i32, panels: usize, scales: usize): void {
  const magic = v128.load32_splat(numbers + 8)
  const bytes = (<usize>k) << 2
  for (let i = 0; i < m; i += 4) {
    const a = matrix + <usize>i * row
    const b = matrix + <usize>min(i + 1, m - 1) * row
    const c = matrix + <usize>min(i + 2, m - 1) * row
    const d = matrix + <usize>min(i + 3, m - 1) * row
    const factors = factorsFor(largestOfRows(a, b, c, d, bytes), scales + ((<usize>i) << 2))
    const ofA = v128.shuffle<f32>(factors, factors, 0, 0, 0, 0)
    const ofB = v128.shuffle<f32>(factors, factors, 1, 1, 1, 1)
    const ofC = v128.shuffle<f32>(factors, factors, 2, 2, 2, 2)
    const ofD = v128.shuffle<f32>(factors, factors, 3, 3, 3, 3)
    let to = placeOf(panels, i, k)
    for (let at: usize = 0; at < bytes; at += 32) {
      const w = inline.always(fourPairs(a + at, ofA, magic))
      const x = inline.always(fourPairs(b + at, ofB, magic))
      const y = inline.always(fourPairs(c + at, ofC, magic))
      const z = inline.always(fourPairs(d + at, ofD, magic))
      v128.store(to, v128.shuffle<f64>(low(w, x), low(y, z), 0, 2))
      v128.store(to, v128.shuffle<f64>(low(w, x), low(y, z), 1, 3), 32)
      v128.store(to, v128.shuffle<f64>(high(w, x), high(y, z), 0, 2), 64)
      v128.store(to, v128.shuffle<f64>(high(w, x), high(y, z), 1, 3), 96)
      to += 128
    }
  }
}

export function panelBytes(k: i32): usize {
  return (<usize>((k + 3) & ~3)) << 4
}

/** Returns the address of the first pair of row or column i. */
export function placeOf(panels: usize, i: i32, k: i32): usize {
  return panels + <usize>(i >> 3) * panelBytes(k) + ((<usize>(i & 7)) << 2)
}

function largestOfRows(a: usize, b: usize, c: usize, d: usize, bytes: usize): v128 {
  const magnitude = v128.load32_splat(numbers)
  let w = v128.load32_splat(numbers + 4)
  let x = w
  let y = w
  let z = w
  for (let at: usize = 0; at < bytes; at += 16) {
    w = i32x4.max_s(w, v128.and(v128.load(a + at), magnitude))
    x = i32x4.max_s(x, v128.and(v128.load(b + at), magnitude))
    y = i32x4.max_s(y, v128.and(v128.load(c + at), magnitude))
    z = i32x4.max_s(z, v128.and(v128.load(d + at), magnitude))
  }
  const wx = i32x4.max_s(low(w, x), high(w, x))
  const yz = i32x4.max_s(low(y, z), high(y, z))
  return i32x4.max_s(v128.shuffle<f64>(wx, yz, 0, 2), v128.shuffle<f64>(wx, yz, 1, 3))
}

/** Writes four scales, and returns their inverses. */
function factorsFor(largest: v128, scales: usize): v128 {
  v128.store(scales, f32x4.div(largest, f32x4.splat(LIMIT)))
  return f32x4.div(f32x4.splat(LIMIT), largest)
}

function rounded(values: v128, factors: v128, magic: v128): v128 {
  return f32x4.add(f32x4.mul(values, factors), magic)
}

function paired(first: v128, second: v128): v128 {
  return v128.shuffle<i16>(first, i32x4.shl(second, 16), 0, 9, 2, 11, 4, 13, 6, 15)
}

function fourPairs(at: usize, factors: v128, magic: v128): v128 {
  const first = i32x4.sub(rounded(v128.load(at), factors, magic), magic)
  return i16x8.narrow_i32x4_s(first, i32x4.sub(rounded(v128.load(at, 16), factors, magic), magic))
}

function low(a: v128, b: v128): v128 {
  return v128.shuffle<i32>(a, b, 0, 4, 1, 5)
}

function high(a: v128, b: v128): v128 {
  return v128.shuffle<i32>(a, b, 2, 6, 3, 7)
}
