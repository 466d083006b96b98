import { openDB } from 'idb'
import { TUNING_TURN_TIMEOUT_MS, type TuningStore } from '../../../engine/index.ts'
import { answered, reopened } from '../../base/database.ts'
import { usableLocks } from '../../base/locks.ts'

const TABLE = 'tunings'

const database = reopened((terminated) =>
  openDB('tabswarm-autotuning', 1, {
    upgrade: (fresh) => void fresh.createObjectStore(TABLE),
    terminated,
  }),
)

/**
 * Keeps the results of autotuning in IndexedDB. Of tabs that start together, one tunes, and the
 * others read its result.
 */
export const browserTunings: TuningStore = {
  get: (key) => answered(database().then((opened) => opened.get(TABLE, key))),
  put: (key, tuning) => answered(database().then((opened) => opened.put(TABLE, tuning, key))),
  async takeTurn() {
    const locks = await usableLocks()
    return new Promise((resolve, reject) => {
      if (!locks) return resolve(() => {})
      locks
        .request(
          'tabswarm autotuning',
          { signal: AbortSignal.timeout(TUNING_TURN_TIMEOUT_MS) },
          () => new Promise<void>(resolve),
        )
        .catch(reject)
    })
  },
}

const measuredAt = (tuning: unknown) =>
  (tuning as { measuredAtMs?: number } | undefined)?.measuredAtMs ?? 0

/**
 * Adds results by their keys unless there are newer ones, and resolves with all that this browser
 * has.
 */
export async function mergeTunings(
  given: Record<string, unknown>,
): Promise<Record<string, unknown>> {
  const opened = await database()
  for (const [key, tuning] of Object.entries(given))
    if (measuredAt(tuning) >= measuredAt(await opened.get(TABLE, key)))
      await opened.put(TABLE, tuning, key)
  const [keys, tunings] = await Promise.all([opened.getAllKeys(TABLE), opened.getAll(TABLE)])
  return Object.fromEntries(keys.map((key, at) => [key, tunings[at]]))
}
