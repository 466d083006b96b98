/*
 * The operators that only move values, or make constants. Most of them work alike on constants,
 * weights and activations.
 */

import { computeProduct } from '../../../engine/index.ts'
import {
  broadcast,
  broadcastShape,
  type Constant,
  concatenated,
  constant,
  constantOf,
  isWholeType,
  listed,
  moved,
  unsupported,
} from './constants.ts'
import {
  type Activation,
  activationOf,
  type Call,
  cannotTake,
  type Operator,
  type Stored,
  shapeOfValue,
  type Value,
} from './values.ts'
import { around, regrouped, resized, type StepWriter, shapeOf, sizeOf } from './views.ts'

const MAX_RANK = 8

function reshaped(x: Value, shape: number[]): Value {
  const before = shapeOfValue(x)
  if (
    shape.length > MAX_RANK ||
    !shape.every((size) => Number.isInteger(size) && size >= 0) ||
    computeProduct(shape) !== computeProduct(before)
  )
    throw unsupported(`cannot reshape [${before}] to [${shape.slice(0, MAX_RANK + 1)}]`)
  if (x.kind === 'constant' || x.kind === 'mask' || String(shape) === String(before))
    return 'shape' in x ? { ...x, shape } : x
  if (x.kind === 'activation') return { ...x, axes: regrouped(x.axes.flat(), shape) }
  if (x.kind === 'normalized') return { ...x, x: reshaped(x.x, shape) as Activation }
  const isLong = (size: number) => size > 1
  if (x.kind !== 'stored' || String(shape.filter(isLong)) !== String(before.filter(isLong)))
    throw cannotTake(x)
  const long = x.axes.filter((_, axis) => isLong(before[axis]))
  return { ...x, shape, axes: shape.map((size) => (isLong(size) ? (long.shift() ?? null) : null)) }
}

export function transposed<X extends Value>(x: X, order: number[]): X {
  const before = shapeOfValue(x)
  if (order.length !== before.length || !before.every((_, axis) => order.includes(axis)))
    throw unsupported(`cannot order [${before}] as [${order.slice(0, MAX_RANK + 1)}]`)
  const picked = <One>(all: One[]) => order.map((axis) => all[axis])
  if (x.kind === 'constant')
    return moved(x, picked(before), (index) =>
      before.map((_, axis) => index[order.indexOf(axis)]),
    ) as X
  if (x.kind === 'stored') return { ...x, shape: picked(before), axes: picked(x.axes) }
  if (x.kind === 'activation') return { ...x, axes: picked(x.axes) }
  throw cannotTake(x)
}

/** Element i of the axis becomes element start + i step, or zero if there is none. */
function sliced(
  call: Call,
  x: Value,
  axis: number,
  start: number,
  length: number,
  step = 1,
): Value {
  const before = shapeOfValue(x)
  if (start === 0 && step === 1 && length === before[axis]) return x
  if (x.kind === 'constant')
    return moved(x, before.with(axis, length), (index) =>
      index.with(axis, start + index[axis] * step),
    )
  if (x.kind !== 'activation') throw cannotTake(x)
  const { writer } = call
  const sides = around(x, axis)
  const [outer, inner] = [sizeOf(sides.outer), sizeOf(sides.inner)]
  const { wire } = writer.laidOut(x, [...sides.outer, ...x.axes[axis], ...sides.inner])
  const crop = (shape: number[], start: number[], step: number[], to: number[]) =>
    writer.add({ op: 'crop', from: [writer.reshaped(wire, shape)], start, step, shape: to })
  const isClassToken =
    start === 0 && length === 1 && String(writer.shapeAt(wire)) === String([before[axis], inner])
  const part = isClassToken
    ? writer.add({ op: 'first-token', from: [wire] })
    : step === 1
      ? crop([outer, before[axis] * inner], [0, start * inner], [1, 1], [outer, length * inner])
      : crop([outer, before[axis], inner], [0, start, 0], [1, step, 1], [outer, length, inner])
  return activationOf(resized(x, axis, length, part, sides), x)
}

/**
 * Joins wires [rows, columns]. The pieces into which one was cut, such as query, key and value,
 * give it back.
 */
export function joined(writer: StepWriter, wires: number[]): number {
  const first = writer.stepAt(writer.source(wires[0]))
  let columns = 0
  const follows = (wire: number) => {
    const step = writer.stepAt(writer.source(wire))
    if (
      step?.op !== 'crop' ||
      String(step.shape) !== String(writer.shapeAt(wire)) ||
      String(step.start) !== `0,${columns}`
    )
      return false
    columns += step.shape[1]
    return writer.source(step.from[0]) === writer.source(first?.from[0] ?? 0)
  }
  const isWhole = first && wires.every(follows) && writer.shapeAt(first.from[0])[1] === columns
  return isWhole ? first.from[0] : writer.add({ op: 'concat', from: wires })
}

