/*
 * A model as plain data: a graph of layers over flat vectors of parameters and state. Each backend
 * compiles it in its own way.
 */

import type { ImageShape } from '../data/dataset.ts'
import type { FrozenMode } from '../data/stored-images.ts'
import type { Activation } from './activations.ts'

/** How a parameter is initialized. */
export type Init =
  | { kind: 'normal'; std: number }
  | { kind: 'uniform'; bound: number }
  | { kind: 'constant'; value: number }
  | { kind: 'given'; values: number[] }
  /**
   * a convolution whose first outputs are its inputs; the weights of further outputs are uniform
   */
  | { kind: 'identity'; bound: number }

/**
 * A personal tensor is trained but never sent, and a frozen one is not trained. A tensor without a
 * group is shared: trained and sent (groups.ts).
 */
export type Group = 'personal' | 'frozen'

/** A named part of the flat parameter vector, row-major in its shape. */
export interface Parameter {
  name: string
  shape: number[]
  /** in floats */
  offset: number
  size: number
  init: Init
  /** A factor on its gradient, and so on its learning rate. With 0 it never changes. Default 1. */
  rate?: number
  group?: Group
  /** whether several layers use it */
  isTied?: boolean
  /** whether `offset` is in the model's base instead */
  isBase?: boolean
  /**
   * Only in a compiled plan: whether a BatchNorm is folded into this parameter. It is then read
   * from the vector of folded parameters, at the same offset (`Fold` in plan/operations.ts).
   */
  isFolded?: boolean
}

/**
 * The base of a model: its frozen layers, in a separate flat vector. Values that neither `packed`
 * nor `runValues` gives are random, which suffices to test and time a device.
 */
export interface Base {
  parameters: Parameter[]
  size: number
  /** The packed file of the pretrained parameters, which come first (backbone-file.ts). */
  packed?: Uint8Array
  /** The values of the remaining parameters: those that the settings of a run have frozen. */
  runValues?: Float32Array
}

/**
 * What training keeps beside the parameters: a named part of the flat state vector, with one number
 * for each channel.
 */
export interface StateSlot {
  name: string
  /** in floats */
  offset: number
  size: number
  /** initial value of all its numbers */
  value: number
  group?: Group
}

/** The side of the square patches of pixels that are whitened. */
export const WHITENING_SIDE = 2

/**
 * How a model is computed. Batch normalization uses the batch's statistics in `training`, and the
 * running ones in all other modes. A `FrozenMode` trains with running statistics that no longer
 * change.
 */
export type Mode = 'training' | FrozenMode | 'evaluation'

/** Which tokens a token cannot attend to: none of them, itself, or those after it. */
export type AttentionMask = 'none' | 'self' | 'later'

/** How the window of a convolution or pooling moves over an image. */
export interface SlidingWindow {
  kernel: [rows: number, columns: number]
  stride: [rows: number, columns: number]
  pad: [top: number, left: number, bottom: number, right: number]
}

/**
 * A convolution centers its filters, and with an `epsilon` also scales them to the norm 1
 * (weight-standardization.ts).
 */
export interface Standardization {
  epsilon?: number
}

/**
 * What a layer computes. Convolution weights are [kernel row, kernel column, in / groups, out],
 * dense weights [in, out].
 */
