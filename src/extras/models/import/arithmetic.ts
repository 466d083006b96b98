/*
 * Translates ONNX's pointwise arithmetic into steps (layers) of the lab's layer graph. These nodes
 * form residual connections, gates and hand-written normalizations, and they complete Linear,
 * GroupNorm, SiLU, GELU and stochastic depth. A wire is the output of a step, and an activation is
 * a strided view of a wire (views.ts) with a pending factor and offset. values.ts defines the other
 * kinds of value that a node can take.
 */

import { computeProduct, truncateText } from '../../../engine/index.ts'
import {
  type Constant,
  computeBroadcastShape,
  createConstant,
  createImportError,
} from './constants.ts'
import {
  type Activation,
  arrangeParameter,
  createOperandError,
  getValueShape,
  isNear,
  type NodeContext,
  type Operator,
  type Parameter,
  toActivation,
  type Value,
} from './values.ts'
import {
  createAxis,
  getViewShape,
  isBatchDimension,
  multiplySizes,
  sortByMemoryOrder,
  type View,
} from './views.ts'

type BinaryOperation = 'add' | 'multiply'
type ValueOfKind<Name extends Value['kind']> = Extract<Value, { kind: Name }>

/**
 * Takes a tensor of `otherShape` that is broadcast to x, and returns the axes of x along which that
 * tensor has more than one value, in the memory order of x. Shapes are aligned at their last axes.
 */
function findVaryingAxes(x: View, otherShape: number[]): number[] {
  const shape = getViewShape(x)
  if (String(computeBroadcastShape(shape, otherShape)) !== String(shape))
    throw createImportError(`cannot combine [${shape}] with [${otherShape}]`)
  const axes = [...shape.keys()].filter(
    (axis) =>
      (otherShape[axis - shape.length + otherShape.length] ?? 1) > 1 &&
      !x.axes[axis].every(isBatchDimension),
  )
  return axes.sort((a, b) => x.axes[b][0].stride - x.axes[a][0].stride)
}

/**
 * Orders a parameter's values by the given axes of the activation to which it is broadcast. `rank`
 * is the activation's number of axes.
 */
const alignParameter = (parameter: Parameter, axes: number[], rank: number) =>
  arrangeParameter(
    parameter,
    axes.map((axis) => axis - rank + parameter.shape.length),
  )

/** Folds a scalar into the pending factor and offset of x, without adding a step. */
function combineWithScalar(
  operation: BinaryOperation,
  x: Value,
  { values, shape }: Constant,
): Value {
  const [scalar] = values
  if (values.some((value) => value !== scalar) || !Number.isFinite(scalar))
    throw createImportError(
      x.kind === 'attentionScores'
        ? 'masks an attention; allowed: attention to all tokens'
        : 'computes with a constant that is not one finite number',
    )
  if (
    computeProduct(computeBroadcastShape(getValueShape(x), shape)) !==
    computeProduct(getValueShape(x))
  )
    throw createOperandError(x)
  const neutralElement = operation === 'add' ? 0 : 1
  if (scalar === neutralElement) return x
  if (x.kind === 'activation' || x.kind === 'erf')
    return operation === 'add'
      ? { ...x, offset: x.offset + scalar }
      : { ...x, factor: x.factor * scalar, offset: x.offset * scalar }
  if (
    operation === 'multiply' &&
    ((x.kind === 'attentionScores' && !x.isSoftmax) ||
      (x.kind === 'mask' && x.keepProbability !== undefined))
  )
    return { ...x, factor: x.factor * scalar }
  throw createOperandError(x)
}

