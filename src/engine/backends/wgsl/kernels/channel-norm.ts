/*
 * What batch and group normalization have in common on the GPU: sums over many positions, in two
 * stages, so that many threads can share the work.
 */

import type { ChannelShape, Norm, OperationOf } from '../../../plan/operations.ts'
import { type Kernel, typeOf, widthFor } from '../kernel.ts'

/**
 * Returns WGSL for what a normalization divides by the standard deviation: x - mean, or
 * hardswish(x) for EvoNorm.
 */
export const numeratorOf = (
  { evo }: Pick<Norm, 'evo'>,
  x: string,
  mean: string,
  as: string,
): string => (evo ? `(${x} * clamp(${x} / 6.0 + 0.5, ${as}(0.0), ${as}(1.0)))` : `(${x} - ${mean})`)

export const hardswishSlope = (x: string, as: string): string =>
  `select(select(${x} / 3.0 + 0.5, ${as}(1.0), ${x} > ${as}(3.0)), ${as}(), ${x} < ${as}(-3.0))`

/** How a normalization divides positions into chunks. */
export interface Chunking {
  /** number of positions that one thread adds up */
  chunk: number
  /** number of chunks in an image */
  chunks: number
}

export function chunkingOf({ positions }: ChannelShape, chunk: number): Chunking {
  return { chunk, chunks: Math.ceil(positions / chunk) }
}

/**
 * Computes mean and sum of squared deviations of each channel over chunks of positions: partial
 * [batch, chunks, 2, channels].
 */
export function channelMoments({ shape, x }: Norm, { chunk, chunks }: Chunking): Kernel {
  const { batch, positions, channels } = shape
  const width = widthFor(channels)
  const as = typeOf(width)
  return {
    name: 'channel moments',
    buffers: { x: { at: x, as }, partial: { at: 'partial', as, writes: true } },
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
var sum = ${as}();
var squares = ${as}();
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
 * Computes y = [relu] ((x - mean) factor + bias [+ residual]). The coefficients [sets, 2, channels]
 * are mean and factor, with one set for each image or for all.
 */
export function normalize({ shape, bias, relu, evo, x, residual, y }: Norm, sets: number): Kernel {
  const { positions, channels } = shape
  const width = widthFor(channels)
  const as = typeOf(width)
  const biases = Array.from(
    { length: width },
    (_, k) => `load_parameters(g.bias + c * ${width} + ${k})`,
  )
  return {
    name: 'normalize',
    buffers: {
      x: { at: x, as },
      coefficients: { at: 'coefficients', as },
      parameters: { at: 'parameters', as: 'f32' },
      ...(residual && { residual: { at: residual, as } }),
      y: { at: y, as, writes: true },
    },
    integers: {
      perSet: sets === 1 ? x.size : positions * channels,
      channels: channels / width,
      bias: bias.offset,
    },
    threads: x.size / width,
    body: `
let c = i % g.channels;
let own = i * ${width} / g.perSet * 2 * g.channels;
let z = ${numeratorOf({ evo }, 'load_x(i)', 'load_coefficients(own + c)', as)} * load_coefficients(own + g.channels + c) + ${as}(${biases.join(', ')})${residual ? ' + load_residual(i)' : ''};
store_y(i, ${relu ? `max(z, ${as}())` : 'z'});`,
  }
}

/**
 * Sums dz and dz (x - mean) inverse over chunks of positions: partial [batch, chunks, 2, channels].
 * With a ReLU it also writes dz. Statistics are [sets, groups, 2], with mean and inverse.
 */
export function channelProducts(
  {
    shape,
    relu,
    evo,
    x,
    y,
    statistics,
    dy,
    dz,
  }: Norm & { dy: OperationOf<'add'>['a']; dz: OperationOf<'add'>['a'] },
  { chunk, chunks }: Chunking,
  sets: number,
  groups: number,
): Kernel {
  const { batch, positions, channels } = shape
  const width = widthFor(channels)
  const as = typeOf(width)
  const statistic = (which: number) =>
    `${as}(${Array.from({ length: width }, (_, k) => `load_statistics((own + (c * ${width} + ${k}) / g.perGroup) * 2 + ${which})`).join(', ')})`
  return {
    name: 'channel products',
    buffers: {
      x: { at: x, as },
      ...(relu && { y: { at: y, as }, dz: { at: dz, as, writes: true as const } }),
      dy: { at: dy, as },
      statistics: { at: statistics, as: 'f32' },
      partial: { at: 'partial', as, writes: true },
    },
    integers: {
      positions,
      chunk,
      chunks,
      channels: channels / width,
      perSet: sets === 1 ? 0 : groups,
      perGroup: channels / groups,
    },
    threads: (batch * chunks * channels) / width,
    loops: [Math.min(chunk, positions)],
    partial: batch * chunks * 2 * channels,
    body: `
let c = i % g.channels;
let block = i / g.channels;
let n = block / g.chunks;
let own = n * g.perSet;
let start = (block % g.chunks) * g.chunk;
let mean = ${statistic(0)};
let inverse = ${statistic(1)};
var sum = ${as}();
var products = ${as}();
for (var p = start; p < min(start + g.chunk, g.positions); p++) {
  let at = (n * g.positions + p) * g.channels + c;
  ${relu ? `let d = select(${as}(), load_dy(at), load_y(at) > ${as}());\n  store_dz(at, d);` : 'let d = load_dy(at);'}
  sum = sum + d;
  products = products + d * ${numeratorOf({ evo }, 'load_x(at)', 'mean', as)};
}
store_partial(block * 2 * g.channels + c, sum);
store_partial((block * 2 + 1) * g.channels + c, products * inverse);`,
  }
}

/**
 * Computes dx = dz A + (x - mean) B + D, where EvoNorm multiplies dz by the slope of hardswish. The
 * coefficients [sets, stride, channels] begin with A, B, D and mean.
 */
export function normGradient(
  { shape, evo, x, dz, dx }: Norm & { dz: Norm['x']; dx: Norm['x'] },
  sets: number,
  stride: number,
): Kernel {
  const { positions, channels } = shape
  const width = widthFor(channels)
  const as = typeOf(width)
  return {
    name: 'normalization gradient',
    buffers: {
      x: { at: x, as },
      dz: { at: dz, as },
      coefficients: { at: 'coefficients', as },
      dx: { at: dx, as, writes: true },
    },
    integers: {
      perSet: sets === 1 ? x.size : positions * channels,
      stride,
      channels: channels / width,
    },
    threads: x.size / width,
    body: `
let at = i * ${width} / g.perSet * g.stride * g.channels + i % g.channels;
store_dx(i, load_dz(i)${evo ? ` * ${hardswishSlope('load_x(i)', as)}` : ''} * load_coefficients(at) + (load_x(i) - load_coefficients(at + 3 * g.channels)) * load_coefficients(at + g.channels) + load_coefficients(at + 2 * g.channels));`,
  }
}
