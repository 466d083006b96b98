/*
 * The common checkpoints of runs in tabs, in IndexedDB. All tabs of a browser share it. Each change
 * is one transaction, so a crash never leaves a run with less than it had.
 */

import { type DBSchema, openDB } from 'idb'
import {
  type CheckpointPart,
  findWholeStep,
  listObsoleteParts,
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
    // The earlier checkpoint is deleted here, so the new one must really be on the disk.
    const transaction = (await getDatabase()).transaction('states', 'readwrite', {
      durability: 'strict',
    })
    const { store } = transaction
    const putAndPrune = async () => {
      await store.put(state, [run, state.steps, worker])
      const parts = (await store.getAllKeys(createRange(run))).map(toPart)
      for (const part of listObsoleteParts(parts, workerCount))
        await store.delete([run, part.step, part.worker])
      return { isWhole: findWholeStep(parts, workerCount) === state.steps }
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

/** The stored parts of each run. */
export async function listCheckpointParts(): Promise<Map<string, CheckpointPart[]>> {
  const keys = await answered(
    getDatabase().then((database) => database.getAllKeys('states')),
    TIMEOUT_MS,
  )
  const partsByRun = new Map<string, CheckpointPart[]>()
  for (const key of keys) partsByRun.set(key[0], [...(partsByRun.get(key[0]) ?? []), toPart(key)])
  return partsByRun
}

/** The states of one checkpoint, by worker. */
export async function loadCommonCheckpoint(run: string, step: number): Promise<WorkerState[]> {
  return (await getDatabase()).getAll('states', createRange(run, step))
}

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

export async function deleteCommonCheckpoints(run: string): Promise<void> {
  await (await getDatabase()).delete('states', createRange(run))
}
