/*
 * The operators that are layers: convolutions, Linear, activations, pooling, dropout and attention.
 */

import type { GraphStep, OriginalTensor } from '../../../engine/index.ts'
import { combined } from './arithmetic.ts'
import { unsupported } from './constants.ts'
import { joined, transposed } from './moving.ts'
import { mean, perChannel, reducedAxes, rounded } from './normalizations.ts'
import {
  type Activation,
  activationOf,
  type Call,
  cannotTake,
  inOrder,
  type Operator,
  type Stored,
  shapeOfValue,
  type Value,
} from './values.ts'
import { isBatch, resized, shapeOf, sizeOf, viewOf } from './views.ts'

/** The default exporter gives a layer without a bias one of zeros. */
function biasOf(call: Call, channels: number): OriginalTensor[] {
  const bias = call.inputs[2]
  return !bias || (bias.kind === 'constant' && bias.values.every((value) => value === 0))
    ? []
    : perChannel(call, [2], channels)
}

function windowOf(call: Call, kernel = call.numbers('kernel_shape') ?? []) {
  if (kernel.length !== 2)
    throw unsupported(`has a kernel of [${kernel.slice(0, 9)}]; allowed: two axes`)
  call.oneOf('dilations', [1])
  const [stride = [1, 1], pad = [0, 0, 0, 0]] = [call.numbers('strides'), call.numbers('pads')]
  const auto = call.oneOf('auto_pad', ['NOTSET', 'VALID', 'SAME_UPPER', 'SAME_LOWER'])
  if (!auto.startsWith('SAME')) return { kernel, stride, pad }
  const sides = shapeOfValue(call.input(0)).slice(2)
  const halves = sides.map(
    (side, k) => Math.max(0, (Math.ceil(side / stride[k]) - 1) * stride[k] + kernel[k] - side) / 2,
  )
  const [less, more] = [halves.map(Math.floor), halves.map(Math.ceil)]
  return { kernel, stride, pad: auto === 'SAME_UPPER' ? [...less, ...more] : [...more, ...less] }
}

function conv(call: Call): Activation {
  const [x, weight] = [call.plain(0), call.stored(1)]
  const [out, inputs, ...kernel] = weight.shape
  const [window, groups] = [windowOf(call, kernel), call.number('group', 1)]
  if (inputs * groups !== shapeOf(x)[1])
    throw unsupported(`has weights of [${weight.shape}] for [${shapeOf(x)}]`)
  return call.onImage(x, {
    op: 'conv',
    out,
    groups,
    ...window,
    tensors: [inOrder(weight, [2, 3, 1, 0]), ...biasOf(call, out)],
  })
}

/** @param weight [inputs, outputs] */
function dense(call: Call, x: Activation, weight: Stored): Activation {
  const last = x.axes.length - 1
  const [inputs, out] = weight.shape
  if (weight.shape.length !== 2 || inputs !== shapeOf(x)[last])
    throw unsupported(`has weights of [${weight.shape}] for [${shapeOf(x)}]`)
  const laid = call.writer.innermost(x, [last])
  const { wire } = call.after(laid, {
    op: 'dense',
    out,
    tensors: [inOrder(weight, [0, 1]), ...biasOf(call, out)],
  })
  return activationOf(resized(laid, last, out, wire))
}

function pool(call: Call, kind: 'max' | 'mean', window = windowOf(call)): Activation {
  const x = call.plain(0)
  const sides = shapeOf(x).slice(2)
  const { kernel, stride, pad } = window
  const isPadded = pad.some((amount) => amount > 0)
  if (kind === 'mean' && !isPadded && String(kernel) === String(sides))
    return mean(call, x, [2, 3], true)
  // With ceil_mode there is a last window that reaches beyond the padding, if it begins inside the
  // image.
  const extra = sides.map((side, k) => {
    const span = side + pad[k] + pad[k + 2] - kernel[k]
    const start = Math.ceil(span / stride[k]) * stride[k]
    return call.number('ceil_mode', 0) && start < side + pad[k] ? start - span : 0
  })
  const countsPadding = kind === 'mean' && isPadded && call.number('count_include_pad', 0) === 1
  if (countsPadding && extra.some((amount) => amount > 0))
    throw unsupported('has padding, count_include_pad and ceil_mode; allowed: two of them')
  const padded = pad.map((amount, k) => amount + (extra[k - 2] ?? 0))
  return call.onImage(x, { op: 'pool', kind, countsPadding, kernel, stride, pad: padded })
}

