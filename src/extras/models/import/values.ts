/*
 * The symbolic values that the names in an ONNX graph stand for during the translation, and
 * `NodeContext`, through which an operator reads its node and adds steps. A step is a layer of the
 * lab's graph, and a wire is a step's output. views.ts maps ONNX's axes to a wire's memory.
 */

import {
  computeProduct,
  type GraphStep,
  type OriginalTensor,
  quoteValue,
} from '../../../engine/index.ts'
import { SYNTHETIC_TENSOR_PREFIX } from '../export/state-dict.ts'
import {
  type Constant,
  createConstant,
  createImportError,
  ONNX_FLOAT,
  readTensorAsConstant,
  reindexConstant,
} from './constants.ts'
import type { OnnxNode, OnnxTensor } from './onnx-file.ts'
import type { TrainingFacts } from './training-facts.ts'
import { createImageView, getViewShape, type StepWriter, type View } from './views.ts'

/**
 * A pending map factor * x + offset. It is not applied at once, because most scalars belong to an
 * attention or a GELU whose kernel has them built in.
 */
export interface PendingAffine {
  factor: number
  offset: number
}

/** A tensor that depends on the images. */
export interface Activation extends View, PendingAffine {
  kind: 'activation'
}

/**
 * A parameter or buffer of the state_dict, possibly transposed or with added axes of size 1. `axes`
 * has, for each axis of `shape`, the axis of `tensor`, or null for an added one.
 */
export interface Parameter {
  kind: 'parameter'
  tensor: OnnxTensor
  shape: number[]
  axes: (number | null)[]
}

/**
 * A value that is computed from the weights w of a convolution (filter-terms.ts). With c = w -
 * mean(w) and n = sqrt(sum(c^2) + epsilon) for each filter, the forms are w, a sum of w, c, c^2 or a
 * sum of it, n, 1 / n, and c / n. `gain` multiplies each filter by its own number.
 */
export interface FilterTerm extends PendingAffine {
  kind: 'filterTerm'
  form: 'weights' | 'sum' | 'centered' | 'squares' | 'norm' | 'inverseNorm' | 'standardized'
  weight: Parameter
  shape: number[]
  epsilon?: number
  gain?: Parameter
}

/**
 * A partly recognized pattern of several ONNX nodes that will become one layer. `valueDescriptions`
 * says what each kind is.
 */
type PartialPattern =
  | {
      kind: 'pendingGroupNorm'
      x: Activation
      groups: number
      epsilon: number
      scale?: OriginalTensor
    }
  | {
      kind: 'attentionScores'
      query: Activation
      key: Activation
      factor: number
      isSoftmax: boolean
      shape: number[]
    }
  | { kind: 'tokensWithClassToken'; token: Parameter; x: Activation; shape: number[] }
  | ({ kind: 'erf'; x: Activation } & PendingAffine)
  /**
   * A `mask` is a tensor of uniform random numbers. Once it has `keepProbability`, it is the
   * dropout mask that says which of them are below that probability.
   */
  | { kind: 'mask'; shape: number[]; keepProbability?: number; factor: number }
  | { kind: 'probabilities'; x: Activation }

export type Value =
  | Constant
  | Parameter
  | Activation
  | FilterTerm
  | PartialPattern
  | { kind: 'sequence'; parts: Value[] }

const valueDescriptions: Record<Value['kind'], string> = {
  constant: 'a constant',
  parameter: 'a parameter',
  activation: 'a value that depends on the images',
  filterTerm: 'a function of weights that is no weight standardization of a convolution',
  pendingGroupNorm: 'a GroupNorm or InstanceNorm',
  attentionScores: 'attention scores, which may only be scaled before their softmax',
  tokensWithClassToken: 'a class token without a position embedding after it',
  erf: 'an erf that is no part of a GELU',
  mask: 'random numbers that are no dropout',
  probabilities: 'a softmax that is neither part of an attention nor the output',
  sequence: 'a sequence',
}

export const createOperandError = (...values: Value[]) =>
  createImportError(
    `cannot take ${values.map(({ kind }) => valueDescriptions[kind]).join(' and ')}`,
  )

export function getValueShape(value: Value): number[] {
  if (value.kind === 'sequence') throw createOperandError(value)
  return 'shape' in value ? value.shape : getViewShape('x' in value ? value.x : value)
}

