import * as tf from '@tensorflow/tfjs'
import type { AttentionMask } from '../../models/types.ts'

/** This score becomes zero in a softmax. */
const MASKED = -987654321

/**
 * Multi-head attention: softmax(temperature q k') v for each head, softmax over the keys.
 *
 * @param qkv [N, tokens, 3 width], q, k and v side by side, each with its heads side by side
 * @param temperature [heads], or null for 1 / sqrt(width / heads)
 * @returns [N, tokens, width], heads side by side again
 */
export function attention(
  qkv: tf.Tensor3D,
  heads: number,
  temperature: tf.Tensor1D | null,
  mask: AttentionMask,
): tf.Tensor3D {
  const [count, tokens, columns] = qkv.shape
  const width = columns / 3
  const size = width / heads
  /** [N, heads, tokens, size] */
  const third = (index: number) =>
    tf.transpose(
      tf
        .slice(qkv, [0, 0, index * width], [count, tokens, width])
        .reshape([count, tokens, heads, size]),
      [0, 2, 1, 3],
    )
  // The temperature multiplies q, which has fewer values than the scores.
  const q = tf.mul(third(0), temperature ? temperature.reshape([heads, 1, 1]) : 1 / Math.sqrt(size))
  const scores = tf.matMul(q, third(1), false, true)
  const weights = tf.softmax(mask === 'none' ? scores : masked(scores, mask, tokens))
  return tf.transpose(tf.matMul(weights, third(2)), [0, 2, 1, 3]).reshape([count, tokens, width])
}

function masked(scores: tf.Tensor, mask: AttentionMask, tokens: number): tf.Tensor {
  const diagonal = tf.eye(tokens)
  const hidden =
    mask === 'self' ? diagonal : tf.linalg.bandPart(tf.ones([tokens, tokens]), 0, -1).sub(diagonal)
  return tf.add(tf.mul(scores, tf.sub(1, hidden)), tf.mul(hidden, MASKED))
}
