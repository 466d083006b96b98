/*
 * Translates ONNX's normalization operators into steps (layers) of the lab's layer graph, and also
 * the reductions from which hand-written normalizations are built. A wire is the output of a step,
 * and an activation is a strided view of a wire (views.ts) with a pending factor and offset.
 */

import { computeProduct, type OriginalTensor } from '../../../engine/index.ts'
import { applyReciprocal, applySqrt, applySquare, combineValues } from './arithmetic.ts'
import { createImportError } from './constants.ts'
import {
  type Activation,
  arrangeParameter,
  type NodeContext,
  type Operator,
  toActivation,
  type Value,
} from './values.ts'
import {
  createView,
  getViewShape,
  isBatchDimension,
  multiplySizes,
  sortByMemoryOrder,
} from './views.ts'

/** Rounds a float32 of the file to 6 digits, so that 0.1 does not become 0.10000000149. */
export const roundFloatAttribute = (value: number): number => Number(value.toPrecision(6))
const readEpsilon = (context: NodeContext) =>
  roundFloatAttribute(context.readNumber('epsilon', 1e-5))

/**
 * Inputs 1 to 4 of a normalization are its scale, bias, mean and variance. These values stand in
 * for absent ones.
 */
const NEUTRAL_INPUTS = [1, 0, 0, 1]
const RUNNING_MEAN_INPUT = 3
const DEFAULT_MOMENTUM = 0.1
/** One more than a tensor's largest rank. It bounds the work on a damaged file. */
const MAX_READ_AXES = 9

/** Returns these inputs of the node as tensors with one value for each channel. */
export function readChannelTensors(
  context: NodeContext,
  inputIndices: number[],
  channels: number,
): OriginalTensor[] {
  return inputIndices.map((i) => {
    if (!context.inputs[i]) return context.createFilledTensor(channels, NEUTRAL_INPUTS[i - 1])
    const parameter = context.getParameter(i)
    if (computeProduct(parameter.shape) !== channels)
      throw createImportError(
        `has ${parameter.tensor.name} of [${parameter.shape}] for ${channels} channels`,
      )
    return arrangeParameter(parameter, [...parameter.shape.keys()])
  })
}

/** Adds the steps that average x over some of its axes. */
export function applyMean(
  context: NodeContext,
  x: Activation,
  meanAxes: number[],
  keepsAxes = true,
): Activation {
  const { writer } = context
  if (meanAxes.some((axis) => x.axes[axis].some(isBatchDimension)))
    throw createImportError(
      `takes a mean of [${getViewShape(x)}] over the axes ${meanAxes}; allowed: any but that of the batch`,
    )
  const keptAxes = [...x.axes.keys()].filter(
    (axis) => !meanAxes.includes(axis) && !x.axes[axis].every(isBatchDimension),
  )
  const arranged = writer.moveInnermost(x, keptAxes)
  const axes = arranged.axes.flatMap((dimensions, axis) => {
    if (!meanAxes.includes(axis)) return [dimensions]
    return keepsAxes ? [[]] : []
  })
  const memoryOrder = sortByMemoryOrder(axes.flat())
  // If each mean is over a single value, a reshape is enough.
  const averagesOneValue =
    computeProduct(writer.getShape(arranged.wire)) === multiplySizes(memoryOrder)
  const wire = averagesOneValue
    ? writer.reshape(arranged.wire, [multiplySizes(memoryOrder)])
    : writer.add({ op: 'mean-pool', from: [arranged.wire] })
  return toActivation(createView(wire, axes, memoryOrder))
}

export const readReducedAxes = (context: NodeContext, { axes }: Activation): number[] =>
  (context.readNumbers('axes', 1) ?? [...axes.keys()])
    .slice(0, MAX_READ_AXES)
    .map((axis) => context.resolveAxis(axis, axes.length))
    .sort()

const reduceMean = (context: NodeContext, x: Activation) =>
  applyMean(context, x, readReducedAxes(context, x), context.readNumber('keepdims', 1) === 1)

function reduceSum(context: NodeContext, x: Activation): Activation {
  const result = reduceMean(context, x)
  return {
    ...result,
    factor: computeProduct(getViewShape(x)) / computeProduct(getViewShape(result)),
  }
}

