/*
 * GroupNorm and EvoNorm in TensorFlow.js.
 */

import * as tf from '@tensorflow/tfjs'
import { spatialMean } from './layer-parts.ts'

/**
 * Group normalization of [N, H, W, C] with its own gradient: y = scale (x - mean_g) / sqrt(var_g +
 * epsilon) + bias, with mean and variance for each image and group of neighboring channels.
 *
 * Means over positions use average pooling, and everything else is broadcast from [N, 1, 1, C],
 * because both are fast on wasm.
 */
export function groupNorm(
  x: tf.Tensor4D,
  scale: tf.Tensor1D,
  bias: tf.Tensor1D,
  groups: number,
  epsilon: number,
): tf.Tensor4D {
  const withGradient = tf.customGrad((...args) => {
    const [x, scale, bias, save] = args as unknown as [
      tf.Tensor4D,
      tf.Tensor1D,
      tf.Tensor1D,
      tf.GradSaveFunc,
    ]
    const centered = tf.sub<tf.Tensor4D>(x, groupMean(x, groups))
    const invStd = tf.rsqrt(tf.add(groupMean(tf.square(centered) as tf.Tensor4D, groups), epsilon))
    const normalized = tf.mul(centered, invStd)
    save([normalized, invStd, scale])
    const gradFunc = (dy: tf.Tensor, saved: tf.Tensor[]) => {
      const [normalized, invStd, scale] = saved as [tf.Tensor4D, tf.Tensor4D, tf.Tensor1D]
      const [batchSize, height, width] = normalized.shape
      const product = tf.mul(dy, normalized) as tf.Tensor4D
      const meanDy = spatialMean(dy as tf.Tensor4D)
      const meanProduct = spatialMean(product)
      const positions = height * width
      // The gradient of `normalized` is scale dy, so both group means weight channels by their
      // scale.
      const groupMeanDy = averageWithinGroups(tf.mul(meanDy, scale), groups)
      const groupMeanProduct = averageWithinGroups(tf.mul(meanProduct, scale), groups)
      const dx = tf.sub(
        tf.mul(dy, tf.mul(scale, invStd)),
        tf.mul(invStd, tf.add(groupMeanDy, tf.mul(normalized, groupMeanProduct))),
      )
      const dScale = tf.mul(tf.sum(meanProduct.reshape([batchSize, -1]), 0), positions)
      const dBias = tf.mul(tf.sum(meanDy.reshape([batchSize, -1]), 0), positions)
      return [dx, dScale, dBias]
    }
    return { value: tf.add(tf.mul(normalized, scale), bias) as tf.Tensor4D, gradFunc }
  })
  return withGradient(x, scale, bias) as tf.Tensor4D
}

/**
 * EvoNorm-S0 of [N, H, W, C], as in models/types.ts. Its gradient is left to tfjs's automatic
 * differentiation, so it serves as a check of the hand-written gradients of the other backends.
 */
export function evoNorm(
  x: tf.Tensor4D,
  scale: tf.Tensor1D,
  bias: tf.Tensor1D,
  groups: number,
  epsilon: number,
): tf.Tensor4D {
  const [batchSize, height, width, channels] = x.shape
  const grouped = x.reshape([batchSize, height * width, groups, channels / groups])
  const averageOverGroup = (values: tf.Tensor) => tf.mean(tf.mean(values, 3, true), 1, true)
  const variance = averageOverGroup(tf.square(tf.sub(grouped, averageOverGroup(grouped))))
  const hardswish = tf.mul(grouped, tf.clipByValue(tf.add(tf.div(grouped, 6), 0.5), 0, 1))
  return tf.add(
    tf.mul(tf.mul(hardswish, tf.rsqrt(tf.add(variance, epsilon))).reshape(x.shape), scale),
    bias,
  )
}

/** Replaces every channel by the mean of its group: [N, 1, 1, C] -> [N, 1, 1, C]. */
function averageWithinGroups(x: tf.Tensor, groups: number): tf.Tensor4D {
  const [batchSize, , , channels] = x.shape as [number, number, number, number]
  const mean = tf.mean(x.reshape([batchSize, groups, channels / groups]), 2, true)
  return tf.tile(mean, [1, 1, channels / groups]).reshape([batchSize, 1, 1, channels])
}

/**
 * Replaces every channel by the mean of its group over all positions: [N, H, W, C] -> [N, 1, 1, C].
 */
function groupMean(x: tf.Tensor4D, groups: number): tf.Tensor4D {
  return averageWithinGroups(spatialMean(x), groups)
}
