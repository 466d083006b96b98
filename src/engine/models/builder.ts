/* Builds a model layer by layer. The builder computes the shapes, and lays out parameters in the order in which layers are added. */

import { LabError } from '../base/errors.ts'
import type { ImageShape } from '../data/dataset.ts'
import {
  type AttentionMask,
  type Init,
  type Layer,
  type Model,
  type ModelExtras,
  type Node,
  type Parameter,
  type StateSlot,
  WHITENED,
} from './types.ts'

/** The index of a node in the graph, which other layers take as input. */
export type Wire = number

/** added to the variance in every normalization */
const EPSILON = 1e-5
/** How fast running statistics follow. What learns fast over large batches needs them to follow closely: it tests 3 points better than with 0.1. */
const FOLLOW = { batch: 0.1, parts: 0.4 }
const zero: Init = { kind: 'constant', value: 0 }
const one: Init = { kind: 'constant', value: 1 }

export class ModelBuilder {
  private readonly nodes: Node[] = []
  private readonly parameters: Parameter[] = []
  private size = 0
  private readonly state: StateSlot[] = []
  private stateSize = 0
  private dropouts = 0
  private normalizes?: Model['normalizes']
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
   * Convolution. By default it has no bias, and its weights are normal with std sqrt(2 / (k k out)). `pad` applies to every side.
   * @throws LabError `model` if the image is smaller than the kernel
   */
  conv(
    name: string,
    x: Wire,
    {
      out,
      kernel,
      stride = 1,
      pad,
      weight: given,
      bias,
    }: { out: number; kernel: number; stride?: number; pad: number; weight?: Init; bias?: Init },
  ): Wire {
    const [height, width, channels] = this.spatial(name, x)
    if (Math.min(height, width) + 2 * pad < kernel)
      throw new LabError('model', `${name}: ${height} x ${width} pixels are fewer than a square of ${kernel}; take larger images`)
    const init: Init =
      this.extras.identity && kernel === 3
        ? { kind: 'identity', bound: 1 / Math.sqrt(kernel * kernel * channels) }
        : (given ?? { kind: 'normal', std: Math.sqrt(2 / (kernel * kernel * out)) })
    const weight = this.parameter(`${name}.weight`, [kernel, kernel, channels, out], init)
    const added = bias ? this.parameter(`${name}.bias`, [out], bias) : null
    const side = (length: number) => Math.floor((length + 2 * pad - kernel) / stride) + 1
    return this.node(name, { op: 'conv', weight, bias: added, stride, pad }, [x], [side(height), side(width), out])
  }

  /** GroupNorm or EvoNorm over groups of neighboring channels, with scale and bias for each channel. */
  groupNorm(name: string, x: Wire, groups: number, op: 'group-norm' | 'evo-norm' = 'group-norm'): Wire {
    const shape = this.spatial(name, x)
    const channels = shape[2]
    if (channels % groups !== 0) throw new LabError('model', `${name}: ${channels} channels do not divide into ${groups} groups`)
    return this.node(name, { op, groups, epsilon: EPSILON, ...this.affine(name, channels) }, [x], shape)
  }

  /**
   * Batch normalization of every channel, with scale and bias. The running statistics are state. Over parts of a batch, the scale stays 1: weight decay
   * would shrink it, and the model would learn less.
   * @param over as in `Model.normalizes`
   */
  batchNorm(name: string, x: Wire, over: 'batch' | 'parts' = 'batch'): Wire {
    this.normalizes = over
    const shape = this.spatial(name, x)
    const channels = shape[2]
    const affine = this.affine(name, channels, over === 'parts' ? 0 : 1)
    const mean = this.slot(`${name}.mean`, channels, 0)
    const variance = this.slot(`${name}.variance`, channels, 1)
    return this.node(name, { op: 'batch-norm', epsilon: EPSILON, follow: FOLLOW[over], ...affine, mean, variance }, [x], shape)
  }

  /** Normalization over the last axis, with scale and bias for each position on it. */
  layerNorm(name: string, x: Wire, epsilon = EPSILON): Wire {
    return this.node(name, { op: 'layer-norm', epsilon, ...this.affine(name, this.width(x)) }, [x], this.shapeOf(x))
  }

  relu(name: string, x: Wire): Wire {
    return this.node(name, { op: 'relu' }, [x], this.shapeOf(x))
  }

  dropout(name: string, x: Wire, rate: number): Wire {
    return this.node(name, { op: 'dropout', rate, index: this.dropouts++ }, [x], this.shapeOf(x))
  }

  /** Non-overlapping maximum over size x size squares. */
  maxPool(name: string, x: Wire, size: number): Wire {
    const [height, width, channels] = this.spatial(name, x)
    if (height < size || width < size)
      throw new LabError('model', `${name}: ${height} x ${width} pixels are fewer than a square of ${size}; take larger images`)
    return this.node(name, { op: 'max-pool', size }, [x], [Math.floor(height / size), Math.floor(width / size), channels])
  }

  /** Mean over all positions. */
  meanPool(name: string, x: Wire): Wire {
    return this.node(name, { op: 'mean-pool' }, [x], [this.spatial(name, x)[2]])
  }

  add(name: string, a: Wire, b: Wire): Wire {
    if (String(this.shapeOf(a)) !== String(this.shapeOf(b)))
      throw new LabError('model', `${name}: cannot add shapes ${this.shapeOf(a)} and ${this.shapeOf(b)}`)
    return this.node(name, { op: 'add' }, [a, b], this.shapeOf(a))
  }

  addColumns(name: string, wide: Wire, narrow: Wire, where: { first: number; factor: number }): Wire {
    return this.node(name, { op: 'add-columns', ...where }, [wide, narrow], this.shapeOf(wide))
  }

