/*
 * Translates the ONNX operators that only rearrange values (Reshape, Transpose, Slice, Concat, …)
 * or create constants. Most of them work alike on constants, parameters and activations. On an
 * activation they usually change only its view (views.ts). A wire is the output of a step of the
 * lab's layer graph, and is identified by that step's number.
 */

import { computeProduct } from '../../../engine/index.ts'
import {
  broadcastConstant,
  type Constant,
  computeBroadcastShape,
  concatenateConstants,
  createConstant,
  createImportError,
  createVectorConstant,
  isIntegerType,
  readTensorAsConstant,
  reindexConstant,
} from './constants.ts'
import {
  type Activation,
  createOperandError,
  getValueShape,
  isConvolutionWeight,
  type NodeContext,
  type Operator,
  type Parameter,
  toActivation,
  toFilterTerm,
  type Value,
} from './values.ts'
import {
  getViewShape,
  multiplySizes,
  regroupDimensions,
  resizeViewAxis,
  type StepWriter,
  splitAroundAxis,
} from './views.ts'

const MAX_RANK = 8

function reshapeValue(x: Value, shape: number[]): Value {
  const inputShape = getValueShape(x)
  if (
    shape.length > MAX_RANK ||
    !shape.every((size) => Number.isInteger(size) && size >= 0) ||
    computeProduct(shape) !== computeProduct(inputShape)
  )
    throw createImportError(`cannot reshape [${inputShape}] to [${shape.slice(0, MAX_RANK + 1)}]`)
  if (['constant', 'mask', 'filterTerm'].includes(x.kind) || String(shape) === String(inputShape))
    return 'shape' in x ? { ...x, shape } : x
  if (x.kind === 'activation') return { ...x, axes: regroupDimensions(x.axes.flat(), shape) }
  if (x.kind === 'pendingGroupNorm') return { ...x, x: reshapeValue(x.x, shape) as Activation }
  const isNonSingleton = (size: number) => size > 1
  const keepsAxes =
    String(shape.filter(isNonSingleton)) === String(inputShape.filter(isNonSingleton))
  if (!keepsAxes && isConvolutionWeight(x)) return { ...toFilterTerm(x), shape }
  if (!keepsAxes || x.kind !== 'parameter') throw createOperandError(x)
  // A parameter may only gain or lose axes of size 1.
  const nonSingletonAxes = x.axes.filter((_, axis) => isNonSingleton(inputShape[axis]))
  const axes = shape.map((size) =>
    isNonSingleton(size) ? (nonSingletonAxes.shift() ?? null) : null,
  )
  return { ...x, shape, axes }
}

export function transposeValue<X extends Value>(x: X, order: number[]): X {
  const inputShape = getValueShape(x)
  if (order.length !== inputShape.length || !inputShape.every((_, axis) => order.includes(axis)))
    throw createImportError(`cannot order [${inputShape}] as [${order.slice(0, MAX_RANK + 1)}]`)
  const permute = <Item>(items: Item[]) => order.map((axis) => items[axis])
  if (x.kind === 'constant')
    return reindexConstant(x, permute(inputShape), (index) =>
      inputShape.map((_, axis) => index[order.indexOf(axis)]),
    ) as X
  if (x.kind === 'parameter') return { ...x, shape: permute(inputShape), axes: permute(x.axes) }
  if (x.kind === 'activation') return { ...x, axes: permute(x.axes) }
  throw createOperandError(x)
}

/**
 * Slices or pads one axis: element i of the result is element start + i * step of x, or zero if
 * that is out of range.
 */
function sliceAxis(
  context: NodeContext,
  x: Value,
  axis: number,
  start: number,
  length: number,
  step = 1,
): Value {
  const inputShape = getValueShape(x)
  if (start === 0 && step === 1 && length === inputShape[axis]) return x
  if (x.kind === 'constant')
    return reindexConstant(x, inputShape.with(axis, length), (index) =>
      index.with(axis, start + index[axis] * step),
    )
  if (x.kind !== 'activation') throw createOperandError(x)
  const { writer } = context
  // These are the dimensions that lie outside and inside of this axis in memory.
  const surroundingDimensions = splitAroundAxis(x, axis)
  const outerSize = multiplySizes(surroundingDimensions.outer)
  const innerSize = multiplySizes(surroundingDimensions.inner)
  const { wire } = writer.arrange(x, [
    ...surroundingDimensions.outer,
    ...x.axes[axis],
    ...surroundingDimensions.inner,
  ])
  // Views the wire with `shape`, and takes a strided slice of it.
  const crop = (shape: number[], start: number[], step: number[], croppedShape: number[]) =>
    writer.add({
      op: 'crop',
      from: [writer.reshape(wire, shape)],
      start,
      step,
      shape: croppedShape,
    })
  const isClassToken =
    start === 0 &&
    length === 1 &&
    String(writer.getShape(wire)) === String([inputShape[axis], innerSize])
  let sliceWire: number
  if (isClassToken) sliceWire = writer.add({ op: 'first-token', from: [wire] })
  else if (step === 1)
    sliceWire = crop(
      [outerSize, inputShape[axis] * innerSize],
      [0, start * innerSize],
      [1, 1],
      [outerSize, length * innerSize],
    )
  else
    sliceWire = crop(
      [outerSize, inputShape[axis], innerSize],
      [0, start, 0],
      [1, step, 1],
      [outerSize, length, innerSize],
    )
  return toActivation(resizeViewAxis(x, axis, length, sliceWire, surroundingDimensions), x)
}

