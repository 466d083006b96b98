import { type DBSchema, openDB } from 'idb'
import type { StateStore, StoredState } from '../../../cluster/index.ts'
import { withStorageTimeout } from '../../base/database.ts'

/** The timeout is generous, because a training worker's state may be several megabytes. */
const READ_TIMEOUT_MS = 10_000

interface Tables extends DBSchema {
  states: { key: string; value: StoredState; indexes: { savedAt: number } }
}

/**
 * Stores the state of workers in IndexedDB, where it survives the page and a crash. Each state is
 * written completely or not at all.
 */
export async function openBrowserStateStore(): Promise<StateStore> {
  const database = await withStorageTimeout(
    openDB<Tables>('tabswarm-workers', 1, {
      upgrade(newDatabase) {
        newDatabase.createObjectStore('states').createIndex('savedAt', 'savedAt')
      },
    }),
  )
  return {
    get: (key) => withStorageTimeout(database.get('states', key), READ_TIMEOUT_MS),
    put: (key, state) => database.put('states', state, key),
    delete: (key) => database.delete('states', key),
    async forgetBefore(cutoffMs) {
      const { store, done } = database.transaction('states', 'readwrite')
      for (const key of await store.index('savedAt').getAllKeys(IDBKeyRange.upperBound(cutoffMs)))
        void store.delete(key)
      await done
    },
  }
}
