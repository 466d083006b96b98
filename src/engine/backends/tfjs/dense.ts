import * as tf from '@tensorflow/tfjs'
import { asRows, columnSum } from './layer-parts.ts'

/** Computes x W + b over the last axis. */
export function dense(x: tf.Tensor, weight: tf.Tensor2D, bias: tf.Tensor1D | null): tf.Tensor {
  // With one row per image, the built-in gradient of tfjs is fast enough. The hand-written one
  // below adds in another order, which would change the results of stored runs.
  if (x.rank === 2) {
    const y = tf.matMul(x as tf.Tensor2D, weight)
    return bias ? tf.add(y, bias) : y
  }
  const rows = multiplyMatrices(asRows(x), weight)
  const y = bias ? addBias(rows, bias) : rows
  return y.reshape([...x.shape.slice(0, -1), weight.shape[1]])
}

/**
 * Computes x W with its own gradient, which transposes factors before the product. tfjs-wasm
 * multiplies transposed factors in a plain loop, which is about ten times slower.
 */
function multiplyMatrices(x: tf.Tensor2D, weight: tf.Tensor2D): tf.Tensor2D {
  const withGradient = tf.customGrad((...args) => {
    const [x, weight, save] = args as unknown as [tf.Tensor2D, tf.Tensor2D, tf.GradSaveFunc]
    save([x, weight])
    const gradFunc = (dy: tf.Tensor, saved: tf.Tensor[]) => {
      const [x, weight] = saved as [tf.Tensor2D, tf.Tensor2D]
      return [
        tf.matMul(dy as tf.Tensor2D, tf.transpose(weight)),
        tf.matMul(tf.transpose(x), dy as tf.Tensor2D),
      ]
    }
    return { value: tf.matMul(x, weight), gradFunc }
  })
  return withGradient(x, weight) as tf.Tensor2D
}

function addBias(rows: tf.Tensor2D, bias: tf.Tensor1D): tf.Tensor2D {
  const withGradient = tf.customGrad((...args) => {
    const [rows, bias] = args as [tf.Tensor2D, tf.Tensor1D]
    return {
      value: tf.add<tf.Tensor2D>(rows, bias),
      gradFunc: (dy: tf.Tensor) => [dy, columnSum(dy)],
    }
  })
  return withGradient(rows, bias) as tf.Tensor2D
}
