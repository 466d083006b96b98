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

const TAB_KEY = 'tabswarm-pictures'
/** What a closed tab has stored is deleted after this time, when another tab opens. */
const FORGOTTEN_AFTER_MS = 24 * 60 * 60 * 1_000

let ownId: Promise<string> | undefined

/**
 * Returns the id of this tab. A duplicated tab starts with the id of the original, which is still
 * open, so it gets a new id and finds nothing stored.
 */
async function findId(): Promise<string> {
  const known = tabStorage.getItem(TAB_KEY)
  if (known && (await take(known))) return known
  const id = bytesToHex(randomBytes(16))
  tabStorage.setItem(TAB_KEY, id)
  await take(id)
  return id
}

/** The lock that a tab has until its page closes. */
const lockOf = (id: string) => `${TAB_KEY} ${id}`

/** Reserves an id until the page closes. Returns false if another page has it. */
const take = async (id: string): Promise<boolean> => (await takeLock(lockOf(id))) !== null

const tabId = (): Promise<string> => (ownId ??= findId())

interface Tables<Value> extends DBSchema {
  tabs: { key: string; value: Value & { keptAtMs: number } }
}

/** Stores one value of each tab in a database of its own, for a reload of the tab. */
export class TabStore<Value extends object> {
  private hasRefused = false

  /** @param what names the value in a sentence for the user, such as "your texts" */
  constructor(
    private readonly name: string,
    private readonly what: string,
  ) {}

  /**
   * Returns what this tab has stored, and deletes what closed tabs stored long ago. Rejects if the
   * browser stores nothing.
   */
  async get(): Promise<Value | undefined> {
    const tabs = await this.open()
    try {
      const own = await tabId()
      const taken = await listExclusiveLocks()
      for (const key of await tabs.getAllKeys('tabs')) {
        // Open tabs may have slept for days, or stored something while the clock of their device
        // was wrong.
        if (key === own || taken.has(lockOf(key))) continue
        const kept = await tabs.get('tabs', key)
        if (kept && Date.now() - kept.keptAtMs > FORGOTTEN_AFTER_MS) await tabs.delete('tabs', key)
      }
      return await tabs.get('tabs', own)
    } finally {
      tabs.close()
    }
  }

  /**
   * Stores a value in place of the earlier one, or removes that if there is none. Tells the user
   * once if the browser refuses it.
   */
  async put(value: Value | null): Promise<void> {
    try {
      await this.replace(value)
      this.hasRefused = false
    } catch (error) {
      // Where the browser blocks site data, the page has said so at its start.
      if (!this.hasRefused && canStoreData())
        addToLog(
          'warning',
          pageTexts.notStored(this.what, await describeStorageError(error, estimateBytes(value))),
        )
      this.hasRefused = true
    }
  }

  private async replace(value: Value | null): Promise<void> {
    const tabs = await this.open()
    try {
      const id = await tabId()
      const transaction = tabs.transaction('tabs', 'readwrite')
      const { store } = transaction
      await awaitTransaction(transaction, [
        value ? store.put({ ...value, keptAtMs: Date.now() }, id) : store.delete(id),
      ])
    } finally {
      tabs.close()
    }
  }

  private open() {
    return openDB<Tables<Value>>(this.name, 1, {
      upgrade: (fresh) => void fresh.createObjectStore('tabs'),
    })
  }
}

export const storeNames = {
  images: 'tabswarm-own-pictures',
  texts: 'tabswarm-own-texts',
  table: 'tabswarm-own-table',
}

/**
 * Whether this tab has stored any data for a reload. As `get`, it deletes what closed tabs stored
 * long ago.
 */
export async function hasStoredData(): Promise<boolean> {
  const kept = await Promise.all(
    Object.values(storeNames).map((name) =>
      new TabStore(name, '').get().catch(logIgnored('storage', 'looking for stored data')),
    ),
  )
  return kept.some((value) => value !== undefined)
}
