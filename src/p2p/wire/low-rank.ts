/* The bytes of a low-rank message: the shape of each tensor, then the codes of both factors. */

import { countValueBytes } from '../../engine/base/codes.ts'
import {
  countFactorValues,
  countLowRankBytes,
  createLowRankMessage,
  type FactoredShape,
  LEFT_BITS,
  MAX_RANK,
  SHAPE_BYTES,
} from '../../engine/base/low-rank.ts'
import type { LowRankMessage } from '../../engine/index.ts'

/** @param bytes begin at a multiple of four */
export function writeLowRank({ shapes, left, right }: LowRankMessage, bytes: Uint8Array): void {
  const numbers = shapes.flatMap(({ rows, columns, rank }) => [rows, columns, rank])
  new Uint32Array(bytes.buffer, bytes.byteOffset, numbers.length).set(numbers)
  bytes.set(left.codes, SHAPE_BYTES * shapes.length)
  bytes.set(right.codes, SHAPE_BYTES * shapes.length + left.codes.length)
}

/** Returns null unless the bytes describe `tensorCount` tensors with `size` values together. */
export function readLowRank(
  bytes: Uint8Array,
  tensorCount: number,
  size: number,
): LowRankMessage | null {
  const leftStart = SHAPE_BYTES * tensorCount
  if (leftStart > bytes.length) return null
  const numbers = new Uint32Array(bytes.buffer, bytes.byteOffset, 3 * tensorCount)
  const shapes = Array.from({ length: tensorCount }, (_, i) => ({
    rows: numbers[3 * i],
    columns: numbers[3 * i + 1],
    rank: numbers[3 * i + 2],
  }))
  const counts = countFactorValues(shapes)
  if (!shapes.every(hasAllowedRank) || counts.size !== size) return null
  if (countLowRankBytes(shapes) !== bytes.length) return null
  const rightStart = leftStart + countValueBytes(counts.left, LEFT_BITS)
  return createLowRankMessage(
    shapes,
    bytes.subarray(leftStart, rightStart),
    bytes.subarray(rightStart),
  )
}

/** This limits the work of multiplying the factors. */
const hasAllowedRank = ({ rows, columns, rank }: FactoredShape) =>
  rank >= 1 && rank <= Math.min(MAX_RANK, rows, columns)
