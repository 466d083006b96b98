/*
 * Pointwise arithmetic. It makes residual connections and gates, normalizations that are written
 * out, and the last nodes of Linear, GroupNorm, SiLU, GELU and stochastic depth.
 */

import { computeProduct, truncateText } from '../../../engine/index.ts'
import { broadcastShape, type Constant, constant, unsupported } from './constants.ts'
import {
  type Activation,
  activationOf,
  type Call,
  cannotTake,
  inOrder,
  isNear,
  type Operator,
  type Stored,
  shapeOfValue,
  type Value,
} from './values.ts'
import { axisOf, inMemoryOrder, isBatch, shapeOf, sizeOf, type View } from './views.ts'

type Kind = 'add' | 'multiply'
type Of<Name extends Value['kind']> = Extract<Value, { kind: Name }>

/**
 * Shapes are aligned at their ends. Returns the axes of x in which the other has more than one
 * value, in the order of x's memory.
 */
function sharedAxes(x: View, other: number[]): number[] {
  const shape = shapeOf(x)
  if (String(broadcastShape(shape, other)) !== String(shape))
    throw unsupported(`cannot combine [${shape}] with [${other}]`)
  const axes = [...shape.keys()].filter(
    (axis) => (other[axis - shape.length + other.length] ?? 1) > 1 && !x.axes[axis].every(isBatch),
  )
  return axes.sort((a, b) => x.axes[b][0].stride - x.axes[a][0].stride)
}

const tensorFor = (stored: Stored, axes: number[], rank: number) =>
  inOrder(
    stored,
    axes.map((axis) => axis - rank + stored.shape.length),
  )

function withNumber(kind: Kind, x: Value, { values, shape }: Constant): Value {
  const [number] = values
  if (values.some((value) => value !== number) || !Number.isFinite(number))
    throw unsupported(
      x.kind === 'scores'
        ? 'masks an attention; allowed: attention to all tokens'
        : 'computes with a constant that is not one finite number',
    )
  if (computeProduct(broadcastShape(shapeOfValue(x), shape)) !== computeProduct(shapeOfValue(x)))
    throw cannotTake(x)
  if (number === (kind === 'add' ? 0 : 1)) return x
  if (x.kind === 'activation' || x.kind === 'erf')
    return kind === 'add'
      ? { ...x, offset: x.offset + number }
      : { ...x, factor: x.factor * number, offset: x.offset * number }
  if (
    kind === 'multiply' &&
    ((x.kind === 'scores' && !x.isSoftmax) || (x.kind === 'mask' && x.keep !== undefined))
  )
    return { ...x, factor: x.factor * number }
  throw cannotTake(x)
}

/** A bias, a layer scale or a position embedding. */
function withParameter(call: Call, kind: Kind, x: Activation, stored: Stored): Activation {
  const { writer } = call
  const axes = sharedAxes(x, stored.shape)
  const tensor = tensorFor(stored, axes, x.axes.length)
  const size = computeProduct(tensor[1])
  const laid = writer.innermost(x, axes, size === 1)
  const before = writer.stepAt(writer.source(laid.wire))
  if (
    kind === 'add' &&
    before?.op === 'dense' &&
    before.tensors?.length === 1 &&
    before.out === size
  )
    return activationOf({
      axes: laid.axes,
      wire: writer.add({ ...before, tensors: [...before.tensors, tensor] }),
    })
  const all = writer.shapeAt(laid.wire)
  const shape = all.slice(
    all.findLastIndex((_, first) => computeProduct(all.slice(first)) === size),
  )
  return call.after(laid, { op: kind === 'add' ? 'shift' : 'scale', shape, tensors: [tensor] })
}

/** Takes the weight and then the bias of a GroupNorm. Null for anything else. */
function affine(call: Call, kind: Kind, norm: Of<'normalized'>, other: Value): Value | null {
  if (other.kind !== 'stored' || (kind === 'multiply' && norm.scale)) return null
  if (
    ![computeProduct(other.shape), other.shape.at(-3)].every((size) => size === shapeOf(norm.x)[1])
  )
    return null
  const tensor = tensorFor(other, [1], 4)
  return kind === 'add' ? call.finished(norm, tensor) : { ...norm, scale: tensor }
}