/**
 * Concatenates wires of the shape [rows, columns] along their columns. If they are the consecutive
 * slices of one wire, as query, key and value often are, returns that wire instead.
 */
export function concatenateWires(writer: StepWriter, wires: number[]): number {
  const firstStep = writer.getStep(writer.skipReshape(wires[0]))
  let columnCount = 0
  const isNextSlice = (wire: number) => {
    const step = writer.getStep(writer.skipReshape(wire))
    if (
      step?.op !== 'crop' ||
      String(step.shape) !== String(writer.getShape(wire)) ||
      String(step.start) !== `0,${columnCount}`
    )
      return false
    columnCount += step.shape[1]
    return writer.skipReshape(step.from[0]) === writer.skipReshape(firstStep?.from[0] ?? 0)
  }
  const slicesCoverWholeWire =
    firstStep && wires.every(isNextSlice) && writer.getShape(firstStep.from[0])[1] === columnCount
  return slicesCoverWholeWire ? firstStep.from[0] : writer.add({ op: 'concat', from: wires })
}

function translateConcat(context: NodeContext): Value {
  const parts = context.inputs.map((_, i) => context.getInput(i))
  const shapes = parts.map(getValueShape)
  const axis = context.resolveAxis(
    context.readNumber('axis', 0),
    getValueShape(context.getInput(0)).length,
  )
  if (
    shapes.some(
      (shape) =>
        shape.length !== shapes[0].length ||
        String(shape.with(axis, 0)) !== String(shapes[0].with(axis, 0)),
    )
  )
    throw createImportError(`cannot join [${shapes.join('] and [')}]`)
  if (parts.length === 1) return parts[0]
  if (parts.every(({ kind }) => kind === 'constant'))
    return concatenateConstants(parts as Constant[], axis)
  const length = shapes.reduce((total, shape) => total + shape[axis], 0)
  const isClassTokenFirst =
    parts.length === 2 && axis === 1 && shapes[0].length === 3 && shapes[0][1] === 1
  if (parts[0].kind === 'parameter' && isClassTokenFirst)
    return {
      kind: 'tokensWithClassToken',
      token: parts[0],
      x: context.getActivation(1),
      shape: shapes[0].with(1, length),
    }
  const { writer } = context
  const views = parts.map((_, i) => context.getActivation(i))
  const surroundingDimensions = splitAroundAxis(views[0], axis)
  const wires = views.map((view) => {
    // All parts get the first one's memory order. 'own' marks the place of the concatenated axis.
    const wire = writer.arrangeLike(
      views[0],
      [...surroundingDimensions.outer, 'own', ...surroundingDimensions.inner],
      view,
      axis,
    )
    return writer.reshape(wire, [
      multiplySizes(surroundingDimensions.outer),
      getViewShape(view)[axis] * multiplySizes(surroundingDimensions.inner),
    ])
  })
  return toActivation(
    resizeViewAxis(views[0], axis, length, concatenateWires(writer, wires), surroundingDimensions),
  )
}

function translateSlice(context: NodeContext): Value {
  let x = context.toConstantIfFrozen(context.getInput(0))
  const starts = context.readNumbers('starts', 1) ?? []
  const ends = context.readNumbers('ends', 2) ?? []
  const axes = context.readNumbers('axes', 3)
  const steps = context.readNumbers('steps', 4)
  const shape = getValueShape(x)
  for (const [i, rawStart] of starts.slice(0, MAX_RANK).entries()) {
    const axis = context.resolveAxis(axes?.[i] ?? i, shape.length)
    const size = shape[axis]
    const step = steps?.[i] ?? 1
    const clampIndex = (index: number, minIndex: number) =>
      Math.min(Math.max(index < 0 ? index + size : index, minIndex), step > 0 ? size : size - 1)
    const start = clampIndex(rawStart, 0)
    const end = clampIndex(ends[i], step > 0 ? 0 : -1)
    x = sliceAxis(context, x, axis, start, Math.max(0, Math.ceil((end - start) / step)), step)
  }
  return x
}

