/*
 * Builds a model's graph layer by layer. Each method adds a layer and returns its output. The
 * builder computes the shapes, which have no batch axis, and lays out parameters in one flat vector
 * in the order in which layers are added. State is what a model keeps beside its parameters, such
 * as BatchNorm's running statistics.
 */

import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import type { ImageShape } from '../data/dataset.ts'
import type { ActivationName } from './activations.ts'
import {
  type AttentionMask,
  type Init,
  type Layer,
  type Model,
  type ModelExtras,
  type Node,
  type Parameter,
  type SlidingWindow,
  type Standardization,
  type StateSlot,
  WHITENING_SIDE,
} from './types.ts'
import { standardizationByName } from './weight-standardization.ts'

/** The index of a node in the graph, which other layers take as input. */
export type Wire = number

/** added to the variance in every normalization */
const EPSILON = 1e-5
/**
 * The momentum of BatchNorm's running statistics, by what it normalizes over: the whole batch, or
 * each thread's part of it. The models that use `parts` learn fast with large batches, and need a
 * high momentum: their test accuracy is 3 points better than with 0.1.
 */
const STATISTICS_MOMENTUM = { batch: 0.1, parts: 0.4 }
const ZERO_INIT: Init = { kind: 'constant', value: 0 }
const ONE_INIT: Init = { kind: 'constant', value: 1 }

/** A single number applies to both axes, or to all four sides. Lists are as in `SlidingWindow`. */
type WindowOptions = Record<'kernel' | 'pad', number | readonly number[]> & {
  stride?: number | readonly number[]
}

const product = (shape: readonly number[]) => shape.reduce((a, b) => a * b, 1)
const areIntegersAtLeast = (numbers: readonly number[], minimum: number) =>
  numbers.every((number) => Number.isInteger(number) && number >= minimum)

/** @throws LabError `model` that names the layer */
function check(name: string, condition: boolean, message: string): void {
  if (!condition) throw new LabError('model', `${name}: ${message}`)
}

export class ModelBuilder {
  private readonly nodes: Node[] = []
  private readonly parameters: Parameter[] = []
  private size = 0
  private readonly state: StateSlot[] = []
  private stateSize = 0
  private dropoutCount = 0
  private batchNormScope?: Model['batchNormScope']
  /**
   * Names for the next tensors that are created, which replace their default names. A parameter
   * whose name is taken is tied to the earlier one.
   */
  nameOverrides: string[] = []
  readonly input: Wire

  constructor(
    imageShape: ImageShape,
    private readonly extras: ModelExtras = {},
  ) {
    const images = this.node('input', { op: 'input' }, [], imageShape)
    this.input = extras.whitening ? this.gelu('whitened', this.whiten('whitening', images)) : images
  }

  shapeOf(wire: Wire): number[] {
    return this.nodes[wire].shape
  }

  /**
   * Convolution with `out` output channels. By default it has no bias, and its weights are normal
   * with std sqrt(2 / (kernel area * out)). Each of the `groups` of neighboring outputs sees only
   * its own group of inputs.
   * @throws LabError `model` if the image is smaller than the kernel
   */
  conv(
    name: string,
    x: Wire,
    options: WindowOptions & {
      out: number
      groups?: number
      weight?: Init
      bias?: Init
      standardization?: Standardization
    },
  ): Wire {
    const { out, groups = 1, bias } = options
    const { window, sides: outputSides, channels } = this.resolveWindow(name, x, options)
    const inputsPerGroup = channels / groups
    check(
      name,
      areIntegersAtLeast([groups, inputsPerGroup, out / groups], 1),
      `${channels} to ${out} channels do not divide into ${groups} groups`,
    )
    const kernelArea = product(window.kernel)
    const init: Init =
      this.extras.identity && options.kernel === 3 && groups === 1
        ? { kind: 'identity', bound: 1 / Math.sqrt(kernelArea * channels) }
        : (options.weight ?? { kind: 'normal', std: Math.sqrt(2 / (kernelArea * out)) })
    const weight = this.parameter(`${name}.weight`, [...window.kernel, inputsPerGroup, out], init)
    const biasParameter = bias ? this.parameter(`${name}.bias`, [out], bias) : null
    const { weightStandardization: kind } = this.extras
    // Centering would erase a filter of a single value.
    const { standardization = kind && weight.size > out && standardizationByName[kind] } = options
    return this.node(
      name,
      {
        op: 'conv',
        weight,
        bias: biasParameter,
        groups,
        ...window,
        ...(standardization && { standardization }),
      },
      [x],
      [...outputSides, out],
    )
  }