/** Adds or multiplies a parameter: a bias, a layer scale or a position embedding. */
function combineWithParameter(
  context: NodeContext,
  operation: BinaryOperation,
  x: Activation,
  parameter: Parameter,
): Activation {
  const { writer } = context
  const axes = findVaryingAxes(x, parameter.shape)
  const tensor = alignParameter(parameter, axes, x.axes.length)
  const [, tensorShape] = tensor
  const parameterSize = computeProduct(tensorShape)
  const arranged = writer.moveInnermost(x, axes, /* asOneAxis */ parameterSize === 1)
  const previousStep = writer.getStep(writer.skipReshape(arranged.wire))
  // A bias that is added after a Linear layer without a bias becomes that layer's bias.
  if (
    operation === 'add' &&
    previousStep?.op === 'dense' &&
    previousStep.tensors?.length === 1 &&
    previousStep.out === parameterSize
  )
    return toActivation({
      axes: arranged.axes,
      wire: writer.add({ ...previousStep, tensors: [...previousStep.tensors, tensor] }),
    })
  const wireShape = writer.getShape(arranged.wire)
  const firstAxis = wireShape.findLastIndex(
    (_, axis) => computeProduct(wireShape.slice(axis)) === parameterSize,
  )
  const shape = wireShape.slice(firstAxis)
  return context.addStep(arranged, {
    op: operation === 'add' ? 'shift' : 'scale',
    shape,
    tensors: [tensor],
  })
}

/** Attaches the weight and then the bias to a GroupNorm. Returns null for any other operand. */
function attachAffineParameter(
  context: NodeContext,
  operation: BinaryOperation,
  norm: ValueOfKind<'pendingGroupNorm'>,
  other: Value,
): Value | null {
  if (other.kind !== 'parameter' || (operation === 'multiply' && norm.scale)) return null
  const channels = getViewShape(norm.x)[1]
  // The activation is [batch, channels, height, width], so a per-channel parameter is [channels, 1,
  // 1].
  const isPerChannel = computeProduct(other.shape) === channels && other.shape.at(-3) === channels
  if (!isPerChannel) return null
  const tensor = alignParameter(other, [1], 4)
  return operation === 'add' ? context.finishGroupNorm(norm, tensor) : { ...norm, scale: tensor }
}

/** Adds the step that prepends a ViT's class token and adds its position embedding. */
function addTokensStep(
  context: NodeContext,
  { token, x, shape }: ValueOfKind<'tokensWithClassToken'>,
  positionEmbedding: Parameter,
): Activation {
  const [, tokenCount, width] = shape
  if (String(positionEmbedding.shape.slice(-2)) !== String([tokenCount, width]))
    throw createImportError(`adds [${positionEmbedding.shape}] to ${tokenCount} tokens of ${width}`)
  const patchTokensWire = context.writer.reshape(
    context.writer.moveInnermost(x, [1, 2], /* asOneAxis */ false).wire,
    [tokenCount - 1, width],
  )
  const tensors = [arrangeParameter(token, [2]), alignParameter(positionEmbedding, [1, 2], 3)]
  return context.addStep(
    {
      wire: patchTokensWire,
      axes: [x.axes[0], createAxis(tokenCount, width), createAxis(width, 1)],
    },
    { op: 'tokens', tensors },
  )
}

/** Translates the product with a random mask, which is Dropout2d or stochastic depth. */
function applyDropoutMask(
  context: NodeContext,
  x: Activation,
  { shape, keepProbability, factor }: ValueOfKind<'mask'>,
): Activation {
  const axes = findVaryingAxes(x, shape)
  if (
    keepProbability === undefined ||
    axes.length > 1 ||
    shape.length !== x.axes.length ||
    shape[0] !== getViewShape(x)[0]
  )
    throw createOperandError(x, context.getInput(1))
  // The lab's dropout divides by the keep probability in training, and does nothing in evaluation.
  if (!isNear(factor * keepProbability, 1))
    throw createImportError('drops values without scaling the others')
  const arranged = axes.length > 0 ? context.writer.moveInnermost(x, axes) : x
  return context.addStep(arranged, {
    op: 'dropout',
    rate: 1 - keepProbability,
    per: axes.length > 0 ? 'channel' : 'example',
  })
}

/** Recognizes x (1 + erf(x / sqrt 2)) / 2, which is how opsets before 20 spell GELU. */
function completeGelu(context: NodeContext, x: Activation, erf: ValueOfKind<'erf'>): Activation {
  const hasSameInputAsErf =
    erf.x.wire === x.wire &&
    JSON.stringify(erf.x.axes) === JSON.stringify(x.axes) &&
    x.offset === 0 &&
    erf.x.offset === 0
  if (!hasSameInputAsErf || !isNear(erf.x.factor, Math.SQRT1_2) || !isNear(erf.offset, erf.factor))
    throw createOperandError(erf)
  return { ...context.addStep(x, { op: 'gelu' }), factor: 2 * x.factor * erf.factor }
}

