/*
 * WGSL for convolutions with any window and any groups (../kernel.ts explains the names in
 * shaders). A *tap* is one position of the filter's window. Each thread computes one vector of
 * channels of one pixel, so it needs few registers however large the window is. In a depthwise
 * convolution, its inputs are vectors of the same channels.
 */

import {
  type ConvShape,
  countConvFlops,
  countTaps,
  isDepthwise,
  type OperationOf,
} from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'
import { sumSlices } from './filter-gradient.ts'
import {
  ifTapIsInside,
  LOCATE_INPUT,
  LOCATE_OUTPUT,
  loopOverInputs,
  loopOverOutputs,
  pickImageSizes,
} from './window.ts'

/**
 * The pixels of a filter gradient are cut into slices until there are this many threads or slices.
 */
const TARGET_THREAD_COUNT = 2 ** 16
const MAX_SLICES = 256

/**
 * Chooses the width of the WGSL vectors, and gives the numbers of channels in units of such
 * vectors.
 * @param offsets the offsets of the parameters that are read as vectors, the weights first
 */
function describeVectors(shape: ConvShape, ...offsets: number[]) {
  const { channels, outChannels, groups = 1 } = shape
  const isDepthwiseConv = isDepthwise(shape)
  const width = chooseVectorWidth(isDepthwiseConv ? channels : outChannels / groups, ...offsets)
  const inputWidth = isDepthwiseConv ? width : 1
  const [inputs, outputs] = isDepthwiseConv
    ? [1, 1]
    : [channels / groups, outChannels / groups / width]
  return {
    isDepthwiseConv,
    width,
    inputWidth,
    type: vectorType(width),
    inputType: vectorType(inputWidth),
    /**
     * Channels and the weights' offset are counted in vectors. `inputs` and `outputs` are the
     * channels of one group.
     */
    integers: {
      ...pickImageSizes(shape),
      inChannels: channels / inputWidth,
      outChannels: outChannels / width,
      inputs,
      outputs,
      weight: offsets[0] / width,
    },
  }
}

/** Runs `body` for each k below `count`, which in a depthwise convolution is 1. */
const loopOverGroup = (isDepthwiseConv: boolean, count: string, body: string) =>
  isDepthwiseConv ? `let k = 0;\n${body}` : `for (var k = 0; k < ${count}; k++) { ${body} }`

export function anyConv({ shape, x, weight, bias, addend, y }: OperationOf<'conv'>): Kernel {
  const { isDepthwiseConv, width, type, inputType, integers } = describeVectors(
    shape,
    weight.offset,
    bias?.offset ?? 0,
  )
  const input = isDepthwiseConv ? 'c' : 'c / g.outputs * g.inputs + k'
  const product = `sum += load_x(pixel * g.inChannels + ${input}) * load_w(g.weight + (tap * g.inputs + k) * g.outChannels + c);`
  return {
    name: 'conv',
    buffers: {
      x: { memory: x, type: inputType },
      w: { memory: 'parameters', type },
      ...(addend && { addend: { memory: addend, type } }),
      y: { memory: y, type, writes: true },
    },
    integers: { ...integers, channels: integers.outChannels, bias: (bias?.offset ?? 0) / width },
    flops: countConvFlops(shape),
    threads: y.size / width,
    loops: isDepthwiseConv ? [] : [countTaps(shape), integers.inputs],
    body: `${LOCATE_OUTPUT}
var sum = ${bias ? 'load_w(g.bias + c)' : `${type}()`};${loopOverInputs(shape, loopOverGroup(isDepthwiseConv, 'g.inputs', product))}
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
  const { isDepthwiseConv, width, inputWidth, type, inputType, integers } = describeVectors(
    shape,
    weight.offset,
  )
  const product =
    'sum += load_dy(output * g.outChannels + first + k) * load_w(g.weight + (tap * g.inputs + own) * g.outChannels + first + k);'
  return {
    name: 'conv input gradient',
    buffers: {
      dy: { memory: dy, type },
      w: { memory: 'parameters', type },
      ...(addend && { addend: { memory: addend, type: inputType } }),
      dx: { memory: dx, type: inputType, writes: true },
    },
    integers: { ...integers, channels: integers.inChannels },
    flops: countConvFlops(shape),
    threads: dx.size / inputWidth,
    loops: isDepthwiseConv ? [] : [countTaps(shape), integers.outputs],
    body: `${LOCATE_INPUT}
let first = c / g.inputs * g.outputs;
let own = c % g.inputs;
var sum = ${type}();${loopOverOutputs(shape, loopOverGroup(isDepthwiseConv, 'g.outputs', product))}
store_dx(i, ${width > inputWidth ? 'dot(sum, vec4f(1.0))' : 'sum'}${addend ? ' + load_addend(i)' : ''});`,
  }
}

/**
 * Returns the kernels for the gradient of the filters. Each thread sums the gradient of a vector of
 * weights over a slice of the output pixels, and a second kernel adds up the slices.
 */
export function anyConvFilterGradient(
  { shape, x, dy, weight }: OperationOf<'conv-filter-gradient'>,
  minPixelsPerSlice: number,
): Kernel[] {
  const { width, type, inputType, integers } = describeVectors(shape, 0)
  const [vectors, pixels] = [weight.size / width, shape.batch * shape.outHeight * shape.outWidth]
  const perSlice = Math.max(
    minPixelsPerSlice,
    Math.ceil(pixels / Math.min(MAX_SLICES, Math.ceil(TARGET_THREAD_COUNT / vectors))),
  )
  const slices = Math.ceil(pixels / perSlice)
  const partialSums: Kernel = {
    name: 'conv filter gradient',
    buffers: {
      x: { memory: x, type: inputType },
      dy: { memory: dy, type },
      partial: { memory: 'partial', type, writes: true },
    },
    integers: { ...integers, vectors, pixels, perSlice },
    flops: countConvFlops(shape),
    threads: slices * vectors,
    loops: [Math.min(perSlice, pixels)],
    partial: slices * weight.size,
    body: `
let c = i % g.outChannels;
let input = c / g.outputs * g.inputs + i / g.outChannels % g.inputs;
let tap = i % g.vectors / g.outChannels / g.inputs;
let first = i / g.vectors * g.perSlice;
var sum = ${type}();
for (var output = first; output < min(first + g.perSlice, g.pixels); output++) {
let ox = output % g.outWidth;
let oy = output / g.outWidth % g.outHeight;
let n = output / g.outWidth / g.outHeight;
${ifTapIsInside(shape, 'tap', 'sum += load_x(pixel * g.inChannels + input) * load_dy(output * g.outChannels + c);')}
}
store_partial(i, sum);`,
  }
  return [partialSums, sumSlices('sum of slices', weight.offset, weight.size, slices)]
}