export const toActivation = (
  view: View,
  { factor, offset }: PendingAffine = { factor: 1, offset: 0 },
): Activation => ({
  kind: 'activation',
  wire: view.wire,
  axes: view.axes,
  factor,
  offset,
})

export const toParameter = (tensor: OnnxTensor): Parameter => ({
  kind: 'parameter',
  tensor,
  shape: tensor.shape,
  axes: [...tensor.shape.keys()],
})

export const isConvolutionWeight = (x: Value): x is Parameter =>
  x.kind === 'parameter' && String(x.axes) === '0,1,2,3' && x.tensor.shape.length === 4

export const toFilterTerm = (weight: Parameter): FilterTerm => ({
  kind: 'filterTerm',
  form: 'weights',
  weight,
  shape: weight.shape,
  factor: 1,
  offset: 0,
})

/** Compares with a tolerance, because constants in the file are rounded to float32. */
export const isNear = (a: number, b: number): boolean =>
  Math.abs(a - b) <= 1e-5 * Math.max(Math.abs(b), 1e-3)

/**
 * Returns the name, shape and axis permutation with which a step uses a parameter, so that it gets
 * these axes in this order. All other axes must have size 1.
 */
export function arrangeParameter(
  { tensor, shape, axes }: Parameter,
  wantedAxes: number[],
): OriginalTensor {
  const tensorAxes = wantedAxes.flatMap((axis) => axes[axis] ?? [])
  if (
    computeProduct(wantedAxes.map((axis) => shape[axis])) !== computeProduct(tensor.shape) ||
    computeProduct(tensorAxes.map((axis) => tensor.shape[axis])) !== computeProduct(tensor.shape)
  )
    throw createImportError(`cannot take ${tensor.name} with the shape [${shape}]`)
  const permutation = [
    ...[...tensor.shape.keys()].filter((axis) => !tensorAxes.includes(axis)),
    ...tensorAxes,
  ]
  return permutation.every((axis, i) => axis === i)
    ? [tensor.name, tensor.shape]
    : [tensor.name, tensor.shape, permutation]
}

/** The state that all nodes of one translation share. */
export interface Translation {
  writer: StepWriter
  /** Sentences for the user about what is trained differently than in PyTorch. */
  notes: Set<string>
  facts: TrainingFacts
  /** The constants that have become frozen tensors of steps. */
  createdTensors: OnnxTensor[]
}

type StepWithoutInputs<Step> = Step extends GraphStep ? Omit<Step, 'from'> : never

/** One ONNX node with the values of its inputs. Omitted optional inputs are undefined. */
export class NodeContext {
  readonly writer: StepWriter

  constructor(
    readonly node: OnnxNode,
    readonly inputs: (Value | undefined)[],
    /** The names of the operators that consume the node's output. */
    readonly consumerOps: string[],
    readonly translation: Translation,
  ) {
    this.writer = translation.writer
  }

  getInput(i: number): Value {
    const value = this.inputs[i]
    if (!value) throw createImportError(`lacks its input ${i + 1}`)
    return value
  }

  /** Returns whether x is a constant or a frozen parameter. */
  isFixed = (x: Value): boolean =>
    x.kind === 'constant' ||
    (x.kind === 'parameter' && this.translation.facts.isFrozen(x.tensor.name))

  /** Converts a frozen parameter to a constant, and returns any other value unchanged. */
  toConstantIfFrozen(x: Value): Value {
    if (x.kind !== 'parameter' || !this.isFixed(x)) return x
    const toSourceIndex = (index: number[]) =>
      x.tensor.shape.map((size, axis) => (size > 1 ? index[x.axes.indexOf(axis)] : 0))
    return reindexConstant(readTensorAsConstant(x.tensor), x.shape, toSourceIndex)
  }

  /** Registers a constant as a frozen parameter. */
  toFrozenParameter({ shape, values }: Pick<Constant, 'shape' | 'values'>): Parameter {
    const { createdTensors } = this.translation
    createdTensors.push({
      name: `${SYNTHETIC_TENSOR_PREFIX}${createdTensors.length + 1}`,
      shape,
      type: ONNX_FLOAT,
      typedValues: values,
      external: new Map(),
    })
    return toParameter(createdTensors[createdTensors.length - 1])
  }

