/*
 * Stores the models of finished runs in IndexedDB, and deletes the oldest ones to stay within a
 * size budget. Each run has two: the local model of this tab's worker (`own`), and the average of
 * all workers' models.
 */

import { type DBSchema, openDB } from 'idb'
import { create } from 'zustand'
import { getDataTraits } from '../../../engine/index.ts'
import { awaitTransaction, createLazyConnection, withStorageTimeout } from '../../base/database.ts'
import { isEmbedded } from '../../base/embedded.ts'
import type { ShownRun } from '../../base/state.ts'
import { describeStorageError } from '../../base/storage.ts'
import { findModels, type ShownModels } from '../predictions/insight-store.ts'
import { addToLog } from '../store.ts'
import { pastRunTexts } from './texts.ts'

const BUDGET_BYTES = 200_000_000

/** A key includes the time and the size, so that old models can be pruned without loading any. */
type Key = [run: string, storedAtMs: number, bytes: number]

interface Tables extends DBSchema {
  models: { key: Key; value: ShownModels }
}

const getDatabase = createLazyConnection((terminated) =>
  openDB<Tables>('tabswarm-models', 1, {
    upgrade: (database) => void database.createObjectStore('models'),
    terminated,
  }),
)

/** Returns the range of all keys of a run. In IndexedDB, an array sorts after all numbers. */
const createKeyRange = (runId: string) => IDBKeyRange.bound([runId], [runId, []])

/** The ids of the runs whose models are stored. */
export const useRunsWithModel = create<{ ids: readonly string[] }>()(() => ({ ids: [] }))

let lastStoredRunId = ''

/**
 * Stores the models of a finished run. A model trained on the user's own data is not stored,
 * because it would outlive that data.
 */
export async function storeFinalModels({ id, config }: ShownRun): Promise<void> {
  // Only the models of the last step are stored, and only once.
  const models = findModels(id)
  if (
    models?.step !== config.steps ||
    id === lastStoredRunId ||
    isEmbedded ||
    getDataTraits(config).isPrivate
  )
    return
  lastStoredRunId = id
  await storeModels(id, models)
}

/**
 * Stores the models of a run, unless another of its tabs has already done so. Failures are logged.
 */
export async function storeModels(runId: string, models: ShownModels): Promise<void> {
  const bytes = models.own.byteLength + models.averaged.byteLength
  if (bytes > BUDGET_BYTES)
    return addToLog(
      'info',
      pastRunTexts.storedRuns.modelNotKept(
        `the browser keeps at most ${BUDGET_BYTES / 1e6} MB of models`,
      ),
    )
  try {
    const transaction = (await getDatabase()).transaction('models', 'readwrite')
    const { store } = transaction
    const putAndPrune = async () => {
      const keys = await store.getAllKeys()
      if (keys.some(([id]) => id === runId)) return
      for (const key of listKeysBeyondBudget(keys, BUDGET_BYTES - bytes)) await store.delete(key)
      await store.put(models, [runId, Date.now(), bytes])
    }
    await awaitTransaction(transaction, [putAndPrune()])
    await refreshRunsWithModel()
  } catch (error) {
    addToLog('info', pastRunTexts.storedRuns.modelNotKept(await describeStorageError(error, bytes)))
  }
}

/**
 * Returns the keys of the oldest models, which must be deleted for the others to fit into the
 * budget.
 */
export function listKeysBeyondBudget(keys: readonly Key[], budgetBytes: number): Key[] {
  const newestFirst = keys.toSorted(([, aMs], [, bMs]) => bMs - aMs)
  let totalBytes = 0
  return newestFirst.filter(([, , bytes]) => {
    totalBytes += bytes
    return totalBytes > budgetBytes
  })
}

/** Resolves with undefined if the run has no stored models, or the browser blocks storage. */
export async function loadModels(runId: string): Promise<ShownModels | undefined> {
  if (isEmbedded) return undefined
  try {
    const database = await withStorageTimeout(getDatabase())
    return await database.get('models', createKeyRange(runId))
  } catch {
    return undefined
  }
}

export async function deleteModels(runId: string): Promise<void> {
  await (await getDatabase()).delete('models', createKeyRange(runId))
  await refreshRunsWithModel()
}

/** Updates `useRunsWithModel`. Rejects if the browser blocks storage. */
export async function refreshRunsWithModel(): Promise<void> {
  if (isEmbedded) return
  const keys = await (await getDatabase()).getAllKeys('models')
  useRunsWithModel.setState({ ids: keys.map(([runId]) => runId) })
}
