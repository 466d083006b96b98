/*
 * A *common checkpoint* lets a run in tabs continue after it was stopped or its browser was closed.
 * The host names a step that lies a little ahead, and every worker stores its own state on its own
 * device when it gets there, without waiting for the others. That state is its *part*.
 */

import type { WorkerState } from '../../engine/index.ts'
import type { RunStatus } from '../coordinator/plan.ts'

/** Names one worker's state in a run. */
export interface CheckpointPart {
  step: number
  worker: number
  /** The numbers of the workers that trained at that step, on any device. */
  members: number[]
}

export interface WorkerCheckpoint extends Omit<CheckpointPart, 'step'> {
  run: string
  state: WorkerState
}

/** Stores a state, and says whether other tabs are still to store theirs. Rejects with the reason. */
export type StoreCheckpointPart = (part: WorkerCheckpoint) => Promise<{ awaitsOthers: boolean }>

/**
 * Finds the state with which a worker of a continued run goes on; null if this device has none.
 * `exactAmong` lists the workers with which it would go on as if nothing had happened.
 */
export type FindOwnState = (
  run: RunStatus,
  worker: number,
) => Promise<{ state: WorkerState; exactAmong: number[] | null } | null>

const hasPart = (parts: readonly Omit<CheckpointPart, 'members'>[], step: number, worker: number) =>
  parts.some((part) => part.step === step && part.worker === worker)

/** Whether a step has the part of each of its workers that this device has stored before. */
export function hasAllLocalParts(parts: readonly CheckpointPart[], step: number): boolean {
  const members = parts.find((part) => part.step === step)?.members ?? []
  const previousStep = Math.max(...parts.map((part) => (part.step < step ? part.step : -1)))
  return members.every(
    (worker) => !hasPart(parts, previousStep, worker) || hasPart(parts, step, worker),
  )
}

/**
 * Whether a step can be deleted while `newStep` is written: a step between them has the parts of all
 * its workers. That one is the fallback, because the new step may never get all its parts.
 */
export function isStepSuperseded(
  parts: readonly Omit<CheckpointPart, 'members'>[],
  step: number,
  newStep: number,
): boolean {
  const ownParts = parts.filter((part) => part.step === step)
  const laterSteps = new Set(
    parts.flatMap((part) => (part.step > step && part.step < newStep ? part.step : [])),
  )
  return [...laterSteps].some((laterStep) =>
    ownParts.every(({ worker }) => hasPart(parts, laterStep, worker)),
  )
}
