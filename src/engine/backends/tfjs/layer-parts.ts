import type * as tf from '@tensorflow/tfjs'
import type { Parameter, StateSlot } from '../../models/types.ts'

/** What a layer can use in addition to its inputs. */
export interface LayerContext {
  /** false: the model is being evaluated, and its state does not change */
  training: boolean
  /** as in `Batch`; only needed in training, for dropout */
  seeds?: Uint32Array
  /** Returns a parameter from the flat vector, in its shape. */
  parameter(parameter: Parameter): tf.Tensor
  /** Returns a slot's values before this batch, [size]. */
  state(slot: StateSlot): tf.Tensor1D
  /** Sets a slot's values for the next batch; only in training. */
  replaceState(slot: StateSlot, values: tf.Tensor1D): void
}
