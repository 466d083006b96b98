/*
 * Low-rank compression by power iteration, after PowerSGD (Vogels et al. 2019). Unlike there, each
 * worker finds its own factors, because non-IID gradients are large in different directions.
 *
 * It is made for gradient trackers under Muon. Most of a gradient lies in a few directions of each
 * matrix, and Muon stretches all the others to the same length. A quantizer's error would swamp
 * those. Without the large directions, the signs of the rest are enough
 * (../algorithms/compressed/gossip.ts).
 */

import { z } from 'zod'
import { type FactoredShape, listFactors, multiplyTransposed } from '../base/factors.ts'
import {
  countFactorValues,
  createLowRankMessage,
  LEFT_BITS,
  MAX_RANK,
  RIGHT_BITS,
} from '../base/low-rank.ts'
import { randomStream } from '../base/random.ts'
import { euclideanNorm } from '../base/sums.ts'
import { quantizeValues } from './quantizer.ts'
import type { CompressorDefinition, VectorShape } from './types.ts'

const hyperparameters = z.object({
  rank: z
    .int()
    .min(1)
    .max(MAX_RANK)
    .default(8)
    .describe('Number of directions that are sent of each weight matrix'),
  modelPeriod: z
    .int()
    .min(1)
    .max(16)
    .default(1)
    .describe('Steps from one gossip of the models to the next. Trackers are sent in every step'),
})

/** On trackers of ResNet20, a third iteration lowers the error by only 3 %. */
const POWER_ITERATIONS = 2
/** A row that shrinks below this share when it is made orthogonal is only rounding error. */
const MIN_REMAINING_NORM = 1e-4

export const lowRank: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'low-rank',
  title: 'Low rank and signs',
  source: 'The lab’s own, after PowerSGD (Vogels et al. 2019)',
  hyperparameters,
  create(settings, context) {
    const shapes = listFactoredShapes(settings, context)
    const counts = countFactorValues(shapes)
    const random = randomStream(context.seed, 'low-rank')
    const start = new Float32Array(Math.max(...shapes.map(({ rank, rows }) => rank * rows))).map(
      () => random.uniform() - 0.5,
    )
    return {
      async compress(v) {
        const values = await v.read()
        const multiply = v.multiplyTransposed?.bind(v) ?? multiplyTransposed
        const [lefts, rights] = [new Float32Array(counts.left), new Float32Array(counts.right)]
        for (const tensor of listFactors(shapes, lefts, rights)) {
          const { offset, rows, columns, rank, left, right } = tensor
          const matrix = values.subarray(offset, offset + rows * columns)
          const transposedMatrix = transpose(matrix, rows)
          left.set(start.subarray(0, left.length))
          for (let iteration = 0; iteration < POWER_ITERATIONS; iteration++) {
            right.set(multiply(transpose(left, rank), matrix, rows))
            orthonormalizeRows(right, columns)
            left.set(multiply(transpose(right, rank), transposedMatrix, columns))
          }
        }
        const leftCodes = quantizeValues(lefts, LEFT_BITS)
        return createLowRankMessage(shapes, leftCodes, quantizeValues(rights, RIGHT_BITS))
      },
    }
  },
}

/** A bias or another tensor with one axis is a single column, so its left factor has all values. */
export const listFactoredShapes = (
  { rank }: z.output<typeof hyperparameters>,
  { size, tensors = [size], tensorColumns }: VectorShape,
): FactoredShape[] =>
  tensors.map((tensorSize, i) => {
    const columns = tensorColumns?.[i] ?? 1
    const rows = tensorSize / columns
    return { rows, columns, rank: Math.min(rank, rows, columns) }
  })

function transpose(matrix: Float32Array, rows: number): Float32Array {
  const columns = matrix.length / rows
  const transposed = new Float32Array(matrix.length)
  for (let row = 0; row < rows; row++)
    for (let column = 0; column < columns; column++)
      transposed[column * rows + row] = matrix[row * columns + column]
  return transposed
}

/** The Gram-Schmidt process. A row that depends on those before it becomes zero. */
function orthonormalizeRows(matrix: Float32Array, columns: number): void {
  for (let start = 0; start < matrix.length; start += columns) {
    const row = matrix.subarray(start, start + columns)
    const normBefore = euclideanNorm(row)
    for (let other = 0; other < start; other += columns) {
      let overlap = 0
      for (let k = 0; k < columns; k++) overlap += row[k] * matrix[other + k]
      for (let k = 0; k < columns; k++) row[k] -= overlap * matrix[other + k]
    }
    const norm = euclideanNorm(row)
    const factor = norm > MIN_REMAINING_NORM * normBefore ? 1 / norm : 0
    for (let k = 0; k < columns; k++) row[k] *= factor
  }
}
