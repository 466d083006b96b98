import { openDB } from 'idb'
import type { TuningStore } from '../../../engine/index.ts'
import { answered, reopened } from '../../base/database.ts'
import { usableLocks } from '../../base/locks.ts'

const TABLE = 'tunings'
/** A tab that the browser has frozen would keep its turn for good. */
const TURN_PATIENCE_MS = 60_000

const database = reopened((terminated) =>
  openDB('tabswarm-autotuning', 1, { upgrade: (fresh) => void fresh.createObjectStore(TABLE), terminated }),
)

/** Keeps the results of autotuning in IndexedDB. Of tabs that start together, one tunes, and the others read its result. */
export const browserTunings: TuningStore = {
  get: (key) => answered(database().then((opened) => opened.get(TABLE, key))),
  put: (key, tuning) => answered(database().then((opened) => opened.put(TABLE, tuning, key))),
  async takeTurn() {
    const locks = await usableLocks()
    return new Promise((resolve, reject) => {
      if (!locks) return resolve(() => {})
      locks
        .request('tabswarm autotuning', { signal: AbortSignal.timeout(TURN_PATIENCE_MS) }, () => new Promise<void>(resolve))
        .catch(reject)
    })
  },
}