function dropout(call: Call): Value {
  const [x, rate] = [call.input(0), rounded(call.number('ratio', 0.5, 1))]
  if (rate === 0 || !call.number('training_mode', 0, 2)) return x
  if (x.kind !== 'scores') return call.after(call.plain(0), { op: 'dropout', rate, per: 'value' })
  call.translation.notes.add(
    `Dropout of attention weights (${rate}) is left out: the attention kernels have none.`,
  )
  return x
}

/**
 * Query, key and value are [..., tokens, head width], and their first axes hold the batch and the
 * heads.
 */
function attention(
  call: Call,
  { query, key, factor, isSoftmax }: Omit<Extract<Value, { kind: 'scores' }>, 'kind' | 'shape'>,
  value: Activation,
): Activation {
  const { writer } = call
  const shape = shapeOf(query)
  const [tokens, headWidth] = shape.slice(-2)
  const rank = shape.length
  if (!isSoftmax || [key, value].some((part) => String(shapeOf(part)) !== String(shape)))
    throw unsupported(
      'multiplies activations; allowed: self-attention, whose query, key and value have one shape',
    )
  const heads = query.axes.slice(0, -2).flatMap((axis) => axis.filter((one) => !isBatch(one)))
  const order = [...query.axes[rank - 2], ...heads, ...query.axes[rank - 1]]
  // The kernels divide the scores by the root of the head's width.
  const scaled = call.applied({ ...query, factor: factor * Math.sqrt(headWidth) })
  const width = sizeOf(heads) * headWidth
  const wires = [scaled, key, value].map((part) =>
    writer.reshaped(writer.laidOutLike(query, order, part), [tokens, width]),
  )
  const wire = writer.add({ op: 'attention', from: [joined(writer, wires)], heads: sizeOf(heads) })
  return activationOf(viewOf(wire, query.axes, order))
}

function matMul(call: Call): Value {
  const [a, b] = [call.input(0), call.input(1)]
  if (b.kind === 'stored' || b.kind === 'constant')
    return dense(call, call.plain(0), call.stored(1))
  if (a.kind === 'scores') return attention(call, a, call.plain(1))
  if (
    a.kind !== 'activation' ||
    b.kind !== 'activation' ||
    a.axes.length < 3 ||
    a.offset !== 0 ||
    b.offset !== 0
  )
    throw cannotTake(a, b)
  const rank = a.axes.length
  const key = activationOf(transposed(b, [...a.axes.keys()].toSpliced(-2, 2, rank - 1, rank - 2)))
  const shape = shapeOf(a).with(-1, shapeOf(b)[rank - 1])
  return {
    kind: 'scores',
    query: activationOf(a),
    key,
    factor: a.factor * b.factor,
    isSoftmax: false,
    shape,
  }
}

function softmax(call: Call): Value {
  const x = call.input(0)
  const isLast = (rank: number) => call.axis(call.number('axis', -1), rank) === rank - 1
  if (x.kind === 'scores' && !x.isSoftmax && call.node.op === 'Softmax' && isLast(x.shape.length))
    return { ...x, isSoftmax: true }
  if (x.kind === 'activation' && isLast(x.axes.length)) return { kind: 'probabilities', x }
  throw cannotTake(x)
}

type Pointwise = Extract<GraphStep, { op: 'activation' }>['fn']
const pointwise = (fn: Pointwise) => (call: Call) =>
  call.after(call.plain(0), { op: 'activation', fn })
