/*
 * Translates the ONNX operators that are layers (convolutions, Linear, activations, pooling,
 * dropout and attention) into steps of the lab's layer graph. A wire is the output of a step, and
 * an activation is a strided view of a wire (views.ts) with a pending factor and offset. values.ts
 * defines the other kinds of value that a node can take.
 */

import type { GraphStep, OriginalTensor } from '../../../engine/index.ts'
import { combineValues } from './arithmetic.ts'
import { createImportError } from './constants.ts'
import {
  applyMean,
  readChannelTensors,
  readReducedAxes,
  roundFloatAttribute,
} from './normalizations.ts'
import { concatenateWires, transposeValue } from './shape-operators.ts'
import {
  type Activation,
  arrangeParameter,
  createOperandError,
  type FilterTerm,
  getValueShape,
  type NodeContext,
  type Operator,
  type Parameter,
  toActivation,
  type Value,
} from './values.ts'
import {
  createView,
  getViewShape,
  isBatchDimension,
  multiplySizes,
  resizeViewAxis,
} from './views.ts'

/**
 * Returns the node's bias (its input 2) as a list of at most one tensor. PyTorch's default exporter
 * writes a constant of zeros for a layer without a bias.
 */
function readBias(context: NodeContext, channels: number): OriginalTensor[] {
  const bias = context.inputs[2]
  return !bias || (bias.kind === 'constant' && bias.values.every((value) => value === 0))
    ? []
    : readChannelTensors(context, [2], channels)
}

/** Reads the kernel size, stride and padding of a convolution or pooling node. */
function readWindow(context: NodeContext, kernel = context.readNumbers('kernel_shape') ?? []) {
  if (kernel.length !== 2)
    throw createImportError(`has a kernel of [${kernel.slice(0, 9)}]; allowed: two axes`)
  context.readChoice('dilations', [1])
  const stride = context.readNumbers('strides') ?? [1, 1]
  const pad = context.readNumbers('pads') ?? [0, 0, 0, 0]
  const autoPad = context.readChoice('auto_pad', ['NOTSET', 'VALID', 'SAME_UPPER', 'SAME_LOWER'])
  if (!autoPad.startsWith('SAME')) return { kernel, stride, pad }
  const imageSides = getValueShape(context.getInput(0)).slice(2)
  const halfPadding = imageSides.map(
    (side, k) => Math.max(0, (Math.ceil(side / stride[k]) - 1) * stride[k] + kernel[k] - side) / 2,
  )
  const smallerHalves = halfPadding.map(Math.floor)
  const largerHalves = halfPadding.map(Math.ceil)
  return {
    kernel,
    stride,
    pad:
      autoPad === 'SAME_UPPER'
        ? [...smallerHalves, ...largerHalves]
        : [...largerHalves, ...smallerHalves],
  }
}

function translateConv(context: NodeContext): Value {
  const filters = context.getInput(1)
  if (filters.kind === 'filterTerm') return translateStandardizedConv(context, filters)
  const weight = context.getParameter(1)
  return addConv(context, weight, readBias(context, weight.shape[0]))
}

function addConv(
  context: NodeContext,
  weight: Parameter,
  bias: OriginalTensor[],
  standardization?: { epsilon?: number },
): Activation {
  const x = context.getActivation(0)
  const [outputCount, inputsPerGroup, ...kernel] = weight.shape
  const window = readWindow(context, kernel)
  const groups = context.readNumber('group', 1)
  if (inputsPerGroup * groups !== getViewShape(x)[1])
    throw createImportError(`has weights of [${weight.shape}] for [${getViewShape(x)}]`)
  return context.addImageStep(x, {
    op: 'conv',
    out: outputCount,
    groups,
    ...window,
    ...(standardization && { standardization }),
    tensors: [arrangeParameter(weight, [2, 3, 1, 0]), ...bias],
  })
}

