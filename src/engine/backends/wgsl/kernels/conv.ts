/*
 * WGSL for tiled convolutions without workgroup memory (../kernel.ts explains the names in
 * shaders); workgroups/conv.ts has faster ones for hardware. A thread computes a *strip* of
 * neighboring pixels in a row, for a *block* of channels. A *tap* is one position of the filter,
 * and a *lane* here one float of a vector. In the shaders, a3_1 is the accumulator of pixel 3 and
 * vector 1, and v4 is the loaded input column 4.
 */

import { type ConvShape, countConvFlops, type OperationOf } from '../../../plan/operations.ts'
import { findLargestDivisor } from '../../parts.ts'
import {
  chooseVectorWidth,
  type Kernel,
  repeatLines,
  selectComponent,
  vectorType,
} from '../kernel.ts'
import type { ConvTile } from '../tiles.ts'

/**
 * Each thread computes `pixels` neighboring pixels of a row in `channels` channels, all in
 * registers. Every column that it loads is used for several taps of the kernel, and every weight
 * for all of its pixels.
 */
interface KernelTile {
  pixels: number
  channels: number
  /** whether the last strip of a row can be incomplete */
  isRagged: boolean
}

/** Computes y = x * weight [+ bias] [+ addend]. */
export function conv(
  { shape, x, weight, bias, addend, y }: OperationOf<'conv'>,
  preferredTile: ConvTile,
): Kernel {
  const { channels, outChannels, kernel, stride, pad, outWidth } = shape
  // These are the vector widths along the channels that are summed over, and along those of the
  // result.
  const reductionLanes = preferredTile.loadWidth === 1 ? 1 : chooseVectorWidth(channels)
  const outputLanes = chooseVectorWidth(outChannels, weight.offset, bias?.offset ?? 0)
  const tile = chooseTile(outWidth, outChannels, outputLanes, preferredTile, 1)
  const columns = (tile.pixels - 1) * stride + kernel
  const needsGuard = (column: number) => tile.isRagged || column < pad || column >= columns - pad
  const vectorsPerBlock = tile.channels / outputLanes
  // Weights and bias are both in the parameter vector.
  const initialValue = (c: number) =>
    bias ? `load_w(g.bias + block * ${vectorsPerBlock} + ${c})` : `${vectorType(outputLanes)}()`
  return {
    name: 'conv',
    buffers: {
      x: { memory: x, type: vectorType(reductionLanes) },
      w: { memory: 'parameters', type: vectorType(outputLanes) },
      ...(addend && { addend: { memory: addend, type: vectorType(outputLanes) } }),
      y: { memory: y, type: vectorType(outputLanes), writes: true },
    },
    integers: {
      ...listIntegers(shape, weight.offset, Math.ceil(outWidth / tile.pixels)),
      bias: (bias?.offset ?? 0) / outputLanes,
    },
    flops: countConvFlops(shape),
    threads:
      shape.batch *
      shape.outHeight *
      Math.ceil(outWidth / tile.pixels) *
      (outChannels / tile.channels),
    loops: [kernel, channels / reductionLanes],
    body: `
${locateThread(tile, 'g.outChannels', 'oy', 'g.outHeight')}
let left = strip * ${tile.pixels * stride} - ${pad};
${repeatLines(vectorsPerBlock, (c) => repeatLines(tile.pixels, (p) => `var a${p}_${c} = ${initialValue(c)};`))}
${guardColumns(columns, needsGuard, 'g.width')}
for (var ky = 0; ky < ${kernel}; ky++) {
  let iy = oy * ${stride} + ky - ${pad};
  if (iy < 0 || iy >= g.height) { continue; }
  let line = (n * g.height + iy) * g.width;
  for (var c = 0; c < g.channels / ${reductionLanes}; c++) {
${loadColumns(columns, needsGuard, 'x', `g.channels / ${reductionLanes}`)}
${repeatLines(
  kernel,
  (kx) => `{
    let at = (g.weight + ((ky * ${kernel} + ${kx}) * g.channels + c * ${reductionLanes}) * g.outChannels) / ${outputLanes} + block * ${vectorsPerBlock};
${repeatLines(
  reductionLanes,
  (k) => `    {
${repeatLines(vectorsPerBlock, (c) => `let w${c} = load_w(at + ${k} * (g.outChannels / ${outputLanes}) + ${c});`)}
${repeatLines(tile.pixels, (p) => repeatLines(vectorsPerBlock, (c) => `a${p}_${c} = a${p}_${c} + ${selectComponent(`v${p * stride + kx}`, reductionLanes, k)} * w${c};`))}
    }`,
)}
  }`,
)}
  }
}
let to = ((n * g.outHeight + oy) * g.outWidth + strip * ${tile.pixels}) * (g.outChannels / ${outputLanes}) + block * ${vectorsPerBlock};
${storePixels(tile, 'g.outWidth', (p) =>
  repeatLines(vectorsPerBlock, (c) => {
    const at = `to + ${p} * (g.outChannels / ${outputLanes}) + ${c}`
    return `store_y(${at}, a${p}_${c}${addend ? ` + load_addend(${at})` : ''});`
  }),
)}`,
  }
}

