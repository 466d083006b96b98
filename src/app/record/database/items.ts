/* Reads and writes items: what people make beside runs, such as own data, lessons and answers. */

import { liveQuery } from 'dexie'
import { estimateBytes } from '../../../cluster/index.ts'
import { logIgnored } from '../../../engine/index.ts'
import { database, type ItemId, type ItemKind, type ItemRecord } from './schema.ts'
import { listExpiredKeys } from './trash.ts'

const itemTables = [database.items, database.itemValues]

/** Adds an item, or replaces it, even if it is in the trash. */
export function putItem(id: ItemId, name: string, value: unknown, savedAtMs = Date.now()) {
  const [kind, key] = id
  return database.transaction('rw', itemTables, async (transaction) => {
    const writes = [
      database.items.put({ kind, key, name, bytes: estimateBytes(value), savedAtMs }),
      database.itemValues.put(value, id),
    ]
    // The browser finishes a committed transaction even if the page is reloaded at once.
    if (!transaction.parent) transaction.idbtrans.commit()
    await Promise.all(writes)
  })
}

/** Returns the value of an item, unless that is in the trash. */
export function getItem(id: ItemId): Promise<unknown> {
  return database.transaction('r', itemTables, async () => {
    const record = await database.items.get(id)
    return record?.deletedAtMs === undefined ? database.itemValues.get(id) : undefined
  })
}

/** Returns the items of a kind that are not in the trash, newest first. */
export async function listItems(kind: ItemKind): Promise<ItemRecord[]> {
  const records = await database.items.where({ kind }).sortBy('savedAtMs')
  return records.filter(({ deletedAtMs }) => deletedAtMs === undefined).reverse()
}

export async function setItemDeleted(id: ItemId, isDeleted: boolean): Promise<void> {
  await database.items.update(id, { deletedAtMs: isDeleted ? Date.now() : undefined })
}

export function removeItem(id: ItemId): Promise<void> {
  return database.transaction('rw', itemTables, async () => {
    await database.items.delete(id)
    await database.itemValues.delete(id)
  })
}

export function removeExpiredItems(): Promise<void> {
  return database.transaction('rw', itemTables, async () => {
    for (const id of await listExpiredKeys(database.items)) await removeItem(id)
  })
}

/** Calls the listener with a query's result, and again whenever any tab changes that. */
export function watchQuery<Result>(
  query: () => Promise<Result>,
  listener: (result: Result) => void,
): () => void {
  const subscription = liveQuery(query).subscribe({
    next: listener,
    error: logIgnored('storage', 'following the database'),
  })
  return () => subscription.unsubscribe()
}
