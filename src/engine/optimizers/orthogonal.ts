/*
 * Orthogonalizes matrices approximately, as the optimizer Muon needs it (Jordan 2024). For G = U S
 * V', the result is about U V', in which all directions of the gradient count alike. The
 * Newton-Schulz iteration X = X (a I + b A + c A^2), begun with G / |G|, brings singular values to
 * between 0.7 and 1.2. It multiplies X by polynomials of the Gram matrix A = X' X, so it is done
 * with that small square matrix alone, and their product P is applied once at the end.
 */

import type { Matrix, Product } from '../base/device.ts'
import type { Formula } from '../base/formula.ts'
import type { Vector, VectorSpace } from '../base/vector.ts'

/** The coefficients a, b and c. */
export const NEWTON_SCHULZ = [3.4445, -4.775, 2.0315] as const

/** The inverse of a norm below 1e-37 would be beyond float32. */
const scaleToNorm: Formula = (m, x, norm, wantedNorm) =>
  m.mul(m.mul(x, m.div(m.above(norm, 0), m.max(norm, 1e-37))), wantedNorm)

/** Scales each matrix to a Frobenius norm, unless it is zero. */
export function normalize(
  v: Vector,
  matrices: readonly Matrix[],
  getNorm: (matrix: Matrix) => number,
): void {
  const norms = v.space.allocate(matrices.length)
  for (const [k, matrix] of matrices.entries()) {
    const values = v.part(matrix.offset, matrix.rows * matrix.columns)
    const norm = values.reduce('norm', norms.part(k, 1))
    values.assign(scaleToNorm, values, norm, getNorm(matrix))
  }
  norms.dispose()
}

/**
 * Returns the function that adds a multiple of each orthogonalized matrix of `direction` to x. It
 * overwrites `direction`.
 * @param getScale a further factor for each matrix
 */
export function createOrthogonalStep(
  space: VectorSpace,
  matrices: readonly Matrix[],
  iterations: number,
  getScale: (matrix: Matrix) => number,
): (x: Vector, factor: number, direction: Vector) => void {
  if (matrices.length === 0) return () => {}
  const [a, b, c] = NEWTON_SCHULZ
  const { size, grams, squares, steps } = planProducts(matrices, getScale)
  const identity = space.keep(space.allocate(size).write(createIdentities(size, squares)))
  return (x, factor, direction) => {
    const temporaries = Array.from({ length: 5 }, () => space.allocate(size))
    let [A, B, half, P, nextP] = temporaries
    /** out = (a I + B) M. All these matrices are polynomials of one, so they commute. */
    const applyPolynomial = (out: Vector, M: Vector) =>
      out.multiply(B, M, squares, { addend: M, addendFactor: a })
    normalize(direction, matrices, () => 1)
    A.multiply(direction, direction, grams)
    for (let i = 0; i < iterations; i++) {
      B.multiply(A, A, squares, { scale: c, addend: A, addendFactor: b })
      if (i === 0) nextP.set(B).add(a, identity)
      else applyPolynomial(nextP, P)
      ;[P, nextP] = [nextP, P]
      if (i < iterations - 1) applyPolynomial(A, applyPolynomial(half, A))
    }
    x.multiply(direction, P, steps, { scale: factor, addendFactor: 1 })
    for (const vector of temporaries) vector.dispose()
  }
}

/** Lists the products X' X, those of two square matrices, and X P. The squares lie side by side. */
function planProducts(matrices: readonly Matrix[], getScale: (matrix: Matrix) => number) {
  const [grams, squares, steps]: Product[][] = [[], [], []]
  let size = 0
  for (const matrix of matrices) {
    const { offset, rows, columns } = matrix
    const [n, length] = [Math.min(rows, columns), Math.max(rows, columns)]
    // A wide matrix is read as its transpose, so that X' X is the smaller square.
    const X = { offset, isTransposed: rows < columns }
    const transposedX = { offset, isTransposed: !X.isTransposed }
    const square = { offset: size }
    const squareResult = { rows: n, columns: n, out: square, isSymmetric: true }
    grams.push({ ...squareResult, depth: length, a: transposedX, b: X })
    squares.push({ ...squareResult, depth: n, a: square, b: square })
    const factor = getScale(matrix)
    steps.push({ rows: length, columns: n, depth: n, out: X, a: X, b: square, factor })
    size += n * n
  }
  return { size, grams, squares, steps }
}

function createIdentities(size: number, squares: readonly Product[]): Float32Array {
  const values = new Float32Array(size)
  for (const { rows, out } of squares)
    for (let k = 0; k < rows; k++) values[out.offset + k * (rows + 1)] = 1
  return values
}
