import * as tf from '@tensorflow/tfjs'
import { type Activation, activate, createArithmetic } from '../../models/activations.ts'

const { add, sub, mul, div, minimum: min, maximum: max } = tf
const above = (a: tf.Tensor | number, b: tf.Tensor | number) => tf.cast(tf.greater(a, b), 'float32')
const overRoot = (a: tf.Tensor | number, b: tf.Tensor | number) => div(a, tf.sqrt(b))
const arithmetic = createArithmetic<tf.Tensor>(
  (name, a, b) => ({ add, sub, mul, div, min, max, above, overRoot })[name](a, b),
  tf.exp,
)

/**
 * Computes an activation by its formula in models/activations.ts. The derivative comes from there
 * too, because tfjs defines it differently at the kinks.
 */
export function activation(x: tf.Tensor, definition: Activation): tf.Tensor {
  const withGradient = tf.customGrad((...args) => {
    const [x, save] = args as unknown as [tf.Tensor, tf.GradSaveFunc]
    save([x])
    return {
      value: activate(arithmetic, definition, x),
      gradFunc: (dy: tf.Tensor, [x]: tf.Tensor[]) => activate(arithmetic, definition, x, dy),
    }
  })
  return withGradient(x)
}