  /**
   * GroupNorm or EvoNorm over groups of neighboring channels, with scale and bias for each channel.
   */
  groupNorm(
    name: string,
    x: Wire,
    groups: number,
    op: 'group-norm' | 'evo-norm' = 'group-norm',
    epsilon = EPSILON,
  ): Wire {
    const shape = this.requireImageShape(name, x)
    const channels = shape[2]
    check(name, channels % groups === 0, `${channels} channels do not divide into ${groups} groups`)
    return this.node(name, { op, groups, epsilon, ...this.affine(name, channels) }, [x], shape)
  }

  /**
   * Batch normalization of every channel, with scale and bias. The running statistics are state.
   * @param over `batch` takes statistics over the whole batch, and `parts` over the part that each
   * thread computes. With `parts` the scale stays 1, since weight decay would shrink it, and the
   * model would learn less.
   */
  batchNorm(
    name: string,
    x: Wire,
    over: 'batch' | 'parts' = 'batch',
    { epsilon = EPSILON, momentum = STATISTICS_MOMENTUM[over] } = {},
  ): Wire {
    check(name, momentum >= 0 && momentum <= 1, `the momentum is ${momentum}; allowed: 0 to 1`)
    if (momentum > 0) this.batchNormScope = over
    const channels = this.width(x)
    const affine = this.affine(name, channels, over === 'parts' ? 0 : 1)
    const mean = this.addStateSlot(`${name}.mean`, channels, 0)
    const variance = this.addStateSlot(`${name}.variance`, channels, 1)
    return this.node(
      name,
      { op: 'batch-norm', epsilon, momentum, ...affine, mean, variance },
      [x],
      this.shapeOf(x),
    )
  }

  /** Normalization over the last axis, with scale and bias for each position on it. */
  layerNorm(name: string, x: Wire, epsilon = EPSILON): Wire {
    return this.node(
      name,
      { op: 'layer-norm', epsilon, ...this.affine(name, this.width(x)) },
      [x],
      this.shapeOf(x),
    )
  }

  relu(name: string, x: Wire): Wire {
    return this.node(name, { op: 'relu' }, [x], this.shapeOf(x))
  }

  /** A function of the table in activations.ts. @param slope of a leaky ReLU below zero */
  activation(name: string, x: Wire, fn: Exclude<ActivationName, 'linear'>, slope = 0.01): Wire {
    return this.node(name, { op: 'activation', fn, constants: [slope] }, [x], this.shapeOf(x))
  }

  /** factor x + offset */
  linear(name: string, x: Wire, { factor, offset }: { factor: number; offset: number }): Wire {
    return this.node(
      name,
      { op: 'activation', fn: 'linear', constants: [factor, offset] },
      [x],
      this.shapeOf(x),
    )
  }

  /**
   * @param per what is dropped as a whole: a value, a channel (Dropout2d) or an example (stochastic
   * depth)
   */
  dropout(
    name: string,
    x: Wire,
    rate: number,
    per: 'value' | 'channel' | 'example' = 'value',
  ): Wire {
    check(name, rate >= 0 && rate < 1, `the rate is ${rate}; allowed: from 0 to below 1`)
    // Values of an example that are `period` apart are dropped together.
    const period = { value: product(this.shapeOf(x)), channel: this.width(x), example: 1 }[per]
    return this.node(
      name,
      { op: 'dropout', rate, index: this.dropoutCount++, period },
      [x],
      this.shapeOf(x),
    )
  }

  /** Maximum or mean over windows. `countsPadding` is PyTorch's count_include_pad. */
  pool(
    name: string,
    x: Wire,
    {
      kind,
      countsPadding = false,
      ...options
    }: WindowOptions & { kind: 'max' | 'mean'; countsPadding?: boolean },
  ): Wire {
    const { window, sides: outputSides, channels } = this.resolveWindow(name, x, options)
    const { kernel, stride, pad } = window
    const reachesImage = (side: number, k: number) =>
      pad[k] < kernel[k] && (side - 1) * stride[k] - pad[k] < this.shapeOf(x)[k]
    check(
      name,
      outputSides.every(reachesImage),
      `with padding ${pad}, a window has no pixel of the image`,
    )
    return this.node(
      name,
      { op: 'pool', kind, countsPadding, ...window },
      [x],
      [...outputSides, channels],
    )
  }

  /** Non-overlapping maximum over size x size squares. */
  maxPool(name: string, x: Wire, size: number): Wire {
    return this.pool(name, x, { kind: 'max', kernel: size, stride: size, pad: 0 })
  }

