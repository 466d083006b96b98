/*
 * The little that mixing matrices need of linear algebra. A library would add 12 kB to the first
 * page, and not promise bitwise equal results in all browsers.
 */

type Square = readonly (readonly number[])[]

/**
 * Whether (A + A^T) / 2 has only eigenvalues above `floor`: then Gaussian elimination of it, less
 * floor times I, has only positive pivots.
 */
export function hasEigenvaluesAbove(A: Square, floor: number): boolean {
  const upper = A.map((row, i) =>
    Float64Array.from(row).map((a, j) => (i === j ? a - floor : (a + A[j][i]) / 2)),
  )
  return upper.every((pivots, k) => {
    for (let i = k + 1; i < A.length; i++) {
      const [row, factor] = [upper[i], pivots[i] / pivots[k]]
      for (let j = i; j < A.length; j++) row[j] -= factor * pivots[j]
    }
    return pivots[k] > 0
  })
}

/**
 * The largest absolute eigenvalue of a symmetric matrix, if that is at most 1, by bisection to 13
 * digits.
 */
export function spectralRadius(A: Square): number {
  const negated = A.map((row) => row.map((a) => -a))
  let low = 0
  for (let step = 0.5; step > 1e-14; step /= 2)
    if (!(hasEigenvaluesAbove(negated, -low - step) && hasEigenvaluesAbove(A, -low - step)))
      low += step
  return Number(low.toFixed(13))
}

export const transposed = (A: Square): number[][] => A.map((_, j) => A.map((row) => row[j]))

export const product = (A: Square, B: Square): number[][] =>
  A.map((row) => row.map((_, j) => row.reduce((sum, a, k) => sum + a * B[k][j], 0)))
