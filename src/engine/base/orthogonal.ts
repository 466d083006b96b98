/*
 * The nearest thing to an orthogonal matrix, as Muon needs it (Jordan 2024). With G = U S V' it is
 * about U V': all directions of the gradient count alike, however small they are. Keller Jordan's
 * iteration X = a X + b (X X') X + c (X X')^2 X, begun with G / |G|, brings singular values to
 * between 0.7 and 1.2. It multiplies X by polynomials of X X', so it can be done with that small
 * square matrix alone. This form in float64 is the reference for the kernels of WebGPU and the SIMD
 * backends, and what settings up to version 6 get on the CPU.
 */

import { lengthOf } from './sums.ts'
import type { Matrix, Products, VectorSpace } from './vector.ts'

export type { Matrix }

/** The coefficients a, b and c. */
export const NEWTON_SCHULZ = [3.4445, -4.775, 2.0315] as const
const [A, B, C] = NEWTON_SCHULZ

/** Replaces the matrix by `length` times its orthogonal form. A matrix of zeros stays as it is. */
export function orthogonalize(
  vector: Float32Array,
  { offset, rows, columns }: Matrix,
  length: number,
  {
    iterations = 5,
    products = plainProducts,
    newtonSchulz,
  }: { iterations?: number } & Pick<VectorSpace, 'products' | 'newtonSchulz'> = {},
): void {
  const values = vector.subarray(offset, offset + rows * columns)
  const norm = lengthOf(values)
  if (norm === 0) return
  if (
    newtonSchulz?.(
      values,
      { rows, columns },
      { coefficients: NEWTON_SCHULZ, iterations, before: 1 / norm, after: length },
    )
  )
    return
  const ofRows = new Float64Array(values.length)
  const ofColumns = new Float64Array(values.length)
  for (let k = 0; k < values.length; k++) ofRows[k] = values[k] / norm
  // Eight rows at a time, so that whole cache lines are written.
  for (let first = 0; first < rows; first += 8)
    for (let c = 0; c < columns; c++)
      for (let r = first; r < Math.min(rows, first + 8); r++)
        ofColumns[c * rows + r] = ofRows[r * columns + c]
  // The square matrix is that of the rows if they are fewer, otherwise that of the columns.
  const byRows = rows <= columns
  const [n, long, lines] = byRows ? [rows, columns, ofRows] : [columns, rows, ofColumns]
  const times = (a: Float64Array, b: Float64Array, size = n) =>
    products(a, b, { n, m: n, length: size, isSymmetric: true })
  // The factor is symmetric, so its rows are its columns.
  const factor = polynomial(times(lines, lines, long), n, iterations, times)
  const sizes = { n: rows, m: columns, length: n, isSymmetric: false }
  const result = byRows ? products(factor, ofColumns, sizes) : products(ofRows, factor, sizes)
  for (let k = 0; k < values.length; k++) values[k] = length * result[k]
}

/** Returns P with P X = the result of all iterations, from X X' [n, n]. */
function polynomial(
  gram: Float64Array,
  n: number,
  iterations: number,
  times: (a: Float64Array, b: Float64Array) => Float64Array,
): Float64Array {
  let square = gram
  let total: Float64Array | null = null
  for (let i = 0; i < iterations; i++) {
    const factor = times(square, square)
    for (let k = 0; k < n * n; k++) factor[k] = C * factor[k] + B * square[k]
    for (let k = 0; k < n; k++) factor[k * n + k] += A
    total = total ? times(factor, total) : factor
    // All of these are polynomials of the same symmetric matrix, so they commute, and their
    // products are symmetric.
    if (i < iterations - 1) square = times(times(factor, square), factor)
  }
  return total as Float64Array
}

const plainProducts: Products = (a, b, { n, m, length, isSymmetric }) => {
  const result = new Float64Array(n * m)
  // Blocks of 2 x 4 lines, so that each value that is loaded counts several times.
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
      const found = [ps, pt, pu, pv, qs, qt, qu, qv]
      for (let c = 0; c < 8; c++) {
        const [row, column] = [i + (c >> 2), j + (c & 3)]
        if (row >= n || column >= m) continue
        result[row * m + column] = found[c]
        if (isSymmetric) result[column * m + row] = found[c]
      }
    }
  }
  return result
}