/** The activation that x f(x) amounts to, for each gate f. */
const gatedActivations = { sigmoid: 'silu', 'hard-sigmoid': 'hard-swish' } as const

/**
 * Adds or multiplies two activations.
 * @param b has the shape of `a`, or is broadcast along some of its axes
 */
function combineActivations(
  context: NodeContext,
  operation: BinaryOperation,
  a: Activation,
  b: Activation,
): Activation {
  const { writer } = context
  if (a.axes.length !== b.axes.length)
    throw createImportError(`cannot combine [${getViewShape(a)}] with [${getViewShape(b)}]`)
  if (String(getViewShape(a)) !== String(getViewShape(b))) {
    const axes = findVaryingAxes(a, getViewShape(b))
    const arranged = writer.moveInnermost(a, axes)
    const gate = writer.reshape(writer.moveInnermost(b, axes).wire, [
      multiplySizes(axes.flatMap((axis) => a.axes[axis])),
    ])
    return toActivation({
      axes: arranged.axes,
      wire: writer.add({ op: operation, from: [arranged.wire, gate] }),
    })
  }
  // The sum keeps the simpler layout, so that a channel shuffle is carried out once.
  if (b.axes.flat().length < a.axes.flat().length)
    return combineActivations(context, operation, b, a)
  const bWire = writer.arrangeLike(a, sortByMemoryOrder(a.axes.flat()), b)
  const fuseGate = (inputWire: number, gateWire: number): Activation | undefined => {
    const step = writer.getStep(gateWire)
    if (operation !== 'multiply' || step?.op !== 'activation' || step.from[0] !== inputWire)
      return undefined
    const fn = gatedActivations[step.fn as keyof typeof gatedActivations]
    return fn && context.addStep({ wire: inputWire, axes: a.axes }, { op: 'activation', fn })
  }
  const fusedActivation = fuseGate(a.wire, bWire) ?? fuseGate(bWire, a.wire)
  if (fusedActivation) return fusedActivation
  // With the shape of the later operand, the backend can fuse the addition with that operand's
  // layer.
  const shape = writer.getShape(Math.max(a.wire, bWire))
  return toActivation({
    axes: a.axes,
    wire: writer.add({
      op: operation,
      from: [a.wire, bWire].map((wire) => writer.reshape(wire, shape)),
    }),
  })
}

/** Translates the sum or product of two values of any kind. */
export function combineValues(
  context: NodeContext,
  operation: BinaryOperation,
  ...operands: [Value, Value]
): Value {
  // Both operations commute, so sorting the operands by kind and then by size halves the cases.
  const kindOrder = ['activation', 'erf', 'mask', 'parameter', 'constant']
  const getKindRank = (value: Value) => kindOrder.indexOf(value.kind)
  const [a, b] = operands.sort(
    (x, y) =>
      getKindRank(x) - getKindRank(y) ||
      computeProduct(getValueShape(y)) - computeProduct(getValueShape(x)),
  )
  if (a.kind === 'pendingGroupNorm')
    return (
      attachAffineParameter(context, operation, a, b) ??
      combineValues(context, operation, context.finishGroupNorm(a), b)
    )
  if (b.kind === 'constant') {
    const needsFullTensor =
      a.kind === 'tokensWithClassToken' ||
      (a.kind === 'activation' && b.values.some((value) => value !== b.values[0]))
    return needsFullTensor
      ? combineValues(context, operation, a, context.toFrozenParameter(b))
      : combineWithScalar(operation, a, b)
  }
  if (a.kind === 'tokensWithClassToken' && b.kind === 'parameter' && operation === 'add')
    return addTokensStep(context, a, b)
  if (a.kind !== 'activation') throw createOperandError(a, b)
  if (b.kind === 'erf' && operation === 'multiply') return completeGelu(context, a, b)
  if (b.kind === 'mask' && operation === 'multiply')
    return applyDropoutMask(context, context.applyPendingAffine(a), b)
  if (b.kind === 'parameter')
    return combineWithParameter(context, operation, context.applyPendingAffine(a), b)
  if (b.kind === 'activation')
    return combineActivations(
      context,
      operation,
      context.applyPendingAffine(a),
      context.applyPendingAffine(b),
    )
  throw createOperandError(a, b)
}

