/*
 * Stores *common checkpoints* in IndexedDB, which all tabs of a browser share. Each tab of a run
 * stores its own worker's state as one *part*, and the checkpoint of a step is *whole* when all
 * parts are there. Each change is one transaction, so a crash cannot delete an old checkpoint
 * without storing the new part.
 */

import { type DBSchema, openDB } from 'idb'
import {
  type CheckpointPart,
  type CheckpointStore,
  isCheckpointSuperseded,
  listWholeSteps,
  type StoreCheckpointPart,
} from '../../../cluster/index.ts'
import type { WorkerState } from '../../../engine/index.ts'
import { awaitTransaction, createLazyConnection, withStorageTimeout } from '../../base/database.ts'
import { describeStorageError } from '../../base/storage.ts'

type Key = [run: string, step: number, worker: number]

interface Tables extends DBSchema {
  states: { key: Key; value: WorkerState }
}

const TIMEOUT_MS = 30_000

const getDatabase = createLazyConnection((terminated) =>
  openDB<Tables>('tabswarm-checkpoints', 1, {
    upgrade: (database) => void database.createObjectStore('states'),
    terminated,
  }),
)

/**
 * Returns the range of all keys with this prefix. In IndexedDB, an array sorts after all numbers.
 */
const createKeyRange = (...prefix: [run: string, step?: number]) =>
  IDBKeyRange.bound(prefix, [...prefix, []])

const toPart = ([, step, worker]: Key): CheckpointPart => ({ step, worker })

export const storeCheckpointPart: StoreCheckpointPart = async ({
  run,
  worker,
  workerCount,
  state,
}) => {
  async function write() {
    // Strict durability flushes the new part to disk, which matters because this transaction also
    // deletes older checkpoints.
    const transaction = (await getDatabase()).transaction('states', 'readwrite', {
      durability: 'strict',
    })
    const { store } = transaction
    const putAndPrune = async () => {
      await store.put(state, [run, state.steps, worker])
      const parts = (await store.getAllKeys(createKeyRange(run))).map(toPart)
      const wholeSteps = listWholeSteps(parts, workerCount)
      for (const part of parts)
        if (isCheckpointSuperseded(part.step, wholeSteps, state.steps))
          await store.delete([run, part.step, part.worker])
      return { isWhole: wholeSteps.includes(state.steps) }
    }
    const result = putAndPrune()
    await awaitTransaction(transaction, [result])
    return result
  }
  try {
    return await withStorageTimeout(write(), TIMEOUT_MS)
  } catch (error) {
    throw new Error(await describeStorageError(error), { cause: error })
  }
}

const listKeys = (range?: IDBKeyRange) =>
  withStorageTimeout(
    getDatabase().then((database) => database.getAllKeys('states', range)),
    TIMEOUT_MS,
  )

export const commonCheckpoints = {
  listRuns: async () => [...new Set((await listKeys()).map(([run]) => run))],
  listWholeSteps: async (run, workerCount) =>
    listWholeSteps((await listKeys(createKeyRange(run))).map(toPart), workerCount),
  async load(run, step) {
    const states = await (await getDatabase()).getAll('states', createKeyRange(run, step))
    return states.length > 0 ? states : null
  },
  delete: async (run) => (await getDatabase()).delete('states', createKeyRange(run)),
} satisfies CheckpointStore

/** Moves a checkpoint to the new id that a run gets when it continues. */
export async function moveCommonCheckpoint(
  oldRunId: string,
  step: number,
  newRunId: string,
): Promise<void> {
  const transaction = (await getDatabase()).transaction('states', 'readwrite')
  const { store } = transaction
  const move = async () => {
    const states = await store.getAll(createKeyRange(oldRunId, step))
    for (const [worker, state] of states.entries()) await store.put(state, [newRunId, step, worker])
    await store.delete(createKeyRange(oldRunId))
  }
  await awaitTransaction(transaction, [move()])
}