  /** Returns a constant tensor that replaces a normalization's absent weight or bias. */
  createFilledTensor = (channels: number, value: number): OriginalTensor =>
    arrangeParameter(this.toFrozenParameter(createConstant([channels], () => value)), [0])

  /**
   * Adds the step of a pending GroupNorm with the parameters found so far. Returns any other value
   * unchanged.
   */
  finishGroupNorm(value: Value, bias?: OriginalTensor): Value {
    if (value.kind !== 'pendingGroupNorm') return value
    const { x, groups, epsilon, scale } = value
    const channels = getViewShape(x)[1]
    return this.addImageStep(x, {
      op: 'group-norm',
      groups,
      epsilon,
      tensors: [
        scale ?? this.createFilledTensor(channels, 1),
        bias ?? this.createFilledTensor(channels, 0),
      ],
    })
  }

  private expectKind<Kind extends Value['kind']>(
    kind: Kind,
    i: number,
    value: Value,
  ): Extract<Value, { kind: Kind }> {
    if (value.kind !== kind)
      throw createImportError(
        `${createOperandError(value).message} as its input ${i + 1}; allowed: ${valueDescriptions[kind]}`,
      )
    return value as Extract<Value, { kind: Kind }>
  }

  getConstant = (i: number): Constant =>
    this.expectKind('constant', i, this.toConstantIfFrozen(this.getInput(i)))
  getParameter = (i: number, x = this.getInput(i)): Parameter =>
    x.kind === 'constant' ? this.toFrozenParameter(x) : this.expectKind('parameter', i, x)
  /** Returns an input activation whose factor and offset may still be pending. */
  getPendingActivation = (i: number): Activation =>
    this.expectKind('activation', i, this.finishGroupNorm(this.getInput(i)))
  /** Returns an input activation with its factor and offset applied. */
  getActivation = (i: number): Activation => this.applyPendingAffine(this.getPendingActivation(i))

  applyPendingAffine(x: Activation): Activation {
    const { factor, offset } = x
    return isNear(factor, 1) && isNear(offset, 0)
      ? toActivation(x)
      : this.addStep(x, { op: 'linear', factor, offset })
  }

  /** Adds a step that keeps the view of its input. */
  addStep({ wire, axes }: View, step: StepWithoutInputs<GraphStep>): Activation {
    return toActivation({ axes, wire: this.writer.add({ ...step, from: [wire] }) })
  }

  /** Adds a step that takes and gives [height, width, channels]. */
  addImageStep(x: View, step: StepWithoutInputs<GraphStep>): Activation {
    const wire = this.writer.add({ ...step, from: [this.writer.toChannelsLast(x)] })
    return toActivation(createImageView(wire, x.axes[0], this.writer.getShape(wire)))
  }

  /**
   * Reads an attribute that is a list of numbers.
   * @param inputIndex the index of the input that replaces the attribute in newer opsets
   */
  readNumbers(name: string, inputIndex?: number): number[] | undefined {
    if (inputIndex !== undefined && this.inputs[inputIndex])
      return this.getConstant(inputIndex).values
    const value = this.node.attributes.get(name)
    if (value === undefined || Array.isArray(value)) return value
    if (typeof value === 'string')
      throw createImportError(`has ${name} ${quoteValue(value)}; allowed: numbers`)
    return readTensorAsConstant(value).values
  }

  readNumber(name: string, defaultValue: number, inputIndex?: number): number {
    return this.readNumbers(name, inputIndex)?.[0] ?? defaultValue
  }

  /**
   * Reads an attribute that must have one of the allowed values. The first of them is the default.
   */
  readChoice<Choice extends string | number>(name: string, allowed: readonly Choice[]): Choice {
    const attributeValues = [this.node.attributes.get(name) ?? allowed[0]].flat()
    const choice = allowed.find((candidate) => attributeValues.every((part) => part === candidate))
    if (choice === undefined)
      throw createImportError(
        `has ${name} ${quoteValue(this.node.attributes.get(name))}; allowed: ${allowed.join(', ')}`,
      )
    return choice
  }

  /** Checks an axis, and resolves a negative one, which counts from the end. */
  resolveAxis(axis: number, rank: number): number {
    if (!Number.isInteger(axis) || axis < -rank || axis >= rank)
      throw createImportError(`has the axis ${axis}, of a tensor with ${rank}`)
    return (axis + rank) % rank
  }
}

export type Operator = (context: NodeContext) => Value | Value[]
