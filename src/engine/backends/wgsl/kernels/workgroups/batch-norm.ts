/*
 * WGSL for BatchNorm on real GPUs (../../kernel.ts explains the names in shaders). As in
 * ../batch-norm.ts, threads first sum chunks of positions, but a whole workgroup then combines the
 * chunks of one channel.
 */

import type { OperationOf } from '../../../../plan/operations.ts'
import type { Kernel } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import {
  describeBatchMoments,
  describeBatchProducts,
  GRADIENT_COEFFICIENT_COUNT,
  SET_COUNT,
} from '../batch-norm.ts'
import {
  channelMoments,
  channelProducts,
  divideIntoChunks,
  normalize,
  normGradient,
} from '../channel-norm.ts'
import { describeWorkgroupSums } from './reduce.ts'

/** number of positions that one thread adds up: few, because a workgroup combines the sums */
const CHUNK_SIZE = 16

/**
 * Does the same as the kernels for software-emulated GPUs (../batch-norm.ts), but a workgroup
 * combines the moments of all chunks of a channel. Its threads are called lanes. Returns null if
 * the layer normalizes with its running statistics.
 */
export function batchNorm(operation: OperationOf<'batch-norm'>, tiles: Tiles): Kernel[] | null {
  const { shape, from: statisticsSource } = operation
  if (statisticsSource === 'running') return null
  const chunking = divideIntoChunks(shape, CHUNK_SIZE)
  const { kernel, begin, end } = describeBatchMoments(operation, chunking)
  const { lanes } = tiles
  const { workgroup, sumOverWorkgroup } = describeWorkgroupSums(['mean', 'squares'], lanes, tiles)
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
${sumOverWorkgroup('mean', 'part')}
part = 0.0;
for (var k = lane; k < g.blocks; k += ${lanes}) {
  let count = f32(min(g.chunk, g.positions - k % g.chunks * g.chunk));
  let d = load_partial(k * 2 * g.channels + i) - mean;
  part += load_partial((k * 2 + 1) * g.channels + i) + count * d * d;
}
${sumOverWorkgroup('squares', 'part')}
if (lane == 0) {${end}
}`,
    },
    normalize(operation, SET_COUNT),
  ]
}

export function batchNormGradient(
  operation: OperationOf<'batch-norm-gradient'>,
  tiles: Tiles,
): Kernel[] {
  const { shape } = operation
  const chunking = divideIntoChunks(shape, CHUNK_SIZE)
  const { kernel, end } = describeBatchProducts(operation, chunking)
  const { lanes } = tiles
  const { workgroup, sumOverWorkgroup } = describeWorkgroupSums(['sum', 'products'], lanes, tiles)
  return [
    channelProducts(operation, chunking, SET_COUNT, shape.channels),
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
${sumOverWorkgroup('sum', 'part.x')}
${sumOverWorkgroup('products', 'part.y')}
if (lane == 0) {${end}
}`,
    },
    normGradient(operation, SET_COUNT, GRADIENT_COEFFICIENT_COUNT),
  ]
}