/** The lab's filters have the norm 1. Other factors, and then the bias, apply to the output. */
function translateStandardizedConv(context: NodeContext, filters: FilterTerm): Value {
  const { form, weight, shape, factor, offset, epsilon, gain } = filters
  const isFinished = form === 'centered' || form === 'standardized'
  if (!isFinished || offset !== 0 || String(shape) !== String(weight.shape))
    throw createOperandError(filters)
  const standardization = epsilon ? { epsilon: roundFloatAttribute(epsilon) } : {}
  const perChannel = (parameter: Parameter): Parameter => ({
    ...parameter,
    shape: [shape[0], 1, 1],
    axes: [parameter.tensor.shape.indexOf(shape[0]), null, null],
  })
  let output: Value = { ...addConv(context, weight, [], standardization), factor }
  if (gain) output = combineValues(context, 'multiply', output, perChannel(gain))
  const hasBias = readBias(context, shape[0]).length > 0
  return hasBias
    ? combineValues(context, 'add', output, perChannel(context.getParameter(2)))
    : output
}

/**
 * Adds a Linear layer on the last axis of x.
 * @param weight has the shape [inputs, outputs]
 */
function addDense(context: NodeContext, x: Activation, weight: Parameter): Activation {
  const lastAxis = x.axes.length - 1
  const [inputCount, outputCount] = weight.shape
  if (weight.shape.length !== 2 || inputCount !== getViewShape(x)[lastAxis])
    throw createImportError(`has weights of [${weight.shape}] for [${getViewShape(x)}]`)
  const arranged = context.writer.moveInnermost(x, [lastAxis])
  const { wire } = context.addStep(arranged, {
    op: 'dense',
    out: outputCount,
    tensors: [arrangeParameter(weight, [0, 1]), ...readBias(context, outputCount)],
  })
  return toActivation(resizeViewAxis(arranged, lastAxis, outputCount, wire))
}

function translatePool(
  context: NodeContext,
  kind: 'max' | 'mean',
  window = readWindow(context),
): Activation {
  const x = context.getActivation(0)
  const imageSides = getViewShape(x).slice(2)
  const { kernel, stride, pad } = window
  const isPadded = pad.some((amount) => amount > 0)
  if (kind === 'mean' && !isPadded && String(kernel) === String(imageSides))
    return applyMean(context, x, [2, 3], /* keepsAxes */ true)
  // With ceil_mode there is a last window that reaches beyond the padding, if it begins inside the
  // image.
  const extraPadding = imageSides.map((side, k) => {
    const span = side + pad[k] + pad[k + 2] - kernel[k]
    const start = Math.ceil(span / stride[k]) * stride[k]
    return context.readNumber('ceil_mode', 0) && start < side + pad[k] ? start - span : 0
  })
  const countsPadding =
    kind === 'mean' && isPadded && context.readNumber('count_include_pad', 0) === 1
  if (countsPadding && extraPadding.some((amount) => amount > 0))
    throw createImportError('has padding, count_include_pad and ceil_mode; allowed: two of them')
  // ONNX orders padding as [top, left, bottom, right]. The extra padding goes to the last two.
  const totalPadding = pad.map((amount, k) => amount + (extraPadding[k - 2] ?? 0))
  return context.addImageStep(x, {
    op: 'pool',
    kind,
    countsPadding,
    kernel,
    stride,
    pad: totalPadding,
  })
}

function translateDropout(context: NodeContext): Value {
  const x = context.getInput(0)
  // The third argument of `readNumber` is the index of the input that replaces the attribute in
  // newer opsets.
  const rate = roundFloatAttribute(context.readNumber('ratio', 0.5, 1))
  if (rate === 0 || !context.readNumber('training_mode', 0, 2)) return x
  if (x.kind !== 'attentionScores')
    return context.addStep(context.getActivation(0), { op: 'dropout', rate, per: 'value' })
  context.translation.notes.add(
    `Dropout of attention weights (${rate}) is left out: the attention kernels have none.`,
  )
  return x
}

/**
 * Adds multi-head self-attention. Query, key and value have the shape [..., tokens, head width],
 * and their leading axes hold the batch and the heads.
 */
