/*
 * Recognizes weight standardization, which an ONNX file spells as arithmetic on the weights of a
 * convolution. People write it in many ways, so each node's result is followed as a `FilterTerm`
 * (values.ts) until a convolution takes it.
 */

import { computeProduct } from '../../../engine/index.ts'
import { computeBroadcastShape, createConstant, createImportError } from './constants.ts'
import {
  createOperandError,
  type FilterTerm,
  isConvolutionWeight,
  isNear,
  type NodeContext,
  toFilterTerm,
  type Value,
} from './values.ts'

/** Stands for an epsilon of 0, so that a filter of zeros stays finite. */
const MIN_EPSILON = 1e-20

const countFilters = ({ weight }: FilterTerm) => weight.shape[0]
const getFilterSize = ({ weight }: FilterTerm) => computeProduct(weight.shape.slice(1))
const hasOneValuePerFilter = (x: FilterTerm) => computeProduct(x.shape) === countFilters(x)

/** Returns the axis along which the filters lie, counted from the end. */
function findFilterAxis(x: FilterTerm): number {
  const axis = x.shape.indexOf(countFilters(x))
  if (axis < 0 || computeProduct(x.shape.slice(0, axis)) > 1)
    throw createImportError(`mixes the filters of ${x.weight.tensor.name}`)
  return axis - x.shape.length
}

/** @throws LabError unless the term has one of these forms, and no offset */
function expectForm(x: FilterTerm, ...forms: FilterTerm['form'][]): void {
  if (!forms.includes(x.form) || x.offset !== 0) throw createOperandError(x)
}

function reduce(context: NodeContext, x: FilterTerm, isMean: boolean): Value {
  const rank = x.shape.length
  const axes = context.readNumbers('axes', 1)?.map((axis) => context.resolveAxis(axis, rank))
  if (!axes || axes.includes(findFilterAxis(x) + rank)) throw createOperandError(x)
  const keptSize = context.readNumber('keepdims', 1) ? [1] : []
  const shape = x.shape.flatMap((size, axis) => (axes.includes(axis) ? keptSize : [size]))
  const factor = isMean ? (x.factor * computeProduct(shape)) / computeProduct(x.shape) : x.factor
  const result = { ...x, shape, factor }
  if (x.form === 'centered' && x.offset === 0 && hasOneValuePerFilter(result))
    return createConstant(shape, () => 0, false)
  expectForm(x, 'weights', 'sum', 'squares')
  return { ...result, form: x.form === 'weights' ? 'sum' : x.form }
}

function square(x: FilterTerm): FilterTerm {
  expectForm(x, 'centered')
  if (x.gain) throw createOperandError(x)
  return { ...x, form: 'squares', factor: x.factor * x.factor }
}

function takeRoot(x: FilterTerm): FilterTerm {
  if (x.form !== 'squares' || !hasOneValuePerFilter(x)) throw createOperandError(x)
  const epsilon = Math.max(MIN_EPSILON, x.offset / x.factor)
  return { ...x, form: 'norm', factor: Math.sqrt(x.factor), offset: 0, epsilon }
}

function invert(context: NodeContext, x: Value): Value {
  if (x.kind === 'constant') return { ...x, values: x.values.map((value) => 1 / value) }
  if (x.kind !== 'filterTerm' || x.form !== 'norm') throw createOperandError(x)
  if (x.offset !== 0)
    context.translation.notes.add(
      'Weight standardization adds its epsilon to the standard deviation. The lab adds its square to the variance.',
    )
  const relativeOffset = x.offset / x.factor
  const epsilon = (x.epsilon ?? 0) + relativeOffset * relativeOffset
  return { ...x, form: 'inverseNorm', factor: 1 / x.factor, offset: 0, epsilon }
}

const readScalar = (x: Value) =>
  x.kind === 'constant' && x.values.every((value) => value === x.values[0]) ? x.values[0] : null

/** Returns whether b is a term of a's weights, whose filters lie along the same axis. */
const hasSameFilters = (a: FilterTerm, b: Value): b is FilterTerm =>
  b.kind === 'filterTerm' &&
  b.weight.tensor === a.weight.tensor &&
  findFilterAxis(a) === findFilterAxis(b)

function add(x: FilterTerm, other: Value, sign: 1 | -1): FilterTerm {
  const scalar = readScalar(other)
  if (scalar !== null) return { ...x, offset: x.offset + sign * scalar }
  if (!hasSameFilters(x, other)) throw createOperandError(x, other)
  expectForm(x, 'weights')
  expectForm(other, 'sum')
  const subtractsMean = isNear(-sign * other.factor * getFilterSize(x), x.factor)
  if (!subtractsMean || !hasOneValuePerFilter(other)) throw createOperandError(x, other)
  return { ...x, form: 'centered' }
}

