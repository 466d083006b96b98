/*
 * The operations that plans consist of. A plan is a training step compiled into a list of these
 * operations, and each backend has a kernel for every one. The gradient of x is called dx. The
 * state is the vector of a model's untrained values, such as running statistics, and the base is
 * its frozen weights.
 */

import type { Activation } from '../models/activations.ts'
import type { Dropout } from '../models/dropout.ts'
import { listLayerParameters } from '../models/groups.ts'
import type { AttentionMask, Parameter, StateSlot } from '../models/types.ts'
import type { Box } from './boxes.ts'

/**
 * A part of the memory that a plan computes into: an activation, a gradient or statistics. It is
 * row-major, with the batch first.
 */
export interface Region {
  type: 'region'
  /** number in the plan, in order of creation */
  id: number
  name: string
  /** number of floats */
  size: number
  /** whether a device keeps it as float16 instead of float32 */
  half?: boolean
}

/** [batch, height, width, channels] */
interface SpatialShape {
  batch: number
  height: number
  width: number
  channels: number
}

/**
 * The size (`kernel`) and movement of a sliding window along one axis of an image. `pad` is the
 * padding in front; that behind follows from the size of the output.
 */
interface WindowAxis {
  kernel: number
  stride: number
  pad: number
}

/** An image with a window that moves over it. */
export interface WindowShape extends SpatialShape, WindowAxis {
  outHeight: number
  outWidth: number
  /**
   * The window's horizontal axis; the inherited `kernel`, `stride` and `pad` then describe only the
   * vertical one. Absent if the window is a square with one stride, and all four sides have the
   * same padding.
   */
  across?: WindowAxis
}

/** The shape of a convolution. A dense layer is a convolution of its rows with a 1x1 kernel. */
export interface ConvShape extends WindowShape {
  outChannels: number
  /** default: 1 */
  groups?: number
}

/** Whether a convolution has a square window and no groups, as the fastest kernels require. */
export const isPlainConv = ({ across, groups = 1 }: ConvShape): boolean => !across && groups === 1

/** Whether each output channel is computed from the same channel of the input alone. */
export const isDepthwise = ({ channels, outChannels, groups = 1 }: ConvShape): boolean =>
  groups > 1 && groups === channels && groups === outChannels

/** Returns the number of pixels in a window. */
export const countTaps = ({ kernel, across }: WindowShape): number =>
  kernel * (across?.kernel ?? kernel)

/**
 * Counts the multiplications and additions of a convolution or of either of its gradients,
 * including those with padding.
 */
export function countConvFlops(shape: ConvShape): number {
  const { batch, channels, outHeight, outWidth, outChannels, groups = 1 } = shape
  return (2 * batch * outHeight * outWidth * outChannels * countTaps(shape) * channels) / groups
}

/** The shape of a normalization over positions: [batch, positions, channels]. */
export interface ChannelShape {
  batch: number
  positions: number
  channels: number
}

/** [batch, rows, columns] */
interface RowShape {
  batch: number
  rows: number
  columns: number
}

interface AttentionShape {
  batch: number
  tokens: number
  width: number
  heads: number
}

/** An image that is divided into squares of size x size, which do not overlap. */
export interface SquaresShape extends SpatialShape {
  size: number
}

/**
 * The operations of a plan. Weights are read from the parameter vector and gradients written to the
 * gradient vector, each at the offset of its Parameter. Frozen weights are read from the base
 * instead, and get no gradient. `addend` is added to the result. An operation never writes to a
 * region that it reads.
 */
