/*
 * Where a browser keeps the checkpoints from which interrupted runs continue. Simulations and runs
 * in tabs write theirs in different ways, but are found, loaded and deleted alike, by one rule:
 *
 * Something stored is deleted only when something at least as complete has taken its place, or when
 * the user asks.
 */

import type { SavedWorkers } from '../simulation/types.ts'

export interface CheckpointStore {
  /** Lists the ids of the runs of which anything is stored. */
  listRuns(): Promise<string[]>
  /** Lists the steps of a run's *whole* checkpoints, which have the states of all its workers. */
  listWholeSteps(runId: string, workerCount: number): Promise<number[]>
  /** Null if there is no such checkpoint. @throws CheckpointError */
  load(runId: string, step: number): Promise<SavedWorkers | null>
  /** Deletes everything of a run. */
  delete(runId: string): Promise<void>
}

/**
 * Returns whether a stored step can be deleted while a checkpoint of `newStep` is written. The
 * latest whole checkpoint before it is kept as a fallback, because the run's metrics up to the new
 * step may not be stored yet.
 */
export function isCheckpointSuperseded(
  step: number,
  wholeSteps: readonly number[],
  newStep: number,
): boolean {
  const lastWholeStep = Math.max(...wholeSteps.filter((wholeStep) => wholeStep < newStep))
  return step < newStep && step !== lastWholeStep
}
