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
  for (const [axis, outputSize] of shape.entries()) {
    const [inputSize, innerSize] = [
      y.shape[axis + 1],
      tf.util.sizeFromShape(y.shape.slice(axis + 2)),
    ]
    if (from[axis] === 0 && step[axis] === 1 && outputSize === inputSize) continue
    const padding: [number, number] = [
      Math.max(0, -from[axis]),
      Math.max(0, from[axis] + outputSize * step[axis] - inputSize),
    ]
    const padded = tf.pad(
      y.reshape([-1, inputSize, innerSize]),
      [[0, 0], padding, [0, 0]],
      paddingValue,
    )
    // The axis is cut into blocks of `step` entries, and the first of each block is kept.
    const strideBlocks = padded
      .slice([0, Math.max(0, from[axis]), 0], [-1, outputSize * step[axis], -1])
      .reshape([-1, step[axis], innerSize])
    y = strideBlocks.slice([0, 0, 0], [-1, 1, -1]).reshape(y.shape.with(axis + 1, outputSize))
  }
  return y
}

/** Returns, for each tap (position in the window), the image of the pixels that it reads. */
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

/** @param outputShape the shape of the result for one example */
export function conv(
  x: tf.Tensor4D,
  weight: tf.Tensor4D,
  layer: Extract<Layer, { op: 'conv' }>,
  outputShape: number[],
): tf.Tensor {
  const { groups, stride, pad } = layer
  if (groups === 1 && areAllEqual(stride) && areAllEqual(pad))
    return tf.conv2d(x, weight, stride[0], pad[0])
  const taps = listTapImages(x, layer, outputShape)
  const [, , inChannels, outChannels] = weight.shape
  const patches = tf
    .stack(taps)
    .reshape([taps.length, -1, groups, inChannels])
    .transpose([2, 1, 0, 3])
  const filters = weight.reshape([-1, groups, outChannels / groups]).transpose([1, 0, 2])
  const products = tf.matMul(patches.reshape([groups, -1, taps.length * inChannels]), filters)
  return products.transpose([1, 0, 2]).reshape([-1, ...outputShape])
}

/** The padding of max pooling. It is far below all activations, and finite, which WGSL requires. */
const MAX_POOL_PADDING = -1e38

export function pool(
  x: tf.Tensor4D,
  layer: Extract<Layer, { op: 'pool' }>,
  outputShape: number[],
): tf.Tensor {
  const { kind, kernel, stride, pad, countsPadding } = layer
  if (kind === 'max' && areAllEqual([...kernel, ...stride]) && areAllEqual([0, ...pad]))
    return tf.maxPool(x, kernel, stride, 'valid')
  // Of two equal values, the first gets the gradient.
  if (kind === 'max')
    return listTapImages(x, layer, outputShape, MAX_POOL_PADDING).reduce((a, b) => tf.maximum(a, b))
  const sumWindows = (images: tf.Tensor) =>
    listTapImages(images, layer, outputShape).reduce((a, b) => tf.add(a, b))
  return tf.div(
    sumWindows(x),
    countsPadding ? kernel[0] * kernel[1] : sumWindows(tf.ones([1, x.shape[1], x.shape[2], 1])),
  )
}
