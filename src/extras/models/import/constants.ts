/*
 * Constant folding for the ONNX import. Exporters compute shapes, indices and the zeros of absent
 * biases with ordinary nodes, whose results do not depend on the images.
 */

import { computeProduct, LabError, quoteValue } from '../../../engine/index.ts'
import type { OnnxTensor } from './onnx-file.ts'

export interface Constant {
  kind: 'constant'
  shape: number[]
  values: number[]
  /** Whether its type is an integer or boolean, so that quotients are truncated. */
  isInteger: boolean
}

/**
 * Returns the error for something that the lab cannot import. The message has no subject, because
 * callers put the name of the node or file in front of it.
 */
export const createImportError = (message: string) => new LabError('model', message)

/** The limit for one constant. Those of image classifiers are about as long as a bias. */
const MAX_VALUES = 300_000

const MAX_RANK = 8

// The values of ONNX's TensorProto.DataType.
export const ONNX_FLOAT = 1
const UINT8 = 2
const INT8 = 3
const INT32 = 6
const INT64 = 7
const BOOL = 9
const FLOAT16 = 10
const DOUBLE = 11
const BFLOAT16 = 16

function decodeFloat16(bits: number): number {
  const sign = bits & 0x8000 ? -1 : 1
  // After the sign, a float16 has 5 bits of exponent and 10 bits of fraction.
  const exponent = (bits >> 10) & 31
  const fraction = bits & 1_023
  if (exponent === 31) return fraction ? Number.NaN : sign * Number.POSITIVE_INFINITY
  return (sign * (exponent ? (1_024 + fraction) * (1 << (exponent - 1)) : fraction)) / (1 << 24)
}

/** The size and reader of each supported TensorProto.DataType. */
const elementTypes: Record<
  number,
  [bytes: number, read: (view: DataView, offset: number) => number]
> = {
  [ONNX_FLOAT]: [4, (view, offset) => view.getFloat32(offset, true)],
  [UINT8]: [1, (view, offset) => view.getUint8(offset)],
  [INT8]: [1, (view, offset) => view.getInt8(offset)],
  [INT32]: [4, (view, offset) => view.getInt32(offset, true)],
  [INT64]: [8, (view, offset) => Number(view.getBigInt64(offset, true))],
  [BOOL]: [1, (view, offset) => view.getUint8(offset)],
  [FLOAT16]: [2, (view, offset) => decodeFloat16(view.getUint16(offset, true))],
  [DOUBLE]: [8, (view, offset) => view.getFloat64(offset, true)],
}
export const isIntegerType = (type: number): boolean =>
  ![ONNX_FLOAT, FLOAT16, DOUBLE, BFLOAT16].includes(type)

export function createConstant(
  shape: number[],
  valueAt: (i: number) => number,
  isInteger = true,
): Constant {
  if (
    shape.length > MAX_RANK ||
    !shape.every((size) => Number.isInteger(size) && size >= 0) ||
    computeProduct(shape) > MAX_VALUES
  )
    throw createImportError(
      `computes a constant of shape [${shape.slice(0, MAX_RANK + 1)}]; allowed: up to ${MAX_VALUES} values`,
    )
  return {
    kind: 'constant',
    shape,
    values: Array.from({ length: computeProduct(shape) }, (_, i) => valueAt(i)),
    isInteger,
  }
}

export const createVectorConstant = (values: number[], isInteger = true): Constant =>
  createConstant([values.length], (i) => values[i], isInteger)

/** Returns the function that reads a tensor's value at an index. */
export function createElementReader(tensor: OnnxTensor): (i: number) => number {
  const { name, shape, type, raw, typedValues } = tensor
  const [elementBytes, read] = elementTypes[type] ?? []
  if (!read)
    throw createImportError(
      `has values of ONNX's type ${type}; allowed: floats of 16, 32 or 64 bits, and integers for shapes`,
    )
  if ((raw ? raw.length / elementBytes : typedValues.length) !== computeProduct(shape))
    throw createImportError(
      `is damaged: ${quoteValue(name)} has no ${shape.slice(0, MAX_RANK + 1).join(' x ')} values`,
    )
  if (raw) {
    const view = new DataView(raw.buffer, raw.byteOffset, raw.length)
    return (i) => read(view, elementBytes * i)
  }
  return (i) => (type === FLOAT16 ? decodeFloat16(typedValues[i]) : typedValues[i])
}

export const readTensorAsConstant = (tensor: OnnxTensor): Constant =>
  createConstant(tensor.shape, createElementReader(tensor), isIntegerType(tensor.type))