  /** Mean over all positions of an image, or over all tokens. */
  meanPool(name: string, x: Wire): Wire {
    if (this.shapeOf(x).length !== 2) this.requireImageShape(name, x)
    return this.node(name, { op: 'mean-pool' }, [x], [this.width(x)])
  }

  /** `b` has the shape of `a`, or one value for each of its channels. */
  add(name: string, a: Wire, b: Wire): Wire {
    if (String(this.shapeOf(a)) !== String(this.shapeOf(b)))
      return this.broadcast(name, 'add', a, b)
    return this.node(name, { op: 'add' }, [a, b], this.shapeOf(a))
  }

  /** Multiplies element-wise. `b` has the shape of `a`, or one value for each of its channels. */
  multiply(name: string, a: Wire, b: Wire): Wire {
    return this.broadcast(name, 'multiply', a, b)
  }

  /** Multiplies by a new parameter, whose shape is the last axes of x. */
  scaleBy(name: string, x: Wire, shape: number[]): Wire {
    return this.broadcast(name, 'multiply', x, this.parameter(`${name}.scale`, shape, ONE_INIT))
  }

  /** Adds a new parameter, whose shape is the last axes of x. */
  shiftBy(name: string, x: Wire, shape: number[]): Wire {
    return this.broadcast(name, 'add', x, this.parameter(`${name}.bias`, shape, ZERO_INIT))
  }

  /** Joins tensors along their last axis. */
  concat(name: string, wires: Wire[]): Wire {
    const shapes = wires.map((wire) => this.shapeOf(wire))
    check(
      name,
      new Set(shapes.map((shape) => String(shape.slice(0, -1)))).size === 1,
      `cannot concatenate shapes ${shapes.join(' and ')}`,
    )
    return this.node(name, { op: 'concat' }, wires, [
      ...shapes[0].slice(0, -1),
      sum(wires.map((wire) => this.width(wire))),
    ])
  }

  /** Slices and pads: on each axis, y[i] = x[from + i step], and 0 where that is outside x. */
  crop(
    name: string,
    x: Wire,
    { from, step, shape }: Record<'from' | 'step' | 'shape', number[]>,
  ): Wire {
    const axisCount = this.shapeOf(x).length
    const isValid =
      [from, step, shape].every(({ length }) => length === axisCount) &&
      from.every(Number.isInteger) &&
      areIntegersAtLeast([...step, ...shape], 1)
    check(
      name,
      isValid && axisCount <= 4,
      `cannot take shape ${shape} from ${from} in steps of ${step} out of shape ${this.shapeOf(x)}`,
    )
    return this.node(name, { op: 'crop', from, step }, [x], shape)
  }

  /** Axis i of the result is axis order[i] of x. */
  transpose(name: string, x: Wire, order: number[]): Wire {
    const shape = this.shapeOf(x)
    const isValid = order.length === shape.length && shape.every((_, axis) => order.includes(axis))
    check(
      name,
      isValid && order.length <= 4,
      `cannot order shape ${shape} as ${order}; allowed: each of up to 4 axes once`,
    )
    const transposed = order.map((axis) => shape[axis])
    return this.node(name, { op: 'transpose', order }, [x], transposed)
  }

  /** The same memory in another shape. */
  reshape(name: string, x: Wire, shape: number[]): Wire {
    const isValid =
      shape.length > 0 &&
      areIntegersAtLeast(shape, 1) &&
      product(shape) === product(this.shapeOf(x))
    check(name, isValid, `cannot reshape ${this.shapeOf(x)} to ${shape}`)
    return this.node(name, { op: 'reshape' }, [x], shape)
  }

  /**
   * Adds `narrow`, times a factor, to the columns of `wide` from `first` on. LoRA adds its updates
   * this way.
   */
  addColumns(
    name: string,
    wide: Wire,
    narrow: Wire,
    placement: { first: number; factor: number },
  ): Wire {
    return this.node(name, { op: 'add-columns', ...placement }, [wide, narrow], this.shapeOf(wide))
  }

  /**
   * Resizes an image to a square with three channels, and applies a factor and an offset to each
   * channel.
   */
  resize(name: string, x: Wire, to: { side: number; factors: number[]; offsets: number[] }): Wire {
    return this.node(name, { op: 'resize', ...to }, [x], [to.side, to.side, 3])
  }

  flatten(name: string, x: Wire): Wire {
    return this.reshape(name, x, [product(this.shapeOf(x))])
  }

