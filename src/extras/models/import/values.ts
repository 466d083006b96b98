/*
 * What a name in an ONNX graph stands for while the graph is translated, and what an operator is
 * given to translate its node.
 */

import {
  computeProduct,
  type GraphStep,
  type OriginalTensor,
  quoteValue,
} from '../../../engine/index.ts'
import { UNNAMED } from '../export/state-dict.ts'
import { type Constant, constant, constantOf, FLOAT, moved, unsupported } from './constants.ts'
import type { OnnxNode, OnnxTensor } from './onnx-file.ts'
import type { TrainingFacts } from './training-facts.ts'
import { imageView, type StepWriter, shapeOf, type View } from './views.ts'

/**
 * factor x + offset. Numbers are carried along, because most of them belong to an attention or a
 * GELU that has them built in.
 */
export interface Scaled {
  factor: number
  offset: number
}

/** It depends on the images. */
export interface Activation extends View, Scaled {
  kind: 'activation'
}

/** A tensor of the state_dict. Each of `axes` is one of its own, or null for an added one. */
export interface Stored {
  kind: 'stored'
  tensor: OnnxTensor
  shape: number[]
  axes: (number | null)[]
}

/** The beginnings of what is one layer here, and several nodes in the file. */
type Unfinished =
  | { kind: 'normalized'; x: Activation; groups: number; epsilon: number; scale?: OriginalTensor }
  | {
      kind: 'scores'
      query: Activation
      key: Activation
      factor: number
      isSoftmax: boolean
      shape: number[]
    }
  | { kind: 'prepended'; token: Stored; x: Activation; shape: number[] }
  | ({ kind: 'erf'; x: Activation } & Scaled)
  /** Uniform random numbers; with `keep`, whether they are below it. */
  | { kind: 'mask'; shape: number[]; keep?: number; factor: number }
  | { kind: 'probabilities'; x: Activation }

export type Value =
  | Constant
  | Stored
  | Activation
  | Unfinished
  | { kind: 'sequence'; parts: Value[] }

const described: Record<Value['kind'], string> = {
  constant: 'a constant',
  stored: 'a parameter',
  activation: 'a value that depends on the images',
  normalized: 'a GroupNorm or InstanceNorm',
  scores: 'attention scores, which may only be scaled before their softmax',
  prepended: 'a class token without a position embedding after it',
  erf: 'an erf that is no part of a GELU',
  mask: 'random numbers that are no dropout',
  probabilities: 'a softmax that is neither part of an attention nor the output',
  sequence: 'a sequence',
}

export const cannotTake = (...values: Value[]) =>
  unsupported(`cannot take ${values.map(({ kind }) => described[kind]).join(' and ')}`)

export function shapeOfValue(value: Value): number[] {
  if (value.kind === 'sequence') throw cannotTake(value)
  return 'shape' in value ? value.shape : shapeOf('x' in value ? value.x : value)
}

export const activationOf = (
  view: View,
  { factor, offset }: Scaled = { factor: 1, offset: 0 },
): Activation => ({
  kind: 'activation',
  wire: view.wire,
  axes: view.axes,
  factor,
  offset,
})

export const storedOf = (tensor: OnnxTensor): Stored => ({
  kind: 'stored',
  tensor,
  shape: tensor.shape,
  axes: [...tensor.shape.keys()],
})

/** Constants in the file are rounded to float32. */
export const isNear = (a: number, b: number): boolean =>
  Math.abs(a - b) <= 1e-5 * Math.max(Math.abs(b), 1e-3)

/**
 * The tensor for a step that takes these axes of it, in this order. All others must have size 1.
 */
export function inOrder({ tensor, shape, axes }: Stored, wanted: number[]): OriginalTensor {
  const own = wanted.flatMap((axis) => axes[axis] ?? [])
  if (
    computeProduct(wanted.map((axis) => shape[axis])) !== computeProduct(tensor.shape) ||
    computeProduct(own.map((axis) => tensor.shape[axis])) !== computeProduct(tensor.shape)
  )
    throw unsupported(`cannot take ${tensor.name} with the shape [${shape}]`)
  const order = [...[...tensor.shape.keys()].filter((axis) => !own.includes(axis)), ...own]
  return order.every((axis, i) => axis === i)
    ? [tensor.name, tensor.shape]
    : [tensor.name, tensor.shape, order]
}

/** What lasts from node to node. */
export interface Translation {
  writer: StepWriter
  /** sentences about what is trained differently than in PyTorch */
  notes: Set<string>
  facts: TrainingFacts
  /** constants that have become tensors of steps */
  made: OnnxTensor[]
}

type OwnPart<One> = One extends GraphStep ? Omit<One, 'from'> : never

/** A node with its inputs. Those that are left out are undefined. */
export class Call {
  readonly writer: StepWriter

