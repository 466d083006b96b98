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
  /** takes the algorithm's steps, if the run has sketches */
  sketcher?: Sketcher
  /** Present with parameter groups. `runner` then has only the shared tensors. */
  personal?: PersonalTensors
  /**
   * Measures BatchNorm's statistics for a model again, by default with all other workers
   * (calibration.ts). Absent if the run does not.
   */
  calibrate?(at: Vector, options?: CalibrationOptions): Promise<void>
  /** False once the device is lost. */
  usable(): boolean
}

export interface CalibrationOptions {
  /** Uses only this worker's examples, and sends nothing. */
  isLocal?: boolean
  maxExamples?: number
}

/** How to replace a lost device. */
export interface Recovery {
  /** the model with which the run begins */
  start: Snapshot
  /** whether a GPU that is lost repeatedly is replaced by the CPU */
  fallsBack?: boolean
  /**
   * Creates a worker with this model on another device. Resolves when it is in a roster in which it
   * has to settle. The reason is shown to the user.
   */
  replace(model: Snapshot, reason: string): Promise<DeviceObjects>
}