  /** x W + b over the last axis. There is no bias if `bias` is null. */
  dense(
    name: string,
    x: Wire,
    out: number,
    {
      weight,
      bias,
      rate,
      biasRate,
    }: { weight: Init; bias: Init | null; rate?: number; biasRate?: number },
  ): Wire {
    const shape = this.shapeOf(x)
    const layer: Layer = {
      op: 'dense',
      weight: this.parameter(`${name}.weight`, [this.width(x), out], weight, rate),
      bias: bias && this.parameter(`${name}.bias`, [out], bias, biasRate),
    }
    return this.node(name, layer, [x], [...shape.slice(0, -1), out])
  }

  gelu(name: string, x: Wire): Wire {
    return this.node(name, { op: 'gelu' }, [x], this.shapeOf(x))
  }

  /**
   * Cuts the image into squares, each of which becomes a row. With a shift above 0, a row also
   * contains the square of four shifted copies of the image.
   */
  patches(name: string, x: Wire, { size, shift }: { size: number; shift: number }): Wire {
    const [height, width, channels] = this.requireImageShape(name, x)
    check(
      name,
      height % size === 0 && width % size === 0,
      `${height} x ${width} pixels do not divide into squares of ${size}`,
    )
    // The image and its four shifted copies make five times as many features.
    const features = size * size * channels * (shift > 0 ? 5 : 1)
    return this.node(
      name,
      { op: 'patches', size, shift },
      [x],
      [(height / size) * (width / size), features],
    )
  }

  /**
   * Turns tokens, which are numbers below `vocabulary`, into rows of this width. Both embeddings
   * start normal with this std.
   */
  embedding(
    name: string,
    x: Wire,
    { vocabulary, width, std }: { vocabulary: number; width: number; std: number },
  ): Wire {
    const [height, context, channels] = this.requireImageShape(name, x)
    check(
      name,
      height === 1 && channels === 1,
      `takes tokens of shape [1, context, 1], got shape ${this.shapeOf(x)}`,
    )
    const token = this.parameter(`${name}.token`, [vocabulary, width], { kind: 'normal', std })
    const position = this.parameter(`${name}.position`, [context, width], { kind: 'normal', std })
    return this.node(name, { op: 'embedding', token, position }, [x], [context, width])
  }

  /**
   * Puts a class token in front, and adds a position embedding to every token. All of these start
   * standard normal.
   */
  tokens(name: string, x: Wire): Wire {
    const [tokenCount, width] = this.requireTokenShape(name, x)
    const classToken = this.parameter('token.class', [width], { kind: 'normal', std: 1 })
    const position = this.parameter('token.position', [tokenCount + 1, width], {
      kind: 'normal',
      std: 1,
    })
    return this.node(name, { op: 'tokens', classToken, position }, [x], [tokenCount + 1, width])
  }

  /**
   * Attention over rows of q, k and v. `temperature` names a trainable factor for each head, which
   * replaces the usual 1 / sqrt(head width) and starts from it.
   */
  attention(
    name: string,
    qkv: Wire,
    {
      heads,
      temperature,
      mask,
    }: { heads: number; temperature: string | null; mask: AttentionMask },
  ): Wire {
    const [tokenCount, columns] = this.requireTokenShape(name, qkv)
    const width = columns / 3
    check(
      name,
      columns % (3 * heads) === 0,
      `${columns} columns do not divide into q, k and v of ${heads} heads`,
    )
    const initialTemperature: Init = { kind: 'constant', value: 1 / Math.sqrt(width / heads) }
    const layer: Layer = {
      op: 'attention',
      heads,
      temperature:
        temperature === null ? null : this.parameter(temperature, [heads], initialTemperature),
      mask,
    }
    return this.node(name, layer, [qkv], [tokenCount, width])
  }

  firstToken(name: string, x: Wire): Wire {
    return this.node(name, { op: 'first-token' }, [x], [this.requireTokenShape(name, x)[1]])
  }

  /** Returns the finished model. Its last node computes the logits. */
  build(name: string): Model {
    const { extras, batchNormScope, size, parameters, stateSize, state, nodes } = this
    const imageShape = nodes[0].shape as ImageShape
    const output = nodes[nodes.length - 1].shape
    const [positions, classes] = output.length === 2 ? output : [1, output[0]]
    return {
      name,
      extras,
      imageShape,
      classes,
      positions,
      size,
      parameters,
      ...(batchNormScope && { batchNormScope }),
      stateSize,
      state,
      nodes,
    }
  }

