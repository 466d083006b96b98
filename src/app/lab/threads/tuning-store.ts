import { openDB } from 'idb'
import { TUNING_TURN_TIMEOUT_MS, type TuningStore } from '../../../engine/index.ts'
import { createLazyConnection, withStorageTimeout } from '../../base/database.ts'
import { getLockManager } from '../../base/locks.ts'

const TABLE = 'tunings'

const getDatabase = createLazyConnection((terminated) =>
  openDB('tabswarm-autotuning', 1, {
    upgrade: (newDatabase) => void newDatabase.createObjectStore(TABLE),
    terminated,
  }),
)

/**
 * Stores the results of GPU kernel autotuning in IndexedDB. If several tabs start together, one
 * tunes, and the others read its result.
 */
export const browserTunings: TuningStore = {
  get: (key) => withStorageTimeout(getDatabase().then((connection) => connection.get(TABLE, key))),
  put: (key, tuning) =>
    withStorageTimeout(getDatabase().then((connection) => connection.put(TABLE, tuning, key))),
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
          { signal: AbortSignal.timeout(TUNING_TURN_TIMEOUT_MS) },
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
    if (getMeasuredAtMs(tuning) >= getMeasuredAtMs(await connection.get(TABLE, key)))
      await connection.put(TABLE, tuning, key)
  const [keys, tunings] = await Promise.all([
    connection.getAllKeys(TABLE),
    connection.getAll(TABLE),
  ])
  return Object.fromEntries(keys.map((key, i) => [key, tunings[i]]))
}
