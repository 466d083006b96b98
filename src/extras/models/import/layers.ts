/* The operators that are layers: convolutions, Linear, normalizations, activations, pooling, dropout and attention. */

import { type OriginalTensor, productOf, type Step } from '../../../engine/index.ts'
import { unsupported } from './constants.ts'
import { joined, transposed } from './moving.ts'
import { type Activation, activationOf, type Call, cannotTake, inOrder, type Operator, type Stored, type Value } from './values.ts'
import { axisOf, isBatch, resized, shapeOf, sizeOf, viewOf } from './views.ts'

/** The tensors with one value for each channel that a node has as these inputs. */
function perChannel(call: Call, inputs: number[], channels: number): OriginalTensor[] {
  return inputs.map((i) => {
    const stored = call.stored(i)
    if (productOf(stored.shape) !== channels) throw unsupported(`has ${stored.tensor.name} of [${stored.shape}] for ${channels} channels`)
    return inOrder(stored, [...stored.shape.keys()])
  })
}

/** The default exporter gives a layer without a bias one of zeros. */
function biasOf(call: Call, channels: number): OriginalTensor[] {
  const bias = call.inputs[2]
  return !bias || (bias.kind === 'constant' && bias.values.every((value) => value === 0)) ? [] : perChannel(call, [2], channels)
}

function windowOf(call: Call, kernel = call.numbers('kernel_shape') ?? []) {
  if (kernel.length !== 2) throw unsupported(`has a kernel of [${kernel.slice(0, 9)}]; allowed: two axes`)
  call.oneOf('auto_pad', ['NOTSET', 'VALID'])
  call.oneOf('dilations', [1])
  return { kernel, stride: call.numbers('strides') ?? [1, 1], pad: call.numbers('pads') ?? [0, 0, 0, 0] }
}

function conv(call: Call): Activation {
  const [x, weight] = [call.plain(0), call.stored(1)]
  const [out, inputs, ...kernel] = weight.shape
  const [window, groups] = [windowOf(call, kernel), call.number('group', 1)]
  if (inputs * groups !== shapeOf(x)[1]) throw unsupported(`has weights of [${weight.shape}] for [${shapeOf(x)}]`)
  return call.onImage(x, { op: 'conv', out, groups, ...window, tensors: [inOrder(weight, [2, 3, 1, 0]), ...biasOf(call, out)] })
}

/** @param weight [inputs, outputs] */
function dense(call: Call, x: Activation, weight: Stored): Activation {
  const last = x.axes.length - 1
  const [inputs, out] = weight.shape
  if (weight.shape.length !== 2 || inputs !== shapeOf(x)[last]) throw unsupported(`has weights of [${weight.shape}] for [${shapeOf(x)}]`)
  const laid = call.writer.innermost(x, [last])
  const { wire } = call.after(laid, { op: 'dense', out, tensors: [inOrder(weight, [0, 1]), ...biasOf(call, out)] })
  return activationOf(resized(laid, last, out, wire))
}