  constructor(
    readonly node: OnnxNode,
    readonly inputs: (Value | undefined)[],
    /** the operators that take its output */
    readonly readers: string[],
    readonly translation: Translation,
  ) {
    this.writer = translation.writer
  }

  input(i: number): Value {
    const value = this.inputs[i]
    if (!value) throw unsupported(`lacks its input ${i + 1}`)
    return value
  }

  /** Whether training leaves it as it is. */
  isFixed = (x: Value): boolean =>
    x.kind === 'constant' || (x.kind === 'stored' && this.translation.facts.isFrozen(x.tensor.name))

  /** A frozen tensor as a constant, and anything else as it is. */
  asConstant(x: Value): Value {
    if (x.kind !== 'stored' || !this.isFixed(x)) return x
    const source = (index: number[]) =>
      x.tensor.shape.map((size, axis) => (size > 1 ? index[x.axes.indexOf(axis)] : 0))
    return moved(constantOf(x.tensor), x.shape, source)
  }

  /** A constant as a frozen tensor. */
  asStored({ shape, values }: Pick<Constant, 'shape' | 'values'>): Stored {
    const { made } = this.translation
    made.push({
      name: `${UNNAMED}${made.length + 1}`,
      shape,
      type: FLOAT,
      listed: values,
      external: new Map(),
    })
    return storedOf(made[made.length - 1])
  }

  /** Stands in for a weight or a bias that a normalization lacks. */
  filled = (channels: number, value: number): OriginalTensor =>
    inOrder(this.asStored(constant([channels], () => value)), [0])

  /** Ends a GroupNorm with the tensors that it has so far. Anything else stays as it is. */
  finished(value: Value, bias?: OriginalTensor): Value {
    if (value.kind !== 'normalized') return value
    const { x, groups, epsilon, scale } = value
    const channels = shapeOf(x)[1]
    return this.onImage(x, {
      op: 'group-norm',
      groups,
      epsilon,
      tensors: [scale ?? this.filled(channels, 1), bias ?? this.filled(channels, 0)],
    })
  }

  private of<Kind extends Value['kind']>(
    kind: Kind,
    i: number,
    value: Value,
  ): Extract<Value, { kind: Kind }> {
    if (value.kind !== kind)
      throw unsupported(
        `${cannotTake(value).message} as its input ${i + 1}; allowed: ${described[kind]}`,
      )
    return value as Extract<Value, { kind: Kind }>
  }

  constant = (i: number): Constant => this.of('constant', i, this.asConstant(this.input(i)))
  stored = (i: number, x = this.input(i)): Stored =>
    x.kind === 'constant' ? this.asStored(x) : this.of('stored', i, x)
  scaled = (i: number): Activation => this.of('activation', i, this.finished(this.input(i)))
  /** An activation whose factor and offset have been applied. */
  plain = (i: number): Activation => this.applied(this.scaled(i))

  applied(x: Activation): Activation {
    const { factor, offset } = x
    return isNear(factor, 1) && isNear(offset, 0)
      ? activationOf(x)
      : this.after(x, { op: 'linear', factor, offset })
  }

  /** Adds a step that keeps the view of its input. */
  after({ wire, axes }: View, step: OwnPart<GraphStep>): Activation {
    return activationOf({ axes, wire: this.writer.add({ ...step, from: [wire] }) })
  }

  /** Adds a step that takes and gives [height, width, channels]. */
  onImage(x: View, step: OwnPart<GraphStep>): Activation {
    const wire = this.writer.add({ ...step, from: [this.writer.image(x)] })
    return activationOf(imageView(wire, x.axes[0], this.writer.shapeAt(wire)))
  }

  /** @param input where newer opsets have it instead */
  numbers(name: string, input?: number): number[] | undefined {
    if (input !== undefined && this.inputs[input]) return this.constant(input).values
    const value = this.node.attributes.get(name)
    if (value === undefined || Array.isArray(value)) return value
    if (typeof value === 'string')
      throw unsupported(`has ${name} ${quoteValue(value)}; allowed: numbers`)
    return constantOf(value).values
  }

  number(name: string, usual: number, input?: number): number {
    return this.numbers(name, input)?.[0] ?? usual
  }

  /** The first of `allowed` is the default. */
  oneOf<Word extends string | number>(name: string, allowed: readonly Word[]): Word {
    const given = [this.node.attributes.get(name) ?? allowed[0]].flat()
    const word = allowed.find((one) => given.every((part) => part === one))
    if (word === undefined)
      throw unsupported(
        `has ${name} ${quoteValue(this.node.attributes.get(name))}; allowed: ${allowed.join(', ')}`,
      )
    return word
  }

  /** Negative axes count from the end. */
  axis(given: number, rank: number): number {
    if (!Number.isInteger(given) || given < -rank || given >= rank)
      throw unsupported(`has the axis ${given}, of a tensor with ${rank}`)
    return (given + rank) % rank
  }
}

export type Operator = (call: Call) => Value | Value[]