function multiply(context: NodeContext, x: FilterTerm, other: Value): FilterTerm {
  const scalar = readScalar(other)
  if (scalar !== null) return { ...x, factor: x.factor * scalar, offset: x.offset * scalar }
  if (!hasSameFilters(x, other)) {
    const shape = 'shape' in other ? other.shape : []
    if (shape.at(findFilterAxis(x)) !== countFilters(x)) throw createOperandError(x, other)
    return applyGain(context, x, other)
  }
  expectForm(x, 'centered')
  if (other.form === 'centered' && !other.gain && other.offset === 0)
    return { ...square(x), factor: x.factor * other.factor }
  expectForm(other, 'inverseNorm')
  return { ...x, form: 'standardized', factor: x.factor * other.factor, epsilon: other.epsilon }
}

/** Multiplies each filter by its own number. */
function applyGain(context: NodeContext, x: FilterTerm, other: Value): FilterTerm {
  expectForm(x, 'centered', 'standardized')
  if (other.kind === 'filterTerm') expectForm(other, 'weights')
  const { weight: gain, factor } =
    other.kind === 'filterTerm' ? other : { weight: context.getParameter(1, other), factor: 1 }
  if (x.gain || computeProduct(gain.shape) !== countFilters(x)) throw createOperandError(x, other)
  return { ...x, gain, factor: x.factor * factor }
}

/** timm standardizes with a BatchNorm whose channels are the filters. */
function normalize(context: NodeContext, x: FilterTerm, scale: Value): FilterTerm {
  expectForm(x, 'weights')
  const usesOwnStatistics = !context.inputs[3] || context.readNumber('training_mode', 0) === 1
  const hasFiltersAsChannels = findFilterAxis(x) + x.shape.length === 1
  if (!usesOwnStatistics || !hasFiltersAsChannels || readScalar(context.getInput(2)) !== 0)
    throw createOperandError(x)
  const size = getFilterSize(x)
  const epsilon = (size * context.readNumber('epsilon', 1e-5)) / (x.factor * x.factor)
  const factor = Math.sign(x.factor) * Math.sqrt(size)
  const standardized: FilterTerm = { ...x, form: 'standardized', factor, epsilon }
  return readScalar(scale) === null
    ? applyGain(context, standardized, scale)
    : multiply(context, standardized, scale)
}

function raise(context: NodeContext, x: FilterTerm, exponent: Value): Value {
  if (readScalar(exponent) === 2) return square(x)
  if (readScalar(exponent) === 0.5) return takeRoot(x)
  if (readScalar(exponent) === -0.5) return invert(context, takeRoot(x))
  throw createOperandError(x, exponent)
}

/** Arithmetic broadcasts anyway, so only a change of the axes is carried out. */
function expand(context: NodeContext, x: FilterTerm): FilterTerm {
  const shape = computeBroadcastShape(x.shape, context.getConstant(1).values)
  return computeProduct(shape) === computeProduct(x.shape) ? { ...x, shape } : x
}

const operators = new Map(
  Object.entries({
    ReduceMean: (context, x) => reduce(context, x, true),
    ReduceSum: (context, x) => reduce(context, x, false),
    Add: (_, x, other) => add(x, other, 1),
    Sub: (_, x, other) => add(x, other, -1),
    Mul: multiply,
    Div: (context, x, other) => multiply(context, x, invert(context, other)),
    Pow: raise,
    Sqrt: (_, x) => takeRoot(x),
    Reciprocal: invert,
    Expand: expand,
    BatchNormalization: normalize,
  } satisfies Record<string, (context: NodeContext, x: FilterTerm, other: Value) => Value>),
)

/** Translates a node that computes with a convolution's weights alone. Returns null for others. */
export function translateFilterNode(context: NodeContext): Value | null {
  const { op } = context.node
  const inputs = context.inputs.filter((input) => input !== undefined)
  const dependsOnImages = inputs.some(
    ({ kind }) => !['constant', 'parameter', 'filterTerm'].includes(kind),
  )
  // A learned token may have four axes too, and is expanded to the batch.
  if (dependsOnImages || (op === 'Expand' && inputs[0]?.kind !== 'filterTerm')) return null
  const operands = inputs.slice(0, 2).map((x) => (isConvolutionWeight(x) ? toFilterTerm(x) : x))
  const countValues = (x: Value) => (x.kind === 'filterTerm' ? computeProduct(x.shape) : 0)
  if (op === 'Add' || op === 'Mul') operands.sort((a, b) => countValues(b) - countValues(a))
  const [x, other = x] = operands
  return x?.kind === 'filterTerm' ? (operators.get(op)?.(context, x, other) ?? null) : null
}
