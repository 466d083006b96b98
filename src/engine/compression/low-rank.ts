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
import type { Layout, Product } from '../base/device.ts'
import {
  countFactorValues,
  countLowRankBytes,
  type FactoredShape,
  LEFT_BITS,
  listExpansions,
  MAX_RANK,
  RIGHT_BITS,
} from '../base/low-rank.ts'
import { randomStream } from '../base/random.ts'
import type { Vector } from '../base/vector.ts'
import { createDeviceMessage, readCodes } from './device-message.ts'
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
    .meta({ period: 'steps' })
    .default(1)
    .describe('Steps from one gossip of the models to the next. Trackers are sent in every step'),
})

/** On trackers of ResNet20, a third iteration lowers the error by only 3 %. */
const POWER_ITERATIONS = 2

export const lowRank: CompressorDefinition<typeof hyperparameters.shape> = {
  id: 'low-rank',
  title: 'Low rank and signs',
  source: 'The lab’s own, after PowerSGD (Vogels et al. 2019)',
  hyperparameters,
  create(settings, context) {
    const shapes = listFactoredShapes(settings, context)
    const counts = countFactorValues(shapes)
    const expansions = listExpansions(shapes)
    const { rightProducts, rightFactors, leftProducts } = planPowerIteration(expansions)
    /** Every tensor's left factor begins with the same random values. */
    let start: Vector | undefined
    return {
      async compress(v) {
        const { space, size } = v
        start ??= space.keep(space.allocate(counts.left).write(drawStart(shapes, context.seed)))
        const [left, right] = [space.allocate(counts.left), space.allocate(counts.right)]
        for (let iteration = 0; iteration < POWER_ITERATIONS; iteration++) {
          right.multiply(iteration === 0 ? start : left, v, rightProducts)
          left.multiply(right.orthonormalize(rightFactors), v, leftProducts)
        }
        const content = {
          left: left.encode(LEFT_BITS),
          right: right.encode(RIGHT_BITS),
          expansions,
        }
        for (const factor of [left, right]) factor.dispose()
        return createDeviceMessage(v, [content.left.source, content.right.source], {
          bytes: countLowRankBytes(shapes),
          scalars: (counts.left * LEFT_BITS + counts.right * RIGHT_BITS) / 32,
          content,
          async read() {
            const [left, right] = await Promise.all([content.left, content.right].map(readCodes))
            return { kind: 'low-rank', size, shapes, left, right }
          },
        })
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

/** For each tensor M = L' R, an iteration computes R = L M, orthonormalizes R, and computes L = R M'. */
function planPowerIteration(expansions: readonly Product[]) {
  const transpose = ({ offset, isTransposed }: Layout) => ({ offset, isTransposed: !isTransposed })
  return {
    rightProducts: expansions.map(
      ({ rows, columns, depth: rank, out: tensor, a: left, b: right }): Product => ({
        ...{ rows: rank, columns, depth: rows },
        ...{ out: right, a: transpose(left), b: tensor },
      }),
    ),
    rightFactors: expansions.map(({ columns, depth: rank, b: right }) => ({
      offset: right.offset,
      rows: rank,
      columns,
    })),
    leftProducts: expansions.map(
      ({ rows, columns, depth: rank, out: tensor, a: left, b: right }): Product => ({
        ...{ rows: rank, columns: rows, depth: columns },
        ...{ out: transpose(left), a: right, b: transpose(tensor) },
      }),
    ),
  }
}

function drawStart(shapes: readonly FactoredShape[], seed: number): Float32Array {
  const start = new Float32Array(countFactorValues(shapes).left)
  let offset = 0
  for (const { rank, rows } of shapes) {
    const random = randomStream(seed, 'low-rank')
    for (let k = 0; k < rank * rows; k++) start[offset++] = random.uniform() - 0.5
  }
  return start
}
