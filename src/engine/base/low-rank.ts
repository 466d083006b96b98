/*
 * Low-rank messages. Each tensor of the vector counts as a matrix [rows, columns], and is sent as
 * the product L' R of two thin factors: L [rank, rows] and R [rank, columns]. The factors of all
 * tensors lie side by side in two quantized arrays (codes.ts).
 */

import { type CodedMessage, countValueBytes, createCodedMessage } from './codes.ts'
import type { Product } from './device.ts'

export interface FactoredShape {
  rows: number
  columns: number
  rank: number
}

export interface LowRankMessage {
  kind: 'low-rank'
  size: number
  shapes: readonly FactoredShape[]
  left: CodedMessage
  right: CodedMessage
}

export const MAX_RANK = 32
export const LEFT_BITS = 4
/** An error in the right factor spoils every row, and that factor is usually the shorter one. */
export const RIGHT_BITS = 8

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

/** Returns the product L' R of each tensor: `a` is its left factor, `b` its right one. */
export function listExpansions(shapes: readonly FactoredShape[]): Product[] {
  let [offset, leftOffset, rightOffset] = [0, 0, 0]
  return shapes.map(({ rows, columns, rank }) => {
    const [out, a, b] = [
      { offset },
      { offset: leftOffset, isTransposed: true },
      { offset: rightOffset },
    ]
    offset += rows * columns
    leftOffset += rank * rows
    rightOffset += rank * columns
    return { rows, columns, depth: rank, out, a, b }
  })
}
