/*
 * Stores *common checkpoints* in IndexedDB, which all tabs of a browser share. Each tab of a run
 * stores its own worker's state as one *part*. Each change is one transaction, so a crash cannot
 * delete an old checkpoint without storing the new part.
 */

import {
  type CheckpointPart,
  hasAllLocalParts,
  isStepSuperseded,
  type StoreCheckpointPart,
} from '../../../cluster/index.ts'
import { withStorageTimeout } from '../../base/database.ts'
import { describeStorageError } from '../../base/storage.ts'
import { selectByPrefix } from '../../record/database/checkpoints.ts'
import { database } from '../../record/database/schema.ts'

const TIMEOUT_MS = 30_000

const { checkpointParts } = database

/** @param initialWorkers those with which the run began, as in all checkpoints of release 0.6.0 */
export async function listParts(
  run: string,
  initialWorkers: number[] = [],
): Promise<CheckpointPart[]> {
  const keys = await selectByPrefix(checkpointParts, run).primaryKeys()
  return keys.map(([, step, worker, members = initialWorkers]) => ({ step, worker, members }))
}

/** Loads the states of a step, or that of one worker, in the order of their numbers. */
export const loadParts = (...prefix: [run: string, step: number, worker?: number]) =>
  selectByPrefix(checkpointParts, ...prefix).toArray()

export const storeCheckpointPart: StoreCheckpointPart = async ({ run, worker, members, state }) => {
  const putAndPrune = async () => {
    await selectByPrefix(checkpointParts, run, state.steps, worker).delete()
    await checkpointParts.put(state, [run, state.steps, worker, members])
    const parts = await listParts(run)
    for (const step of new Set(parts.map(({ step }) => step)))
      if (isStepSuperseded(parts, step, state.steps))
        await selectByPrefix(checkpointParts, run, step).delete()
    return { awaitsOthers: !hasAllLocalParts(parts, state.steps) }
  }
  try {
    const writing = database.transaction('rw', checkpointParts, putAndPrune)
    return await withStorageTimeout(writing, TIMEOUT_MS)
  } catch (error) {
    throw new Error(await describeStorageError(error), { cause: error })
  }
}