function addAttention(
  context: NodeContext,
  {
    query,
    key,
    factor,
    isSoftmax,
  }: Omit<Extract<Value, { kind: 'attentionScores' }>, 'kind' | 'shape'>,
  value: Activation,
): Activation {
  const { writer } = context
  const shape = getViewShape(query)
  const [tokens, headWidth] = shape.slice(-2)
  const rank = shape.length
  if (!isSoftmax || [key, value].some((part) => String(getViewShape(part)) !== String(shape)))
    throw createImportError(
      'multiplies activations; allowed: self-attention, whose query, key and value have one shape',
    )
  const headDimensions = query.axes
    .slice(0, -2)
    .flatMap((axis) => axis.filter((dimension) => !isBatchDimension(dimension)))
  const order = [...query.axes[rank - 2], ...headDimensions, ...query.axes[rank - 1]]
  // The attention kernels divide the scores by sqrt(headWidth), which the file's factor includes.
  const scaledQuery = context.applyPendingAffine({
    ...query,
    factor: factor * Math.sqrt(headWidth),
  })
  const width = multiplySizes(headDimensions) * headWidth
  const wires = [scaledQuery, key, value].map((part) =>
    writer.reshape(writer.arrangeLike(query, order, part), [tokens, width]),
  )
  const wire = writer.add({
    op: 'attention',
    from: [concatenateWires(writer, wires)],
    heads: multiplySizes(headDimensions),
  })
  return toActivation(createView(wire, query.axes, order))
}

/** Translates a MatMul, which is a Linear layer or one of the two products of an attention. */
function translateMatMul(context: NodeContext): Value {
  const a = context.getInput(0)
  const b = context.getInput(1)
  if (b.kind === 'parameter' || b.kind === 'constant')
    return addDense(context, context.getActivation(0), context.getParameter(1))
  if (a.kind === 'attentionScores') return addAttention(context, a, context.getActivation(1))
  if (
    a.kind !== 'activation' ||
    b.kind !== 'activation' ||
    a.axes.length < 3 ||
    a.offset !== 0 ||
    b.offset !== 0
  )
    throw createOperandError(a, b)
  const rank = a.axes.length
  const lastTwoSwapped = [...a.axes.keys()].toSpliced(-2, 2, rank - 1, rank - 2)
  const key = toActivation(transposeValue(b, lastTwoSwapped))
  const shape = getViewShape(a).with(-1, getViewShape(b)[rank - 1])
  return {
    kind: 'attentionScores',
    query: toActivation(a),
    key,
    factor: a.factor * b.factor,
    isSoftmax: false,
    shape,
  }
}

/**
 * Marks attention scores as having passed their softmax (`isSoftmax`), or turns an activation into
 * probabilities.
 */
function translateSoftmax(context: NodeContext): Value {
  const x = context.getInput(0)
  const isOverLastAxis = (rank: number) =>
    context.resolveAxis(context.readNumber('axis', -1), rank) === rank - 1
  if (
    x.kind === 'attentionScores' &&
    !x.isSoftmax &&
    context.node.op === 'Softmax' &&
    isOverLastAxis(x.shape.length)
  )
    return { ...x, isSoftmax: true }
  if (x.kind === 'activation' && isOverLastAxis(x.axes.length)) return { kind: 'probabilities', x }
  throw createOperandError(x)
}

type ActivationName = Extract<GraphStep, { op: 'activation' }>['fn']
const createActivationOperator = (fn: ActivationName) => (context: NodeContext) =>
  context.addStep(context.getActivation(0), { op: 'activation', fn })
/** Applies the activation function to factor * x + offset, where x is the node's first input. */
const activateAffine = (
  context: NodeContext,
  fn: ActivationName,
  factor: number,
  offset: number,
) => {
  const x = context.getPendingActivation(0)
  return context.addStep(
    context.applyPendingAffine({
      ...x,
      factor: factor * x.factor,
      offset: factor * x.offset + offset,
    }),
    { op: 'activation', fn },
  )
}

/** A bound of Clip with a larger magnitude counts as absent. */
const MAX_CLIP_BOUND = 1e30

/** Translates Clip into a shifted ReLU, or with two bounds into a shifted and scaled ReLU6. */
function translateClip(context: NodeContext): Activation {
  const low = context.readNumber('min', Number.NEGATIVE_INFINITY, 1)
  const high = context.readNumber('max', Number.POSITIVE_INFINITY, 2)
  if (low > -MAX_CLIP_BOUND && high > MAX_CLIP_BOUND) {
    const shiftedInput = context.applyPendingAffine({ ...context.getActivation(0), offset: -low })
    return { ...context.addStep(shiftedInput, { op: 'relu' }), offset: low }
  }
  if (!(high > low && high - low < MAX_CLIP_BOUND))
    throw createImportError(`clips to ${low} and ${high}; allowed: two bounds, or only a lower one`)
  const factor = 6 / (high - low)
  return {
    ...activateAffine(context, 'relu6', factor, -low * factor),
    factor: 1 / factor,
    offset: low,
  }
}