function tokens(call: Call, { token, x, shape }: Of<'prepended'>, position: Stored): Activation {
  const [, count, width] = shape
  if (String(position.shape.slice(-2)) !== String([count, width]))
    throw unsupported(`adds [${position.shape}] to ${count} tokens of ${width}`)
  const rows = call.writer.reshaped(call.writer.innermost(x, [1, 2], false).wire, [
    count - 1,
    width,
  ])
  const tensors = [inOrder(token, [2]), tensorFor(position, [1, 2], 3)]
  return call.after(
    { wire: rows, axes: [x.axes[0], axisOf(count, width), axisOf(width, 1)] },
    { op: 'tokens', tensors },
  )
}

/** Dropout2d and stochastic depth */
function dropped(call: Call, x: Activation, { shape, keep, factor }: Of<'mask'>): Activation {
  const axes = sharedAxes(x, shape)
  if (
    keep === undefined ||
    axes.length > 1 ||
    shape.length !== x.axes.length ||
    shape[0] !== shapeOf(x)[0]
  )
    throw cannotTake(x, call.input(1))
  // The lab's dropout divides by the share that it keeps, and does nothing in an evaluation.
  if (!isNear(factor * keep, 1)) throw unsupported('drops values without scaling the others')
  const laid = axes.length > 0 ? call.writer.innermost(x, axes) : x
  return call.after(laid, {
    op: 'dropout',
    rate: 1 - keep,
    per: axes.length > 0 ? 'channel' : 'example',
  })
}

/** x (1 + erf(x / sqrt 2)) / 2, as opsets before 20 have it */
function gelu(call: Call, x: Activation, erf: Of<'erf'>): Activation {
  const isOfX =
    erf.x.wire === x.wire &&
    JSON.stringify(erf.x.axes) === JSON.stringify(x.axes) &&
    x.offset === 0 &&
    erf.x.offset === 0
  if (!isOfX || !isNear(erf.x.factor, Math.SQRT1_2) || !isNear(erf.offset, erf.factor))
    throw cannotTake(erf)
  return { ...call.after(x, { op: 'gelu' }), factor: 2 * x.factor * erf.factor }
}

const gated = { sigmoid: 'silu', 'hard-sigmoid': 'hard-swish' } as const

/** @param b has the shape of `a`, or is repeated along some of its axes */
function withActivation(call: Call, kind: Kind, a: Activation, b: Activation): Activation {
  const { writer } = call
  if (a.axes.length !== b.axes.length)
    throw unsupported(`cannot combine [${shapeOf(a)}] with [${shapeOf(b)}]`)
  if (String(shapeOf(a)) !== String(shapeOf(b))) {
    const axes = sharedAxes(a, shapeOf(b))
    const laid = writer.innermost(a, axes)
    const gate = writer.reshaped(writer.innermost(b, axes).wire, [
      sizeOf(axes.flatMap((axis) => a.axes[axis])),
    ])
    return activationOf({
      axes: laid.axes,
      wire: writer.add({ op: kind, from: [laid.wire, gate] }),
    })
  }
  // The sum keeps the simpler layout, so that a channel shuffle is carried out once.
  if (b.axes.flat().length < a.axes.flat().length) return withActivation(call, kind, b, a)
  const other = writer.laidOutLike(a, inMemoryOrder(a.axes.flat()), b)
  const gateOf = (x: number, gate: number) => {
    const step = writer.stepAt(gate)
    const fn =
      kind === 'multiply' &&
      step?.op === 'activation' &&
      step.from[0] === x &&
      gated[step.fn as keyof typeof gated]
    return fn && call.after({ wire: x, axes: a.axes }, { op: 'activation', fn })
  }
  const fused = gateOf(a.wire, other) || gateOf(other, a.wire)
  if (fused) return fused
  // The shape that the later of the two has lets the plan fuse the addition with its layer.
  const shape = writer.shapeAt(Math.max(a.wire, other))
  return activationOf({
    axes: a.axes,
    wire: writer.add({
      op: kind,
      from: [a.wire, other].map((wire) => writer.reshaped(wire, shape)),
    }),
  })
}

