import * as tf from '@tensorflow/tfjs'
import type { AttentionMask } from '../../models/types.ts'

/** This score becomes zero in a softmax. */
const MASKED_SCORE = -987654321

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
  const headSize = width / heads
  /** Returns q, k or v as [N, heads, tokens, headSize]. */
  const selectQkvPart = (index: number) =>
    tf.transpose(
      tf
        .slice(qkv, [0, 0, index * width], [count, tokens, width])
        .reshape([count, tokens, heads, headSize]),
      [0, 2, 1, 3],
    )
  // The temperature multiplies q, which has fewer values than the scores.
  const q = tf.mul(
    selectQkvPart(0),
    temperature ? temperature.reshape([heads, 1, 1]) : 1 / Math.sqrt(headSize),
  )
  const scores = tf.matMul(q, selectQkvPart(1), false, true)
  const weights = tf.softmax(mask === 'none' ? scores : applyMask(scores, mask, tokens))
  return tf
    .transpose(tf.matMul(weights, selectQkvPart(2)), [0, 2, 1, 3])
    .reshape([count, tokens, width])
}

function applyMask(scores: tf.Tensor, mask: AttentionMask, tokens: number): tf.Tensor {
  const diagonal = tf.eye(tokens)
  const isMasked =
    mask === 'self' ? diagonal : tf.linalg.bandPart(tf.ones([tokens, tokens]), 0, -1).sub(diagonal)
  return tf.add(tf.mul(scores, tf.sub(1, isMasked)), tf.mul(isMasked, MASKED_SCORE))
}
