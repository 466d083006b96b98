// Quantizes floats for int16-matmul.ts. The k values that are summed together share a scale: their largest magnitude over the limit L. Two neighbors along
// the sum make a pair of 32 bits. A panel has 16 rows of a left factor, or 16 columns of a right one: [pairs][16], followed by their 16 scales.
//
// No sum overflows. |x| <= largest, and two roundings of float32 make |x (L / largest)| at most L (1 + 2^-22), which rounds to L. And k L^2 < 2^31, because
// L < 2^11 for k <= 2^9, L < 2^12 for k <= 2^7, and L < 2^13 for k <= 2^5.
//
// Magnitudes are compared by their bits, so NaN and infinity are the largest. They become the scale, and with it no result is finite.

function limitOf(k: i32): f32 {
  return k <= 32 ? 8191 : k <= 128 ? 4095 : 2047
}

/** Constants are in memory for the same reason as in exp.ts. */
const numbers: usize = memory.data<u32>([
  // all bits but the sign
  0x7fffffff,
  // 2^-100. No magnitude counts as smaller, so that its inverse is finite.
  0x0d800000,
  // 1.5 x 2^23. Adding it rounds to a whole number, which is then in the last 16 bits.
  0x4b400000,
])
const zeros: usize = memory.data(64, 16)

/** Packs the columns of matrix [k, n], which is read in whole panels. Zeros fill k up to a multiple of 4. */
export function packColumns(matrix: usize, ld: i32, k: i32, n: i32, panels: usize): void {
  const magnitude = v128.load32_splat(numbers)
  const magic = v128.load32_splat(numbers + 8)
  const limit = f32x4.splat(limitOf(k))
  const row = (<usize>ld) << 2
  for (let j = 0; j < n; j += 16) {
    let at = matrix + ((<usize>j) << 2)
    const end = at + <usize>k * row
    let most0 = v128.load32_splat(numbers + 4)
    let most1 = most0
    let most2 = most0
    let most3 = most0
    let from = at
    do {
      most0 = i32x4.max_s(most0, v128.and(v128.load(from, 0), magnitude))
      most1 = i32x4.max_s(most1, v128.and(v128.load(from, 16), magnitude))
      most2 = i32x4.max_s(most2, v128.and(v128.load(from, 32), magnitude))
      most3 = i32x4.max_s(most3, v128.and(v128.load(from, 48), magnitude))
      from += row
    } while (from !== end)
    const factor0 = f32x4.div(limit, most0)
    const factor1 = f32x4.div(limit, most1)
    const factor2 = f32x4.div(limit, most2)
    const factor3 = f32x4.div(limit, most3)
    const scales = panels + panelBytes(k) - 64
    do {
      const first = at < end ? at : zeros
      const second = at + row < end ? at + row : zeros
      const pairs0 = inline.always(paired(v128.load(first, 0), v128.load(second, 0), factor0, magic))
      const pairs1 = inline.always(paired(v128.load(first, 16), v128.load(second, 16), factor1, magic))
      const pairs2 = inline.always(paired(v128.load(first, 32), v128.load(second, 32), factor2, magic))
      const pairs3 = inline.always(paired(v128.load(first, 48), v128.load(second, 48), factor3, magic))
      v128.store(panels, pairs0, 0)
      v128.store(panels, pairs1, 16)
      v128.store(panels, pairs2, 32)
      v128.store(panels, pairs3, 48)
      at += 2 * row
      panels += 64
    } while (panels !== scales)
    v128.store(scales, f32x4.div(most0, limit), 0)
    v128.store(scales, f32x4.div(most1, limit), 16)
    v128.store(scales, f32x4.div(most2, limit), 32)
    v128.store(scales, f32x4.div(most3, limit), 48)
    panels += 64
  }
}

/** Packs the rows of matrix [m, k]. Zeros must follow each row up to a multiple of 4. The last row is repeated up to a multiple of 4, and the rest of its panel gets scale 0. */
export function packRows(matrix: usize, ld: i32, m: i32, k: i32, panels: usize): void {
  const magic = v128.load32_splat(numbers + 8)
  const limit = f32x4.splat(limitOf(k))
  const row = (<usize>ld) << 2
  const bytes = (<usize>((k + 3) & ~3)) << 2
  const last = matrix + <usize>(m - 1) * row
  if (m & 15) memory.fill(placeOf(panels, m & ~15, k) + 8 * bytes, 0, 64)
  // This is a loop of its own, so that no row waits for its division.
  for (let i = 0; i < m; i += 4) {
    const a = matrix + <usize>i * row
    v128.store(
      placeOf(panels, i, k) + 8 * bytes,
      largestOfRows(a, min(a + row, last), min(a + 2 * row, last), min(a + 3 * row, last), bytes),
    )
  }
  for (let i = 0; i < m; i += 4) {
    const a = matrix + <usize>i * row
    const b = min(a + row, last)
    const c = min(b + row, last)
    const d = min(c + row, last)
    let to = placeOf(panels, i, k)
    const largest = v128.load(to + 8 * bytes)
    const factors = f32x4.div(limit, largest)
    let at: usize = 0
    do {
      const w = v128.load(a + at)
      const x = v128.load(b + at)
      const y = v128.load(c + at)
      const z = v128.load(d + at)
      v128.store(
        to,
        inline.always(paired(v128.shuffle<f64>(low(w, x), low(y, z), 0, 2), v128.shuffle<f64>(low(w, x), low(y, z), 1, 3), factors, magic)),
      )
      v128.store(
        to,
        inline.always(
          paired(v128.shuffle<f64>(high(w, x), high(y, z), 0, 2), v128.shuffle<f64>(high(w, x), high(y, z), 1, 3), factors, magic),
        ),
        64,
      )
      to += 128
      at += 16
    } while (at !== bytes)
    v128.store(to, f32x4.div(largest, limit))
  }
}

export function panelBytes(k: i32): usize {
  return ((<usize>((k + 3) & ~3)) << 5) + 64
}

/** Returns the address of the first pair of row or column i. */
export function placeOf(panels: usize, i: i32, k: i32): usize {
  return panels + <usize>(i >> 4) * panelBytes(k) + ((<usize>(i & 15)) << 2)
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

function paired(first: v128, second: v128, factors: v128, magic: v128): v128 {
  const upper = i32x4.shl(f32x4.add(f32x4.mul(second, factors), magic), 16)
  return v128.shuffle<i16>(f32x4.add(f32x4.mul(first, factors), magic), upper, 0, 9, 2, 11, 4, 13, 6, 15)
}

function low(a: v128, b: v128): v128 {
  return v128.shuffle<i32>(a, b, 0, 4, 1, 5)
}

function high(a: v128, b: v128): v128 {
  return v128.shuffle<i32>(a, b, 2, 6, 3, 7)
}
