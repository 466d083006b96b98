/*
 * WGSL for the stages of group-norm.ts that visit every value (../kernel.ts explains the names in
 * shaders). Activations are [batch, positions, channels]. Sums over positions have two stages, so
 * that many threads can share the work: each thread sums a *chunk* of positions into the buffer
 * `partial`, and a later kernel combines these into `coefficients` for each image. `inverse` is
 * 1 / sqrt(variance + epsilon), and dz is the gradient before the ReLU.
 */

import type { ChannelShape, Norm } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'

/**
 * Returns WGSL for what a normalization divides by the standard deviation: x - mean, or
 * hardswish(x) for EvoNorm.
 */
export const normalizationNumerator = (
  { evo: isEvoNorm }: Pick<Norm, 'evo'>,
  x: string,
  mean: string,
  type: string,
): string =>
  isEvoNorm ? `(${x} * clamp(${x} / 6.0 + 0.5, ${type}(0.0), ${type}(1.0)))` : `(${x} - ${mean})`

/** Returns WGSL for the derivative of hardswish. */
export const hardswishSlope = (x: string, type: string): string =>
  `select(select(${x} / 3.0 + 0.5, ${type}(1.0), ${x} > ${type}(3.0)), ${type}(), ${x} < ${type}(-3.0))`

/** How a normalization divides positions into chunks. */
interface Chunking {
  /** number of positions that one thread adds up */
  chunk: number
  /** number of chunks in an image */
  chunks: number
}

export function divideIntoChunks({ positions }: ChannelShape, chunkSize: number): Chunking {
  return { chunk: chunkSize, chunks: Math.ceil(positions / chunkSize) }
}

/**
 * Computes mean and sum of squared deviations of each channel over chunks of positions: partial
 * [batch, chunks, 2, channels].
 */
export function channelMoments({ shape, x }: Norm, { chunk, chunks }: Chunking): Kernel {
  const { batch, positions, channels } = shape
  const width = chooseVectorWidth(channels)
  const type = vectorType(width)
  return {
    name: 'channel moments',
    buffers: { x: { memory: x, type }, partial: { memory: 'partial', type, writes: true } },
    integers: { positions, chunk, chunks, channels: channels / width },
    threads: (batch * chunks * channels) / width,
    loops: [Math.min(chunk, positions)],
    partial: batch * chunks * 2 * channels,
    body: `
let c = i % g.channels;
let block = i / g.channels;
let n = block / g.chunks;
let start = (block % g.chunks) * g.chunk;
let end = min(start + g.chunk, g.positions);
let shift = load_x((n * g.positions + start) * g.channels + c);
var sum = ${type}();
var squares = ${type}();
for (var p = start; p < end; p++) {
  let d = load_x((n * g.positions + p) * g.channels + c) - shift;
  sum = sum + d;
  squares = squares + d * d;
}
let mean = sum / f32(end - start);
store_partial(block * 2 * g.channels + c, shift + mean);
store_partial((block * 2 + 1) * g.channels + c, squares - sum * mean);`,
  }
}

/**
 * Computes y = [relu] ((x - mean) factor + bias [+ residual]). The coefficients [batch, 2, channels]
 * are mean and factor.
 */
export function normalize({ shape, bias, relu, evo: isEvoNorm, x, residual, y }: Norm): Kernel {
  const { positions, channels } = shape
  const width = chooseVectorWidth(channels)
  const type = vectorType(width)
  const biases = Array.from(
    { length: width },
    (_, k) => `load_parameters(g.bias + c * ${width} + ${k})`,
  )
  return {
    name: 'normalize',
    buffers: {
      x: { memory: x, type },
      coefficients: { memory: 'coefficients', type },
      parameters: { memory: 'parameters', type: 'f32' },
      ...(residual && { residual: { memory: residual, type } }),
      y: { memory: y, type, writes: true },
    },
    integers: {
      perImage: positions * channels,
      channels: channels / width,
      bias: bias.offset,
    },
    threads: x.size / width,
    body: `
let c = i % g.channels;
let own = i * ${width} / g.perImage * 2 * g.channels;
let z = ${normalizationNumerator({ evo: isEvoNorm }, 'load_x(i)', 'load_coefficients(own + c)', type)} * load_coefficients(own + g.channels + c) + ${type}(${biases.join(', ')})${residual ? ' + load_residual(i)' : ''};
store_y(i, ${relu ? `max(z, ${type}())` : 'z'});`,
  }
}