/**
 * Splits the first input along one axis.
 * @param getPartSize returns the size of all parts but the last, unless the node lists the sizes
 */
function translateSplit(context: NodeContext, getPartSize: (size: number) => number): Value[] {
  const x = context.getInput(0)
  const axis = context.resolveAxis(context.readNumber('axis', 0), getValueShape(x).length)
  const size = getValueShape(x)[axis]
  const hasListedSizes = context.inputs[1]
    ? context.getConstant(1).shape.length > 0
    : context.node.attributes.has('split')
  const partSize = Math.max(1, getPartSize(size))
  const sizes = hasListedSizes
    ? (context.readNumbers('split', 1) ?? [])
    : createConstant([Math.ceil(size / partSize)], (i) => Math.min(partSize, size - i * partSize))
        .values
  let end = 0
  return sizes.map((length) => {
    end += length
    if (end > size) throw createImportError(`splits an axis of ${size} into more`)
    return sliceAxis(context, x, axis, end - length, length)
  })
}

function translateGather(context: NodeContext): Value {
  const x = context.getInput(0)
  const indices = context.getConstant(1)
  const inputShape = getValueShape(x)
  const axis = context.resolveAxis(context.readNumber('axis', 0), inputShape.length)
  const positions = indices.values.map((index) => context.resolveAxis(index, inputShape[axis]))
  const shape = inputShape.toSpliced(axis, 1, ...indices.shape)
  if (x.kind === 'constant')
    return {
      ...reindexConstant(x, inputShape.with(axis, positions.length), (index) =>
        index.with(axis, positions[index[axis]]),
      ),
      shape,
    }
  // The export of `as_strided` after a pooling gathers all elements in their order.
  if (positions.length === inputShape[axis] && positions.every((index, i) => index === i))
    return reshapeValue(x, shape)
  if (positions.length !== 1)
    throw createImportError(`takes ${positions.length} indices; allowed: one, or a slice`)
  return reshapeValue(sliceAxis(context, x, axis, positions[0], 1), shape)
}

/** Pads with zeros, by slicing each axis beyond its ends. */
function translatePad(context: NodeContext): Value {
  context.readChoice('mode', ['constant'])
  const pads = context.readNumbers('pads', 1) ?? []
  const value = context.readNumber('value', 0, 2)
  if (value !== 0) throw createImportError(`pads with ${value}; allowed: 0`)
  const x = context.getActivation(0)
  const shape = getViewShape(x)
  const axes = context.readNumbers('axes', 3)?.slice(0, MAX_RANK) ?? [...shape.keys()]
  const paddedAxes = axes.map((rawAxis) => context.resolveAxis(rawAxis, shape.length))
  let result: Value = x
  for (const [i, axis] of paddedAxes.entries()) {
    const paddedLength = shape[axis] + pads[i] + pads[i + axes.length]
    result = sliceAxis(context, result, axis, 0 - pads[i], paddedLength)
  }
  return result
}

function translateExpand(context: NodeContext): Value {
  const x = context.getInput(0)
  const shape = computeBroadcastShape(
    getValueShape(x),
    context.getConstant(1).values.slice(0, MAX_RANK + 1),
  )
  if (x.kind === 'constant') return broadcastConstant(x, shape)
  if (x.kind === 'parameter')
    return {
      ...x,
      shape,
      axes: [...new Array(shape.length - x.axes.length).fill(null), ...x.axes],
    } satisfies Parameter
  // If only arithmetic consumes the result, as with a gate, it is broadcast there anyway.
  const feedsOnlyArithmetic = context.consumerOps.every((op) =>
    ['Mul', 'Add', 'Sub', 'Div'].includes(op),
  )
  if (computeProduct(shape) === computeProduct(getValueShape(x))) return reshapeValue(x, shape)
  if (x.kind !== 'activation' || !feedsOnlyArithmetic) throw createOperandError(x)
  return x
}

function castValue(x: Value, isInteger: boolean): Value {
  if (x.kind === 'constant')
    return createConstant(
      x.shape,
      (i) => (isInteger ? Math.trunc(x.values[i]) : x.values[i]),
      isInteger,
    )
  if (isInteger) throw createImportError('rounds to integers, which has no gradient')
  return x
}

