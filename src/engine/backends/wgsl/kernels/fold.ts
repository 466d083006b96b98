/*
 * BatchNorm with constant statistics as a part of its convolution. `Fold` in plan/operations.ts has
 * the formulas.
 */

import type { Fold, Operation } from '../../../plan/operations.ts'
import type { Kernel } from '../kernel.ts'

/** number of a filter's rows that one thread adds up */
const CHUNK = 16

const given = {
  parameters: { at: 'parameters', as: 'f32' },
  state: { at: 'state', as: 'f32' },
} as const
const gradient = { at: 'gradient', as: 'f32', writes: true } as const

function integersOf({ filter, shift, scale, bias, mean, variance }: Fold) {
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
    chunks: Math.ceil(rows / CHUNK),
    channels: scale.size,
  }
}

const ofChannel = ({ epsilon, shift }: Fold) => `
let c = i % g.channels;
let mean = load_state(g.mean + c)${shift ? ' - load_parameters(g.shift + c)' : ''};
let inverse = 1.0 / sqrt(load_state(g.variance + c) + ${epsilon});
let factor = load_parameters(g.scale + c) * inverse;`

export const fold = (operation: Fold): Kernel => ({
  name: 'fold',
  buffers: { ...given, folded: { at: 'folded', as: 'f32', writes: true } },
  integers: integersOf(operation),
  threads: operation.filter.size,
  body: `${ofChannel(operation)}
store_folded(g.weights + i, factor * load_parameters(g.weights + i));
if (i == c) { store_folded(g.bias + c, load_parameters(g.bias + c) - factor * mean); }`,
})

export function foldGradient(operation: Fold): Kernel[] {
  const integers = integersOf(operation)
  const { chunks, channels } = integers
  return [
    {
      name: 'folded filter gradient',
      buffers: { ...given, gradient, partial: { at: 'partial', as: 'f32', writes: true } },
      integers,
      threads: chunks * channels,
      loops: [CHUNK],
      partial: chunks * channels,
      body: `${ofChannel(operation)}
let first = i / g.channels * ${CHUNK};
var sum = 0.0;
for (var row = first; row < min(first + ${CHUNK}, g.rows); row++) {
  let at = g.weights + row * g.channels + c;
  let d = load_gradient(at);
  sum += d * load_parameters(at);
  store_gradient(at, factor * d);
}
store_partial(i, sum);`,
    },
    {
      name: 'folded scale gradient',
      buffers: { ...given, gradient, partial: { at: 'partial', as: 'f32' } },
      integers,
      threads: channels,
      loops: [chunks],
      body: `${ofChannel(operation)}
var sum = 0.0;
for (var k = 0; k < g.chunks; k++) { sum += load_partial(k * g.channels + c); }
store_gradient(g.scale + c, inverse * (sum - mean * load_gradient(g.bias + c)));
${operation.shift ? 'store_gradient(g.shift + c, factor * load_gradient(g.bias + c));' : ''}`,
    },
  ]
}

/** Lets any kernel of a convolution apply the ReLU, or its gradient, while it stores its result. */
export function withRelu(kernel: Kernel, operation: Operation): Kernel {
  const mask = operation.op === 'conv-input-gradient' && operation.mask
  if (!mask && !(operation.op === 'conv' && operation.relu)) return kernel
  const [[name, result]] = Object.entries(kernel.buffers).filter(([, { writes }]) => writes)
  const gated = { [name]: { ...result, gate: mask ? 'load_mask(at)' : 'value' } }
  return {
    ...kernel,
    buffers: { ...kernel.buffers, ...gated, ...(mask && { mask: { at: mask, as: result.as } }) },
  }
}