/** Returns a constant of this shape whose element at each index is x[toSourceIndex(index)]. */
export function reindexConstant(
  x: Constant,
  shape: number[],
  toSourceIndex: (index: number[]) => number[],
): Constant {
  const ravelIndex = (index: number[]) =>
    index.reduce((offset, i, axis) => offset * x.shape[axis] + i, 0)
  return createConstant(
    shape,
    (i) => x.values[ravelIndex(toSourceIndex(unravelIndex(i, shape)))],
    x.isInteger,
  )
}

function unravelIndex(flatIndex: number, shape: number[]): number[] {
  let rest = flatIndex
  const reversedIndex = shape.toReversed().map((size) => {
    const i = rest % size
    rest = (rest - i) / size
    return i
  })
  return reversedIndex.reverse()
}

/**
 * Broadcasts by NumPy's rule: shapes are aligned at their ends, and an axis of size 1 is repeated.
 */
export function computeBroadcastShape(...shapes: number[][]): number[] {
  const rank = Math.max(...shapes.map(({ length }) => length))
  return Array.from({ length: rank }, (_, axis) => {
    const sizes = new Set(
      shapes.map((shape) => shape[axis - rank + shape.length] ?? 1).filter((size) => size !== 1),
    )
    if (sizes.size > 1) throw createImportError(`cannot combine shapes [${shapes.join('] and [')}]`)
    return [...sizes][0] ?? 1
  })
}

export const broadcastConstant = (x: Constant, shape: number[]): Constant =>
  reindexConstant(x, shape, (index) =>
    x.shape.map((size, axis) => (size === 1 ? 0 : index[axis + shape.length - x.shape.length])),
  )

const pointwiseFunctions = new Map<string, (...values: number[]) => number>(
  Object.entries({
    Add: (a, b) => a + b,
    Sub: (a, b) => a - b,
    Mul: (a, b) => a * b,
    Div: (a, b) => a / b,
    Mod: (a, b) => ((a % b) + b) % b,
    // Other powers would need Math.pow, whose last bits differ between browsers.
    Pow: (a, b) =>
      ({ 0.5: Math.sqrt(a), '-0.5': 1 / Math.sqrt(a), 1: a, 2: a * a })[b] ?? Number.NaN,
    Neg: (a) => -a,
    Abs: Math.abs,
    Sqrt: Math.sqrt,
    Floor: Math.floor,
    Ceil: Math.ceil,
    Min: Math.min,
    Max: Math.max,
    Reciprocal: (a) => 1 / a,
    Equal: (a, b) => Number(a === b),
    Less: (a, b) => Number(a < b),
    Greater: (a, b) => Number(a > b),
    LessOrEqual: (a, b) => Number(a <= b),
    GreaterOrEqual: (a, b) => Number(a >= b),
    And: (a, b) => Number(a && b),
    Or: (a, b) => Number(a || b),
    Not: (a) => Number(!a),
    Where: (condition, a, b) => (condition ? a : b),
  } satisfies Record<string, (...values: number[]) => number>),
)

export const foldableOperatorNames = [...pointwiseFunctions.keys()]

/** Evaluates a pointwise operator on constants. Returns null for any other operator. */
export function foldPointwiseOperator(op: string, inputs: Constant[]): Constant | null {
  const compute = pointwiseFunctions.get(op)
  if (!compute) return null
  const shape = computeBroadcastShape(...inputs.map(({ shape }) => shape))
  const operands = inputs.map((input) => broadcastConstant(input, shape).values)
  // The result has the type of the first operand. The first input of `Where` is its condition.
  const { isInteger } = inputs[op === 'Where' ? 1 : 0]
  const valueAt = (i: number) => compute(...operands.map((values) => values[i]))
  return createConstant(shape, isInteger ? (i) => Math.trunc(valueAt(i)) : valueAt, isInteger)
}

export function concatenateConstants(parts: Constant[], axis: number): Constant {
  const [first] = parts
  const rowCount = computeProduct(first.shape.slice(0, axis))
  const length = parts.reduce((total, { shape }) => total + shape[axis], 0)
  // Checks the size before the values are gathered.
  const result = createConstant(first.shape.with(axis, length), () => 0, first.isInteger)
  const concatenateRow = (i: number) =>
    parts.flatMap(({ values }) =>
      values.slice((i * values.length) / rowCount, ((i + 1) * values.length) / rowCount),
    )
  return { ...result, values: Array.from({ length: rowCount }, (_, i) => concatenateRow(i)).flat() }
}