export type Operation =
  /** x becomes the batch's images, cropped, mirrored and normalized (`StoredImages`) */
  | { op: 'images'; shape: SpatialShape; x: Region }
  /** a ReLU comes last, after the addend */
  | {
      op: 'conv'
      shape: ConvShape
      x: Region
      weight: Parameter
      bias: Parameter | null
      addend: Region | null
      relu?: boolean
      y: Region
    }
  /**
   * `mask` is the output of a ReLU before the convolution. dx becomes 0 wherever the mask is not
   * positive, which applies that ReLU's gradient.
   */
  | {
      op: 'conv-input-gradient'
      shape: ConvShape
      dy: Region
      weight: Parameter
      addend: Region | null
      mask?: Region
      dx: Region
    }
  /**
   * computes the gradients of the weights and of the bias, which is the sum of dy over batch and
   * positions
   */
  | {
      op: 'conv-filter-gradient'
      shape: ConvShape
      x: Region
      dy: Region
      weight: Parameter
      bias: Parameter | null
    }
  /** y becomes the convolution of x with the whitening filters, which are kept in the state. */
  | { op: 'whiten'; shape: SpatialShape; filters: StateSlot; x: Region; y: Region }
  /** statistics [batch, groups, 2] */
  | ({ op: 'group-norm'; groups: number } & Norm)
  | ({ op: 'group-norm-gradient'; groups: number } & Norm & NormGradient)
  /**
   * statistics [channels, 2] are those of the batch, or the running ones in the state; `update` is
   * the batch's share in the new running ones, 0 if they stay
   */
  | ({
      op: 'batch-norm'
      from: 'batch' | 'running'
      update: number
      mean: StateSlot
      variance: StateSlot
    } & Norm)
  /** running statistics are constants, so no gradient flows through them */
  | ({ op: 'batch-norm-gradient'; from: 'batch' | 'running' } & Norm & NormGradient)
  /**
   * Merges a BatchNorm into the convolution before it (see `Fold`), and writes `filter'` and
   * `bias'` to the vector of folded parameters.
   */
  | ({ op: 'fold' } & Fold)
  /** replaces the gradient of `filter'` by that of `filter`, and writes that of `scale` */
  | ({ op: 'fold-gradient' } & Fold)
  /**
   * For a parameter that several layers share: saves a copy of its gradient, or with `adds` adds
   * the saved copy to its gradient.
   */
  | { op: 'tied-gradient'; parameter: Parameter; savedGradient: Region; adds: boolean }
  /** normalizes each of the rows [rows, columns]; statistics [rows, 2] */
  | ({ op: 'layer-norm' } & LayerNorm)
  | ({ op: 'layer-norm-gradient'; dy: Region; addend: Region | null; dx: Region } & LayerNorm)
  | { op: 'relu'; x: Region; y: Region }
  | { op: 'relu-gradient'; y: Region; dy: Region; dx: Region }
  | ({ op: 'activation'; x: Region; y: Region } & Activation)
  | ({ op: 'activation-gradient'; x: Region; dy: Region; dx: Region } & Activation)
  | { op: 'add'; a: Region; b: Region; y: Region }
  /**
   * `y` [batch, positions, channels] becomes `a * b` or `a + b`, where `b` is [batch, channels]. If
   * `b` is a parameter, the batch counts as positions.
   */
  | {
      op: 'broadcast'
      kind: 'multiply' | 'add'
      shape: ChannelShape
      a: Region
      b: Region | Parameter
      y: Region
    }
  /** `db` is the sum over positions of `dy`, or of `dy * a` if `a` is given */
  | {
      op: 'broadcast-gradient'
      shape: ChannelShape
      dy: Region
      a: Region | null
      db: Region | Parameter
    }
  /**
   * copies a box of x into y; the rest of y becomes zero with `clearsRest`, and is otherwise left to
   * other copies
   */
  | { op: 'copy'; box: Box; clearsRest: boolean; x: Region; y: Region }
  /**
   * Adds a matrix to a range of columns of a wider one, or cuts such a range out: `y[row, c +
   * shift] = addend[row, c + shift] + factor * x[row, c]`. `from` is the number of columns of `x`,
   * and `to` that of `y`. These two and the column offset `shift`, which may be negative, are
   * multiples of 4.
   */
  | {
      op: 'columns'
      rows: number
      from: number
      to: number
      shift: number
      factor: number
      x: Region
      addend: Region | null
      y: Region
    }
  /** Resizes images to side x side pixels, and then multiplies each channel by its factor and adds its offset. */
  | {
      op: 'resize'
      shape: SpatialShape
      side: number
      factors: number[]
      offsets: number[]
      x: Region
      y: Region
    }
  /**
   * sets some values of each image to 0, and multiplies the others (models/dropout.ts); its
   * gradient is the same operation
   */
  | ({ op: 'dropout'; batch: number; x: Region; y: Region } & Dropout)
  | { op: 'max-pool'; shape: WindowShape; x: Region; y: Region }
  /** the gradient goes to the largest value of each window, or to the first of several */
  | { op: 'max-pool-gradient'; shape: WindowShape; x: Region; y: Region; dy: Region; dx: Region }
  | { op: 'average-pool'; shape: WindowShape; countsPadding: boolean; x: Region; y: Region }
  | {
      op: 'average-pool-gradient'
      shape: WindowShape
      countsPadding: boolean
      dy: Region
      dx: Region
    }
  | { op: 'gelu'; x: Region; y: Region }
  | { op: 'gelu-gradient'; x: Region; dy: Region; dx: Region }
  /**
   * `y` [batch, patches, features] becomes one row of pixels for each square patch of `x`. Unless
   * `shift` is 0, a row also has the pixels of four copies of the image that are displaced by that
   * many pixels (shifted patch tokenization).
   */
  | { op: 'patches'; shape: SquaresShape; shift: number; x: Region; y: Region }
  /**
   * y [batch, rows, columns] becomes the embedding of each token in x [batch, rows], with that of
   * its position added
   */
  | {
      op: 'embedding'
      shape: RowShape
      token: Parameter
      position: Parameter
      x: Region
      y: Region
    }
  | {
      op: 'embedding-gradient'
      shape: RowShape
      token: Parameter
      position: Parameter
      x: Region
      dy: Region
    }
  /**
   * puts the class token in front of [batch, rows, columns], and adds a position embedding to each
   * row
   */
  | {
      op: 'tokens'
      shape: RowShape
      classToken: Parameter
      position: Parameter
      x: Region
      y: Region
    }
  /**
   * computes dx and the gradients of class token and positions from dy [batch, rows + 1, columns];
   * rows and columns are those of x
   */
  | {
      op: 'tokens-gradient'
      shape: RowShape
      classToken: Parameter
      position: Parameter
      dy: Region
      dx: Region | null
    }
  /** logSums [batch, heads, tokens] is the log of the sum of exp(score) for each query */
  | ({ op: 'attention' } & Attention)
  | ({ op: 'attention-gradient'; dy: Region; dx: Region } & Attention)
  | { op: 'mean-pool'; shape: ChannelShape; x: Region; y: Region }
  | { op: 'mean-pool-gradient'; shape: ChannelShape; dy: Region; dx: Region }
  /**
   * results [rows, 3] are the cross-entropy in nats, the class with the (first) largest logit, and
   * its probability. dLogits is the gradient of the mean cross-entropy, with label smoothing of
   * `smoothing`. There is a row for each image, or for text one for each token.
   */
  | {
      op: 'cross-entropy'
      rows: number
      classes: number
      smoothing: number
      logits: Region
      results: Region
      dLogits: Region | null
    }
  /**
   * The loss of a regression. The three columns of `results` [rows, 3] are `(output - target)^2 /
   * 2`, 0 and the output. `dLogits` is the gradient of the mean loss.
   */
  | { op: 'squared-error'; rows: number; logits: Region; results: Region; dLogits: Region | null }

