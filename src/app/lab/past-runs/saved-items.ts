/*
 * The page's access to one kind of item in the browser's database. A page that is embedded, or
 * whose browser blocks storage, finds no items and stores none.
 *
 *   const lessons = new SavedItems<Lesson>('lesson')
 *   await lessons.put(id, lesson.title, lesson)
 */

import { isEmbedded } from '../../base/embedded.ts'
import type { ItemKind, ItemRecord } from '../../record/database/schema.ts'
import { askForSpace, forgetUnstored, writeWithoutCachesIfFull } from './full-storage.ts'
import {
  getArchive,
  hasArchive,
  loadDatabase,
  useStorageRefusal,
  waitForArchive,
} from './open-archive.ts'

/** Opens the database, and creates it if necessary. Returns null if nothing can be stored. */
async function openItems() {
  await getArchive()
  return isEmbedded || useStorageRefusal.getState() ? null : (await loadDatabase()).items
}

/** Like `openItems`, but does not load the database's code on a first visit. */
const openExistingItems = async () => ((await hasArchive()) ? openItems() : null)

export class SavedItems<Value> {
  constructor(private readonly kind: ItemKind) {}

  /** Returns undefined if there is no such item, or if it is in the trash. */
  async get(key: string): Promise<Value | undefined> {
    return (await (await openExistingItems())?.getItem([this.kind, key])) as Value | undefined
  }

  /** Returns the items that are not in the trash, newest first. */
  async list(): Promise<ItemRecord[]> {
    return (await (await openExistingItems())?.listItems(this.kind)) ?? []
  }

  /** Adds or replaces an item, and returns whether it is stored. If not, the user is told. */
  async put(key: string, name: string, value: Value): Promise<boolean> {
    const items = await openItems()
    if (!items) return false
    const id = `${this.kind} ${key}`
    try {
      await writeWithoutCachesIfFull(() => items.putItem([this.kind, key], name, value))
      forgetUnstored(id)
      return true
    } catch (error) {
      await askForSpace({ id, name, storeAgain: () => this.put(key, name, value) }, error)
      return false
    }
  }

  async moveToTrash(key: string): Promise<void> {
    forgetUnstored(`${this.kind} ${key}`)
    await (await openExistingItems())?.setItemDeleted([this.kind, key], true)
  }

  /** Deletes an item for good. Call it only when another item has all that this one had. */
  async remove(key: string): Promise<void> {
    await (await openExistingItems())?.removeItem([this.kind, key])
  }

  /**
   * Calls the listener with the item's value, and again whenever any tab changes or deletes it.
   * Returns a function that stops this.
   */
  watch(key: string, listener: (value: Value | undefined) => void): () => void {
    return watchItems((items) => items.getItem([this.kind, key]) as Promise<Value>, listener)
  }

  /** Like `watch`, for the result of `list`. */
  watchList(listener: (records: ItemRecord[]) => void): () => void {
    return watchItems(
      (items) => items.listItems(this.kind),
      (records = []) => listener(records),
    )
  }
}

type Items = NonNullable<Awaited<ReturnType<typeof openItems>>>

/** The listener gets undefined as long as there is no database. */
function watchItems<Result>(
  query: (items: Items) => Promise<Result>,
  listener: (result: Result | undefined) => void,
): () => void {
  let isStopped = false
  const notify = (result?: Result) => isStopped || listener(result)
  const watching = waitForArchive(notify).then(async () => {
    const items = await openItems()
    if (!items) notify()
    return items?.watchQuery(() => query(items), notify)
  })
  return () => {
    isStopped = true
    void watching.then((unsubscribe) => unsubscribe?.())
  }
}
