/*
 * WGSL for max, average and global mean pooling, and their gradients (../kernel.ts explains the
 * names in shaders, and window.ts the loops over a window).
 */

import {
  countTaps,
  type OperationOf,
  type Region,
  type WindowShape,
} from '../../../plan/operations.ts'
import { findLargestDivisor } from '../../parts.ts'
import { chooseVectorWidth, type Kernel, repeatLines, vectorType } from '../kernel.ts'
import {
  ifTapIsInside,
  LOCATE_INPUT,
  LOCATE_OUTPUT,
  loopOverInputs,
  loopOverOutputs,
  pickImageSizes,
} from './window.ts'

/** Returns a kernel with a thread for each vector of `out`. `body` gets the type of vectors. */
function createPoolKernel(
  name: string,
  shape: WindowShape,
  inputs: Record<string, Region>,
  out: Region,
  body: (type: string) => string,
): Kernel {
  const vectorWidth = chooseVectorWidth(shape.channels)
  const type = vectorType(vectorWidth)
  return {
    name,
    buffers: {
      ...Object.fromEntries(Object.entries(inputs).map(([key, memory]) => [key, { memory, type }])),
      out: { memory: out, type, writes: true },
    },
    integers: { ...pickImageSizes(shape), channels: shape.channels / vectorWidth },
    threads: out.size / vectorWidth,
    body: body(type),
  }
}

/**
 * Whether windows are square, and neither overlap nor reach into padding. Then they are read
 * without bounds checks, and each value is in at most one window. A shape has `across` if its
 * horizontal kernel size, stride or padding differs from the vertical one.
 */
const areWindowsDisjoint = ({ kernel, stride, pad, across }: WindowShape) =>
  !across && pad === 0 && stride >= kernel

/**
 * Returns WGSL that runs `body` for each pixel in a thread's window. `at` is the index of that
 * pixel's vector.
 */
function loopOverWindow(shape: WindowShape, body: string): string {
  const { kernel, stride } = shape
  if (!areWindowsDisjoint(shape))
    return loopOverInputs(shape, `let at = pixel * g.channels + c;\n${body}`)
  return `
let corner = ((n * g.height + oy * ${stride}) * g.width + ox * ${stride}) * g.channels + c;
for (var ky = 0; ky < ${kernel}; ky++) { for (var kx = 0; kx < ${kernel}; kx++) {
let at = corner + (ky * g.width + kx) * g.channels;
${body}
} }`
}

export function maxPool({ shape, x, y }: OperationOf<'max-pool'>): Kernel {
  const { stride, pad, across = shape } = shape
  const firstPixel = `(n * g.height + max(0, oy * ${stride} - ${pad})) * g.width + max(0, ox * ${across.stride} - ${across.pad})`
  const body = `${LOCATE_OUTPUT}
var largest = load_x((${firstPixel}) * g.channels + c);${loopOverWindow(shape, 'largest = max(largest, load_x(at));')}
store_out(i, largest);`
  return createPoolKernel('max pool', shape, { x }, y, () => body)
}

/**
 * If windows are disjoint, each thread writes the gradients of one window. The gradients of values
 * outside all windows are set to zero first.
 */
export function maxPoolGradient(operation: OperationOf<'max-pool-gradient'>): Kernel[] {
  const { shape, x, y, dy, dx } = operation
  if (!areWindowsDisjoint(shape)) return [gatheredMaxPoolGradient(operation)]
  // `left` is the gradient that is not assigned yet, so only the first of several equal maxima gets
  // it.
  const routeGradient = (type: string) => `let takes = load_x(at) == largest;
store_out(at, select(${type}(), left, takes));
left = select(left, ${type}(), takes);`
  const body = (type: string) => `${LOCATE_OUTPUT}
let largest = load_y(i);
var left = load_dy(i);${loopOverWindow(shape, routeGradient(type))}`
  const windowKernel = {
    ...createPoolKernel('max pool gradient', shape, { x, y, dy }, dx, body),
    threads: y.size / chooseVectorWidth(shape.channels),
  }
  return y.size * countTaps(shape) === x.size
    ? [windowKernel]
    : [createPoolKernel('clear', shape, {}, dx, (type) => `store_out(i, ${type}());`), windowKernel]
}

