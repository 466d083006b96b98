/* Pooling on the GPU, over windows and over whole images. */

import {
  type OperationOf,
  type Region,
  tapsOf,
  type WindowShape,
} from '../../../plan/operations.ts'
import { divisorUpTo } from '../../parts.ts'
import { type Kernel, lines, typeOf, widthFor } from '../kernel.ts'
import { AT_INPUT, AT_OUTPUT, atTap, overInputs, overOutputs, sidesOf } from './window.ts'

/** Returns a kernel with a thread for each vector of `out`. `body` gets the type of vectors. */
function overWindows(
  name: string,
  shape: WindowShape,
  inputs: Record<string, Region>,
  out: Region,
  body: (as: string) => string,
): Kernel {
  const width = widthFor(shape.channels)
  const as = typeOf(width)
  return {
    name,
    buffers: {
      ...Object.fromEntries(Object.entries(inputs).map(([key, at]) => [key, { at, as }])),
      out: { at: out, as, writes: true },
    },
    integers: { ...sidesOf(shape), channels: shape.channels / width },
    threads: out.size / width,
    body: body(as),
  }
}

/**
 * Whether windows neither overlap nor reach into padding. Then they are read without tests, and
 * each value is in at most one.
 */
const areApart = ({ kernel, stride, pad, across }: WindowShape) =>
  !across && pad === 0 && stride >= kernel

/** Runs `body` for the vector `at` of each pixel in a thread's window. */
function overWindow(shape: WindowShape, body: string): string {
  const { kernel, stride } = shape
  if (!areApart(shape)) return overInputs(shape, `let at = pixel * g.channels + c;\n${body}`)
  return `
let corner = ((n * g.height + oy * ${stride}) * g.width + ox * ${stride}) * g.channels + c;
for (var ky = 0; ky < ${kernel}; ky++) { for (var kx = 0; kx < ${kernel}; kx++) {
let at = corner + (ky * g.width + kx) * g.channels;
${body}
} }`
}

export function maxPool({ shape, x, y }: OperationOf<'max-pool'>): Kernel {
  const { stride, pad, across = shape } = shape
  const first = `(n * g.height + max(0, oy * ${stride} - ${pad})) * g.width + max(0, ox * ${across.stride} - ${across.pad})`
  const body = `${AT_OUTPUT}
var largest = load_x((${first}) * g.channels + c);${overWindow(shape, 'largest = max(largest, load_x(at));')}
store_out(i, largest);`
  return overWindows('max pool', shape, { x }, y, () => body)
}

/**
 * If windows are apart, each thread writes the gradients of one, and values outside all of them are
 * cleared before.
 */
export function maxPoolGradient(operation: OperationOf<'max-pool-gradient'>): Kernel[] {
  const { shape, x, y, dy, dx } = operation
  if (!areApart(shape)) return [gatheredMaxPoolGradient(operation)]
  const give = (as: string) => `let takes = load_x(at) == largest;
store_out(at, select(${as}(), left, takes));
left = select(left, ${as}(), takes);`
  const body = (as: string) => `${AT_OUTPUT}
let largest = load_y(i);
var left = load_dy(i);${overWindow(shape, give(as))}`
  const windows = {
    ...overWindows('max pool gradient', shape, { x, y, dy }, dx, body),
    threads: y.size / widthFor(shape.channels),
  }
  return y.size * tapsOf(shape) === x.size
    ? [windows]
    : [overWindows('clear', shape, {}, dx, (as) => `store_out(i, ${as}());`), windows]
}

/** Each thread adds up the gradients of the windows in which its value is the first largest one. */
function gatheredMaxPoolGradient({
  shape,
  x,
  y,
  dy,
  dx,
}: OperationOf<'max-pool-gradient'>): Kernel {
  const take = (as: string) => `var takes = value == load_y(output * g.channels + c);
for (var earlier = 0; earlier < tap && any(takes); earlier++) {
${atTap(shape, 'earlier', 'takes = takes & (load_x(pixel * g.channels + c) != value);')}
}
sum += select(${as}(), load_dy(output * g.channels + c), takes);`
  const body = (as: string) => `${AT_INPUT}
let value = load_x(i);
var sum = ${as}();${overOutputs(shape, take(as))}
store_out(i, sum);`
  return {
    ...overWindows('max pool gradient', shape, { x, y, dy }, dx, body),
    loops: [tapsOf(shape), 1],
  }
}

export function averagePool({ shape, countsPadding, x, y }: OperationOf<'average-pool'>): Kernel {
  const body = (as: string) => `${AT_OUTPUT}
var sum = ${as}();${overWindow(shape, 'sum += load_x(at);')}
store_out(i, sum / ${divisorOf(shape, countsPadding)});`
  return overWindows('average pool', shape, { x }, y, body)
}

export function averagePoolGradient({
  shape,
  countsPadding,
  dy,
  dx,
}: OperationOf<'average-pool-gradient'>): Kernel {
  const body = (as: string) => `${AT_INPUT}
var sum = ${as}();${overOutputs(shape, `sum += load_dy(output * g.channels + c) / ${divisorOf(shape, countsPadding)};`)}
store_out(i, sum);`
  return overWindows('average pool gradient', shape, { dy }, dx, body)
}

/** Returns WGSL for the number of pixels that the mean at (oy, ox) is over. */
function divisorOf(shape: WindowShape, countsPadding: boolean): string {
  const inside = (at: string, side: string, { kernel, stride, pad } = shape.across ?? shape) =>
    `(min(${side}, ${at} * ${stride} + ${kernel} - ${pad}) - max(0, ${at} * ${stride} - ${pad}))`
  return `f32(${countsPadding ? tapsOf(shape) : `${inside('oy', 'g.height', shape)} * ${inside('ox', 'g.width')}`})`
}

export function meanPool({
  shape: { batch, positions, channels },
  x,
  y,
}: OperationOf<'mean-pool'>): Kernel {
  const width = widthFor(channels)
  // There are few threads, so each starts several loads before it waits for them.
  const together = divisorUpTo(positions, 16)
  return {
    name: 'mean pool',
    buffers: { x: { at: x, as: typeOf(width) }, y: { at: y, as: typeOf(width), writes: true } },
    integers: { positions, channels: channels / width },
    threads: (batch * channels) / width,
    loops: [positions / together],
    body: `
let c = i % g.channels;
let n = i / g.channels;
var sum = ${typeOf(width)}();
for (var p = 0; p < g.positions; p += ${together}) {
${lines(together, (k) => `sum = sum + load_x((n * g.positions + p + ${k}) * g.channels + c);`)}
}
store_y(i, sum / f32(g.positions));`,
  }
}

export function meanPoolGradient({
  shape: { positions, channels },
  dy,
  dx,
}: OperationOf<'mean-pool-gradient'>): Kernel {
  const width = widthFor(channels)
  return {
    name: 'mean pool gradient',
    buffers: { dy: { at: dy, as: typeOf(width) }, dx: { at: dx, as: typeOf(width), writes: true } },
    integers: { positions, channels: channels / width },
    threads: dx.size / width,
    body: `store_dx(i, load_dy(i / g.channels / g.positions * g.channels + i % g.channels) / f32(g.positions));`,
  }
}
