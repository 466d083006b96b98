/*
 * Crops, and convolutions and pooling with any window. They are made of padding, slices and matrix
 * products, because only those have gradients on every backend of tfjs.
 */

import * as tf from '@tensorflow/tfjs'
import type { Layer, SlidingWindow } from '../../models/types.ts'

/** On each axis of an example, y[i] = x[from + i step], and `paddingValue` where that is outside x. */
export function crop(
  x: tf.Tensor,
  from: number[],
  step: number[],
  shape: number[],
  paddingValue = 0,
): tf.Tensor {
  let y = x
  for (const [k, count] of shape.entries()) {
    const [size, innerSize] = [y.shape[k + 1], tf.util.sizeFromShape(y.shape.slice(k + 2))]
    if (from[k] === 0 && step[k] === 1 && count === size) continue
    const padding: [number, number] = [
      Math.max(0, -from[k]),
      Math.max(0, from[k] + count * step[k] - size),
    ]
    const padded = tf.pad(y.reshape([-1, size, innerSize]), [[0, 0], padding, [0, 0]], paddingValue)
    // The axis is cut into blocks of `step` entries, and the first of each block is kept.
    const strideBlocks = padded
      .slice([0, Math.max(0, from[k]), 0], [-1, count * step[k], -1])
      .reshape([-1, step[k], innerSize])
    y = strideBlocks.slice([0, 0, 0], [-1, 1, -1]).reshape(y.shape.with(k + 1, count))
  }
  return y
}

/** Returns, for each tap of a window, the image of the pixels that it reads. */
function listTapImages(
  x: tf.Tensor,
  { kernel, stride, pad }: SlidingWindow,
  [height, width]: number[],
  paddingValue = 0,
): tf.Tensor[] {
  return Array.from({ length: kernel[0] * kernel[1] }, (_, tap) => {
    const from = [Math.floor(tap / kernel[1]) - pad[0], (tap % kernel[1]) - pad[1], 0]
    return crop(x, from, [...stride, 1], [height, width, x.shape[3] as number], paddingValue)
  })
}

const areAllEqual = (sides: number[]) => new Set(sides).size === 1

/** @param shape of the result for one example */
export function conv(
  x: tf.Tensor4D,
  weight: tf.Tensor4D,
  layer: Extract<Layer, { op: 'conv' }>,
  shape: number[],
): tf.Tensor {
  const { groups, stride, pad } = layer
  if (groups === 1 && areAllEqual(stride) && areAllEqual(pad))
    return tf.conv2d(x, weight, stride[0], pad[0])
  const taps = listTapImages(x, layer, shape)
  const [, , inChannels, outChannels] = weight.shape
  const patches = tf
    .stack(taps)
    .reshape([taps.length, -1, groups, inChannels])
    .transpose([2, 1, 0, 3])
  const filters = weight.reshape([-1, groups, outChannels / groups]).transpose([1, 0, 2])
  const products = tf.matMul(patches.reshape([groups, -1, taps.length * inChannels]), filters)
  return products.transpose([1, 0, 2]).reshape([-1, ...shape])
}

/** far below all activations, and finite, which WGSL requires */
const MAX_POOL_PADDING = -1e38

export function pool(
  x: tf.Tensor4D,
  layer: Extract<Layer, { op: 'pool' }>,
  shape: number[],
): tf.Tensor {
  const { kind, kernel, stride, pad, countsPadding } = layer
  if (kind === 'max' && areAllEqual([...kernel, ...stride]) && areAllEqual([0, ...pad]))
    return tf.maxPool(x, kernel, stride, 'valid')
  // Of two equal values, the first gets the gradient.
  if (kind === 'max')
    return listTapImages(x, layer, shape, MAX_POOL_PADDING).reduce((a, b) => tf.maximum(a, b))
  const sumWindows = (images: tf.Tensor) =>
    listTapImages(images, layer, shape).reduce((a, b) => tf.add(a, b))
  return tf.div(
    sumWindows(x),
    countsPadding ? kernel[0] * kernel[1] : sumWindows(tf.ones([1, x.shape[1], x.shape[2], 1])),
  )
}
