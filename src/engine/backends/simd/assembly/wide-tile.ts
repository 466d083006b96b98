// The innermost loop of a matrix product for 256-bit SIMD. It is spelled out so that all sums stay in registers:
// `c21` holds row 2 and the second four columns of the tile. `nextA`, `nextAddend` and `nextC` are the bytes
// between rows, and `stepA` and `stepB` the bytes between the terms of a sum. A row of a consists of `lines`
// runs of k terms, with `skip` bytes between the runs.
//
// Pointers (`usize`) are byte addresses of float32 arrays, so `<< 2` turns an index into an offset. An optional
// array is absent if its address is 0.

import { multiplyAdd } from './lanes'

/** Computes `count` tiles c [4, 16] = a b (+ addend), one below the other. The results of a tile fit into eight registers of 256 bits. */
export function multiplyRowQuads(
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
    let c20 = c00
    let c21 = c00
    let c22 = c00
    let c23 = c00
    let c30 = c00
    let c31 = c00
    let c32 = c00
    let c33 = c00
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
      c20 = v128.load(addend)
      c21 = v128.load(addend, 16)
      c22 = v128.load(addend, 32)
      c23 = v128.load(addend, 48)
      addend += nextAddend
      c30 = v128.load(addend)
      c31 = v128.load(addend, 16)
      c32 = v128.load(addend, 32)
      c33 = v128.load(addend, 48)
      addend += nextAddend
    }
    let column = a
    let from = b
    let line = lines
    do {
      const end = from + <usize>k * stepB
      do {
        const b0 = v128.load(from)
        const b1 = v128.load(from, 16)
        const b2 = v128.load(from, 32)
        const b3 = v128.load(from, 48)
        let x = v128.load32_splat(column)
        c00 = multiplyAdd(x, b0, c00)
        c01 = multiplyAdd(x, b1, c01)
        c02 = multiplyAdd(x, b2, c02)
        c03 = multiplyAdd(x, b3, c03)
        let at = column + nextA
        x = v128.load32_splat(at)
        c10 = multiplyAdd(x, b0, c10)
        c11 = multiplyAdd(x, b1, c11)
        c12 = multiplyAdd(x, b2, c12)
        c13 = multiplyAdd(x, b3, c13)
        at += nextA
        x = v128.load32_splat(at)
        c20 = multiplyAdd(x, b0, c20)
        c21 = multiplyAdd(x, b1, c21)
        c22 = multiplyAdd(x, b2, c22)
        c23 = multiplyAdd(x, b3, c23)
        at += nextA
        x = v128.load32_splat(at)
        c30 = multiplyAdd(x, b0, c30)
        c31 = multiplyAdd(x, b1, c31)
        c32 = multiplyAdd(x, b2, c32)
        c33 = multiplyAdd(x, b3, c33)
        column += stepA
        from += stepB
      } while (from !== end)
      column += skip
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
    v128.store(c, c20)
    v128.store(c, c21, 16)
    v128.store(c, c22, 32)
    v128.store(c, c23, 48)
    c += nextC
    v128.store(c, c30)
    v128.store(c, c31, 16)
    v128.store(c, c32, 32)
    v128.store(c, c33, 48)
    c += nextC
    a += 4 * nextA
  } while (--count)
}