/** Applies a unary function to input i: at once to a constant, and as a step to an activation. */
function mapInput(
  context: NodeContext,
  i: number,
  mapNumber: (value: number) => number,
  mapActivation: () => Value,
): Value {
  const x = context.toConstantIfFrozen(context.getInput(i))
  if (x.kind === 'parameter')
    throw createImportError(
      `computes with ${x.tensor.name} alone, which is only allowed for a buffer${context.translation.facts.advice}`,
    )
  return x.kind === 'constant'
    ? createConstant(x.shape, (k) => mapNumber(x.values[k]), /* isInteger */ false)
    : mapActivation()
}

const minusOneConstant = createConstant([], () => -1)
const negateInput = (context: NodeContext, i: number) =>
  mapInput(
    context,
    i,
    (value) => -value,
    () => combineValues(context, 'multiply', context.getInput(i), minusOneConstant),
  )
const invertInput = (context: NodeContext, i: number) =>
  mapInput(
    context,
    i,
    (value) => 1 / value,
    () => applyReciprocal(context, context.getActivation(i)),
  )

export const applySqrt = (context: NodeContext, x: Activation): Activation =>
  context.addStep(context.applyPendingAffine(x), { op: 'activation', fn: 'sqrt' })
export const applyReciprocal = (context: NodeContext, x: Activation): Activation =>
  context.addStep(x, { op: 'activation', fn: 'reciprocal' })
export const applySquare = (context: NodeContext, x: Activation): Activation =>
  combineActivations(context, 'multiply', x, x)

function translatePow(context: NodeContext): Activation {
  const x = context.getActivation(0)
  const exponent = String(context.getConstant(1).values)
  if (exponent === '2') return applySquare(context, x)
  if (exponent === '3') return combineActivations(context, 'multiply', applySquare(context, x), x)
  if (exponent === '0.5') return applySqrt(context, x)
  if (exponent === '-0.5') return applyReciprocal(context, applySqrt(context, x))
  throw createImportError(`has the exponent ${truncateText(exponent)}; allowed: 2, 3, 0.5 and -0.5`)
}

export const arithmeticOperators: Record<string, Operator> = {
  Add: (context) => combineValues(context, 'add', context.getInput(0), context.getInput(1)),
  Mul: (context) => combineValues(context, 'multiply', context.getInput(0), context.getInput(1)),
  Sub: (context) => combineValues(context, 'add', context.getInput(0), negateInput(context, 1)),
  Neg: (context) => negateInput(context, 0),
  Div: (context) =>
    combineValues(context, 'multiply', context.getInput(0), invertInput(context, 1)),
  Reciprocal: (context) => invertInput(context, 0),
  Sqrt: (context) => applySqrt(context, context.getPendingActivation(0)),
  Pow: translatePow,
  Erf: (context) => ({ kind: 'erf', x: context.getPendingActivation(0), factor: 1, offset: 0 }),
  RandomUniformLike(context) {
    context.readChoice('low', [0])
    context.readChoice('high', [1])
    return { kind: 'mask', shape: getValueShape(context.getInput(0)), factor: 1 }
  },
  Less(context) {
    const x = context.getInput(0)
    const { values } = context.getConstant(1)
    if (
      x.kind !== 'mask' ||
      x.keepProbability !== undefined ||
      values.some((value) => value !== values[0])
    )
      throw createOperandError(x)
    return { ...x, keepProbability: values[0] }
  },
  // Exported attention tests whether a mask has left a row without any weight. Attention masks are
  // refused, so the answer is always no.
  IsNaN(context) {
    if (context.getInput(0).kind !== 'attentionScores')
      throw createOperandError(context.getInput(0))
    return createConstant([], () => 0)
  },
  Where(context) {
    const { values } = context.getConstant(0)
    if (values.length !== 1)
      throw createImportError('chooses by a mask; allowed: a single condition')
    return context.getInput(values[0] ? 1 : 2)
  },
}
