/*
 * Muon's orthogonalization (base/orthogonal.ts) with the CPU's kernels. It is a Newton-Schulz
 * iteration, X <- a X + (b A + c A^2) X with A = X X^T, in float32, float64 or int16.
 */

import { NEWTON_SCHULZ } from '../../base/orthogonal.ts'
import type { GpuMath, NewtonSchulz, Products } from '../../base/vector.ts'
import type { Heap } from './heap.ts'

/**
 * Orthogonalizes the matrices within a vector in float32, and sets all its other entries to zero.
 */
export function orthogonalizeInHeap(
  heap: Heap,
  vector: { address: number; size: number },
  ...[matrices, getFactor, iterations]: Parameters<GpuMath['orthogonalize']>
): void {
  let previousEnd = 0
  for (const matrix of matrices.toSorted((a, b) => a.offset - b.offset)) {
    const { offset, rows, columns } = matrix
    const scratch = heap.allocate(heap.kernels.orthogonalScratch(rows, columns))
    heap.kernels.orthogonalize(
      vector.address + 4 * offset,
      rows,
      columns,
      getFactor(matrix),
      iterations,
      ...NEWTON_SCHULZ,
      scratch,
    )
    heap.release(scratch)
    heap.floats(vector.address, vector.size).fill(0, previousEnd, offset)
    previousEnd = offset + rows * columns
  }
  heap.floats(vector.address, vector.size).fill(0, previousEnd)
}

/**
 * Returns the function that computes a b^T [n, m] in float64, for a [n, length] and b [m, length].
 * Runs with trainer version 6 orthogonalize with it.
 */
export const createFloat64Products =
  (heap: Heap): Products =>
  (a, b, { n, m, length, isSymmetric }) => {
    // `allocate` counts float32 values, of which a float64 takes two.
    const addressA = heap.allocate(
      2 * (a.length + b.length + n * m + heap.kernels.multiplyLinesScratch(length)),
    )
    const addressB = addressA + 8 * a.length
    const resultAddress = addressB + 8 * b.length
    heap.doubles(addressA, a.length).set(a)
    heap.doubles(addressB, b.length).set(b)
    heap.kernels.multiplyLines(
      addressA,
      addressB,
      resultAddress,
      n,
      m,
      length,
      isSymmetric,
      resultAddress + 8 * n * m,
    )
    const products = heap.doubles(resultAddress, n * m).slice()
    heap.release(addressA)
    return products
  }

/**
 * Returns the iteration with int16 matrix products. That function returns false for a shape that it
 * cannot handle. It updates X in every step. Iterating on A alone would need fewer products, but
 * amplify their rounding errors.
 */
export const createInt16NewtonSchulz =
  (heap: Heap): NewtonSchulz =>
  (values, { rows, columns }, { coefficients: [a, b, c], iterations, inputScale, outputScale }) => {
    const [shortSide, longSide] = [Math.min(rows, columns), Math.max(rows, columns)]
    if (rows % 16 !== 0 || columns % 16 !== 0) return false
    const { int16Multiply, int16Scratch, scale, addScaled } = heap.kernels
    const size = values.length
    const gramAddress = heap.allocate(
      2 * (shortSide * shortSide + size) + int16Scratch(columns, longSide),
    )
    const polynomialAddress = gramAddress + 4 * shortSide * shortSide
    let x = polynomialAddress + 4 * shortSide * shortSide
    let nextX = x + 4 * size
    const scratch = nextX + 4 * size
    const isWide = rows === shortSide
    heap.floats(x, size).set(values)
    // X is scaled twice by the square root, because the inverse of a tiny norm would overflow
    // float32.
    for (let half = 0; half < 2; half++) scale(x, Math.sqrt(inputScale), size)
    for (let i = 1; i <= iterations; i++) {
      /**
       * The arguments are: left factor, whether it is transposed, right factor, whether it is
       * transposed, result, the three sizes, and an addend with its row stride (0: none).
       */
      int16Multiply(
        x,
        !isWide,
        x,
        isWide,
        gramAddress,
        shortSide,
        longSide,
        shortSide,
        0,
        0,
        scratch,
      )
      int16Multiply(
        gramAddress,
        true,
        gramAddress,
        false,
        polynomialAddress,
        shortSide,
        shortSide,
        shortSide,
        0,
        0,
        scratch,
      )
      scale(polynomialAddress, c / a, shortSide * shortSide)
      addScaled(polynomialAddress, b / a, gramAddress, shortSide * shortSide)
      int16Multiply(
        isWide ? polynomialAddress : x,
        false,
        isWide ? x : polynomialAddress,
        false,
        nextX,
        rows,
        shortSide,
        columns,
        x,
        columns,
        scratch,
      )
      scale(nextX, i === iterations ? a * outputScale : a, size)
      ;[x, nextX] = [nextX, x]
    }
    values.set(heap.floats(x, size))
    heap.release(gramAddress)
    return true
  }