/**
 * `y = scale * (x - mean) / sqrt(variance + epsilon) + bias + residual`, followed by a ReLU if
 * `relu` is set. The residual is optional. Statistics are pairs of `mean` and `1 / sqrt(variance +
 * epsilon)`.
 */
export interface Norm {
  /**
   * Only for `group-norm`, without a ReLU: whether it is EvoNorm, in which hardswish(x) takes the
   * place of x - mean.
   */
  evo?: boolean
  shape: ChannelShape
  epsilon: number
  scale: Parameter
  bias: Parameter
  relu: boolean
  x: Region
  residual: Region | null
  y: Region
  statistics: Region
}

/**
 * `dz` is the gradient before the ReLU: `dy` where `y > 0`, and 0 elsewhere. Without a ReLU, it is
 * `dy`. `dx` and the gradients of `scale` and `bias` follow from `dz`.
 */
export interface NormGradient {
  dy: Region
  dz: Region
  dx: Region
}

/**
 * With constant statistics, a convolution and its BatchNorm are one convolution. For each output
 * channel, with `r = 1 / sqrt(variance + epsilon)`:
 *
 *     filter' = scale r filter           d filter = scale r d filter'
 *     bias' = bias - scale r mean        d bias = d bias'
 *                                        d scale = r (filter . d filter' - mean d bias')
 *
 * `bias` belongs to the BatchNorm. The convolution's own bias is called `shift`. It is subtracted
 * from the mean, and has the gradient `scale * r * d bias'`.
 */
export interface Fold {
  filter: Parameter
  shift: Parameter | null
  scale: Parameter
  bias: Parameter
  mean: StateSlot
  variance: StateSlot
  epsilon: number
}

interface LayerNorm {
  rows: number
  columns: number
  epsilon: number
  scale: Parameter
  bias: Parameter
  x: Region
  y: Region
  statistics: Region
}

/**
 * `y = softmax(temperature * q * transpose(k)) * v` for each head. `x` [batch, tokens, 3 * width]
 * contains `q`, `k` and `v`, each with its heads side by side.
 */
interface Attention {
  shape: AttentionShape
  /** a factor for each head; null: 1 / sqrt(width / heads) */
  temperature: Parameter | null
  mask: AttentionMask
  x: Region
  y: Region
  logSums: Region
}

export type OperationOf<K extends Operation['op']> = Extract<Operation, { op: K }>

/**
 * The vector from which an operation reads its tensors. Those of a layer are always in the same
 * one.
 */
export function getParameterSource(operation: Operation): 'parameters' | 'base' | 'folded' {
  const tensors = listLayerParameters(operation)
  if (tensors.some(({ isBase }) => isBase)) return 'base'
  return tensors.some(({ isFolded }) => isFolded) ? 'folded' : 'parameters'
}

/** Returns all regions that an operation reads or writes. */
export function listRegions(operation: Operation): Region[] {
  return Object.values(operation).filter(isRegion)
}

function isRegion(value: unknown): value is Region {
  return typeof value === 'object' && value !== null && (value as Region).type === 'region'
}