/** Each thread adds up the gradients of the windows in which its value is the first largest one. */
function gatheredMaxPoolGradient({
  shape,
  x,
  y,
  dy,
  dx,
}: OperationOf<'max-pool-gradient'>): Kernel {
  const gatherGradient = (type: string) => `var takes = value == load_y(output * g.channels + c);
for (var earlier = 0; earlier < tap && any(takes); earlier++) {
${ifTapIsInside(shape, 'earlier', 'takes = takes & (load_x(pixel * g.channels + c) != value);')}
}
sum += select(${type}(), load_dy(output * g.channels + c), takes);`
  const body = (type: string) => `${LOCATE_INPUT}
let value = load_x(i);
var sum = ${type}();${loopOverOutputs(shape, gatherGradient(type))}
store_out(i, sum);`
  return {
    ...createPoolKernel('max pool gradient', shape, { x, y, dy }, dx, body),
    loops: [countTaps(shape), 1],
  }
}

export function averagePool({ shape, countsPadding, x, y }: OperationOf<'average-pool'>): Kernel {
  const body = (type: string) => `${LOCATE_OUTPUT}
var sum = ${type}();${loopOverWindow(shape, 'sum += load_x(at);')}
store_out(i, sum / ${countWindowPixels(shape, countsPadding)});`
  return createPoolKernel('average pool', shape, { x }, y, body)
}

export function averagePoolGradient({
  shape,
  countsPadding,
  dy,
  dx,
}: OperationOf<'average-pool-gradient'>): Kernel {
  const body = (type: string) => `${LOCATE_INPUT}
var sum = ${type}();${loopOverOutputs(shape, `sum += load_dy(output * g.channels + c) / ${countWindowPixels(shape, countsPadding)};`)}
store_out(i, sum);`
  return createPoolKernel('average pool gradient', shape, { dy }, dx, body)
}

/** Returns WGSL for the number of pixels that the mean at (oy, ox) is over. */
function countWindowPixels(shape: WindowShape, countsPadding: boolean): string {
  const countInside = (
    outputIndex: string,
    side: string,
    { kernel, stride, pad } = shape.across ?? shape,
  ) =>
    `(min(${side}, ${outputIndex} * ${stride} + ${kernel} - ${pad}) - max(0, ${outputIndex} * ${stride} - ${pad}))`
  return `f32(${countsPadding ? countTaps(shape) : `${countInside('oy', 'g.height', shape)} * ${countInside('ox', 'g.width')}`})`
}

export function meanPool({
  shape: { batch, positions, channels },
  x,
  y,
}: OperationOf<'mean-pool'>): Kernel {
  const vectorWidth = chooseVectorWidth(channels)
  // There are few threads, so each starts several loads before it waits for them.
  const loadsPerRound = findLargestDivisor(positions, 16)
  return {
    name: 'mean pool',
    buffers: {
      x: { memory: x, type: vectorType(vectorWidth) },
      y: { memory: y, type: vectorType(vectorWidth), writes: true },
    },
    integers: { positions, channels: channels / vectorWidth },
    threads: (batch * channels) / vectorWidth,
    loops: [positions / loadsPerRound],
    body: `
let c = i % g.channels;
let n = i / g.channels;
var sum = ${vectorType(vectorWidth)}();
for (var p = 0; p < g.positions; p += ${loadsPerRound}) {
${repeatLines(loadsPerRound, (k) => `sum = sum + load_x((n * g.positions + p + ${k}) * g.channels + c);`)}
}
store_y(i, sum / f32(g.positions));`,
  }
}

export function meanPoolGradient({
  shape: { positions, channels },
  dy,
  dx,
}: OperationOf<'mean-pool-gradient'>): Kernel {
  const vectorWidth = chooseVectorWidth(channels)
  return {
    name: 'mean pool gradient',
    buffers: {
      dy: { memory: dy, type: vectorType(vectorWidth) },
      dx: { memory: dx, type: vectorType(vectorWidth), writes: true },
    },
    integers: { positions, channels: channels / vectorWidth },
    threads: dx.size / vectorWidth,
    body: `store_dx(i, load_dy(i / g.channels / g.positions * g.channels + i % g.channels) / f32(g.positions));`,
  }
}
