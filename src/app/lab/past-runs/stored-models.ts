/* The models of finished runs, in IndexedDB. The newest ones stay, within a budget. */

import { type DBSchema, openDB } from 'idb'
import { create } from 'zustand'
import { userDataOf } from '../../../engine/index.ts'
import { answered, completed, reopened } from '../../base/database.ts'
import { isEmbedded } from '../../base/embedded.ts'
import type { ShownRun } from '../../base/state.ts'
import { storageProblem } from '../../base/storage.ts'
import { findModels, type ShownModels } from '../predictions/insight-store.ts'
import { addToLog } from '../store.ts'
import { pastRunTexts } from './texts.ts'

const BUDGET_BYTES = 200_000_000

/** The keys alone say which models are the oldest, and how large they are. */
type Key = [run: string, storedAtMs: number, bytes: number]

interface Tables extends DBSchema {
  models: { key: Key; value: ShownModels }
}

const getDatabase = reopened((terminated) =>
  openDB<Tables>('tabswarm-models', 1, {
    upgrade: (database) => void database.createObjectStore('models'),
    terminated,
  }),
)

const createRange = (run: string) => IDBKeyRange.bound([run], [run, []])

/** The ids of the runs whose models are stored. */
export const useRunsWithModel = create<{ ids: readonly string[] }>()(() => ({ ids: [] }))

let lastStoredRun = ''

/** A model of people's own data would outlive that data here, so it is not stored. */
export async function storeFinalModels({ id, config }: ShownRun): Promise<void> {
  const models = findModels(id)
  if (models?.step !== config.steps || id === lastStoredRun || isEmbedded || userDataOf(config))
    return
  lastStoredRun = id
  await storeModels(id, models)
}

/** Of a run's tabs, the first one that gets here stores its models. Failures are logged. */
export async function storeModels(run: string, models: ShownModels): Promise<void> {
  const bytes = models.own.byteLength + models.averaged.byteLength
  if (bytes > BUDGET_BYTES)
    return addToLog(
      'info',
      pastRunTexts.keptRuns.modelNotKept(
        `the browser keeps at most ${BUDGET_BYTES / 1e6} MB of models`,
      ),
    )
  try {
    const transaction = (await getDatabase()).transaction('models', 'readwrite')
    const { store } = transaction
    const putAndPrune = async () => {
      const keys = await store.getAllKeys()
      if (keys.some(([id]) => id === run)) return
      for (const key of listBeyondBudget(keys, BUDGET_BYTES - bytes)) await store.delete(key)
      await store.put(models, [run, Date.now(), bytes])
    }
    await completed(transaction, [putAndPrune()])
    await refreshRunsWithModel()
  } catch (error) {
    addToLog('info', pastRunTexts.keptRuns.modelNotKept(await storageProblem(error, bytes)))
  }
}

export function listBeyondBudget(keys: readonly Key[], budgetBytes: number): Key[] {
  const newestFirst = keys.toSorted(([, aMs], [, bMs]) => bMs - aMs)
  let totalBytes = 0
  return newestFirst.filter(([, , bytes]) => {
    totalBytes += bytes
    return totalBytes > budgetBytes
  })
}

/** Undefined if the run has none, or the browser stores nothing. */
export async function loadModels(run: string): Promise<ShownModels | undefined> {
  if (isEmbedded) return undefined
  try {
    const database = await answered(getDatabase())
    return await database.get('models', createRange(run))
  } catch {
    return undefined
  }
}

export async function deleteModels(run: string): Promise<void> {
  await (await getDatabase()).delete('models', createRange(run))
  await refreshRunsWithModel()
}

/** Rejects if the browser stores nothing. */
export async function refreshRunsWithModel(): Promise<void> {
  if (isEmbedded) return
  const keys = await (await getDatabase()).getAllKeys('models')
  useRunsWithModel.setState({ ids: keys.map(([run]) => run) })
}
