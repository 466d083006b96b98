/* What the kernels do for Muon's orthogonalization (base/orthogonal.ts). */

import { NEWTON_SCHULZ } from '../../base/orthogonal.ts'
import type { GpuMath, NewtonSchulz, Products } from '../../base/vector.ts'
import type { Heap } from './heap.ts'

/** Does `GpuMath.orthogonalize` with the vector at an address. */
export function orthogonalizeIn(
  heap: Heap,
  v: { address: number; size: number },
  ...[matrices, factorOf, iterations]: Parameters<GpuMath['orthogonalize']>
): void {
  let end = 0
  for (const matrix of matrices.toSorted((a, b) => a.offset - b.offset)) {
    const { offset, rows, columns } = matrix
    const scratch = heap.allocate(heap.kernels.orthogonalScratch(rows, columns))
    heap.kernels.orthogonalize(
      v.address + 4 * offset,
      rows,
      columns,
      factorOf(matrix),
      iterations,
      ...NEWTON_SCHULZ,
      scratch,
    )
    heap.release(scratch)
    heap.floats(v.address, v.size).fill(0, end, offset)
    end = offset + rows * columns
  }
  heap.floats(v.address, v.size).fill(0, end)
}

export const productsIn =
  (heap: Heap): Products =>
  (a, b, { n, m, length, isSymmetric }) => {
    const ofA = heap.allocate(
      2 * (a.length + b.length + n * m + heap.kernels.productsScratch(length)),
    )
    const ofB = ofA + 8 * a.length
    const result = ofB + 8 * b.length
    heap.doubles(ofA, a.length).set(a)
    heap.doubles(ofB, b.length).set(b)
    heap.kernels.products(ofA, ofB, result, n, m, length, isSymmetric, result + 8 * n * m)
    const found = heap.doubles(result, n * m).slice()
    heap.release(ofA)
    return found
  }

/**
 * The iteration itself has more products than its form with the square matrix alone, but it does
 * not amplify rounding errors as that does.
 */
export const int16NewtonSchulz =
  (heap: Heap): NewtonSchulz =>
  (values, { rows, columns }, { coefficients: [a, b, c], iterations, before, after }) => {
    const [n, long] = [Math.min(rows, columns), Math.max(rows, columns)]
    if (rows % 16 !== 0 || columns % 16 !== 0) return false
    const { int16Multiply, int16Scratch, scale, addScaled } = heap.kernels
    const size = values.length
    const square = heap.allocate(2 * (n * n + size) + int16Scratch(columns, long))
    const factor = square + 4 * n * n
    let x = factor + 4 * n * n
    let next = x + 4 * size
    const scratch = next + 4 * size
    const byRows = rows === n
    heap.floats(x, size).set(values)
    // In two steps, because the inverse of a tiny norm is beyond float32.
    for (let half = 0; half < 2; half++) scale(x, Math.sqrt(before), size)
    for (let i = 1; i <= iterations; i++) {
      int16Multiply(x, !byRows, x, byRows, square, n, long, n, 0, 0, scratch)
      int16Multiply(square, true, square, false, factor, n, n, n, 0, 0, scratch)
      scale(factor, c / a, n * n)
      addScaled(factor, b / a, square, n * n)
      int16Multiply(
        byRows ? factor : x,
        false,
        byRows ? x : factor,
        false,
        next,
        rows,
        n,
        columns,
        x,
        columns,
        scratch,
      )
      scale(next, i === iterations ? a * after : a, size)
      ;[x, next] = [next, x]
    }
    values.set(heap.floats(x, size))
    heap.release(square)
    return true
  }
