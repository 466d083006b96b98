// Quantizes floats for int16-matmul.ts. The k values that are summed together share a scale: their largest magnitude over the limit L. Two neighbors along
// the sum make a pair of 32 bits. A panel has 16 rows of a left factor, or 16 columns of a right one: [pairs][16], followed by their 16 scales.
//
// No sum overflows. |x| <= largest, and two roundings of float32 make |x (L / largest)| at most L (1 + 2^-22), which rounds to L. And k L^2 < 2^31, because
// L < 2^11 for k <= 2^9, L < 2^12 for k <= 2^7, and L < 2^13 for k <= 2^5.
//
// Magnitudes are compared by their bits, so NaN and infinity are the largest. They become the scale, and with it no result is finite.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset.

function quantizationLimit(k: i32): f32 {
  return k <= 32 ? 8191 : k <= 128 ? 4095 : 2047
}

/** Constants are read from memory, since engines would build SIMD literals anew at every use. */
const constants: usize = memory.data<u32>([
  // all bits but the sign
  0x7fffffff,
  // 2^-100. No magnitude counts as smaller, so that its inverse is finite.
  0x0d800000,
  // 1.5 x 2^23. Adding it rounds to a whole number, which is then in the last 16 bits.
  0x4b400000,
])
const zeros: usize = memory.data(64, 16)

/**
 * Packs the columns of matrix [k, n], whose rows are `ld` floats apart. The matrix is read in whole
 * panels. Zeros fill k up to a multiple of 4.
 */
export function packColumns(matrix: usize, ld: i32, k: i32, n: i32, panels: usize): void {
  const magnitudeMask = v128.load32_splat(constants)
  const roundingShift = v128.load32_splat(constants + 8)
  const limit = f32x4.splat(quantizationLimit(k))
  const row = (<usize>ld) << 2
  for (let j = 0; j < n; j += 16) {
    let at = matrix + ((<usize>j) << 2)
    const end = at + <usize>k * row
    let max0 = v128.load32_splat(constants + 4)
    let max1 = max0
    let max2 = max0
    let max3 = max0
    let from = at
    do {
      max0 = i32x4.max_s(max0, v128.and(v128.load(from, 0), magnitudeMask))
      max1 = i32x4.max_s(max1, v128.and(v128.load(from, 16), magnitudeMask))
      max2 = i32x4.max_s(max2, v128.and(v128.load(from, 32), magnitudeMask))
      max3 = i32x4.max_s(max3, v128.and(v128.load(from, 48), magnitudeMask))
      from += row
    } while (from !== end)
    const factor0 = f32x4.div(limit, max0)
    const factor1 = f32x4.div(limit, max1)
    const factor2 = f32x4.div(limit, max2)
    const factor3 = f32x4.div(limit, max3)
    const scales = panels + panelBytes(k) - 64
    do {
      const first = at < end ? at : zeros
      const second = at + row < end ? at + row : zeros
      const pairs0 = inline.always(quantizePair(v128.load(first, 0), v128.load(second, 0), factor0, roundingShift))
      const pairs1 = inline.always(quantizePair(v128.load(first, 16), v128.load(second, 16), factor1, roundingShift))
      const pairs2 = inline.always(quantizePair(v128.load(first, 32), v128.load(second, 32), factor2, roundingShift))
      const pairs3 = inline.always(quantizePair(v128.load(first, 48), v128.load(second, 48), factor3, roundingShift))
      v128.store(panels, pairs0, 0)
      v128.store(panels, pairs1, 16)
      v128.store(panels, pairs2, 32)
      v128.store(panels, pairs3, 48)
      at += 2 * row
      panels += 64
    } while (panels !== scales)
    v128.store(scales, f32x4.div(max0, limit), 0)
    v128.store(scales, f32x4.div(max1, limit), 16)
    v128.store(scales, f32x4.div(max2, limit), 32)
    v128.store(scales, f32x4.div(max3, limit), 48)
    panels += 64
  }
}