export type Layer =
  | { op: 'input' }
  | ({
      op: 'conv'
      weight: Parameter
      bias: Parameter | null
      groups: number
      standardization?: Standardization
    } & SlidingWindow)
  /**
   * Turns every square of 2 x 2 pixels, also those that reach beyond the upper and left edge, into
   * its principal components, each with variance 1, and their negatives. The filters [2, 2, in,
   * out] are state: they follow from the images of all workers (whitening.ts), and are not trained.
   */
  | { op: 'whiten'; filters: StateSlot }
  | { op: 'group-norm'; groups: number; epsilon: number; scale: Parameter; bias: Parameter }
  /**
   * EvoNorm-S0 (Liu et al., arXiv 2004.02967), normalization and activation in one: scale
   * hardswish(x) / sqrt(variance + epsilon) + bias, with the variance of x in its group. No mean is
   * subtracted. hardswish(x) = x clamp(x / 6 + 1/2, 0, 1) stands for the paper's x sigmoid(v x), as
   * in GUT's benchmark.
   */
  | { op: 'evo-norm'; groups: number; epsilon: number; scale: Parameter; bias: Parameter }
  /**
   * Normalizes each channel over the batch and all positions. Training divides by the batch's
   * standard deviation (variance over the count n) and updates the running statistics (variance
   * over n - 1), which become (1 - momentum) old + momentum new. Evaluation uses the running
   * statistics, and so does training if `momentum` is 0, like a module in PyTorch's `eval()`.
   */
  | {
      op: 'batch-norm'
      epsilon: number
      momentum: number
      scale: Parameter
      bias: Parameter
      mean: StateSlot
      variance: StateSlot
    }
  /** over the last axis */
  | { op: 'layer-norm'; epsilon: number; scale: Parameter; bias: Parameter }
  | { op: 'relu' }
  | ({ op: 'activation' } & Activation)
  /**
   * In training, sets each value to 0 with probability `rate`, and divides the others by 1 - rate
   * (dropout.ts). In evaluation it does nothing. `index` is its place among the dropout layers of a
   * model, which all choose differently. Values of an example that are `period` apart are dropped
   * together.
   */
  | { op: 'dropout'; rate: number; index: number; period: number }
  /**
   * Max or average pooling. A maximum ignores the padding. A mean divides by the whole window if
   * `countsPadding`, and otherwise by its pixels inside the image.
   */
  | ({ op: 'pool'; kind: 'max' | 'mean'; countsPadding: boolean } & SlidingWindow)
  /** over all axes but the last */
  | { op: 'mean-pool' }
  | { op: 'add' }
  /**
   * Multiplies by, or adds, a tensor that is repeated over the first axes: the parameter, or
   * without one the second input.
   */
  | { op: 'broadcast'; kind: 'multiply' | 'add'; parameter: Parameter | null }
  /** along the last axis */
  | { op: 'concat' }
  /** On each axis, y[i] = x[from + i step], and 0 where that is outside x. */
  | { op: 'crop'; from: number[]; step: number[] }
  /** Axis i of the output is axis order[i] of the input. */
  | { op: 'transpose'; order: number[] }
  /** Adds `factor` times the second input to the columns of the first, from `first` on. */
  | { op: 'add-columns'; first: number; factor: number }
  /**
   * Scales gray or color images to [side, side, 3] by bicubic interpolation. Then each channel gets
   * its factor and offset.
   */
  | { op: 'resize'; side: number; factors: number[]; offsets: number[] }
  | { op: 'reshape' }
  /** over the last axis */
  | { op: 'dense'; weight: Parameter; bias: Parameter | null }
  /** x Phi(x) with the exact normal distribution, by erf */
  | { op: 'gelu' }
  /**
   * Turns squares of size x size pixels into rows, with features in the order (row, column,
   * channel). With a shift, the image is first stacked with four copies, moved by this many pixels
   * down and right, down and left, up and right, and up and left, and filled with zeros.
   */
  | { op: 'patches'; size: number; shift: number }
  /**
   * Adds up the embeddings of each token and of its position: [1, n, 1] -> [n, width]. Inputs are
   * the tokens' numbers.
   */
  | { op: 'embedding'; token: Parameter; position: Parameter }
  /**
   * Puts the class token in front of the rows, and adds a position embedding to each: [n, width] ->
   * [n + 1, width].
   */
  | { op: 'tokens'; classToken: Parameter; position: Parameter }
  /**
   * Softmax(temperature q k') v for each head, [tokens, 3 width] -> [tokens, width]. Columns are q,
   * k and v, each with its heads side by side. The temperature has one number for each head; null
   * means 1 / sqrt(width / heads).
   */
  | { op: 'attention'; heads: number; temperature: Parameter | null; mask: AttentionMask }
  /** [tokens, width] -> [width] */
  | { op: 'first-token' }

/** A node of the graph. Nodes are in forward order. */
export interface Node {
  name: string
  layer: Layer
  /** indices of earlier nodes */
  inputs: number[]
  /** shape of the output for one image, without the batch dimension */
  shape: number[]
}

/**
 * A model as data: a graph of layers over one flat parameter vector, with a flat state vector
 * beside it. The last node computes the logits. For a model of text, an "image" is a stretch of
 * text, [1, context, 1], and classes are the tokens that can come next.
 */
export interface Model {
  name: string
  extras: ModelExtras
  imageShape: ImageShape
  classes: number
  /** number of predictions for each image: 1, or for text one after each token */
  positions: number
  /** number of parameters */
  size: number
  parameters: Parameter[]
  /** the names of parameters that are frozen whatever the settings say */
  alwaysFrozen?: string[]
  base?: Base
  /**
   * Over which images batch normalization computes its statistics in training: all of a batch, or
   * each of the parts into which it is divided (backends/parts.ts). Absent: there is none.
   */
  batchNormScope?: 'batch' | 'parts'
  /** length of the state vector, 0 for most models */
  stateSize: number
  state: StateSlot[]
  nodes: Node[]
}

/** Options that every network for images can have in addition to its own layers. */
export interface ModelExtras {
  /** whether its first layer whitens the images */
  whitening?: boolean
  /** Whether 3x3 convolutions are initialized as the identity. */
  identity?: boolean
  weightStandardization?: 'center' | 'full'
  /** A factor on the learning rate of the biases of normalization layers. */
  biasRate?: number
  /** the share of each label that is divided among all classes */
  labelSmoothing?: number
  /** for models of rows: whether they have a single output, trained with the squared error */
  regression?: boolean
  /**
   * Whether this is the older form of regression, for tables whose layout has version 1. The target
   * is rounded to one of a few steps, which count as classes (stepped-head.ts).
   */
  steppedTarget?: boolean
  /** For the model `own-layers`, which a user defines: its layers, as JSON. */
  layers?: string
  /** for the pretrained model: its adapters */
  lora?: Lora
  /** for the pretrained model and imported ones: how the data set's images are normalized */
  pixels?: { mean: readonly number[]; std: readonly number[] }
}

/** The settings of LoRA fine-tuning, under the names that they have in a run. */
export type Lora = {
  loraRank: number
  loraAlpha: number
  loraTargets: string
  loraBlocks: number
  inputSize: number
}

/** What a data set determines about its models. */
export type DataShape = Pick<Model, 'imageShape' | 'classes'>
