/* The operators that normalize, and the means and norms of which other normalizations are made. */

import { computeProduct, type OriginalTensor } from '../../../engine/index.ts'
import { combined, reciprocal, root, square } from './arithmetic.ts'
import { unsupported } from './constants.ts'
import {
  type Activation,
  activationOf,
  type Call,
  inOrder,
  type Operator,
  type Value,
} from './values.ts'
import { inMemoryOrder, isBatch, shapeOf, sizeOf, viewOf } from './views.ts'

/** The file has float32, whose nearest double has many digits. */
export const rounded = (value: number): number => Number(value.toPrecision(6))
const epsilonOf = (call: Call) => rounded(call.number('epsilon', 1e-5))

/**
 * Inputs 1 to 4 of a normalization are its scale, bias, mean and variance. These values stand in
 * for absent ones.
 */
const NEUTRAL = [1, 0, 0, 1]

/** The tensors with one value for each channel that a node has as these inputs. */
export function perChannel(call: Call, inputs: number[], channels: number): OriginalTensor[] {
  return inputs.map((i) => {
    if (!call.inputs[i]) return call.filled(channels, NEUTRAL[i - 1])
    const stored = call.stored(i)
    if (computeProduct(stored.shape) !== channels)
      throw unsupported(`has ${stored.tensor.name} of [${stored.shape}] for ${channels} channels`)
    return inOrder(stored, [...stored.shape.keys()])
  })
}

export function mean(call: Call, x: Activation, over: number[], keepsAxes = true): Activation {
  const { writer } = call
  if (over.some((axis) => x.axes[axis].some(isBatch)))
    throw unsupported(
      `takes a mean of [${shapeOf(x)}] over the axes ${over}; allowed: any but that of the batch`,
    )
  const kept = [...x.axes.keys()].filter(
    (axis) => !over.includes(axis) && !x.axes[axis].every(isBatch),
  )
  const laid = writer.innermost(x, kept)
  const axes = laid.axes.flatMap((own, axis) =>
    over.includes(axis) ? (keepsAxes ? [[]] : []) : [own],
  )
  const order = inMemoryOrder(axes.flat())
  const isSingle = computeProduct(writer.shapeAt(laid.wire)) === sizeOf(order)
  const wire = isSingle
    ? writer.reshaped(laid.wire, [sizeOf(order)])
    : writer.add({ op: 'mean-pool', from: [laid.wire] })
  return activationOf(viewOf(wire, axes, order))
}

export const reducedAxes = (call: Call, { axes }: Activation): number[] =>
  (call.numbers('axes', 1) ?? [...axes.keys()])
    .slice(0, 9)
    .map((axis) => call.axis(axis, axes.length))
    .sort()

const reducedMean = (call: Call, x: Activation) =>
  mean(call, x, reducedAxes(call, x), call.number('keepdims', 1) === 1)

function reducedSum(call: Call, x: Activation): Activation {
  const result = reducedMean(call, x)
  return { ...result, factor: computeProduct(shapeOf(x)) / computeProduct(shapeOf(result)) }
}

const lastAxes = (call: Call, { axes }: Activation) =>
  [...axes.keys()].slice(call.axis(call.number('axis', -1), axes.length))

function groupNorm(call: Call, groups: number): Activation {
  const x = call.plain(0)
  return call.onImage(x, {
    op: 'group-norm',
    groups,
    epsilon: epsilonOf(call),
    tensors: perChannel(call, [1, 2], shapeOf(x)[1]),
  })
}

/** Before opset 21, GroupNorm is this operator without weights between two reshapes. */
function instanceNorm(call: Call): Value {
  const x = call.plain(0)
  const groups = shapeOf(x)[1]
  const isNeutral = (i: number, given = call.input(i)) =>
    given.kind === 'constant' && given.values.every((value) => value === NEUTRAL[i - 1])
  return x.axes.length !== 4 && isNeutral(1) && isNeutral(2)
    ? { kind: 'normalized', x, groups, epsilon: epsilonOf(call) }
    : groupNorm(call, groups)
}

function batchNorm(call: Call): Activation {
  const x = call.plain(0)
  const tensors = perChannel(call, [1, 2, 3, 4], shapeOf(x)[1])
  const step = {
    op: 'batch-norm',
    epsilon: epsilonOf(call),
    follow: followOf(call, tensors[2][0]),
    tensors,
  } as const
  return x.axes.length === 4
    ? call.onImage(x, step)
    : call.after(call.writer.innermost(x, [1]), step)
}

/** @returns the batch's share in the running statistics, which PyTorch calls the momentum */
function followOf(call: Call, runningMean: string): number {
  const { facts, notes } = call.translation
  if (!call.inputs[3]) {
    notes.add(
      'A BatchNorm has no running statistics. PyTorch would test it with those of each batch; the lab keeps running ones for its tests.',
    )
    return 0.1
  }
  if (facts.isInEval(call.node, runningMean)) return 0
  const follow = rounded(1 - rounded(call.number('momentum', 0.9)))
  if (follow === 0) throw unsupported('has the momentum 0; allowed: above 0, or a module in eval()')
  return follow
}

export const normalizations: Record<string, Operator> = {
  BatchNormalization: batchNorm,
  InstanceNormalization: instanceNorm,
  GroupNormalization: (call) => groupNorm(call, call.number('num_groups', 1)),
  LayerNormalization(call) {
    const x = call.plain(0)
    const axes = lastAxes(call, x)
    const tensors = perChannel(call, [1, 2], sizeOf(axes.flatMap((axis) => x.axes[axis])))
    return call.after(call.writer.innermost(x, axes), {
      op: 'layer-norm',
      epsilon: epsilonOf(call),
      tensors,
    })
  },
  RMSNormalization(call) {
    const x = call.plain(0)
    const length = root(call, {
      ...mean(call, square(call, x), lastAxes(call, x)),
      offset: epsilonOf(call),
    })
    return combined(
      call,
      'multiply',
      combined(call, 'multiply', x, reciprocal(call, length)),
      call.input(1),
    )
  },
  ReduceMean: (call) => reducedMean(call, call.plain(0)),
  ReduceSum: (call) => reducedSum(call, call.plain(0)),
  ReduceL2: (call) => root(call, reducedSum(call, square(call, call.plain(0)))),
}