export function combined(call: Call, kind: Kind, ...both: [Value, Value]): Value {
  const order = ['activation', 'erf', 'mask', 'stored', 'constant']
  const rankOf = (value: Value) => order.indexOf(value.kind)
  const [a, b] = both.sort(
    (x, y) =>
      rankOf(x) - rankOf(y) || computeProduct(shapeOfValue(y)) - computeProduct(shapeOfValue(x)),
  )
  if (a.kind === 'normalized')
    return affine(call, kind, a, b) ?? combined(call, kind, call.finished(a), b)
  if (b.kind === 'constant') {
    const isTensor =
      a.kind === 'prepended' ||
      (a.kind === 'activation' && b.values.some((value) => value !== b.values[0]))
    return isTensor ? combined(call, kind, a, call.asStored(b)) : withNumber(kind, a, b)
  }
  if (a.kind === 'prepended' && b.kind === 'stored' && kind === 'add') return tokens(call, a, b)
  if (a.kind !== 'activation') throw cannotTake(a, b)
  if (b.kind === 'erf' && kind === 'multiply') return gelu(call, a, b)
  if (b.kind === 'mask' && kind === 'multiply') return dropped(call, call.applied(a), b)
  if (b.kind === 'stored') return withParameter(call, kind, call.applied(a), b)
  if (b.kind === 'activation') return withActivation(call, kind, call.applied(a), call.applied(b))
  throw cannotTake(a, b)
}

/** Applies a function to an activation or to what is constant. */
function mapped(
  call: Call,
  i: number,
  ofNumber: (value: number) => number,
  ofActivation: () => Value,
): Value {
  const x = call.asConstant(call.input(i))
  if (x.kind === 'stored')
    throw unsupported(
      `computes with ${x.tensor.name} alone, which is only allowed for a buffer${call.translation.facts.advice}`,
    )
  return x.kind === 'constant'
    ? constant(x.shape, (k) => ofNumber(x.values[k]), false)
    : ofActivation()
}

const minusOne = constant([], () => -1)
const negated = (call: Call, i: number) =>
  mapped(
    call,
    i,
    (value) => -value,
    () => combined(call, 'multiply', call.input(i), minusOne),
  )
const inverted = (call: Call, i: number) =>
  mapped(
    call,
    i,
    (value) => 1 / value,
    () => reciprocal(call, call.plain(i)),
  )

export const root = (call: Call, x: Activation): Activation =>
  call.after(call.applied(x), { op: 'activation', fn: 'sqrt' })
export const reciprocal = (call: Call, x: Activation): Activation =>
  call.after(x, { op: 'activation', fn: 'reciprocal' })
export const square = (call: Call, x: Activation): Activation =>
  withActivation(call, 'multiply', x, x)

function power(call: Call): Activation {
  const [x, exponent] = [call.plain(0), String(call.constant(1).values)]
  if (exponent === '2') return square(call, x)
  if (exponent === '3') return withActivation(call, 'multiply', square(call, x), x)
  if (exponent === '0.5') return root(call, x)
  if (exponent === '-0.5') return reciprocal(call, root(call, x))
  throw unsupported(`has the exponent ${truncateText(exponent)}; allowed: 2, 3, 0.5 and -0.5`)
}

export const arithmetic: Record<string, Operator> = {
  Add: (call) => combined(call, 'add', call.input(0), call.input(1)),
  Mul: (call) => combined(call, 'multiply', call.input(0), call.input(1)),
  Sub: (call) => combined(call, 'add', call.input(0), negated(call, 1)),
  Neg: (call) => negated(call, 0),
  Div: (call) => combined(call, 'multiply', call.input(0), inverted(call, 1)),
  Reciprocal: (call) => inverted(call, 0),
  Sqrt: (call) => root(call, call.scaled(0)),
  Pow: power,
  Erf: (call) => ({ kind: 'erf', x: call.scaled(0), factor: 1, offset: 0 }),
  RandomUniformLike(call) {
    call.oneOf('low', [0])
    call.oneOf('high', [1])
    return { kind: 'mask', shape: shapeOfValue(call.input(0)), factor: 1 }
  },
  Less(call) {
    const [x, { values }] = [call.input(0), call.constant(1)]
    if (x.kind !== 'mask' || x.keep !== undefined || values.some((value) => value !== values[0]))
      throw cannotTake(x)
    return { ...x, keep: values[0] }
  },
  // Attention asks whether a mask has left a row without any weight. There are no masks here.
  IsNaN(call) {
    if (call.input(0).kind !== 'scores') throw cannotTake(call.input(0))
    return constant([], () => 0)
  },
  Where(call) {
    const { values } = call.constant(0)
    if (values.length !== 1) throw unsupported('chooses by a mask; allowed: a single condition')
    return call.input(values[0] ? 1 : 2)
  },
}