function concat(call: Call): Value {
  const parts = call.inputs.map((_, i) => call.input(i))
  const shapes = parts.map(shapeOfValue)
  const axis = call.axis(call.number('axis', 0), shapeOfValue(call.input(0)).length)
  if (
    shapes.some(
      (shape) =>
        shape.length !== shapes[0].length ||
        String(shape.with(axis, 0)) !== String(shapes[0].with(axis, 0)),
    )
  )
    throw unsupported(`cannot join [${shapes.join('] and [')}]`)
  if (parts.length === 1) return parts[0]
  if (parts.every(({ kind }) => kind === 'constant')) return concatenated(parts as Constant[], axis)
  const length = shapes.reduce((all, shape) => all + shape[axis], 0)
  if (
    parts[0].kind === 'stored' &&
    parts.length === 2 &&
    axis === 1 &&
    shapes[0].length === 3 &&
    shapes[0][1] === 1
  )
    return {
      kind: 'prepended',
      token: parts[0],
      x: call.plain(1),
      shape: shapes[0].with(1, length),
    }
  const { writer } = call
  const views = parts.map((_, i) => call.plain(i))
  const sides = around(views[0], axis)
  const wires = views.map((view) => {
    const wire = writer.laidOutLike(views[0], [...sides.outer, 'own', ...sides.inner], view, axis)
    return writer.reshaped(wire, [sizeOf(sides.outer), shapeOf(view)[axis] * sizeOf(sides.inner)])
  })
  return activationOf(resized(views[0], axis, length, joined(writer, wires), sides))
}

function slice(call: Call): Value {
  let x = call.asConstant(call.input(0))
  const [starts = [], ends = [], axes, steps] = ['starts', 'ends', 'axes', 'steps'].map((name, i) =>
    call.numbers(name, i + 1),
  )
  const shape = shapeOfValue(x)
  for (const [i, given] of starts.slice(0, MAX_RANK).entries()) {
    const axis = call.axis(axes?.[i] ?? i, shape.length)
    const [size, step] = [shape[axis], steps?.[i] ?? 1]
    const inside = (at: number, least: number) =>
      Math.min(Math.max(at < 0 ? at + size : at, least), step > 0 ? size : size - 1)
    const [start, end] = [inside(given, 0), inside(ends[i], step > 0 ? 0 : -1)]
    x = sliced(call, x, axis, start, Math.max(0, Math.ceil((end - start) / step)), step)
  }
  return x
}

/** @param each the size of all parts but the last, unless the node lists them */
function split(call: Call, each: (size: number) => number): Value[] {
  const x = call.input(0)
  const axis = call.axis(call.number('axis', 0), shapeOfValue(x).length)
  const size = shapeOfValue(x)[axis]
  const isListed = call.inputs[1]
    ? call.constant(1).shape.length > 0
    : call.node.attributes.has('split')
  const part = Math.max(1, each(size))
  const sizes = isListed
    ? (call.numbers('split', 1) ?? [])
    : constant([Math.ceil(size / part)], (i) => Math.min(part, size - i * part)).values
  let end = 0
  return sizes.map((length) => {
    end += length
    if (end > size) throw unsupported(`splits an axis of ${size} into more`)
    return sliced(call, x, axis, end - length, length)
  })
}

function gather(call: Call): Value {
  const [x, indices] = [call.input(0), call.constant(1)]
  const before = shapeOfValue(x)
  const axis = call.axis(call.number('axis', 0), before.length)
  const wanted = indices.values.map((index) => call.axis(index, before[axis]))
  const shape = before.toSpliced(axis, 1, ...indices.shape)
  if (x.kind === 'constant')
    return {
      ...moved(x, before.with(axis, wanted.length), (index) =>
        index.with(axis, wanted[index[axis]]),
      ),
      shape,
    }
  // `as_strided` after a pooling, which takes everything in its order
  if (wanted.length === before[axis] && wanted.every((index, i) => index === i))
    return reshaped(x, shape)
  if (wanted.length !== 1)
    throw unsupported(`takes ${wanted.length} indices; allowed: one, or a slice`)
  return reshaped(sliced(call, x, axis, wanted[0], 1), shape)
}

function pad(call: Call): Value {
  call.oneOf('mode', ['constant'])
  const [pads = [], value] = [call.numbers('pads', 1), call.number('value', 0, 2)]
  if (value !== 0) throw unsupported(`pads with ${value}; allowed: 0`)
  const x = call.plain(0)
  const shape = shapeOf(x)
  const axes = call.numbers('axes', 3)?.slice(0, MAX_RANK) ?? [...shape.keys()]
  return axes
    .map((given) => call.axis(given, shape.length))
    .reduce(
      (padded: Value, axis, i) =>
        sliced(call, padded, axis, 0 - pads[i], shape[axis] + pads[i] + pads[i + axes.length]),
      x,
    )
}

