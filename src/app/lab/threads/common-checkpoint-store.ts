/*
 * Stores *common checkpoints* in IndexedDB, which all tabs of a browser share. Each tab of a run
 * stores its own worker's state as one *part*, and the checkpoint of a step is *whole* when all
 * parts are there. Each change is one transaction, so a crash cannot delete an old checkpoint
 * without storing the new part.
 */

import {
  type CheckpointPart,
  type CheckpointStore,
  isCheckpointSuperseded,
  listWholeSteps,
  type StoreCheckpointPart,
} from '../../../cluster/index.ts'
import { withStorageTimeout } from '../../base/database.ts'
import { describeStorageError } from '../../base/storage.ts'
import { selectByPrefix } from '../../record/database/checkpoints.ts'
import { type CheckpointKey, database } from '../../record/database/schema.ts'

const TIMEOUT_MS = 30_000

const { checkpointParts } = database

async function listParts(run: string): Promise<CheckpointPart[]> {
  const keys = await selectByPrefix(checkpointParts, run).primaryKeys()
  return keys.map(([, step, worker]: CheckpointKey) => ({ step, worker }))
}

export const storeCheckpointPart: StoreCheckpointPart = async ({
  run,
  worker,
  workerCount,
  state,
}) => {
  const putAndPrune = async () => {
    await checkpointParts.put(state, [run, state.steps, worker])
    const parts = await listParts(run)
    const wholeSteps = listWholeSteps(parts, workerCount)
    for (const part of parts)
      if (isCheckpointSuperseded(part.step, wholeSteps, state.steps))
        await checkpointParts.delete([run, part.step, part.worker])
    return { isWhole: wholeSteps.includes(state.steps) }
  }
  try {
    const writing = database.transaction('rw', checkpointParts, putAndPrune)
    return await withStorageTimeout(writing, TIMEOUT_MS)
  } catch (error) {
    throw new Error(await describeStorageError(error), { cause: error })
  }
}

export const commonCheckpoints = {
  async listRuns() {
    const keys = await withStorageTimeout(checkpointParts.toCollection().primaryKeys(), TIMEOUT_MS)
    return [...new Set(keys.map(([run]) => run))]
  },
  listWholeSteps: async (run, workerCount) =>
    listWholeSteps(await withStorageTimeout(listParts(run), TIMEOUT_MS), workerCount),
  async load(run, step) {
    const states = await selectByPrefix(checkpointParts, run, step).toArray()
    return states.length > 0 ? states : null
  },
  async delete(run) {
    await selectByPrefix(checkpointParts, run).delete()
  },
} satisfies CheckpointStore
