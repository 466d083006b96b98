import * as tf from '@tensorflow/tfjs'
import type { Mode, Parameter, StateSlot } from '../../models/types.ts'

/** What a layer can use in addition to its inputs. */
export interface LayerContext {
  /** the state changes only in `training` */
  mode: Mode
  /** Each example's seed for dropout, which is only needed in training. */
  seeds?: Uint32Array
  /** Returns a parameter from the flat vector, in its shape. */
  parameter(parameter: Parameter): tf.Tensor
  /** Returns a slot's values before this batch, [size]. */
  state(slot: StateSlot): tf.Tensor1D
  /** Sets a slot's values for the next batch; only in training. */
  replaceState(slot: StateSlot, values: tf.Tensor1D): void
}

/**
 * Sums over all axes except the last: [..., C] -> [C]. It multiplies with ones, because on wasm
 * tfjs would transpose the whole tensor before such a sum.
 */
export function columnSum(x: tf.Tensor): tf.Tensor1D {
  const rows = asRows(x)
  return tf.matMul(tf.ones([1, rows.shape[0]]), rows).reshape([rows.shape[1]])
}

/** [..., C] -> [rows, C] */
export function asRows(x: tf.Tensor): tf.Tensor2D {
  return x.reshape([-1, x.shape[x.rank - 1]])
}

/**
 * Returns the mean over all positions: [N, H, W, C] -> [N, 1, 1, C]. It uses average pooling,
 * because on wasm a reduction over inner axes would transpose the whole tensor first.
 */
export function spatialMean(x: tf.Tensor4D): tf.Tensor4D {
  return tf.avgPool(x, [x.shape[1], x.shape[2]], 1, 'valid')
}
