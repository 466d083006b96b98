/*
 * Stores data in IndexedDB for one browser tab, so that it survives a reload, but other tabs do not
 * see it. Each tab has a random id, and holds a Web Lock on it while it is open.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { type DBSchema, openDB } from 'idb'
import {
  awaitTransaction,
  canStoreData,
  describeStorageError,
  listExclusiveLocks,
  pageTexts,
  tabStorage,
  takeLock,
} from '../../../app/api/base.ts'
import { addToLog } from '../../../app/api/lab.ts'
import { estimateBytes } from '../../../cluster/index.ts'
import { logIgnored } from '../../../engine/index.ts'

const TAB_ID_KEY = 'tabswarm-pictures'
/** What a closed tab has stored is deleted after this time, when another tab opens. */
const EXPIRY_MS = 24 * 60 * 60 * 1_000

let tabIdPromise: Promise<string> | undefined

/**
 * Returns the id of this tab. A duplicated tab starts with the id of the original, which is still
 * open, so it gets a new id and finds nothing stored.
 */
async function claimTabId(): Promise<string> {
  const storedId = tabStorage.getItem(TAB_ID_KEY)
  if (storedId && (await tryLockId(storedId))) return storedId
  const id = bytesToHex(randomBytes(16))
  tabStorage.setItem(TAB_ID_KEY, id)
  await tryLockId(id)
  return id
}

/** Returns the name of the lock that a tab holds until its page closes. */
const toLockName = (id: string) => `${TAB_ID_KEY} ${id}`

/** Reserves an id until the page closes. Returns false if another page has it. */
const tryLockId = async (id: string): Promise<boolean> => (await takeLock(toLockName(id))) !== null

const getTabId = (): Promise<string> => (tabIdPromise ??= claimTabId())

interface Schema<Value> extends DBSchema {
  tabs: { key: string; value: Value & { keptAtMs: number } }
}

/** Stores one value of each tab in a database of its own, for a reload of the tab. */
export class TabStore<Value extends object> {
  private hasFailed = false

  /** @param description names the value in a sentence for the user, such as "your texts" */
  constructor(
    private readonly name: string,
    private readonly description: string,
  ) {}

  /**
   * Returns what this tab has stored, and deletes what closed tabs stored long ago. Rejects if the
   * browser stores nothing.
   */
  async get(): Promise<Value | undefined> {
    const database = await this.open()
    try {
      const currentId = await getTabId()
      const heldLocks = await listExclusiveLocks()
      for (const key of await database.getAllKeys('tabs')) {
        // The data of open tabs is never deleted: they may have slept for days, or stored it while
        // the device's clock was wrong.
        if (key === currentId || heldLocks.has(toLockName(key))) continue
        const entry = await database.get('tabs', key)
        if (entry && Date.now() - entry.keptAtMs > EXPIRY_MS) await database.delete('tabs', key)
      }
      return await database.get('tabs', currentId)
    } finally {
      database.close()
    }
  }

  /**
   * Replaces the stored value, or removes it if `value` is null. Tells the user once if the browser
   * refuses to store it.
   */
  async put(value: Value | null): Promise<void> {
    try {
      await this.replace(value)
      this.hasFailed = false
    } catch (error) {
      // If the browser blocks all storage, the page has already told the user at its start.
      if (!this.hasFailed && canStoreData())
        addToLog(
          'warning',
          pageTexts.notStored(
            this.description,
            await describeStorageError(error, estimateBytes(value)),
          ),
        )
      this.hasFailed = true
    }
  }

  private async replace(value: Value | null): Promise<void> {
    const database = await this.open()
    try {
      const id = await getTabId()
      const transaction = database.transaction('tabs', 'readwrite')
      const { store } = transaction
      await awaitTransaction(transaction, [
        value ? store.put({ ...value, keptAtMs: Date.now() }, id) : store.delete(id),
      ])
    } finally {
      database.close()
    }
  }

  private open() {
    return openDB<Schema<Value>>(this.name, 1, {
      upgrade: (newDatabase) => void newDatabase.createObjectStore('tabs'),
    })
  }
}

export const databaseNames = {
  images: 'tabswarm-own-pictures',
  texts: 'tabswarm-own-texts',
  table: 'tabswarm-own-table',
}

/**
 * Whether this tab has stored any data for a reload. Like `TabStore.get`, it also deletes what
 * closed tabs stored long ago.
 */
export async function hasStoredData(): Promise<boolean> {
  const values = await Promise.all(
    Object.values(databaseNames).map((name) =>
      new TabStore(name, '').get().catch(logIgnored('storage', 'looking for stored data')),
    ),
  )
  return values.some((value) => value !== undefined)
}
