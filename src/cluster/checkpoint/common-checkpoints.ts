/*
 * A *common checkpoint* lets a run in tabs continue after the browser was closed. The host names a
 * step that lies a little ahead, and every worker stores its own state when it gets there, without
 * waiting for the others. The checkpoint is *whole* once the states of all workers are stored.
 */

import {
  LARGE_MODEL_SIZE,
  type RunConfig,
  userDataOf,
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

/** The step of the newest whole checkpoint; null if there is none. */
export function findWholeStep(
  parts: readonly CheckpointPart[],
  workerCount: number,
): number | null {
  const countParts = (step: number) => parts.filter((part) => part.step === step).length
  const wholeSteps = parts
    .map(({ step }) => step)
    .filter((step) => countParts(step) === workerCount)
  return wholeSteps.length > 0 ? Math.max(...wholeSteps) : null
}

/** Only the newest whole checkpoint is needed, and the one that is being written. */
export function listObsoleteParts(
  parts: readonly CheckpointPart[],
  workerCount: number,
): CheckpointPart[] {
  const wholeStep = findWholeStep(parts, workerCount)
  const newestStep = Math.max(...parts.map(({ step }) => step))
  return parts.filter(({ step }) => step !== wholeStep && step !== newestStep)
}

interface CheckpointedRun {
  config: RunConfig
  parameters: number
  /** Which browser each worker's tab is in; null for a worker without one. */
  browsers: readonly (string | null)[]
}

/** Why a run gets no common checkpoints, as a clause; null if it gets them. */
export function explainNoCheckpoints({
  config,
  parameters,
  browsers,
}: CheckpointedRun): string | null {
  if (config.privacy.id !== 'none')
    return 'with secure aggregation or differential privacy, no round may be sent twice'
  if (userDataOf(config)) return 'your own data stays only in its tab'
  if (parameters > LARGE_MODEL_SIZE) return 'its model is too large for the browser’s storage'
  if (browsers.includes(null) || new Set(browsers).size > 1)
    return 'its workers are not all in one browser'
  return null
}
