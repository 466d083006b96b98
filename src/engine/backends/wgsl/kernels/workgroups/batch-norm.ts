import type { OperationOf } from '../../../../plan/operations.ts'
import type { Kernel } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import { batchMoments, batchProducts } from '../batch-norm.ts'
import {
  channelMoments,
  channelProducts,
  chunkingOf,
  normalize,
  normGradient,
} from '../channel-norm.ts'
import { totalsOf } from './reduce.ts'

/** number of positions that one thread adds up: few, because a workgroup combines the sums */
const CHUNK = 16

/**
 * Does the same as the kernels for software (../batch-norm.ts), but a workgroup combines the
 * moments of all chunks of a channel. Returns null for running statistics.
 */
export function batchNorm(operation: OperationOf<'batch-norm'>, tiles: Tiles): Kernel[] | null {
  const { shape, from } = operation
  if (from === 'running') return null
  const chunking = chunkingOf(shape, CHUNK)
  const { kernel, begin, end } = batchMoments(operation, chunking)
  const { lanes } = tiles
  const { workgroup, total } = totalsOf(['mean', 'squares'], lanes, tiles)
  return [
    channelMoments(operation, chunking),
    {
      ...kernel,
      threads: shape.channels * lanes,
      workgroup,
      loops: [Math.ceil((shape.batch * chunking.chunks) / lanes)],
      body: `
let i = group;
${begin}
var part = 0.0;
for (var k = lane; k < g.blocks; k += ${lanes}) {
  let count = f32(min(g.chunk, g.positions - k % g.chunks * g.chunk));
  part += load_partial(k * 2 * g.channels + i) * (count / total);
}
${total('mean', 'part')}
part = 0.0;
for (var k = lane; k < g.blocks; k += ${lanes}) {
  let count = f32(min(g.chunk, g.positions - k % g.chunks * g.chunk));
  let d = load_partial(k * 2 * g.channels + i) - mean;
  part += load_partial((k * 2 + 1) * g.channels + i) + count * d * d;
}
${total('squares', 'part')}
if (lane == 0) {${end}
}`,
    },
    normalize(operation, 1),
  ]
}

export function batchNormGradient(
  operation: OperationOf<'batch-norm-gradient'>,
  tiles: Tiles,
): Kernel[] {
  const { shape } = operation
  const chunking = chunkingOf(shape, CHUNK)
  const { kernel, end } = batchProducts(operation, chunking)
  const { lanes } = tiles
  const { workgroup, total } = totalsOf(['sum', 'products'], lanes, tiles)
  return [
    channelProducts(operation, chunking, 1, shape.channels),
    {
      ...kernel,
      threads: shape.channels * lanes,
      workgroup,
      loops: [Math.ceil((shape.batch * chunking.chunks) / lanes)],
      body: `
let i = group;
var part = vec2f();
for (var k = lane; k < g.blocks; k += ${lanes}) {
  part += vec2f(load_partial(k * 2 * g.channels + i), load_partial((k * 2 + 1) * g.channels + i));
}
${total('sum', 'part.x')}
${total('products', 'part.y')}
if (lane == 0) {${end}
}`,
    },
    normGradient(operation, 1, 4),
  ]
}
