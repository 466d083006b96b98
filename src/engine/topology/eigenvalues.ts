/*
 * The few routines of linear algebra that mixing matrices need. A library would add 12 kB to the
 * start page, and not promise bitwise equal results in all browsers.
 */

type SquareMatrix = readonly (readonly number[])[]

/**
 * Whether all eigenvalues of S = (A + A^T) / 2 are above `floor`. That holds if Gaussian
 * elimination of S - floor I has only positive pivots.
 */
export function hasEigenvaluesAbove(A: SquareMatrix, floor: number): boolean {
  const upper = A.map((row, i) =>
    Float64Array.from(row).map((a, j) => (i === j ? a - floor : (a + A[j][i]) / 2)),
  )
  return upper.every((pivotRow, k) => {
    for (let i = k + 1; i < A.length; i++) {
      const [row, factor] = [upper[i], pivotRow[i] / pivotRow[k]]
      for (let j = i; j < A.length; j++) row[j] -= factor * pivotRow[j]
    }
    return pivotRow[k] > 0
  })
}

/**
 * The largest absolute eigenvalue of a symmetric matrix, if that is at most 1, by bisection to 13
 * digits.
 */
export function spectralRadius(A: SquareMatrix): number {
  const negated = A.map((row) => row.map((a) => -a))
  let low = 0
  for (let step = 0.5; step > 1e-14; step /= 2)
    if (!(hasEigenvaluesAbove(negated, -low - step) && hasEigenvaluesAbove(A, -low - step)))
      low += step
  return Number(low.toFixed(13))
}

export const transposeMatrix = (A: SquareMatrix): number[][] =>
  A.map((_, j) => A.map((row) => row[j]))

export const multiplyMatrices = (A: SquareMatrix, B: SquareMatrix): number[][] =>
  A.map((row) => row.map((_, j) => row.reduce((sum, a, k) => sum + a * B[k][j], 0)))
