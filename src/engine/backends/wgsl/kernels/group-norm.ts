/*
 * WGSL for GroupNorm and EvoNorm and their gradients, without workgroup memory (../kernel.ts
 * explains the names in shaders). channel-norm.ts sums chunks of positions, and applies the
 * coefficients. In between, one thread for each group of each image combines the chunks.
 * `statistics` is [batch, groups, 2], with the mean and the inverse deviation.
 */

import type { OperationOf } from '../../../plan/operations.ts'
import type { Kernel } from '../kernel.ts'
import {
  channelMoments,
  channelProducts,
  divideIntoChunks,
  normalize,
  normGradient,
} from './channel-norm.ts'

/**
 * Computes the mean and variance of each channel in each chunk, merges them into those of each
 * group by Chan's formula, which avoids cancellation, and normalizes.
 */
export function groupNorm(
  operation: OperationOf<'group-norm'>,
  positionsPerChunk: number,
): Kernel[] {
  const { shape, groups, epsilon, scale, statistics } = operation
  const { batch, positions, channels } = shape
  const perGroup = channels / groups
  const chunking = divideIntoChunks(shape, positionsPerChunk)
  return [
    channelMoments(operation, chunking),
    {
      name: 'group moments',
      buffers: {
        partial: { memory: 'partial', type: 'f32' },
        parameters: { memory: 'parameters', type: 'f32' },
        statistics: { memory: statistics, type: 'f32', writes: true },
        coefficients: { memory: 'coefficients', type: 'f32', writes: true },
      },
      integers: { positions, ...chunking, channels, groups, perGroup, scale: scale.offset },
      threads: batch * groups,
      loops: [chunking.chunks, perGroup],
      coefficients: batch * 2 * channels,
      body: `
let n = i / g.groups;
let first = (i % g.groups) * g.perGroup;
let total = f32(g.positions * g.perGroup);
var mean = 0.0;
for (var k = 0; k < g.chunks; k++) {
  let count = f32(min(g.chunk, g.positions - k * g.chunk));
  for (var c = first; c < first + g.perGroup; c++) { mean = mean + load_partial((n * g.chunks + k) * 2 * g.channels + c) * (count / total); }
}
var squares = 0.0;
for (var k = 0; k < g.chunks; k++) {
  let count = f32(min(g.chunk, g.positions - k * g.chunk));
  for (var c = first; c < first + g.perGroup; c++) {
    let d = load_partial((n * g.chunks + k) * 2 * g.channels + c) - mean;
    squares = squares + load_partial(((n * g.chunks + k) * 2 + 1) * g.channels + c) + count * d * d;
  }
}
let inverse = 1.0 / sqrt(squares / total + ${epsilon});
store_statistics(i * 2, mean);
store_statistics(i * 2 + 1, inverse);
for (var c = first; c < first + g.perGroup; c++) {
  store_coefficients(n * 2 * g.channels + c, mean);
  store_coefficients((n * 2 + 1) * g.channels + c, inverse * load_parameters(g.scale + c));
}`,
    },
    normalize(operation),
  ]
}

/**
 * Returns the kernels of the backward pass. dz is the gradient before the ReLU, `inverse` the
 * inverse deviation, and normalized = (x - mean) inverse. For each group:
 *
 * a = mean(scale dz), b = mean(scale dz normalized)
 * dx = scale inverse dz - inverse (a + normalized b)
 * dScale = sum dz normalized, dBias = sum dz
 *
 * EvoNorm subtracts no mean, so it has no a.
 */
export function groupNormGradient(
  operation: OperationOf<'group-norm-gradient'>,
  positionsPerChunk: number,
): Kernel[] {
  const { shape, groups, scale, bias, statistics } = operation
  const { batch, positions, channels } = shape
  const perGroup = channels / groups
  const chunking = divideIntoChunks(shape, positionsPerChunk)
  return [
    channelProducts(operation, chunking, groups),
    {
      name: 'group products',
      buffers: {
        partial: { memory: 'partial', type: 'f32' },
        parameters: { memory: 'parameters', type: 'f32' },
        statistics: { memory: statistics, type: 'f32' },
        coefficients: { memory: 'coefficients', type: 'f32', writes: true },
      },
      integers: {
        positions,
        chunks: chunking.chunks,
        channels,
        groups,
        perGroup,
        scale: scale.offset,
      },
      threads: batch * groups,
      loops: [perGroup, chunking.chunks],
      /**
       * Each image has six coefficients for each channel: the four that `normGradient` reads, then
       * the sums for the gradients of bias and scale.
       */
      coefficients: batch * 6 * channels,
      body: `
let n = i / g.groups;
let first = (i % g.groups) * g.perGroup;
let to = n * 6 * g.channels;
let mean = load_statistics(i * 2);
let inverse = load_statistics(i * 2 + 1);
var a = 0.0;
var b = 0.0;
for (var c = first; c < first + g.perGroup; c++) {
  var sum = 0.0;
  var products = 0.0;
  for (var k = 0; k < g.chunks; k++) {
    sum = sum + load_partial((n * g.chunks + k) * 2 * g.channels + c);
    products = products + load_partial(((n * g.chunks + k) * 2 + 1) * g.channels + c);
  }
  let scale = load_parameters(g.scale + c);
  a = a + scale * sum;
  b = b + scale * products;
  store_coefficients(to + c, scale * inverse);
  store_coefficients(to + 4 * g.channels + c, sum);
  store_coefficients(to + 5 * g.channels + c, products);
}
let count = f32(g.positions * g.perGroup);
for (var c = first; c < first + g.perGroup; c++) {
  store_coefficients(to + g.channels + c, -inverse * inverse * b / count);
  store_coefficients(to + 2 * g.channels + c, ${operation.evo ? '0.0' : '-inverse * a / count'});
  store_coefficients(to + 3 * g.channels + c, mean);
}`,
    },
    normGradient(operation, 6),
    {
      name: 'scale and bias gradient',
      buffers: {
        coefficients: { memory: 'coefficients', type: 'f32' },
        gradient: { memory: 'gradient', type: 'f32', writes: true },
      },
      integers: { batch, channels, scale: scale.offset, bias: bias.offset },
      threads: channels,
      loops: [batch],
      body: `
var dScale = 0.0;
var dBias = 0.0;
for (var n = 0; n < g.batch; n++) {
  dBias = dBias + load_coefficients((n * 6 + 4) * g.channels + i);
  dScale = dScale + load_coefficients((n * 6 + 5) * g.channels + i);
}
store_gradient(g.scale + i, dScale);
store_gradient(g.bias + i, dBias);`,
    },
  ]
}