function expand(call: Call): Value {
  const x = call.input(0)
  const shape = broadcastShape(shapeOfValue(x), call.constant(1).values.slice(0, MAX_RANK + 1))
  if (x.kind === 'constant') return broadcast(x, shape)
  if (x.kind === 'stored')
    return {
      ...x,
      shape,
      axes: [...new Array(shape.length - x.axes.length).fill(null), ...x.axes],
    } satisfies Stored
  // A gate that is expanded before it is multiplied is broadcast there anyway.
  const isOnlyCombined = call.readers.every((op) => ['Mul', 'Add', 'Sub', 'Div'].includes(op))
  if (computeProduct(shape) === computeProduct(shapeOfValue(x))) return reshaped(x, shape)
  if (x.kind !== 'activation' || !isOnlyCombined) throw cannotTake(x)
  return x
}

function cast(x: Value, isWhole: boolean): Value {
  if (x.kind === 'constant')
    return constant(x.shape, (i) => (isWhole ? Math.trunc(x.values[i]) : x.values[i]), isWhole)
  if (isWhole) throw unsupported('rounds to integers, which has no gradient')
  return x
}

function constantNode(call: Call): Constant {
  const [[name, value] = []] = call.node.attributes
  if (value === undefined || typeof value === 'string') throw unsupported('has no numbers')
  if (!Array.isArray(value)) return constantOf(value)
  return { ...listed(value, name?.includes('int')), ...(!name?.endsWith('s') && { shape: [] }) }
}

export const moving: Record<string, Operator> = {
  Identity: (call) => call.input(0),
  Constant: constantNode,
  ConstantOfShape(call) {
    const given = call.node.attributes.get('value')
    const value = call.number('value', 0)
    return constant(
      call.constant(0).values,
      () => value,
      typeof given === 'object' && 'type' in given && isWholeType(given.type),
    )
  },
  Range(call) {
    const [start, limit, step] = [0, 1, 2].map((i) => call.constant(i).values[0])
    return constant(
      [Math.max(0, Math.ceil((limit - start) / step))],
      (i) => start + i * step,
      call.constant(0).isWhole,
    )
  },
  Shape: (call) =>
    listed(shapeOfValue(call.input(0)).slice(call.number('start', 0), call.numbers('end')?.[0])),
  Size: (call) => constant([], () => computeProduct(shapeOfValue(call.input(0)))),
  Cast: (call) => cast(call.input(0), isWholeType(call.number('to', 1))),
  CastLike: (call) =>
    cast(call.input(0), call.input(1).kind === 'constant' && call.constant(1).isWhole),
  Reshape(call) {
    const before = shapeOfValue(call.input(0))
    const given = call
      .constant(1)
      .values.map((size, axis) =>
        size === 0 && !call.number('allowzero', 0) ? before[axis] : size,
      )
    const rest = computeProduct(before) / computeProduct(given.filter((size) => size !== -1))
    return reshaped(
      call.input(0),
      given.map((size) => (size === -1 ? rest : size)),
    )
  },
  Flatten(call) {
    const [before, axis] = [shapeOfValue(call.input(0)), call.number('axis', 1)]
    return reshaped(call.input(0), [
      computeProduct(before.slice(0, axis)),
      computeProduct(before.slice(axis)),
    ])
  },
  Squeeze(call) {
    const before = shapeOfValue(call.input(0))
    const axes = call.numbers('axes', 1)?.map((axis) => call.axis(axis, before.length))
    return reshaped(
      call.input(0),
      before.filter((size, axis) => (axes ? !axes.includes(axis) : size !== 1)),
    )
  },
  Unsqueeze(call) {
    const [before, given = []] = [
      shapeOfValue(call.input(0)),
      call.numbers('axes', 1)?.slice(0, MAX_RANK + 1),
    ]
    const axes = given
      .map((axis) => call.axis(axis, before.length + given.length))
      .sort((a, b) => a - b)
    return reshaped(
      call.input(0),
      axes.reduce((shape, axis) => shape.toSpliced(axis, 0, 1), before),
    )
  },
  Transpose: (call) =>
    transposed(
      call.input(0),
      call.numbers('perm') ?? [...shapeOfValue(call.input(0)).keys()].reverse(),
    ),
  Expand: expand,
  Concat: concat,
  Slice: slice,
  Gather: gather,
  Pad: pad,
  Split: (call) => split(call, (size) => Math.ceil(size / call.node.outputs.length)),
  SplitToSequence(call) {
    if (!call.inputs[1]) call.oneOf('keepdims', [1])
    return { kind: 'sequence', parts: split(call, () => call.number('split', 1, 1)) }
  },
  SequenceAt(call) {
    const sequence = call.input(0)
    if (sequence.kind !== 'sequence') throw cannotTake(sequence)
    return sequence.parts[call.axis(call.constant(1).values[0], sequence.parts.length)]
  },
}
