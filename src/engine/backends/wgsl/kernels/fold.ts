/*
 * WGSL that folds a frozen BatchNorm into the convolution before it, and turns the folded filter's
 * gradient into those of filter, scale and bias (../kernel.ts explains the names in shaders).
 * `Fold` in plan/operations.ts has the formulas. The filter is read as [rows, channels], and
 * `shift` is the convolution's own bias.
 */

import type { Fold, Operation } from '../../../plan/operations.ts'
import type { Kernel } from '../kernel.ts'

/** number of a filter's rows that one thread adds up */
const ROWS_PER_THREAD = 16

const inputBuffers = {
  parameters: { memory: 'parameters', type: 'f32' },
  state: { memory: 'state', type: 'f32' },
} as const
const gradientBuffer = { memory: 'gradient', type: 'f32', writes: true } as const

function buildUniformIntegers({ filter, shift, scale, bias, mean, variance }: Fold) {
  const rows = filter.size / scale.size
  const offsets = {
    weights: filter.offset,
    scale: scale.offset,
    bias: bias.offset,
    mean: mean.offset,
    variance: variance.offset,
  }
  return {
    ...offsets,
    shift: shift?.offset ?? 0,
    rows,
    chunks: Math.ceil(rows / ROWS_PER_THREAD),
    channels: scale.size,
  }
}

const channelPrologue = ({ epsilon, shift }: Fold) => `
let c = i % g.channels;
let mean = load_state(g.mean + c)${shift ? ' - load_parameters(g.shift + c)' : ''};
let inverse = 1.0 / sqrt(load_state(g.variance + c) + ${epsilon});
let factor = load_parameters(g.scale + c) * inverse;`

export const fold = (operation: Fold): Kernel => ({
  name: 'fold',
  buffers: { ...inputBuffers, folded: { memory: 'folded', type: 'f32', writes: true } },
  integers: buildUniformIntegers(operation),
  threads: operation.filter.size,
  body: `${channelPrologue(operation)}
store_folded(g.weights + i, factor * load_parameters(g.weights + i));
if (i == c) { store_folded(g.bias + c, load_parameters(g.bias + c) - factor * mean); }`,
})

export function foldGradient(operation: Fold): Kernel[] {
  const integers = buildUniformIntegers(operation)
  const { chunks, channels } = integers
  return [
    {
      name: 'folded filter gradient',
      buffers: {
        ...inputBuffers,
        gradient: gradientBuffer,
        partial: { memory: 'partial', type: 'f32', writes: true },
      },
      integers,
      threads: chunks * channels,
      loops: [ROWS_PER_THREAD],
      partial: chunks * channels,
      body: `${channelPrologue(operation)}
let first = i / g.channels * ${ROWS_PER_THREAD};
var sum = 0.0;
for (var row = first; row < min(first + ${ROWS_PER_THREAD}, g.rows); row++) {
  let at = g.weights + row * g.channels + c;
  let d = load_gradient(at);
  sum += d * load_parameters(at);
  store_gradient(at, factor * d);
}
store_partial(i, sum);`,
    },
    {
      name: 'folded scale gradient',
      buffers: {
        ...inputBuffers,
        gradient: gradientBuffer,
        partial: { memory: 'partial', type: 'f32' },
      },
      integers,
      threads: channels,
      loops: [chunks],
      body: `${channelPrologue(operation)}
var sum = 0.0;
for (var k = 0; k < g.chunks; k++) { sum += load_partial(k * g.channels + c); }
store_gradient(g.scale + c, inverse * (sum - mean * load_gradient(g.bias + c)));
${operation.shift ? 'store_gradient(g.shift + c, factor * load_gradient(g.bias + c));' : ''}`,
    },
  ]
}

/** Lets any kernel of a convolution apply the ReLU, or its gradient, while it stores its result. */
export function fuseRelu(kernel: Kernel, operation: Operation): Kernel {
  const mask = operation.op === 'conv-input-gradient' && operation.mask
  if (!mask && !(operation.op === 'conv' && operation.relu)) return kernel
  const [[name, outputBuffer]] = Object.entries(kernel.buffers).filter(([, { writes }]) => writes)
  // A buffer with a `gate` stores a value only where that WGSL expression is positive, and zero
  // elsewhere.
  const gatedOutput = { [name]: { ...outputBuffer, gate: mask ? 'load_mask(at)' : 'value' } }
  return {
    ...kernel,
    buffers: {
      ...kernel.buffers,
      ...gatedOutput,
      ...(mask && { mask: { memory: mask, type: outputBuffer.type } }),
    },
  }
}