  /** Validates a sliding window over x, and returns it with the height and width of its output. */
  private resolveWindow(name: string, x: Wire, options: WindowOptions) {
    const [height, width, channels] = this.requireImageShape(name, x)
    const toList = (value: number | readonly number[], count: number) =>
      typeof value === 'number' ? Array(count).fill(value) : value
    const window = {
      kernel: toList(options.kernel, 2),
      stride: toList(options.stride ?? 1, 2),
      pad: toList(options.pad, 4),
    } as SlidingWindow
    const { kernel, stride, pad } = window
    const outputSides = [height, width].map(
      (side, k) => Math.floor((side + pad[k] + pad[k + 2] - kernel[k]) / stride[k]) + 1,
    )
    check(
      name,
      areIntegersAtLeast([...kernel, ...stride], 1) && areIntegersAtLeast(pad, 0),
      `no window has size ${kernel}, stride ${stride} and padding ${pad}`,
    )
    const kernelDescription =
      kernel[0] === kernel[1] ? `a square of ${kernel[0]}` : kernel.join(' x ')
    check(
      name,
      areIntegersAtLeast(outputSides, 1),
      `${height} x ${width} pixels are fewer than ${kernelDescription}; take larger images`,
    )
    return { window, sides: outputSides, channels }
  }

  private broadcast(name: string, kind: 'multiply' | 'add', a: Wire, b: Wire | Parameter): Wire {
    const isWire = typeof b === 'number'
    const inputs = isWire ? [a, b] : [a]
    const parameter = isWire ? null : b
    const otherShape = isWire ? this.shapeOf(b) : b.shape
    const shape = this.shapeOf(a)
    // Leading axes of size 1 change nothing, as in the gates [1, 1, channels] that a convolution
    // computes.
    const isValid =
      otherShape.length <= shape.length &&
      otherShape.every(
        (size, k) =>
          size === shape.at(k - otherShape.length) || product(otherShape.slice(0, k + 1)) === 1,
      )
    check(
      name,
      isValid && otherShape.at(-1) === shape.at(-1),
      `cannot ${kind} shapes ${shape} and ${otherShape}`,
    )
    return this.node(name, { op: 'broadcast', kind, parameter }, inputs, shape)
  }

  private requireImageShape(name: string, x: Wire): [number, number, number] {
    const shape = this.shapeOf(x)
    check(name, shape.length === 3, `takes [height, width, channels], got shape ${shape}`)
    return shape as [number, number, number]
  }

  private requireTokenShape(name: string, x: Wire): [number, number] {
    const shape = this.shapeOf(x)
    check(name, shape.length === 2, `takes [tokens, width], got shape ${shape}`)
    return shape as [number, number]
  }

  private width(x: Wire): number {
    const shape = this.shapeOf(x)
    return shape[shape.length - 1]
  }

  private affine(name: string, size: number, scaleRate = 1): { scale: Parameter; bias: Parameter } {
    return {
      scale: this.parameter(`${name}.scale`, [size], ONE_INIT, scaleRate),
      bias: this.parameter(`${name}.bias`, [size], ZERO_INIT, this.extras.biasRate),
    }
  }

  private whiten(name: string, x: Wire): Wire {
    const [height, width, channels] = this.requireImageShape(name, x)
    // The outputs are the principal components of a patch, and their negatives.
    const out = 2 * WHITENING_SIDE * WHITENING_SIDE * channels
    const filters = this.addStateSlot(
      `${name}.filters`,
      WHITENING_SIDE * WHITENING_SIDE * channels * out,
      0,
    )
    return this.node(name, { op: 'whiten', filters }, [x], [height, width, out])
  }

  private addStateSlot(defaultName: string, size: number, value: number): StateSlot {
    const name = this.nameOverrides.shift() ?? defaultName
    const slot = { name, offset: this.stateSize, size, value }
    this.state.push(slot)
    this.stateSize += size
    return slot
  }

  /**
   * Adds a parameter, or returns the earlier one to which it is tied. `rate` is a factor on its
   * learning rate.
   */
  parameter(defaultName: string, shape: number[], init: Init = ZERO_INIT, rate = 1): Parameter {
    const nameOverride = this.nameOverrides.shift()
    const name = nameOverride ?? defaultName
    const tiedParameter =
      nameOverride && this.parameters.find((parameter) => parameter.name === nameOverride)
    if (tiedParameter) {
      check(
        name,
        String(tiedParameter.shape) === String(shape),
        `is used with the shapes ${tiedParameter.shape} and ${shape}`,
      )
      return Object.assign(tiedParameter, { isTied: true })
    }
    const size = product(shape)
    const parameter = { name, shape, offset: this.size, size, init, ...(rate !== 1 && { rate }) }
    this.parameters.push(parameter)
    this.size += size
    return parameter
  }

  private node(name: string, layer: Layer, inputs: number[], shape: number[]): Wire {
    this.nodes.push({ name, layer, inputs, shape })
    return this.nodes.length - 1
  }
}
