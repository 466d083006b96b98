import { type DBSchema, openDB } from 'idb'
import type { StateStore, StoredState } from '../../../cluster/index.ts'
import { answered } from '../../base/database.ts'

/** The state of a worker may have several megabytes. */
const STATE_MS = 10_000

interface Tables extends DBSchema {
  states: { key: string; value: StoredState; indexes: { savedAt: number } }
}

/**
 * Stores the state of workers in IndexedDB, where it survives the page and a crash. Each state is
 * written completely or not at all.
 */
export async function browserStateStore(): Promise<StateStore> {
  const database = await answered(
    openDB<Tables>('tabswarm-workers', 1, {
      upgrade(fresh) {
        fresh.createObjectStore('states').createIndex('savedAt', 'savedAt')
      },
    }),
  )
  return {
    get: (key) => answered(database.get('states', key), STATE_MS),
    put: (key, kept) => database.put('states', kept, key),
    delete: (key) => database.delete('states', key),
    async forgetBefore(time) {
      const { store, done } = database.transaction('states', 'readwrite')
      for (const key of await store.index('savedAt').getAllKeys(IDBKeyRange.upperBound(time)))
        void store.delete(key)
      await done
    },
  }
}
