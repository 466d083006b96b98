/* A worker's state as plain data, which can be saved, sent to another tab, and restored. */

import type { SavedMemory } from '../base/memory.ts'
import type { BatchPosition } from '../data/batches.ts'
import type { Totals } from './counters.ts'
import type { EvaluatedModels } from './drift.ts'
import type { DatasetCopy } from './events.ts'

/** A copy of a model in main memory, which remains when a device is lost. */
export interface Snapshot {
  parameters: Float32Array
  /** BatchNorm's statistics and whitening filters; null without any, and for an initial model */
  state: Float32Array | null
}

/**
 * The time between two snapshots. If the device is lost, so are the steps since the last one.
 */
export const SNAPSHOT_INTERVAL_MS = 1_000

/** The tensors that a worker trains but never sends (personal-tensors.ts). */
export interface PersonalState {
  /** the personal tensors and their optimizer; absent before the first step */
  memory?: SavedMemory
  /** the model's whole state that is not trained: BatchNorm's statistics and whitening filters */
  state: Float32Array | null
}

/**
 * The state of a worker between two rounds, with everything needed to continue here or elsewhere.
 * This is plain data.
 */
export interface WorkerState {
  /** number of gradient steps so far */
  steps: number
  /** what the algorithm keeps between steps, such as its momentum */
  algorithm: SavedMemory
  /** BatchNorm's statistics and whitening filters */
  modelState: Float32Array | null
  personal?: PersonalState
  /**
   * the models of the last evaluation, with which the next one measures client drift; null before
   * the first evaluation
   */
  evaluated: EvaluatedModels | null
  /**
   * the initial model of the run, with its tensors not yet sorted into groups; absent if it follows
   * from the settings
   */
  start?: Float32Array
  /** the position in the stream of batches; null at the beginning of the first epoch */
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
   * What the worker has recorded to detect implausible messages: their usual norms in gossip
   * (`ofNeighbors`) and in averages (`ofAll`), and how often it has refused some. Absent if there
   * is no record.
   */
  heard?: {
    ofNeighbors: Record<string, number>
    ofAll: Record<string, number>
    refusals: Record<string, number>
  }
}
