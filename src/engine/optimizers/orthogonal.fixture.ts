/* The Newton-Schulz iteration as Muon's authors write it, in float64: the oracle for orthogonal.ts. */

import { Matrix as Dense } from 'ml-matrix'
import type { Matrix } from '../base/device.ts'
import { NEWTON_SCHULZ } from './orthogonal.ts'

/** Replaces the matrix by its orthogonal form, multiplied by `scale`. Zeros stay as they are. */
export function orthogonalize(
  vector: Float32Array,
  { offset, rows, columns }: Matrix,
  scale: number,
  { iterations = 5 } = {},
): void {
  const [a, b, c] = NEWTON_SCHULZ
  const values = vector.subarray(offset, offset + rows * columns)
  let X = Dense.from1DArray(rows, columns, [...values])
  if (rows > columns) X = X.transpose()
  X.div(X.norm() || 1)
  for (let i = 0; i < iterations; i++) {
    const A = X.mmul(X.transpose())
    X = A.mmul(A).mul(c).add(Dense.mul(A, b)).mmul(X).add(Dense.mul(X, a))
  }
  values.set((rows > columns ? X.transpose() : X).mul(scale).to1DArray())
}
