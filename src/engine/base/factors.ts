/* Arithmetic on the factors of low-rank messages, whose format low-rank.ts describes. */

export interface FactoredShape {
  rows: number
  columns: number
  rank: number
}

interface FactoredVector {
  size: number
  shapes: readonly FactoredShape[]
  left: { values: Float32Array }
  right: { values: Float32Array }
}

/** Lists each tensor with its offset in the vector, and with views of its two factors. */
export function listFactors(
  shapes: readonly FactoredShape[],
  leftValues: Float32Array,
  rightValues: Float32Array,
) {
  let [offset, leftOffset, rightOffset] = [0, 0, 0]
  return shapes.map(({ rows, columns, rank }) => {
    const left = leftValues.subarray(leftOffset, leftOffset + rank * rows)
    const right = rightValues.subarray(rightOffset, rightOffset + rank * columns)
    const tensor = { offset, rows, columns, rank, left, right }
    offset += rows * columns
    leftOffset += left.length
    rightOffset += right.length
    return tensor
  })
}

export const decodeFactors = ({ shapes, left, right }: FactoredVector) =>
  listFactors(shapes, left.values, right.values)

/** Returns the vector that the message stands for. */
export function expandFactors(message: FactoredVector): Float32Array {
  const values = new Float32Array(message.size)
  for (const { offset, rank, left, right } of decodeFactors(message))
    values.set(multiplyTransposed(left, right, rank), offset)
  return values
}

/** Returns a' b [m, n], for a [k, m] and b [k, n]. The SIMD backends have a kernel for this. */
export function multiplyTransposed(a: Float32Array, b: Float32Array, k: number): Float32Array {
  const [m, n] = [a.length / k, b.length / k]
  const product = new Float32Array(m * n)
  for (let i = 0; i < m; i++)
    for (let term = 0; term < k; term++) {
      const factor = a[term * m + i]
      for (let j = 0; j < n; j++) product[i * n + j] += factor * b[term * n + j]
    }
  return product
}