  resize(name: string, x: Wire, to: { side: number; factors: number[]; offsets: number[] }): Wire {
    return this.node(name, { op: 'resize', ...to }, [x], [to.side, to.side, 3])
  }

  flatten(name: string, x: Wire): Wire {
    return this.node(name, { op: 'flatten' }, [x], [this.shapeOf(x).reduce((a, b) => a * b)])
  }

  /** x W + b over the last axis. There is no bias if `bias` is null. */
  dense(
    name: string,
    x: Wire,
    out: number,
    { weight, bias, rate, biasRate }: { weight: Init; bias: Init | null; rate?: number; biasRate?: number },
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
   * Cuts the image into squares, each of which becomes a row. With a shift above 0, a row also contains the square of four shifted copies of
   * the image.
   */
  patches(name: string, x: Wire, { size, shift }: { size: number; shift: number }): Wire {
    const [height, width, channels] = this.spatial(name, x)
    if (height % size !== 0 || width % size !== 0)
      throw new LabError('model', `${name}: ${height} x ${width} pixels do not divide into squares of ${size}`)
    const features = size * size * channels * (shift > 0 ? 5 : 1)
    return this.node(name, { op: 'patches', size, shift }, [x], [(height / size) * (width / size), features])
  }

  /** Turns tokens, which are numbers below `vocabulary`, into rows of this width. Both embeddings start normal with this std. */
  embedding(name: string, x: Wire, { vocabulary, width, std }: { vocabulary: number; width: number; std: number }): Wire {
    const [height, context, channels] = this.spatial(name, x)
    if (height !== 1 || channels !== 1)
      throw new LabError('model', `${name}: takes tokens of shape [1, context, 1], got shape ${this.shapeOf(x)}`)
    const token = this.parameter(`${name}.token`, [vocabulary, width], { kind: 'normal', std })
    const position = this.parameter(`${name}.position`, [context, width], { kind: 'normal', std })
    return this.node(name, { op: 'embedding', token, position }, [x], [context, width])
  }

  /** Puts a class token in front, and adds a position embedding to every token. All of these start standard normal. */
  tokens(name: string, x: Wire): Wire {
    const [count, width] = this.sequence(name, x)
    const classToken = this.parameter('token.class', [width], { kind: 'normal', std: 1 })
    const position = this.parameter('token.position', [count + 1, width], { kind: 'normal', std: 1 })
    return this.node(name, { op: 'tokens', classToken, position }, [x], [count + 1, width])
  }

  /**
   * Attention over rows of q, k and v. `temperature` names a trainable factor for each head, which replaces the usual 1 / sqrt(head width) and
   * starts from it.
   */
  attention(
    name: string,
    qkv: Wire,
    { heads, temperature, mask }: { heads: number; temperature: string | null; mask: AttentionMask },
  ): Wire {
    const [count, columns] = this.sequence(name, qkv)
    const width = columns / 3
    if (columns % (3 * heads) !== 0)
      throw new LabError('model', `${name}: ${columns} columns do not divide into q, k and v of ${heads} heads`)
    const usual: Init = { kind: 'constant', value: 1 / Math.sqrt(width / heads) }
    const layer: Layer = {
      op: 'attention',
      heads,
      temperature: temperature === null ? null : this.parameter(temperature, [heads], usual),
      mask,
    }
    return this.node(name, layer, [qkv], [count, width])
  }

  firstToken(name: string, x: Wire): Wire {
    return this.node(name, { op: 'first-token' }, [x], [this.sequence(name, x)[1]])
  }

  /** Returns the finished model. Its last node computes the logits. */
  build(name: string): Model {
    const { extras, normalizes, size, parameters, stateSize, state, nodes } = this
    const imageShape = nodes[0].shape as ImageShape
    const output = nodes[nodes.length - 1].shape
    const [positions, classes] = output.length === 2 ? output : [1, output[0]]
    return { name, extras, imageShape, classes, positions, size, parameters, ...(normalizes && { normalizes }), stateSize, state, nodes }
  }

  private spatial(name: string, x: Wire): [number, number, number] {
    const shape = this.shapeOf(x)
    if (shape.length !== 3) throw new LabError('model', `${name}: takes [height, width, channels], got shape ${shape}`)
    return shape as [number, number, number]
  }

  private sequence(name: string, x: Wire): [number, number] {
    const shape = this.shapeOf(x)
    if (shape.length !== 2) throw new LabError('model', `${name}: takes [tokens, width], got shape ${shape}`)
    return shape as [number, number]
  }

  private width(x: Wire): number {
    const shape = this.shapeOf(x)
    return shape[shape.length - 1]
  }

  private affine(name: string, size: number, scaleRate = 1): { scale: Parameter; bias: Parameter } {
    return {
      scale: this.parameter(`${name}.scale`, [size], one, scaleRate),
      bias: this.parameter(`${name}.bias`, [size], zero, this.extras.biasRate),
    }
  }

  private whiten(name: string, x: Wire): Wire {
    const [height, width, channels] = this.spatial(name, x)
    const out = 2 * WHITENED * WHITENED * channels
    const filters = this.slot(`${name}.filters`, WHITENED * WHITENED * channels * out, 0)
    return this.node(name, { op: 'whiten', filters }, [x], [height, width, out])
  }

  private slot(name: string, size: number, value: number): StateSlot {
    const slot = { name, offset: this.stateSize, size, value }
    this.state.push(slot)
    this.stateSize += size
    return slot
  }

  private parameter(name: string, shape: number[], init: Init, rate = 1): Parameter {
    const size = shape.reduce((a, b) => a * b)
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