function pool(call: Call, kind: 'max' | 'mean', window = windowOf(call)): Activation {
  const x = call.plain(0)
  const sides = shapeOf(x).slice(2)
  const { kernel, stride, pad } = window
  const isPadded = pad.some((amount) => amount > 0)
  if (kind === 'mean' && !isPadded && String(kernel) === String(sides)) return mean(call, x, [2, 3], true)
  // With ceil_mode there is a last window that reaches beyond the padding, if it begins inside the image.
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

/** Over all axes but the batch and one other. */
function mean(call: Call, x: Activation, over: number[], keepsAxes: boolean): Activation {
  const { writer } = call
  const shape = shapeOf(x)
  const kept = [...shape.keys()].filter((axis) => !over.includes(axis) && !x.axes[axis].every(isBatch))
  if (kept.length !== 1 || over.some((axis) => x.axes[axis].some(isBatch)))
    throw unsupported(`takes a mean of [${shape}] over the axes ${over}; allowed: over all positions, or all tokens`)
  const laid = writer.innermost(x, kept)
  const channels = shape[kept[0]]
  const isSingle = productOf(writer.shapeAt(laid.wire)) === channels
  const wire = isSingle ? writer.reshaped(laid.wire, [channels]) : writer.add({ op: 'mean-pool', from: [laid.wire] })
  const axes = x.axes.flatMap((own, axis) =>
    over.includes(axis) ? (keepsAxes ? [[]] : []) : [axis === kept[0] ? axisOf(channels, 1) : own],
  )
  return activationOf({ wire, axes })
}

function reduceMean(call: Call): Activation {
  const x = call.plain(0)
  const axes = (call.numbers('axes', 1) ?? [...x.axes.keys()]).slice(0, 9).map((axis) => call.axis(axis, x.axes.length))
  return mean(call, x, axes, call.number('keepdims', 1) === 1)
}

/** The file has float32, whose nearest double has many digits. */
const rounded = (value: number) => Number(value.toPrecision(6))
const epsilonOf = (call: Call) => rounded(call.number('epsilon', 1e-5))

function instanceNormalization(call: Call): Value {
  const x = call.plain(0)
  const groups = shapeOf(x)[1]
  if (call.input(1).kind === 'stored')
    return call.onImage(x, { op: 'group-norm', groups, epsilon: epsilonOf(call), tensors: perChannel(call, [1, 2], groups) })
  if (call.constant(1).values.some((value) => value !== 1) || call.constant(2).values.some((value) => value !== 0))
    throw unsupported('has a constant scale or bias; allowed: parameters')
  return { kind: 'normalized', x, groups, epsilon: epsilonOf(call) }
}

function dropout(call: Call): Value {
  const [x, rate] = [call.input(0), rounded(call.number('ratio', 0.5, 1))]
  if (rate === 0) return x
  if (!call.number('training_mode', 0, 2)) call.translation.notes.add('The file was exported in evaluation mode, so its dropout is off.')
  else if (x.kind === 'scores')
    call.translation.notes.add(`Dropout of attention weights (${rate}) is left out: the attention kernels have none.`)
  else return call.after(call.plain(0), { op: 'dropout', rate, per: 'value' })
  return x
}

/** Query, key and value are [..., tokens, head width], and their first axes hold the batch and the heads. */
function attention(call: Call, { query, key, factor, isSoftmax }: Extract<Value, { kind: 'scores' }>, value: Activation): Activation {
  const { writer } = call
  const shape = shapeOf(query)
  const [tokens, headWidth] = shape.slice(-2)
  const rank = shape.length
  if (!isSoftmax || [key, value].some((part) => String(shapeOf(part)) !== String(shape)))
    throw unsupported('multiplies activations; allowed: self-attention, whose query, key and value have one shape')
  const heads = query.axes.slice(0, -2).flatMap((axis) => axis.filter((one) => !isBatch(one)))
  const order = [...query.axes[rank - 2], ...heads, ...query.axes[rank - 1]]
  // The kernels divide the scores by the root of the head's width.
  const scaled = call.applied({ ...query, factor: factor * Math.sqrt(headWidth) })
  const width = sizeOf(heads) * headWidth
  const wires = [scaled, key, value].map((part) => writer.reshaped(writer.laidOutLike(query, order, part), [tokens, width]))
  const wire = writer.add({ op: 'attention', from: [joined(writer, wires)], heads: sizeOf(heads) })
  return activationOf(viewOf(wire, query.axes, order))
}

function matMul(call: Call): Value {
  const [a, b] = [call.input(0), call.input(1)]
  if (b.kind === 'stored') return dense(call, call.plain(0), b)
  if (a.kind === 'scores') return attention(call, a, call.plain(1))
  if (a.kind !== 'activation' || b.kind !== 'activation' || a.axes.length < 3 || a.offset !== 0 || b.offset !== 0) throw cannotTake(a, b)
  const rank = a.axes.length
  const key = activationOf(transposed(b, [...a.axes.keys()].toSpliced(-2, 2, rank - 1, rank - 2)))
  const shape = shapeOf(a).with(-1, shapeOf(b)[rank - 1])
  return { kind: 'scores', query: activationOf(a), key, factor: a.factor * b.factor, isSoftmax: false, shape }
}

function softmax(call: Call): Value {
  const x = call.input(0)
  const isLast = (rank: number) => call.axis(call.number('axis', -1), rank) === rank - 1
  if (x.kind === 'scores' && !x.isSoftmax && call.node.op === 'Softmax' && isLast(x.shape.length)) return { ...x, isSoftmax: true }
  if (x.kind === 'activation' && isLast(x.axes.length)) return { kind: 'probabilities', x }
  throw cannotTake(x)
}

type Pointwise = Extract<Step, { op: 'activation' }>['fn']
const pointwise = (fn: Pointwise) => (call: Call) => call.after(call.plain(0), { op: 'activation', fn })
/** Applies a function to factor x + offset. */
const shifted = (call: Call, fn: Pointwise, factor: number, offset: number) => {
  const x = call.scaled(0)
  return call.after(call.applied({ ...x, factor: factor * x.factor, offset: factor * x.offset + offset }), { op: 'activation', fn })
}

function clip(call: Call): Activation {
  const [low, high] = [call.number('min', Number.NEGATIVE_INFINITY, 1), call.number('max', Number.POSITIVE_INFINITY, 2)]
  if (low === 0 && high > 1e30) return call.after(call.plain(0), { op: 'relu' })
  if (!(high > low && high - low < 1e30)) throw unsupported(`clips to ${low} and ${high}; allowed: two bounds, or only a lower one of 0`)
  const factor = 6 / (high - low)
  return { ...shifted(call, 'relu6', factor, -low * factor), factor: 1 / factor, offset: low }
}

export const layers: Record<string, Operator> = {
  Conv: conv,
  MatMul: matMul,
  Gemm(call) {
    call.oneOf('transA', [0])
    for (const factor of ['alpha', 'beta']) call.oneOf(factor, [1])
    return dense(call, call.plain(0), transposed(call.stored(1), call.number('transB', 0) ? [1, 0] : [0, 1]))
  },
  BatchNormalization(call) {
    const x = call.plain(0)
    const [epsilon, follow] = [epsilonOf(call), rounded(1 - rounded(call.number('momentum', 0.9)))]
    const step = { op: 'batch-norm', epsilon, follow, tensors: perChannel(call, [1, 2, 3, 4], shapeOf(x)[1]) } as const
    return x.axes.length === 4 ? call.onImage(x, step) : call.after(call.writer.innermost(x, [1]), step)
  },
  LayerNormalization(call) {
    const x = call.plain(0)
    const axes = [...x.axes.keys()].slice(call.axis(call.number('axis', -1), x.axes.length))
    const tensors = perChannel(call, [1, 2], sizeOf(axes.flatMap((axis) => x.axes[axis])))
    return call.after(call.writer.innermost(x, axes), { op: 'layer-norm', epsilon: epsilonOf(call), tensors })
  },
  InstanceNormalization: instanceNormalization,
  MaxPool: (call) => pool(call, 'max'),
  AveragePool: (call) => pool(call, 'mean'),
  GlobalMaxPool: (call) => pool(call, 'max', windowOf(call, shapeOf(call.scaled(0)).slice(2))),
  GlobalAveragePool: (call) => mean(call, call.plain(0), [...call.scaled(0).axes.keys()].slice(2), true),
  ReduceMean: reduceMean,
  Dropout: dropout,
  Softmax: softmax,
  LogSoftmax: softmax,
  Relu: (call) => call.after(call.plain(0), { op: 'relu' }),
  Gelu: (call) =>
    call.oneOf('approximate', ['none', 'tanh']) === 'tanh' ? pointwise('gelu-tanh')(call) : call.after(call.plain(0), { op: 'gelu' }),
  LeakyRelu: (call) => call.after(call.plain(0), { op: 'activation', fn: 'leaky-relu', slope: rounded(call.number('alpha', 0.01)) }),
  Clip: clip,
  Sigmoid: pointwise('sigmoid'),
  Tanh: pointwise('tanh'),
  HardSwish: pointwise('hard-swish'),
  // ONNX has clamp(alpha x + beta, 0, 1), and PyTorch's is that with 1/6 and 1/2.
  HardSigmoid: (call) => shifted(call, 'hard-sigmoid', 6 * call.number('alpha', 0.2), 6 * call.number('beta', 0.5) - 3),
}