/** Packs the rows of matrix [m, k]. Zeros must follow each row up to a multiple of 4. The last row is repeated up to a multiple of 4, and the rest of its panel gets scale 0. */
export function packRows(matrix: usize, ld: i32, m: i32, k: i32, panels: usize): void {
  const roundingShift = v128.load32_splat(constants + 8)
  const limit = f32x4.splat(quantizationLimit(k))
  const row = (<usize>ld) << 2
  const bytes = (<usize>((k + 3) & ~3)) << 2
  const last = matrix + <usize>(m - 1) * row
  // A panel's scales begin `8 * bytes` after its first pair.
  if (m & 15) memory.fill(addressInPanels(panels, m & ~15, k) + 8 * bytes, 0, 64)
  // This is a loop of its own, so that no row waits for its division.
  for (let i = 0; i < m; i += 4) {
    const a = matrix + <usize>i * row
    v128.store(
      addressInPanels(panels, i, k) + 8 * bytes,
      findRowMaxima(a, min(a + row, last), min(a + 2 * row, last), min(a + 3 * row, last), bytes),
    )
  }
  for (let i = 0; i < m; i += 4) {
    const a = matrix + <usize>i * row
    const b = min(a + row, last)
    const c = min(b + row, last)
    const d = min(c + row, last)
    let to = addressInPanels(panels, i, k)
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
        inline.always(
          quantizePair(
            v128.shuffle<f64>(interleaveLow(w, x), interleaveLow(y, z), 0, 2),
            v128.shuffle<f64>(interleaveLow(w, x), interleaveLow(y, z), 1, 3),
            factors,
            roundingShift,
          ),
        ),
      )
      v128.store(
        to,
        inline.always(
          quantizePair(
            v128.shuffle<f64>(interleaveHigh(w, x), interleaveHigh(y, z), 0, 2),
            v128.shuffle<f64>(interleaveHigh(w, x), interleaveHigh(y, z), 1, 3),
            factors,
            roundingShift,
          ),
        ),
        64,
      )
      to += 128
      at += 16
    } while (at !== bytes)
    v128.store(to, f32x4.div(largest, limit))
  }
}

/**
 * Returns the size of a panel: 16 times k int16 values, with k rounded up to a multiple of 4, and
 * 64 bytes of scales.
 */
export function panelBytes(k: i32): usize {
  return ((<usize>((k + 3) & ~3)) << 5) + 64
}

/** Returns the address of the first pair of row or column i. */
export function addressInPanels(panels: usize, i: i32, k: i32): usize {
  return panels + <usize>(i >> 4) * panelBytes(k) + ((<usize>(i & 15)) << 2)
}

/**
 * Returns the largest magnitude of each of the four rows at the addresses a to d, one in each lane.
 */
function findRowMaxima(a: usize, b: usize, c: usize, d: usize, bytes: usize): v128 {
  const magnitudeMask = v128.load32_splat(constants)
  let w = v128.load32_splat(constants + 4)
  let x = w
  let y = w
  let z = w
  for (let at: usize = 0; at < bytes; at += 16) {
    w = i32x4.max_s(w, v128.and(v128.load(a + at), magnitudeMask))
    x = i32x4.max_s(x, v128.and(v128.load(b + at), magnitudeMask))
    y = i32x4.max_s(y, v128.and(v128.load(c + at), magnitudeMask))
    z = i32x4.max_s(z, v128.and(v128.load(d + at), magnitudeMask))
  }
  const wx = i32x4.max_s(interleaveLow(w, x), interleaveHigh(w, x))
  const yz = i32x4.max_s(interleaveLow(y, z), interleaveHigh(y, z))
  return i32x4.max_s(v128.shuffle<f64>(wx, yz, 0, 2), v128.shuffle<f64>(wx, yz, 1, 3))
}

/**
 * Scales and rounds two vectors to int16. Each lane of the result has `first` in its lower half and
 * `second` in its upper half.
 */
function quantizePair(first: v128, second: v128, factors: v128, roundingShift: v128): v128 {
  const upper = i32x4.shl(f32x4.add(f32x4.mul(second, factors), roundingShift), 16)
  return v128.shuffle<i16>(f32x4.add(f32x4.mul(first, factors), roundingShift), upper, 0, 9, 2, 11, 4, 13, 6, 15)
}

function interleaveLow(a: v128, b: v128): v128 {
  return v128.shuffle<i32>(a, b, 0, 4, 1, 5)
}

function interleaveHigh(a: v128, b: v128): v128 {
  return v128.shuffle<i32>(a, b, 2, 6, 3, 7)
}