/** Computes dx = dy * weight, transposed [+ addend]. */
export function convInputGradient(
  { shape, dy, weight, addend, dx }: OperationOf<'conv-input-gradient'>,
  preferredTile: ConvTile,
): Kernel {
  const { width, channels, outChannels, kernel, stride, pad } = shape
  const reductionLanes =
    preferredTile.loadWidth === 1 ? 1 : chooseVectorWidth(outChannels, weight.offset)
  const outputLanes = chooseVectorWidth(channels)
  const tile = chooseTile(width, channels, outputLanes, preferredTile, stride)
  // Pixel p of the strip takes tap kx from output column (p + pad - kx) / stride, counted from the
  // strip's first one, if that is a whole number.
  const firstColumn = Math.ceil((pad - kernel + 1) / stride)
  const lastColumn = Math.floor((tile.pixels - 1 + pad) / stride)
  const findSourceColumn = (p: number, kx: number) =>
    (p + pad - kx) % stride === 0 ? (p + pad - kx) / stride - firstColumn : null
  const columns = lastColumn - firstColumn + 1
  const isAlwaysInside = (column: number) =>
    (column + firstColumn) * stride < tile.pixels + 2 * pad - kernel + 1
  const needsGuard = (column: number) =>
    tile.isRagged || column + firstColumn < 0 || !isAlwaysInside(column)
  const store = (p: number) =>
    repeatLines(tile.channels / outputLanes, (c) => {
      const value =
        outputLanes === 4
          ? `vec4f(${[0, 1, 2, 3].map((k) => `a${p}_${c * 4 + k}`).join(', ')})`
          : `a${p}_${c}`
      const at = `to + ${p} * (g.channels / ${outputLanes}) + ${c}`
      return `store_dx(${at}, ${value}${addend ? ` + load_addend(${at})` : ''});`
    })
  return {
    name: 'conv input gradient',
    buffers: {
      dy: { memory: dy, type: vectorType(reductionLanes) },
      w: { memory: 'parameters', type: vectorType(reductionLanes) },
      ...(addend && { addend: { memory: addend, type: vectorType(outputLanes) } }),
      dx: { memory: dx, type: vectorType(outputLanes), writes: true },
    },
    integers: listIntegers(shape, weight.offset, Math.ceil(width / tile.pixels)),
    flops: countConvFlops(shape),
    threads:
      shape.batch * shape.height * Math.ceil(width / tile.pixels) * (channels / tile.channels),
    loops: [kernel / stride, outChannels / reductionLanes],
    body: `
${locateThread(tile, 'g.channels', 'iy', 'g.height')}
let left = strip * ${tile.pixels / stride} + ${firstColumn};
${repeatLines(tile.channels, (c) => repeatLines(tile.pixels, (p) => `var a${p}_${c} = 0.0;`))}
${guardColumns(columns, needsGuard, 'g.outWidth')}
for (var ky = 0; ky < ${kernel}; ky++) {
  let t = iy + ${pad} - ky;
  let oy = t / ${stride};
  if (t < 0 || oy * ${stride} != t || oy >= g.outHeight) { continue; }
  let line = (n * g.outHeight + oy) * g.outWidth;
  for (var c = 0; c < g.outChannels / ${reductionLanes}; c++) {
${loadColumns(columns, needsGuard, 'dy', `g.outChannels / ${reductionLanes}`)}
${repeatLines(
  kernel,
  (kx) => `{
    let at = (g.weight + ((ky * ${kernel} + ${kx}) * g.channels + block * ${tile.channels}) * g.outChannels) / ${reductionLanes} + c;
${repeatLines(
  tile.channels,
  (ci) => `    {
let w0 = load_w(at + ${ci} * (g.outChannels / ${reductionLanes}));
${repeatLines(tile.pixels, (p) => {
  const column = findSourceColumn(p, kx)
  if (column === null) return ''
  return `a${p}_${ci} = a${p}_${ci} + ${reductionLanes === 4 ? `dot(v${column}, w0)` : `v${column} * w0`};`
})}
    }`,
)}
  }`,
)}
  }
}
let to = ((n * g.height + iy) * g.width + strip * ${tile.pixels}) * (g.channels / ${outputLanes}) + block * ${tile.channels / outputLanes};
${storePixels(tile, 'g.width', store)}`,
  }
}

