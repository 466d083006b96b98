/*
 * A *common checkpoint* lets a run in tabs continue after the browser was closed. The host names a
 * step that lies a little ahead, and every worker stores its own state when it gets there, without
 * waiting for the others. The checkpoint is *whole* once the states of all workers are stored.
 */

import {
  getDataTraits,
  LARGE_MODEL_SIZE,
  type RunConfig,
  type WorkerState,
} from '../../engine/index.ts'

/** Names one worker's state in a run. */
export interface CheckpointPart {
  step: number
  worker: number
}

export interface WorkerCheckpoint {
  run: string
  worker: number
  workerCount: number
  state: WorkerState
}

/**
 * Stores a state, and resolves with whether its checkpoint is whole now. Rejects with the reason.
 */
export type StoreCheckpointPart = (checkpoint: WorkerCheckpoint) => Promise<{ isWhole: boolean }>

/** Lists the steps at which the states of all workers are stored. */
export function listWholeSteps(parts: readonly CheckpointPart[], workerCount: number): number[] {
  const countParts = (step: number) => parts.filter((part) => part.step === step).length
  const steps = new Set(parts.map(({ step }) => step))
  return [...steps].filter((step) => countParts(step) === workerCount)
}

interface CheckpointedRun {
  config: RunConfig
  /** The number of model parameters. */
  parameters: number
  /** Which browser each worker's tab is in; null for a worker without one. */
  browsers: readonly (string | null)[]
}

/** Returns why a run gets no common checkpoints, as a clause; null if it gets them. */
export function explainNoCheckpoints({
  config,
  parameters,
  browsers,
}: CheckpointedRun): string | null {
  if (config.privacy.id !== 'none')
    return 'with secure aggregation or differential privacy, no round may be sent twice'
  if (getDataTraits(config).isPrivate) return 'your own data stays only in its tab'
  if (parameters > LARGE_MODEL_SIZE) return 'its model is too large for the browser’s storage'
  if (browsers.includes(null) || new Set(browsers).size > 1)
    return 'its workers are not all in one browser'
  return null
}
