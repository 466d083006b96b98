/*
 * WGSL for BatchNorm and its gradient, without workgroup memory (../kernel.ts explains the names in
 * shaders). It has three stages, as in channel-norm.ts: threads sum *chunks* of positions into
 * `partial`; one thread for each channel combines these into `coefficients`; and an elementwise
 * kernel applies them. `statistics` keeps each channel's mean and inverse deviation for the
 * gradient.
 */

import type { OperationOf } from '../../../plan/operations.ts'
import type { Kernel } from '../kernel.ts'
import {
  type Chunking,
  channelMoments,
  channelProducts,
  divideIntoChunks,
  normalize,
  normGradient,
} from './channel-norm.ts'

/**
 * Like group normalization, but over the batch, with one set of coefficients for all images.
 * Evaluation uses the running statistics.
 */
export function batchNorm(operation: OperationOf<'batch-norm'>, chunkSize: number): Kernel[] {
  const { shape, epsilon, scale, from: statisticsSource, mean, variance, statistics } = operation
  const { batch, channels } = shape
  if (statisticsSource === 'running')
    return [
      {
        name: 'running moments',
        buffers: {
          state: { memory: 'state', type: 'f32' },
          parameters: { memory: 'parameters', type: 'f32' },
          coefficients: { memory: 'coefficients', type: 'f32', writes: true },
          statistics: { memory: statistics, type: 'f32', writes: true },
        },
        integers: { scale: scale.offset, mean: mean.offset, variance: variance.offset },
        threads: channels,
        coefficients: 2 * channels,
        body: `
let deviation = sqrt(load_state(g.variance + i) + ${epsilon});
store_statistics(i * 2, load_state(g.mean + i));
store_statistics(i * 2 + 1, 1.0 / deviation);
store_coefficients(i, load_state(g.mean + i));
store_coefficients(g.threads + i, load_parameters(g.scale + i) / deviation);`,
      },
      normalize(operation, SET_COUNT),
    ]
  const chunking = divideIntoChunks(shape, chunkSize)
  const { kernel, begin, end } = describeBatchMoments(operation, chunking)
  return [
    channelMoments(operation, chunking),
    {
      ...kernel,
      threads: channels,
      loops: [batch * chunking.chunks],
      body: `${begin}
var mean = 0.0;
for (var k = 0; k < g.blocks; k++) {
  let count = f32(min(g.chunk, g.positions - k % g.chunks * g.chunk));
  mean = mean + load_partial(k * 2 * g.channels + i) * (count / total);
}
var squares = 0.0;
for (var k = 0; k < g.blocks; k++) {
  let count = f32(min(g.chunk, g.positions - k % g.chunks * g.chunk));
  let d = load_partial(k * 2 * g.channels + i) - mean;
  squares = squares + load_partial((k * 2 + 1) * g.channels + i) + count * d * d;
}
${end}`,
    },
    normalize(operation, SET_COUNT),
  ]
}

/** All images of a batch share one set of statistics and coefficients. */
export const SET_COUNT = 1
/** The gradient needs four coefficients for each channel (see `normGradient`). */
export const GRADIENT_COEFFICIENT_COUNT = 4

/**
 * Returns the kernels for the gradient. They are like those of group normalization, but the means
 * of dz and of dz times the normalized x are over batch and positions. dz is the gradient before
 * the ReLU.
 */
export function batchNormGradient(
  operation: OperationOf<'batch-norm-gradient'>,
  chunkSize: number,
): Kernel[] {
  const { shape } = operation
  const chunking = divideIntoChunks(shape, chunkSize)
  const { kernel, end } = describeBatchProducts(operation, chunking)
  return [
    channelProducts(operation, chunking, SET_COUNT, shape.channels),
    {
      ...kernel,
      threads: shape.channels,
      loops: [shape.batch * chunking.chunks],
      body: `
var sum = 0.0;
var products = 0.0;
for (var k = 0; k < g.blocks; k++) {
  sum = sum + load_partial(k * 2 * g.channels + i);
  products = products + load_partial((k * 2 + 1) * g.channels + i);
}
${end}`,
    },
    normGradient(operation, SET_COUNT, GRADIENT_COEFFICIENT_COUNT),
  ]
}