/** Applies a function to factor x + offset. */
const shifted = (call: Call, fn: Pointwise, factor: number, offset: number) => {
  const x = call.scaled(0)
  return call.after(
    call.applied({ ...x, factor: factor * x.factor, offset: factor * x.offset + offset }),
    { op: 'activation', fn },
  )
}

function clip(call: Call): Activation {
  const [low, high] = [
    call.number('min', Number.NEGATIVE_INFINITY, 1),
    call.number('max', Number.POSITIVE_INFINITY, 2),
  ]
  if (low > -1e30 && high > 1e30)
    return {
      ...call.after(call.applied({ ...call.plain(0), offset: -low }), { op: 'relu' }),
      offset: low,
    }
  if (!(high > low && high - low < 1e30))
    throw unsupported(`clips to ${low} and ${high}; allowed: two bounds, or only a lower one`)
  const factor = 6 / (high - low)
  return { ...shifted(call, 'relu6', factor, -low * factor), factor: 1 / factor, offset: low }
}

export const layers: Record<string, Operator> = {
  Conv: conv,
  MatMul: matMul,
  Gemm(call) {
    call.oneOf('transA', [0])
    for (const factor of ['alpha', 'beta']) call.oneOf(factor, [1])
    return dense(
      call,
      call.plain(0),
      transposed(call.stored(1), call.number('transB', 0) ? [1, 0] : [0, 1]),
    )
  },
  MaxPool: (call) => pool(call, 'max'),
  AveragePool: (call) => pool(call, 'mean'),
  GlobalMaxPool: (call) => pool(call, 'max', windowOf(call, shapeOf(call.scaled(0)).slice(2))),
  GlobalAveragePool: (call) =>
    mean(call, call.plain(0), [...call.scaled(0).axes.keys()].slice(2), true),
  ReduceMax(call) {
    const x = call.plain(0)
    if (String(reducedAxes(call, x)) !== '2,3')
      throw unsupported(
        `takes a maximum over the axes ${reducedAxes(call, x)}; allowed: over all positions`,
      )
    const pooled = pool(call, 'max', windowOf(call, shapeOf(x).slice(2)))
    return call.number('keepdims', 1) ? pooled : { ...pooled, axes: pooled.axes.slice(0, 2) }
  },
  Attention(call) {
    for (const name of ['is_causal', 'softcap']) call.oneOf(name, [0])
    const [query, key, value] = [0, 1, 2].map(call.plain)
    const mask = call.inputs[3] && call.constant(3)
    if (
      query.axes.length !== 4 ||
      call.inputs.slice(4).some(Boolean) ||
      mask?.values.some((one) => one !== Number(mask.isWhole))
    )
      throw unsupported(
        'has a mask, a cache or no axis for its heads; allowed: attention to all tokens',
      )
    return attention(
      call,
      {
        query,
        key,
        isSoftmax: true,
        factor: call.number('scale', 1 / Math.sqrt(shapeOf(query)[3])),
      },
      value,
    )
  },
  Swish: (call) =>
    combined(call, 'multiply', call.plain(0), shifted(call, 'sigmoid', call.number('alpha', 1), 0)),
  Dropout: dropout,
  Softmax: softmax,
  LogSoftmax: softmax,
  Relu: (call) => call.after(call.plain(0), { op: 'relu' }),
  Gelu: (call) =>
    call.oneOf('approximate', ['none', 'tanh']) === 'tanh'
      ? pointwise('gelu-tanh')(call)
      : call.after(call.plain(0), { op: 'gelu' }),
  LeakyRelu: (call) =>
    call.after(call.plain(0), {
      op: 'activation',
      fn: 'leaky-relu',
      slope: rounded(call.number('alpha', 0.01)),
    }),
  Clip: clip,
  Sigmoid: pointwise('sigmoid'),
  Tanh: pointwise('tanh'),
  HardSwish: pointwise('hard-swish'),
  // ONNX has clamp(alpha x + beta, 0, 1), and PyTorch's is that with 1/6 and 1/2.
  HardSigmoid: (call) =>
    shifted(call, 'hard-sigmoid', 6 * call.number('alpha', 0.2), 6 * call.number('beta', 0.5) - 3),
}
