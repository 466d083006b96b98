/*
 * Constant folding. Exporters compute shapes, indices and the zeros of absent biases with ordinary
 * nodes, whose results are known before any image is.
 */

import { computeProduct, LabError, quoteValue } from '../../../engine/index.ts'
import type { OnnxTensor } from './onnx-file.ts'

export interface Constant {
  kind: 'constant'
  shape: number[]
  values: number[]
  /** whether its type is an integer or boolean, so that divisions are rounded */
  isWhole: boolean
}

/**
 * Thrown for what a node asks and the lab cannot do. The message continues a sentence about the
 * node.
 */
export const unsupported = (message: string) => new LabError('model', message)

/** Of one constant. Those of image classifiers are about as long as a bias. */
const MAX_VALUES = 300_000

export const FLOAT = 1
const HALF = 10

function fromHalf(bits: number): number {
  const [sign, exponent, fraction] = [bits & 0x8000 ? -1 : 1, (bits >> 10) & 31, bits & 1_023]
  if (exponent === 31) return fraction ? Number.NaN : sign * Number.POSITIVE_INFINITY
  return (sign * (exponent ? (1_024 + fraction) * (1 << (exponent - 1)) : fraction)) / (1 << 24)
}

/**
 * By their numbers in TensorProto.DataType: float, uint8, int8, int32, int64, bool, float16 and
 * double.
 */
const readers: Record<number, [bytes: number, read: (view: DataView, at: number) => number]> = {
  [FLOAT]: [4, (view, at) => view.getFloat32(at, true)],
  2: [1, (view, at) => view.getUint8(at)],
  3: [1, (view, at) => view.getInt8(at)],
  6: [4, (view, at) => view.getInt32(at, true)],
  7: [8, (view, at) => Number(view.getBigInt64(at, true))],
  9: [1, (view, at) => view.getUint8(at)],
  [HALF]: [2, (view, at) => fromHalf(view.getUint16(at, true))],
  11: [8, (view, at) => view.getFloat64(at, true)],
}
export const isWholeType = (type: number): boolean => ![FLOAT, HALF, 11, 16].includes(type)

export function constant(
  shape: number[],
  valueAt: (i: number) => number,
  isWhole = true,
): Constant {
  if (
    shape.length > 8 ||
    !shape.every((size) => Number.isInteger(size) && size >= 0) ||
    computeProduct(shape) > MAX_VALUES
  )
    throw unsupported(
      `computes a constant of shape [${shape.slice(0, 9)}]; allowed: up to ${MAX_VALUES} values`,
    )
  return {
    kind: 'constant',
    shape,
    values: Array.from({ length: computeProduct(shape) }, (_, i) => valueAt(i)),
    isWhole,
  }
}

export const listed = (values: number[], isWhole = true): Constant =>
  constant([values.length], (i) => values[i], isWhole)

/** Returns the function that reads a tensor's value at an index. */
export function readerOf({ name, shape, type, raw, listed }: OnnxTensor): (i: number) => number {
  const [bytes, read] = readers[type] ?? []
  if (!read)
    throw unsupported(
      `has values of ONNX's type ${type}; allowed: floats of 16, 32 or 64 bits, and integers for shapes`,
    )
  if ((raw ? raw.length / bytes : listed.length) !== computeProduct(shape))
    throw unsupported(
      `is damaged: ${quoteValue(name)} has no ${shape.slice(0, 9).join(' x ')} values`,
    )
  const view = raw && new DataView(raw.buffer, raw.byteOffset, raw.length)
  return (i) => (view ? read(view, bytes * i) : type === HALF ? fromHalf(listed[i]) : listed[i])
}

export const constantOf = (tensor: OnnxTensor): Constant =>
  constant(tensor.shape, readerOf(tensor), isWholeType(tensor.type))

/** Returns a tensor whose element at each index is that of x at another. */
export function moved(
  x: Constant,
  shape: number[],
  source: (index: number[]) => number[],
): Constant {
  const flat = (index: number[]) => index.reduce((at, i, axis) => at * x.shape[axis] + i, 0)
  return constant(shape, (i) => x.values[flat(source(indexOf(i, shape)))], x.isWhole)
}

function indexOf(flat: number, shape: number[]): number[] {
  let rest = flat
  const fromLast = shape.toReversed().map((size) => {
    const i = rest % size
    rest = (rest - i) / size
    return i
  })
  return fromLast.reverse()
}

/** NumPy's rule: shapes are aligned at their ends, and an axis of size 1 is repeated. */
export function broadcastShape(...shapes: number[][]): number[] {
  const rank = Math.max(...shapes.map(({ length }) => length))
  return Array.from({ length: rank }, (_, axis) => {
    const sizes = new Set(
      shapes.map((shape) => shape[axis - rank + shape.length] ?? 1).filter((size) => size !== 1),
    )
    if (sizes.size > 1) throw unsupported(`cannot combine shapes [${shapes.join('] and [')}]`)
    return [...sizes][0] ?? 1
  })
}

export const broadcast = (x: Constant, shape: number[]): Constant =>
  moved(x, shape, (index) =>
    x.shape.map((size, axis) => (size === 1 ? 0 : index[axis + shape.length - x.shape.length])),
  )

const pointwise = new Map<string, (...values: number[]) => number>(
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

export const pointwiseOnConstants = [...pointwise.keys()]

/** Null if the operator is not pointwise. */
export function folded(op: string, inputs: Constant[]): Constant | null {
  const compute = pointwise.get(op)
  if (!compute) return null
  const shape = broadcastShape(...inputs.map(({ shape }) => shape))
  const all = inputs.map((input) => broadcast(input, shape).values)
  const { isWhole } = inputs[op === 'Where' ? 1 : 0]
  const valueAt = (i: number) => compute(...all.map((values) => values[i]))
  return constant(shape, isWhole ? (i) => Math.trunc(valueAt(i)) : valueAt, isWhole)
}

export function concatenated(parts: Constant[], axis: number): Constant {
  const [first] = parts
  const outer = computeProduct(first.shape.slice(0, axis))
  const length = parts.reduce((all, { shape }) => all + shape[axis], 0)
  // Checks the size before the values are gathered.
  const whole = constant(first.shape.with(axis, length), () => 0, first.isWhole)
  const row = (i: number) =>
    parts.flatMap(({ values }) =>
      values.slice((i * values.length) / outer, ((i + 1) * values.length) / outer),
    )
  return { ...whole, values: Array.from({ length: outer }, (_, i) => row(i)).flat() }
}
