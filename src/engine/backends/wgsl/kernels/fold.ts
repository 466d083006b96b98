/*
 * WGSL that folds a frozen BatchNorm into the convolution before it, and turns the folded filter's
 * gradient into those of filter, scale and bias (../kernel.ts explains the names in shaders).
 * `Fold` in plan/operations.ts has the formulas. The filter is read as [rows, channels], and
 * `shift` is the convolution's own bias. Each kernel computes all layers of a model at once.
 */

import { sum } from '../../../base/sums.ts'
import type { Fold, Operation } from '../../../plan/operations.ts'
import { type Kernel, WORKGROUP_SIZE } from '../kernel.ts'

/** number of a filter's rows that one thread adds up */
const ROWS_PER_THREAD = 16

/** The integers of a table entry, which are variables in the shaders. */
const entryFields = [
  'firstThread',
  'rows',
  'channels',
  'weights',
  'shift',
  'scale',
  'bias',
  'means',
  'variances',
  'epsilonBits',
] as const

/**
 * Returns what the kernels have in common. A thread has one channel `c` in a chunk of rows of one
 * filter. The table has an entry for each workgroup, which says to which layer it belongs.
 */
function describeFolds(folds: Fold[]) {
  const entries: number[] = []
  let threads = 0
  for (const { filter, shift, scale, bias, mean, variance, epsilon } of folds) {
    const entry: Record<(typeof entryFields)[number], number> = {
      firstThread: threads,
      rows: filter.size / scale.size,
      channels: scale.size,
      weights: filter.offset,
      shift: shift?.offset ?? -1,
      scale: scale.offset,
      bias: bias.offset,
      means: mean.offset,
      variances: variance.offset,
      epsilonBits: new Int32Array(Float32Array.of(epsilon).buffer)[0],
    }
    const end = threads + Math.ceil(entry.rows / ROWS_PER_THREAD) * entry.channels
    for (; threads < end; threads += WORKGROUP_SIZE)
      entries.push(...entryFields.map((field) => entry[field]))
  }
  const floats = sum(folds.map(({ filter }) => filter.size))
  return {
    kernel: { integers: {}, entries, threads, loops: [ROWS_PER_THREAD] },
    floats,
    inputs: {
      entries: { memory: 'entries', type: 'i32' },
      parameters: { memory: 'parameters', type: 'f32', floats },
      state: { memory: 'state', type: 'f32' },
    } satisfies Kernel['buffers'],
    begin: `
let entry = g.entries + i / ${WORKGROUP_SIZE} * ${entryFields.length};
${entryFields.map((field, k) => `let ${field} = load_entries(entry + ${k});`).join('\n')}
let c = (i - firstThread) % channels;
let firstRow = (i - firstThread) / channels * ${ROWS_PER_THREAD};
let endRow = min(firstRow + ${ROWS_PER_THREAD}, rows);
var mean = load_state(means + c);
if (shift >= 0) { mean -= load_parameters(shift + c); }
let inverse = 1.0 / sqrt(load_state(variances + c) + bitcast<f32>(epsilonBits));
let factor = load_parameters(scale + c) * inverse;`,
  }
}

export function fold(folds: Fold[]): Kernel {
  const { kernel, floats, inputs, begin } = describeFolds(folds)
  return {
    ...kernel,
    name: 'fold',
    buffers: { ...inputs, folded: { memory: 'folded', type: 'f32', writes: true, floats } },
    body: `${begin}
for (var row = firstRow; row < endRow; row++) {
  let at = weights + row * channels + c;
  store_folded(at, factor * load_parameters(at));
}
if (firstRow == 0) { store_folded(bias + c, load_parameters(bias + c) - factor * mean); }`,
  }
}

export function foldGradient(folds: Fold[]): Kernel[] {
  const { kernel, floats, inputs, begin } = describeFolds(folds)
  const gradient = { memory: 'gradient', type: 'f32', writes: true } as const
  return [
    {
      ...kernel,
      name: 'folded filter gradient',
      buffers: {
        ...inputs,
        gradient: { ...gradient, floats },
        partial: { memory: 'partial', type: 'f32', writes: true },
      },
      partial: kernel.threads,
      body: `${begin}
var sum = 0.0;
for (var row = firstRow; row < endRow; row++) {
  let at = weights + row * channels + c;
  let d = load_gradient(at);
  sum += d * load_parameters(at);
  store_gradient(at, factor * d);
}
store_partial(i, sum);`,
    },
    {
      ...kernel,
      name: 'folded scale gradient',
      buffers: {
        ...inputs,
        parameters: { memory: 'parameters', type: 'f32' },
        gradient,
        partial: { memory: 'partial', type: 'f32' },
      },
      body: `${begin}
if (firstRow > 0) { return; }
var sum = 0.0;
for (var k = 0; k * ${ROWS_PER_THREAD} < rows; k++) { sum += load_partial(i + k * channels); }
store_gradient(scale + c, inverse * (sum - mean * load_gradient(bias + c)));
if (shift >= 0) { store_gradient(shift + c, factor * load_gradient(bias + c)); }`,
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
