/*
 * Orthogonalizes a matrix approximately, as the optimizer Muon needs it (Jordan 2024). For G = U S
 * V', the result is about U V', in which all directions of the gradient count alike. The
 * Newton-Schulz iteration X = a X + b (X X') X + c (X X')^2 X, begun with G / |G|, brings singular
 * values to between 0.7 and 1.2. It multiplies X by polynomials of the Gram matrix X X', so it can
 * be done with that small square matrix alone.
 *
 * This form in float64 is the reference for the kernels of WebGPU and the SIMD backends. The
 * backends of TensorFlow.js use it too. A line is a row or a column that is contiguous in memory.
 */

import { euclideanNorm } from './sums.ts'
import type { Matrix } from './vector.ts'

export type { Matrix }

/** The coefficients a, b and c. */
export const NEWTON_SCHULZ = [3.4445, -4.775, 2.0315] as const
const [A, B, C] = NEWTON_SCHULZ

/**
 * Replaces the matrix by its orthogonal form, multiplied by `scale`. A matrix of zeros stays as it
 * is.
 */
export function orthogonalize(
  vector: Float32Array,
  { offset, rows, columns }: Matrix,
  scale: number,
  { iterations = 5 } = {},
): void {
  const values = vector.subarray(offset, offset + rows * columns)
  const norm = euclideanNorm(values)
  if (norm === 0) return
  const rowMajor = new Float64Array(values.length)
  const columnMajor = new Float64Array(values.length)
  for (let k = 0; k < values.length; k++) rowMajor[k] = values[k] / norm
  // The matrix is transposed eight rows at a time, so that whole cache lines are written.
  for (let first = 0; first < rows; first += 8)
    for (let c = 0; c < columns; c++)
      for (let r = first; r < Math.min(rows, first + 8); r++)
        columnMajor[c * rows + r] = rowMajor[r * columns + c]
  // The Gram matrix is built from the rows if they are fewer, otherwise from the columns.
  const isWide = rows <= columns
  const [n, lineLength, lines] = isWide ? [rows, columns, rowMajor] : [columns, rows, columnMajor]
  const multiplySymmetric = (a: Float64Array, b: Float64Array, size = n) =>
    multiplyLines(a, b, { n, m: n, length: size, isSymmetric: true })
  // The factor is symmetric, so its rows are its columns.
  const factor = computeIterationPolynomial(
    multiplySymmetric(lines, lines, lineLength),
    n,
    iterations,
    multiplySymmetric,
  )
  const sizes = { n: rows, m: columns, length: n, isSymmetric: false }
  const result = isWide
    ? multiplyLines(factor, columnMajor, sizes)
    : multiplyLines(rowMajor, factor, sizes)
  for (let k = 0; k < values.length; k++) values[k] = scale * result[k]
}

/**
 * Returns the matrix P for which P X is the result of all iterations, from the Gram matrix X X' [n,
 * n].
 */
function computeIterationPolynomial(
  gram: Float64Array,
  n: number,
  iterations: number,
  multiplySymmetric: (a: Float64Array, b: Float64Array) => Float64Array,
): Float64Array {
  let currentGram = gram
  let polynomial: Float64Array | null = null
  for (let i = 0; i < iterations; i++) {
    const factor = multiplySymmetric(currentGram, currentGram)
    for (let k = 0; k < n * n; k++) factor[k] = C * factor[k] + B * currentGram[k]
    for (let k = 0; k < n; k++) factor[k * n + k] += A
    polynomial = polynomial ? multiplySymmetric(factor, polynomial) : factor
    // All of these are polynomials of the same symmetric matrix, so they commute, and their
    // products are symmetric.
    if (i < iterations - 1)
      currentGram = multiplySymmetric(multiplySymmetric(factor, currentGram), factor)
  }
  return polynomial as Float64Array
}

/**
 * Returns the [n, m] dot products of the n lines of a with the m lines of b, each of which has
 * `length` values. If the result is known to be symmetric, about half of it is copied.
 */
function multiplyLines(
  a: Float64Array,
  b: Float64Array,
  { n, m, length, isSymmetric }: { n: number; m: number; length: number; isSymmetric: boolean },
): Float64Array {
  const result = new Float64Array(n * m)
  // Two lines of a (p, q) are multiplied with four of b (s, t, u, v) at once, so that each loaded
  // value is used several times.
  for (let i = 0; i < n; i += 2) {
    const [p, q] = [i * length, Math.min(i + 1, n - 1) * length]
    for (let j = isSymmetric ? i & ~3 : 0; j < m; j += 4) {
      const [s, t, u, v] = [
        j,
        Math.min(j + 1, m - 1),
        Math.min(j + 2, m - 1),
        Math.min(j + 3, m - 1),
      ].map((line) => line * length)
      let [ps, pt, pu, pv, qs, qt, qu, qv] = [0, 0, 0, 0, 0, 0, 0, 0]
      for (let k = 0; k < length; k++) {
        const x = a[p + k]
        const y = a[q + k]
        ps += x * b[s + k]
        pt += x * b[t + k]
        pu += x * b[u + k]
        pv += x * b[v + k]
        qs += y * b[s + k]
        qt += y * b[t + k]
        qu += y * b[u + k]
        qv += y * b[v + k]
      }
      const sums = [ps, pt, pu, pv, qs, qt, qu, qv]
      for (let c = 0; c < 8; c++) {
        const [row, column] = [i + (c >> 2), j + (c & 3)]
        if (row >= n || column >= m) continue
        result[row * m + column] = sums[c]
        if (isSymmetric) result[column * m + row] = sums[c]
      }
    }
  }
  return result
}
