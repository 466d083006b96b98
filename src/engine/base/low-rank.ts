/*
 * Low-rank messages. Each tensor of the vector counts as a matrix [rows, columns], and is sent as
 * the product L' R of two thin factors: L [rank, rows] and R [rank, columns]. The factors of all
 * tensors lie side by side in two quantized arrays (codes.ts).
 */

import { countValueBytes, createCodedMessage } from './codes.ts'
import type { LowRankMessage } from './message.ts'

export const MAX_RANK = 32
export const LEFT_BITS = 4
/** An error in the right factor spoils every row, and that factor is usually the shorter one. */
export const RIGHT_BITS = 8

export interface FactoredShape {
  rows: number
  columns: number
  rank: number
}

/** On the wire, a shape is three 32-bit numbers. */
export const SHAPE_BYTES = 12

/** Returns the number of values of the whole vector, and of all left and all right factors. */
export function countFactorValues(shapes: readonly FactoredShape[]) {
  const counts = { size: 0, left: 0, right: 0 }
  for (const { rows, columns, rank } of shapes) {
    counts.size += rows * columns
    counts.left += rank * rows
    counts.right += rank * columns
  }
  return counts
}

export function countLowRankBytes(shapes: readonly FactoredShape[]): number {
  const { left, right } = countFactorValues(shapes)
  const codeBytes = countValueBytes(left, LEFT_BITS) + countValueBytes(right, RIGHT_BITS)
  return SHAPE_BYTES * shapes.length + codeBytes
}

export function createLowRankMessage(
  shapes: readonly FactoredShape[],
  leftCodes: Uint8Array,
  rightCodes: Uint8Array,
): LowRankMessage {
  const { size, left, right } = countFactorValues(shapes)
  return {
    kind: 'low-rank',
    size,
    shapes,
    left: createCodedMessage(left, LEFT_BITS, leftCodes),
    right: createCodedMessage(right, RIGHT_BITS, rightCodes),
  }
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

export const decodeFactors = ({ shapes, left, right }: LowRankMessage) =>
  listFactors(shapes, left.values, right.values)

/** Returns the vector that the message stands for. */
export function expandFactors(message: LowRankMessage): Float32Array {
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