/**
 * Sums dz and dz (x - mean) inverse over chunks of positions: partial [batch, chunks, 2, channels].
 * With a ReLU it also writes dz. Statistics are [batch, groups, 2], with mean and inverse.
 */
export function channelProducts(
  {
    shape,
    relu,
    evo: isEvoNorm,
    x,
    y,
    statistics,
    dy,
    dz,
  }: Norm & { dy: Norm['x']; dz: Norm['x'] },
  { chunk, chunks }: Chunking,
  groups: number,
): Kernel {
  const { batch, positions, channels } = shape
  const width = chooseVectorWidth(channels)
  const type = vectorType(width)
  const loadStatistic = (statisticIndex: number) =>
    `${type}(${Array.from({ length: width }, (_, k) => `load_statistics((own + (c * ${width} + ${k}) / g.perGroup) * 2 + ${statisticIndex})`).join(', ')})`
  return {
    name: 'channel products',
    buffers: {
      x: { memory: x, type },
      ...(relu && { y: { memory: y, type }, dz: { memory: dz, type, writes: true as const } }),
      dy: { memory: dy, type },
      statistics: { memory: statistics, type: 'f32' },
      partial: { memory: 'partial', type, writes: true },
    },
    integers: {
      positions,
      chunk,
      chunks,
      channels: channels / width,
      groups,
      perGroup: channels / groups,
    },
    threads: (batch * chunks * channels) / width,
    loops: [Math.min(chunk, positions)],
    partial: batch * chunks * 2 * channels,
    body: `
let c = i % g.channels;
let block = i / g.channels;
let n = block / g.chunks;
let own = n * g.groups;
let start = (block % g.chunks) * g.chunk;
let mean = ${loadStatistic(0)};
let inverse = ${loadStatistic(1)};
var sum = ${type}();
var products = ${type}();
for (var p = start; p < min(start + g.chunk, g.positions); p++) {
  let at = (n * g.positions + p) * g.channels + c;
  ${relu ? `let d = select(${type}(), load_dy(at), load_y(at) > ${type}());\n  store_dz(at, d);` : 'let d = load_dy(at);'}
  sum = sum + d;
  products = products + d * ${normalizationNumerator({ evo: isEvoNorm }, 'load_x(at)', 'mean', type)};
}
store_partial(block * 2 * g.channels + c, sum);
store_partial((block * 2 + 1) * g.channels + c, products * inverse);`,
  }
}

/**
 * Computes dx = dz A + (x - mean) B + D, where EvoNorm multiplies dz by the slope of hardswish. The
 * coefficients [batch, stride, channels] begin with A, B, D and mean.
 */
export function normGradient(
  { shape, evo: isEvoNorm, x, dz, dx }: Norm & { dz: Norm['x']; dx: Norm['x'] },
  stride: number,
): Kernel {
  const { positions, channels } = shape
  const width = chooseVectorWidth(channels)
  const type = vectorType(width)
  return {
    name: 'normalization gradient',
    buffers: {
      x: { memory: x, type },
      dz: { memory: dz, type },
      coefficients: { memory: 'coefficients', type },
      dx: { memory: dx, type, writes: true },
    },
    integers: {
      perImage: positions * channels,
      stride,
      channels: channels / width,
    },
    threads: x.size / width,
    body: `
let at = i * ${width} / g.perImage * g.stride * g.channels + i % g.channels;
store_dx(i, load_dz(i)${isEvoNorm ? ` * ${hardswishSlope('load_x(i)', type)}` : ''} * load_coefficients(at) + (load_x(i) - load_coefficients(at + 3 * g.channels)) * load_coefficients(at + g.channels) + load_coefficients(at + 2 * g.channels));`,
  }
}
