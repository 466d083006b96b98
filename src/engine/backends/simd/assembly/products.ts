// Dot products of the rows (lines) of two float64 matrices. Results equal those of plain JavaScript bit for bit:
// each sum is added up in order, and nothing is fused. SIMD lanes hold different lines of b. Pointers are byte
// addresses.

/** Returns the number of float64 values of scratch for `multiplyLines`. */
export function multiplyLinesScratch(length: i32): i32 {
  return 8 * length + 16
}

/**
 * Computes c [n, m], the dot products of the n lines of a with the m lines of b, each of `length`
 * values. If c is known to be symmetric, about half of it is mirrored from the other half: the same
 * entries as in orthogonal.ts.
 */
export function multiplyLines(a: usize, b: usize, c: usize, n: i32, m: i32, length: i32, isSymmetric: bool, scratch: usize): void {
  const lineBytes = (<usize>length) << 3
  const block = scratch + 8 * lineBytes
  for (let j = 0; j < m; j += 8) {
    // Eight lines of b are interleaved in scratch, as [length, 8]. `block` follows them.
    for (let lane = 0; lane < 8; lane++) {
      const from = b + <usize>min(j + lane, m - 1) * lineBytes
      for (let k: usize = 0; k < lineBytes; k += 8) store<f64>(scratch + 8 * k + ((<usize>lane) << 3), load<f64>(from + k))
    }
    const rows = isSymmetric ? min(n, j + 8) : n
    for (let i = 0; i < rows; i += 2) {
      multiplyTwoByEight(a + <usize>i * lineBytes, a + <usize>min(i + 1, n - 1) * lineBytes, scratch, length, block)
      for (let row = i; row < min(i + 2, n); row++)
        for (let column = j; column < min(j + 8, m); column++) {
          const value = load<f64>(block + ((<usize>(8 * (row - i) + column - j)) << 3))
          if (isSymmetric && column < (row & ~3)) continue
          store<f64>(c + ((<usize>(row * m + column)) << 3), value)
          if (isSymmetric) store<f64>(c + ((<usize>(column * m + row)) << 3), value)
        }
    }
  }
}

/**
 * Computes block [2, 8], the dot products of the lines a0 and a1 with eight interleaved lines b.
 */
function multiplyTwoByEight(a0: usize, a1: usize, b: usize, length: i32, block: usize): void {
  let c00 = f64x2.splat(0)
  let c01 = c00
  let c02 = c00
  let c03 = c00
  let c10 = c00
  let c11 = c00
  let c12 = c00
  let c13 = c00
  do {
    const x0 = v128.load64_splat(a0)
    const x1 = v128.load64_splat(a1)
    let y = v128.load(b)
    c00 = f64x2.add(c00, f64x2.mul(x0, y))
    c10 = f64x2.add(c10, f64x2.mul(x1, y))
    y = v128.load(b, 16)
    c01 = f64x2.add(c01, f64x2.mul(x0, y))
    c11 = f64x2.add(c11, f64x2.mul(x1, y))
    y = v128.load(b, 32)
    c02 = f64x2.add(c02, f64x2.mul(x0, y))
    c12 = f64x2.add(c12, f64x2.mul(x1, y))
    y = v128.load(b, 48)
    c03 = f64x2.add(c03, f64x2.mul(x0, y))
    c13 = f64x2.add(c13, f64x2.mul(x1, y))
    a0 += 8
    a1 += 8
    b += 64
  } while (--length)
  v128.store(block, c00)
  v128.store(block, c01, 16)
  v128.store(block, c02, 32)
  v128.store(block, c03, 48)
  v128.store(block, c10, 64)
  v128.store(block, c11, 80)
  v128.store(block, c12, 96)
  v128.store(block, c13, 112)
}
