import type { Algorithm } from '../algorithms/types.ts'
import type { ModelRunner } from '../backends/types.ts'
import type { Memory, SavedMemory } from '../base/memory.ts'
import type { Vector } from '../base/vector.ts'
import type { BatchPosition } from '../data/batches.ts'
import type { Totals } from './counters.ts'
import type { EvaluatedModels } from './drift.ts'
import type { Evaluator } from './evaluation.ts'
import type { DatasetCopy } from './events.ts'
import type { PersonalState, PersonalTensors } from './personal-tensors.ts'
import type { Sketcher } from './sketcher.ts'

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

/** A copy of a model in main memory, which remains when a device is lost. */
export interface Snapshot {
  parameters: Float32Array
  /** BatchNorm's statistics and whitening filters; null without any, and for an initial model */
  state: Float32Array | null
}

/**
 * A worker between two rounds, with everything needed to continue here or elsewhere. This is plain
 * data.
 */
export interface WorkerState {
  /** number of gradient steps so far */
  steps: number
  algorithm: SavedMemory
  /** BatchNorm's statistics and whitening filters */
  modelState: Float32Array | null
  personal?: PersonalState
  /** models of the last evaluation, for the drift; null before the first */
  evaluated: EvaluatedModels | null
  /**
   * the model with which the run began, without groups; absent: the one that follows from its
   * settings
   */
  start?: Float32Array
  /** null: at the beginning of the first epoch */
  batches: BatchPosition | null
  totals: Totals
  /**
   * with the user's own data: how many examples this worker had, and their hash; absent in files of
   * release 0.2.0
   */
  examples?: { count: number; fingerprint: string }
  /** with a published data set: which copy this worker had; absent in files up to release 0.4.0 */
  datasetCopy?: DatasetCopy
  /**
   * What it has learned about the others' messages: how large they usually are, and how often it
   * has refused them. Absent: nothing.
   */
  heard?: {
    ofNeighbors: Record<string, number>
    ofAll: Record<string, number>
    refusals: Record<string, number>
  }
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