function translateConstant(context: NodeContext): Constant {
  const [[name, value] = []] = context.node.attributes
  if (value === undefined || typeof value === 'string') throw createImportError('has no numbers')
  if (!Array.isArray(value)) return readTensorAsConstant(value)
  // The attribute is value_int, value_ints, value_float or value_floats.
  const vector = createVectorConstant(value, name?.includes('int'))
  return name?.endsWith('s') ? vector : { ...vector, shape: [] }
}

export const shapeOperators: Record<string, Operator> = {
  Identity: (context) => context.getInput(0),
  Constant: translateConstant,
  ConstantOfShape(context) {
    const attribute = context.node.attributes.get('value')
    const value = context.readNumber('value', 0)
    return createConstant(
      context.getConstant(0).values,
      () => value,
      typeof attribute === 'object' && 'type' in attribute && isIntegerType(attribute.type),
    )
  },
  Range(context) {
    const [start, limit, step] = [0, 1, 2].map((i) => context.getConstant(i).values[0])
    return createConstant(
      [Math.max(0, Math.ceil((limit - start) / step))],
      (i) => start + i * step,
      context.getConstant(0).isInteger,
    )
  },
  Shape: (context) =>
    createVectorConstant(
      getValueShape(context.getInput(0)).slice(
        context.readNumber('start', 0),
        context.readNumbers('end')?.[0],
      ),
    ),
  Size: (context) => createConstant([], () => computeProduct(getValueShape(context.getInput(0)))),
  // Exporters count the values of a variance with it.
  ReduceProd(context) {
    const { shape, values, isInteger } = context.getConstant(0)
    if (shape.length > 1) throw createImportError(`multiplies up [${shape}]; allowed: a shape`)
    const resultShape = context.readNumber('keepdims', 1) ? shape.map(() => 1) : []
    return createConstant(resultShape, () => computeProduct(values), isInteger)
  },
  Cast: (context) => castValue(context.getInput(0), isIntegerType(context.readNumber('to', 1))),
  CastLike: (context) =>
    castValue(
      context.getInput(0),
      context.getInput(1).kind === 'constant' && context.getConstant(1).isInteger,
    ),
  Reshape(context) {
    const inputShape = getValueShape(context.getInput(0))
    const requestedShape = context
      .getConstant(1)
      .values.map((size, axis) =>
        size === 0 && !context.readNumber('allowzero', 0) ? inputShape[axis] : size,
      )
    const inferredSize =
      computeProduct(inputShape) / computeProduct(requestedShape.filter((size) => size !== -1))
    return reshapeValue(
      context.getInput(0),
      requestedShape.map((size) => (size === -1 ? inferredSize : size)),
    )
  },
  Flatten(context) {
    const inputShape = getValueShape(context.getInput(0))
    const axis = context.readNumber('axis', 1)
    return reshapeValue(context.getInput(0), [
      computeProduct(inputShape.slice(0, axis)),
      computeProduct(inputShape.slice(axis)),
    ])
  },
  Squeeze(context) {
    const inputShape = getValueShape(context.getInput(0))
    const axes = context
      .readNumbers('axes', 1)
      ?.map((axis) => context.resolveAxis(axis, inputShape.length))
    return reshapeValue(
      context.getInput(0),
      inputShape.filter((size, axis) => (axes ? !axes.includes(axis) : size !== 1)),
    )
  },
  Unsqueeze(context) {
    const inputShape = getValueShape(context.getInput(0))
    const rawAxes = context.readNumbers('axes', 1)?.slice(0, MAX_RANK + 1) ?? []
    const axes = rawAxes
      .map((axis) => context.resolveAxis(axis, inputShape.length + rawAxes.length))
      .sort((a, b) => a - b)
    return reshapeValue(
      context.getInput(0),
      axes.reduce((shape, axis) => shape.toSpliced(axis, 0, 1), inputShape),
    )
  },
  Transpose: (context) =>
    transposeValue(
      context.getInput(0),
      context.readNumbers('perm') ?? [...getValueShape(context.getInput(0)).keys()].reverse(),
    ),
  Expand: translateExpand,
  Concat: translateConcat,
  Slice: translateSlice,
  Gather: translateGather,
  Pad: translatePad,
  Split: (context) =>
    translateSplit(context, (size) => Math.ceil(size / context.node.outputs.length)),
  SplitToSequence(context) {
    if (!context.inputs[1]) context.readChoice('keepdims', [1])
    return {
      kind: 'sequence',
      parts: translateSplit(context, () => context.readNumber('split', 1, 1)),
    }
  },
  SequenceAt(context) {
    const sequence = context.getInput(0)
    if (sequence.kind !== 'sequence') throw createOperandError(sequence)
    return sequence.parts[
      context.resolveAxis(context.getConstant(1).values[0], sequence.parts.length)
    ]
  },
}
