/*
 * Convolutions with any window and any groups. Each thread computes one vector of channels, so it
 * needs few registers however large the window is. In a depthwise convolution, the inputs are
 * vectors of the same channels.
 */

import {
  type ConvShape,
  convFlops,
  isDepthwise,
  type OperationOf,
  tapsOf,
} from '../../../plan/operations.ts'
import { type Kernel, typeOf, widthFor } from '../kernel.ts'
import { sumSlices } from './filter-gradient.ts'
import { AT_INPUT, AT_OUTPUT, atTap, overInputs, overOutputs, sidesOf } from './window.ts'

/**
 * The pixels of a filter gradient are cut into slices until there are this many threads or slices.
 */
const [ENOUGH_THREADS, MAX_SLICES] = [2 ** 16, 256]

/** @param offsets of the parameters that are read as vectors */
function layOf(shape: ConvShape, ...offsets: number[]) {
  const { channels, outChannels, groups = 1 } = shape
  const depthwise = isDepthwise(shape)
  const width = widthFor(depthwise ? channels : outChannels / groups, ...offsets)
  const inWidth = depthwise ? width : 1
  const [inputs, outputs] = depthwise ? [1, 1] : [channels / groups, outChannels / groups / width]
  return {
    depthwise,
    width,
    inWidth,
    as: typeOf(width),
    inAs: typeOf(inWidth),
    /** all in vectors: `inputs` and `outputs` are those of a group */
    integers: {
      ...sidesOf(shape),
      inChannels: channels / inWidth,
      outChannels: outChannels / width,
      inputs,
      outputs,
      weight: offsets[0] / width,
    },
  }
}

/** Runs `body` for each k below `count`, which in a depthwise convolution is 1. */
const overGroup = (depthwise: boolean, count: string, body: string) =>
  depthwise ? `let k = 0;\n${body}` : `for (var k = 0; k < ${count}; k++) { ${body} }`

export function anyConv({ shape, x, weight, bias, addend, y }: OperationOf<'conv'>): Kernel {
  const { depthwise, width, as, inAs, integers } = layOf(shape, weight.offset, bias?.offset ?? 0)
  const input = depthwise ? 'c' : 'c / g.outputs * g.inputs + k'
  const product = `sum += load_x(pixel * g.inChannels + ${input}) * load_w(g.weight + (tap * g.inputs + k) * g.outChannels + c);`
  return {
    name: 'conv',
    buffers: {
      x: { at: x, as: inAs },
      w: { at: 'parameters', as },
      ...(addend && { addend: { at: addend, as } }),
      y: { at: y, as, writes: true },
    },
    integers: { ...integers, channels: integers.outChannels, bias: (bias?.offset ?? 0) / width },
    flops: convFlops(shape),
    threads: y.size / width,
    loops: depthwise ? [] : [tapsOf(shape), integers.inputs],
    body: `${AT_OUTPUT}
var sum = ${bias ? 'load_w(g.bias + c)' : `${as}()`};${overInputs(shape, overGroup(depthwise, 'g.inputs', product))}
store_y(i, sum${addend ? ' + load_addend(i)' : ''});`,
  }
}

export function anyConvInputGradient({
  shape,
  dy,
  weight,
  addend,
  dx,
}: OperationOf<'conv-input-gradient'>): Kernel {
  const { depthwise, width, inWidth, as, inAs, integers } = layOf(shape, weight.offset)
  const product =
    'sum += load_dy(output * g.outChannels + first + k) * load_w(g.weight + (tap * g.inputs + own) * g.outChannels + first + k);'
  return {
    name: 'conv input gradient',
    buffers: {
      dy: { at: dy, as },
      w: { at: 'parameters', as },
      ...(addend && { addend: { at: addend, as: inAs } }),
      dx: { at: dx, as: inAs, writes: true },
    },
    integers: { ...integers, channels: integers.inChannels },
    flops: convFlops(shape),
    threads: dx.size / inWidth,
    loops: depthwise ? [] : [tapsOf(shape), integers.outputs],
    body: `${AT_INPUT}
let first = c / g.inputs * g.outputs;
let own = c % g.inputs;
var sum = ${as}();${overOutputs(shape, overGroup(depthwise, 'g.outputs', product))}
store_dx(i, ${width > inWidth ? 'dot(sum, vec4f(1.0))' : 'sum'}${addend ? ' + load_addend(i)' : ''});`,
  }
}

/**
 * Each thread sums the gradient of a vector of weights over a slice of the output pixels, of which
 * it takes at least `chunk`.
 */
export function anyConvFilterGradient(
  { shape, x, dy, weight }: OperationOf<'conv-filter-gradient'>,
  chunk: number,
): Kernel[] {
  const { width, as, inAs, integers } = layOf(shape, 0)
  const [vectors, pixels] = [weight.size / width, shape.batch * shape.outHeight * shape.outWidth]
  const perSlice = Math.max(
    chunk,
    Math.ceil(pixels / Math.min(MAX_SLICES, Math.ceil(ENOUGH_THREADS / vectors))),
  )
  const slices = Math.ceil(pixels / perSlice)
  const sums: Kernel = {
    name: 'conv filter gradient',
    buffers: {
      x: { at: x, as: inAs },
      dy: { at: dy, as },
      partial: { at: 'partial', as, writes: true },
    },
    integers: { ...integers, vectors, pixels, perSlice },
    flops: convFlops(shape),
    threads: slices * vectors,
    loops: [Math.min(perSlice, pixels)],
    partial: slices * weight.size,
    body: `
let c = i % g.outChannels;
let input = c / g.outputs * g.inputs + i / g.outChannels % g.inputs;
let tap = i % g.vectors / g.outChannels / g.inputs;
let first = i / g.vectors * g.perSlice;
var sum = ${as}();
for (var output = first; output < min(first + g.perSlice, g.pixels); output++) {
let ox = output % g.outWidth;
let oy = output / g.outWidth % g.outHeight;
let n = output / g.outWidth / g.outHeight;
${atTap(shape, 'tap', 'sum += load_x(pixel * g.inChannels + input) * load_dy(output * g.outChannels + c);')}
}
store_partial(i, sum);`,
  }
  return [sums, sumSlices('sum of slices', weight.offset, weight.size, slices)]
}
