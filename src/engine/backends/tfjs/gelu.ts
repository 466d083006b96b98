import * as tf from '@tensorflow/tfjs'

/**
 * Computes x Phi(x), where Phi is the normal distribution function 1/2 (1 + erf(x / sqrt 2)). The
 * usual approximation with tanh would be off by about 5e-4.
 */
export function gelu(x: tf.Tensor): tf.Tensor {
  const withGradient = tf.customGrad((...args) => {
    const [x, save] = args as unknown as [tf.Tensor, tf.GradSaveFunc]
    const probability = tf.mul(tf.add(tf.erf(tf.mul(x, Math.SQRT1_2)), 1), 0.5)
    save([x, probability])
    const gradFunc = (dy: tf.Tensor, saved: tf.Tensor[]) => {
      const [x, probability] = saved
      const density = tf.mul(tf.exp(tf.mul(tf.square(x), -0.5)), 1 / Math.sqrt(2 * Math.PI))
      return tf.mul(dy, tf.add(probability, tf.mul(x, density)))
    }
    return { value: tf.mul(x, probability), gradFunc }
  })
  return withGradient(x)
}