const readNormalizedAxes = (context: NodeContext, { axes }: Activation) =>
  [...axes.keys()].slice(context.resolveAxis(context.readNumber('axis', -1), axes.length))

function translateGroupNorm(context: NodeContext, groups: number): Activation {
  const x = context.getActivation(0)
  return context.addImageStep(x, {
    op: 'group-norm',
    groups,
    epsilon: readEpsilon(context),
    tensors: readChannelTensors(context, [1, 2], getViewShape(x)[1]),
  })
}

/**
 * Translates InstanceNormalization. Before opset 21, GroupNorm is exported as this operator without
 * weights, between two reshapes.
 */
function translateInstanceNorm(context: NodeContext): Value {
  const x = context.getActivation(0)
  const groups = getViewShape(x)[1]
  const isNeutral = (i: number, input = context.getInput(i)) =>
    input.kind === 'constant' && input.values.every((value) => value === NEUTRAL_INPUTS[i - 1])
  return x.axes.length !== 4 && isNeutral(1) && isNeutral(2)
    ? { kind: 'pendingGroupNorm', x, groups, epsilon: readEpsilon(context) }
    : translateGroupNorm(context, groups)
}

function translateBatchNorm(context: NodeContext): Activation {
  const x = context.getActivation(0)
  const tensors = readChannelTensors(context, [1, 2, 3, 4], getViewShape(x)[1])
  const [runningMeanName] = tensors[2]
  // `follow` is the graph's key for PyTorch's momentum.
  const step = {
    op: 'batch-norm',
    epsilon: readEpsilon(context),
    follow: readMomentum(context, runningMeanName),
    tensors,
  } as const
  return x.axes.length === 4
    ? context.addImageStep(x, step)
    : context.addStep(context.writer.moveInnermost(x, [1]), step)
}

/**
 * Returns PyTorch's momentum: the batch's weight in the running statistics. ONNX stores one minus
 * that. The result is 0 for frozen statistics.
 */
function readMomentum(context: NodeContext, runningMeanName: string): number {
  const { facts, notes } = context.translation
  if (!context.inputs[RUNNING_MEAN_INPUT]) {
    notes.add(
      'A BatchNorm has no running statistics. PyTorch would test it with those of each batch; the lab keeps running ones for its tests.',
    )
    return DEFAULT_MOMENTUM
  }
  if (facts.isInEval(context.node, runningMeanName)) return 0
  const momentum = roundFloatAttribute(1 - roundFloatAttribute(context.readNumber('momentum', 0.9)))
  if (momentum === 0)
    throw createImportError('has the momentum 0; allowed: above 0, or a module in eval()')
  return momentum
}

export const normalizationOperators: Record<string, Operator> = {
  BatchNormalization: translateBatchNorm,
  InstanceNormalization: translateInstanceNorm,
  GroupNormalization: (context) => translateGroupNorm(context, context.readNumber('num_groups', 1)),
  LayerNormalization(context) {
    const x = context.getActivation(0)
    const axes = readNormalizedAxes(context, x)
    const tensors = readChannelTensors(
      context,
      [1, 2],
      multiplySizes(axes.flatMap((axis) => x.axes[axis])),
    )
    return context.addStep(context.writer.moveInnermost(x, axes), {
      op: 'layer-norm',
      epsilon: readEpsilon(context),
      tensors,
    })
  },
  RMSNormalization(context) {
    const x = context.getActivation(0)
    const rootMeanSquare = applySqrt(context, {
      ...applyMean(context, applySquare(context, x), readNormalizedAxes(context, x)),
      offset: readEpsilon(context),
    })
    return combineValues(
      context,
      'multiply',
      combineValues(context, 'multiply', x, applyReciprocal(context, rootMeanSquare)),
      context.getInput(1),
    )
  },
  ReduceMean: (context) => reduceMean(context, context.getActivation(0)),
  ReduceSum: (context) => reduceSum(context, context.getActivation(0)),
  ReduceL2: (context) =>
    applySqrt(context, reduceSum(context, applySquare(context, context.getActivation(0)))),
}
