/*
 * The common checkpoints of runs in tabs, in IndexedDB. All tabs of a browser share it. Each change
 * is one transaction, so a crash never leaves a run with less than it had.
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
import { answered, completed, reopened } from '../../base/database.ts'
import { storageProblem } from '../../base/storage.ts'

type Key = [run: string, step: number, worker: number]

interface Tables extends DBSchema {
  states: { key: Key; value: WorkerState }
}

const TIMEOUT_MS = 30_000

const getDatabase = reopened((terminated) =>
  openDB<Tables>('tabswarm-checkpoints', 1, {
    upgrade: (database) => void database.createObjectStore('states'),
    terminated,
  }),
)

/** All keys that begin like this. An array sorts after all numbers. */
const createRange = (...prefix: [run: string, step?: number]) =>
  IDBKeyRange.bound(prefix, [...prefix, []])

const toPart = ([, step, worker]: Key): CheckpointPart => ({ step, worker })

export const storeCheckpointPart: StoreCheckpointPart = async ({
  run,
  worker,
  workerCount,
  state,
}) => {
  async function write() {
    // Earlier checkpoints are deleted here, so the new ones must really be on the disk.
    const transaction = (await getDatabase()).transaction('states', 'readwrite', {
      durability: 'strict',
    })
    const { store } = transaction
    const putAndPrune = async () => {
      await store.put(state, [run, state.steps, worker])
      const parts = (await store.getAllKeys(createRange(run))).map(toPart)
      const wholeSteps = listWholeSteps(parts, workerCount)
      for (const part of parts)
        if (isCheckpointSuperseded(part.step, wholeSteps, state.steps))
          await store.delete([run, part.step, part.worker])
      return { isWhole: wholeSteps.includes(state.steps) }
    }
    const result = putAndPrune()
    await completed(transaction, [result])
    return result
  }
  try {
    return await answered(write(), TIMEOUT_MS)
  } catch (error) {
    throw new Error(await storageProblem(error), { cause: error })
  }
}

const listKeys = (range?: IDBKeyRange) =>
  answered(
    getDatabase().then((database) => database.getAllKeys('states', range)),
    TIMEOUT_MS,
  )

export const commonCheckpoints = {
  listRuns: async () => [...new Set((await listKeys()).map(([run]) => run))],
  listWholeSteps: async (run, workerCount) =>
    listWholeSteps((await listKeys(createRange(run))).map(toPart), workerCount),
  async load(run, step) {
    const states = await (await getDatabase()).getAll('states', createRange(run, step))
    return states.length > 0 ? states : null
  },
  delete: async (run) => (await getDatabase()).delete('states', createRange(run)),
} satisfies CheckpointStore

/** A run gets a new id when it continues, and takes its checkpoint along. */
export async function moveCommonCheckpoint(
  run: string,
  step: number,
  newRun: string,
): Promise<void> {
  const transaction = (await getDatabase()).transaction('states', 'readwrite')
  const { store } = transaction
  const move = async () => {
    const states = await store.getAll(createRange(run, step))
    for (const [worker, state] of states.entries()) await store.put(state, [newRun, step, worker])
    await store.delete(createRange(run))
  }
  await completed(transaction, [move()])
}