export const layerOperators: Record<string, Operator> = {
  Conv: translateConv,
  MatMul: translateMatMul,
  Gemm(context) {
    context.readChoice('transA', [0])
    for (const factor of ['alpha', 'beta']) context.readChoice(factor, [1])
    return addDense(
      context,
      context.getActivation(0),
      transposeValue(context.getParameter(1), context.readNumber('transB', 0) ? [1, 0] : [0, 1]),
    )
  },
  MaxPool: (context) => translatePool(context, 'max'),
  AveragePool: (context) => translatePool(context, 'mean'),
  GlobalMaxPool: (context) =>
    translatePool(
      context,
      'max',
      readWindow(context, getViewShape(context.getPendingActivation(0)).slice(2)),
    ),
  GlobalAveragePool: (context) =>
    applyMean(
      context,
      context.getActivation(0),
      [...context.getPendingActivation(0).axes.keys()].slice(2),
      /* keepsAxes */ true,
    ),
  ReduceMax(context) {
    const x = context.getActivation(0)
    if (String(readReducedAxes(context, x)) !== '2,3')
      throw createImportError(
        `takes a maximum over the axes ${readReducedAxes(context, x)}; allowed: over all positions`,
      )
    const pooled = translatePool(context, 'max', readWindow(context, getViewShape(x).slice(2)))
    return context.readNumber('keepdims', 1) ? pooled : { ...pooled, axes: pooled.axes.slice(0, 2) }
  },
  Attention(context) {
    for (const name of ['is_causal', 'softcap']) context.readChoice(name, [0])
    const [query, key, value] = [0, 1, 2].map(context.getActivation)
    const mask = context.inputs[3] && context.getConstant(3)
    // A boolean mask of ones and an additive mask of zeros hide nothing.
    const hidesTokens = mask?.values.some((entry) => entry !== Number(mask.isInteger))
    const hasCache = context.inputs.slice(4).some(Boolean)
    if (query.axes.length !== 4 || hasCache || hidesTokens)
      throw createImportError(
        'has a mask, a cache or no axis for its heads; allowed: attention to all tokens',
      )
    return addAttention(
      context,
      {
        query,
        key,
        isSoftmax: true,
        factor: context.readNumber('scale', 1 / Math.sqrt(getViewShape(query)[3])),
      },
      value,
    )
  },
  Swish: (context) =>
    combineValues(
      context,
      'multiply',
      context.getActivation(0),
      activateAffine(context, 'sigmoid', context.readNumber('alpha', 1), 0),
    ),
  Dropout: translateDropout,
  Softmax: translateSoftmax,
  LogSoftmax: translateSoftmax,
  Relu: (context) => context.addStep(context.getActivation(0), { op: 'relu' }),
  Gelu: (context) =>
    context.readChoice('approximate', ['none', 'tanh']) === 'tanh'
      ? createActivationOperator('gelu-tanh')(context)
      : context.addStep(context.getActivation(0), { op: 'gelu' }),
  LeakyRelu: (context) =>
    context.addStep(context.getActivation(0), {
      op: 'activation',
      fn: 'leaky-relu',
      slope: roundFloatAttribute(context.readNumber('alpha', 0.01)),
    }),
  Clip: translateClip,
  Sigmoid: createActivationOperator('sigmoid'),
  Tanh: createActivationOperator('tanh'),
  HardSwish: createActivationOperator('hard-swish'),
  // ONNX computes clamp(alpha x + beta, 0, 1). The lab's hard-sigmoid is PyTorch's, with alpha =
  // 1/6 and beta = 1/2.
  HardSigmoid: (context) =>
    activateAffine(
      context,
      'hard-sigmoid',
      6 * context.readNumber('alpha', 0.2),
      6 * context.readNumber('beta', 0.5) - 3,
    ),
}
