import { openDB } from 'idb'
import { TUNING_LOCK_TIMEOUT_MS, type TuningStore } from '../../../engine/index.ts'
import { createLazyConnection, withStorageTimeout } from '../../base/database.ts'
import { getLockManager } from '../../base/locks.ts'

const OBJECT_STORE_NAME = 'tunings'

const getDatabase = createLazyConnection((onTerminated) =>
  openDB('tabswarm-autotuning', 1, {
    upgrade: (newDatabase) => void newDatabase.createObjectStore(OBJECT_STORE_NAME),
    terminated: onTerminated,
  }),
)

/**
 * Stores the results of GPU kernel autotuning in IndexedDB. If several tabs start together, one
 * tunes, and the others read its result.
 */
export const browserTunings: TuningStore = {
  get: (key) =>
    withStorageTimeout(getDatabase().then((connection) => connection.get(OBJECT_STORE_NAME, key))),
  put: (key, tuning) =>
    withStorageTimeout(
      getDatabase().then((connection) => connection.put(OBJECT_STORE_NAME, tuning, key)),
    ),
  /**
   * Waits until no other tab is tuning, and resolves with the function that ends this tab's turn.
   */
  async acquireLock() {
    const locks = await getLockManager()
    return new Promise((resolve, reject) => {
      if (!locks) return resolve(() => {})
      locks
        .request(
          'tabswarm autotuning',
          { signal: AbortSignal.timeout(TUNING_LOCK_TIMEOUT_MS) },
          () => new Promise<void>((endTurn) => resolve(endTurn)),
        )
        .catch(reject)
    })
  },
}

const getMeasuredAtMs = (tuning: unknown) =>
  (tuning as { measuredAtMs?: number } | undefined)?.measuredAtMs ?? 0

/**
 * Stores each imported tuning result, unless this browser has a newer one under the same key.
 * Resolves with all stored results.
 */
export async function mergeTunings(
  importedTunings: Record<string, unknown>,
): Promise<Record<string, unknown>> {
  const connection = await getDatabase()
  for (const [key, tuning] of Object.entries(importedTunings))
    if (getMeasuredAtMs(tuning) >= getMeasuredAtMs(await connection.get(OBJECT_STORE_NAME, key)))
      await connection.put(OBJECT_STORE_NAME, tuning, key)
  const [keys, tunings] = await Promise.all([
    connection.getAllKeys(OBJECT_STORE_NAME),
    connection.getAll(OBJECT_STORE_NAME),
  ])
  return Object.fromEntries(keys.map((key, i) => [key, tunings[i]]))
}