/**
 * Returns the kernel that combines the moments of all chunks for each channel i, except for the
 * loops that compute `mean` and `squares`. These belong between `begin` and `end`, and differ
 * between the kernels here and those with workgroup memory.
 */
export function describeBatchMoments(operation: OperationOf<'batch-norm'>, chunking: Chunking) {
  const { shape, epsilon, scale, statistics, update: momentum, mean, variance } = operation
  const { batch, positions, channels } = shape
  const updateRunning = (statistic: string, batchValue: string) =>
    `store_state(g.${statistic} + i, ${1 - momentum} * load_state(g.${statistic} + i) + ${momentum} * ${batchValue});`
  return {
    kernel: {
      name: 'batch moments',
      buffers: {
        partial: { memory: 'partial', type: 'f32' },
        parameters: { memory: 'parameters', type: 'f32' },
        coefficients: { memory: 'coefficients', type: 'f32', writes: true },
        statistics: { memory: statistics, type: 'f32', writes: true },
        ...(momentum && { state: { memory: 'state', type: 'f32', writes: true as const } }),
      },
      integers: {
        blocks: batch * chunking.chunks,
        positions,
        ...chunking,
        channels,
        scale: scale.offset,
        mean: mean.offset,
        variance: variance.offset,
      },
      coefficients: 2 * channels,
    } satisfies Partial<Kernel>,
    begin: `let total = ${batch * positions}.0;`,
    end: `
let inverse = 1.0 / sqrt(squares / total + ${epsilon});
store_statistics(i * 2, mean);
store_statistics(i * 2 + 1, inverse);
store_coefficients(i, mean);
store_coefficients(g.channels + i, inverse * load_parameters(g.scale + i));
${momentum ? `${updateRunning('mean', 'mean')}\n${updateRunning('variance', 'squares / (total - 1.0)')}` : ''}`,
  }
}

/** Returns the same for the gradient. The loops before `end` must compute `sum` and `products`. */
export function describeBatchProducts(
  { shape, scale, bias, statistics, from: statisticsSource }: OperationOf<'batch-norm-gradient'>,
  { chunks }: Chunking,
) {
  const { batch, positions, channels } = shape
  // Returns a term of the gradient that flows through the statistics. It is 0 for running
  // statistics, which are constants.
  const throughStatistics = (term: string) =>
    statisticsSource === 'batch' ? `${term} / ${batch * positions}.0` : '0.0'
  return {
    kernel: {
      name: 'batch products',
      buffers: {
        partial: { memory: 'partial', type: 'f32' },
        parameters: { memory: 'parameters', type: 'f32' },
        statistics: { memory: statistics, type: 'f32' },
        coefficients: { memory: 'coefficients', type: 'f32', writes: true },
        gradient: { memory: 'gradient', type: 'f32', writes: true },
      },
      integers: { blocks: batch * chunks, channels, scale: scale.offset, bias: bias.offset },
      coefficients: GRADIENT_COEFFICIENT_COUNT * channels,
    } satisfies Partial<Kernel>,
    end: `
let inverse = load_statistics(i * 2 + 1);
let factor = load_parameters(g.scale + i) * inverse;
store_coefficients(i, factor);
store_coefficients(g.channels + i, ${throughStatistics('-factor * inverse * products')});
store_coefficients(2 * g.channels + i, ${throughStatistics('-factor * sum')});
store_coefficients(3 * g.channels + i, load_statistics(i * 2));
store_gradient(g.scale + i, products);
store_gradient(g.bias + i, sum);`,
  }
}
