import type { Algorithm } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import type { Memory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import type { Evaluator } from './evaluation.ts'
import type { PersonalTensors } from './personal-tensors.ts'
import type { Sketcher } from './sketcher.ts'
import type { Snapshot } from './worker-state.ts'

/** The part of a worker that lives on its backend's device. */
export interface DeviceObjects {
  runner: ModelRunner
  /** the algorithm's memory, which includes the model */
  memory: Memory
  algorithm: Algorithm
  evaluator: Evaluator
  /** Wraps the algorithm's step, and reports small random projections of its vectors. Optional. */
  sketcher?: Sketcher
  /**
   * The tensors that this worker never sends, if it has any. `runner` then has only the shared
   * ones.
   */
  personal?: PersonalTensors
  /**
   * Measures BatchNorm's statistics for a model again, by default with all other workers
   * (calibration.ts). Absent if the run does not calibrate.
   */
  calibrate?(parameters: Vector, options?: CalibrationOptions): Promise<void>
  /** False once the device is lost. */
  usable(): boolean
}

interface CalibrationOptions {
  /** Uses only this worker's examples, and sends nothing. */
  isLocal?: boolean
  maxExamples?: number
}

/** How to replace a lost device. */
export interface Recovery {
  /** the model with which the run begins */
  start: Snapshot
  /** whether a GPU that is lost repeatedly is replaced by the CPU */
  fallsBackToCpu?: boolean
  /**
   * Sets the worker up with this model on another device. Resolves when the worker has rejoined the
   * run; it must then agree with the others on the step. `reason` is shown to the user.
   */
  replace(model: Snapshot, reason: string): Promise<DeviceObjects>
}