function listIntegers(
  shape: ConvShape,
  weightOffset: number,
  strips: number,
): Record<string, number> {
  const { height, width, channels, outHeight, outWidth, outChannels } = shape
  return { height, width, channels, outHeight, outWidth, outChannels, weight: weightOffset, strips }
}

/**
 * Chooses a thread's tile. Its number of pixels is a multiple of `pixelMultiple`, and divides the
 * row unless that would more than halve the tile.
 */
function chooseTile(
  width: number,
  channels: number,
  outputLanes: 1 | 4,
  preferredTile: ConvTile,
  pixelMultiple: number,
): KernelTile {
  const maxPixels = Math.min(preferredTile.pixels, width)
  const dividingPixels = findLargestDivisor(width, maxPixels, pixelMultiple)
  const pixels =
    dividingPixels * 2 >= maxPixels
      ? dividingPixels
      : Math.ceil(maxPixels / pixelMultiple) * pixelMultiple
  return {
    pixels,
    channels: findLargestDivisor(channels, preferredTile.channels, outputLanes),
    isRagged: width % pixels !== 0,
  }
}

/**
 * Returns WGSL that computes, for thread i, its `block` of channels, its `strip` of a row, its row
 * (in the variable `rowName`) and its image `n`.
 */
const locateThread = (tile: KernelTile, channels: string, rowName: string, height: string) => `
let blocks = ${channels} / ${tile.channels};
let block = i % blocks;
let strip = (i / blocks) % g.strips;
let ${rowName} = (i / blocks / g.strips) % ${height};
let n = i / blocks / g.strips / ${height};`

/**
 * For columns that can be outside the row, computes where to load instead, and a factor of zero or
 * one.
 */
function guardColumns(
  columns: number,
  needsGuard: (column: number) => boolean,
  width: string,
): string {
  return repeatLines(columns, (column) =>
    needsGuard(column)
      ? `let from${column} = clamp(left + ${column}, 0, ${width} - 1); let inside${column} = select(0.0, 1.0, from${column} == left + ${column});`
      : `let from${column} = left + ${column};`,
  )
}

function loadColumns(
  columns: number,
  needsGuard: (column: number) => boolean,
  buffer: string,
  vectorsPerPixel: string,
): string {
  return repeatLines(columns, (column) => {
    const load = `load_${buffer}((line + from${column}) * (${vectorsPerPixel}) + c)`
    return `let v${column} = ${needsGuard(column) ? `inside${column} * ${load}` : load};`
  })
}

function storePixels(
  { pixels, isRagged }: KernelTile,
  width: string,
  store: (p: number) => string,
): string {
  return repeatLines(pixels, (p) =>
    isRagged ? `if (strip * ${pixels} + ${p} < ${width}) {\n${store(p)}\n}` : store(p),
  )
}
