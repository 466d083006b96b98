import { useLiveQuery } from 'dexie-react-hooks'
import { isEmbedded } from '../../base/embedded.ts'
import { database, type ItemRecord } from '../../record/database/schema.ts'

/** Returns the items of all kinds, newest first, and renders again when any tab changes them. */
export function useItems(): { items: ItemRecord[]; trash: ItemRecord[] } {
  // The query fails if the browser blocks storage.
  const records = useLiveQuery(() => (isEmbedded ? [] : database.items.toArray().catch(() => [])))
  const newestFirst = (records ?? []).toSorted((a, b) => b.savedAtMs - a.savedAtMs)
  return {
    items: newestFirst.filter(({ deletedAtMs }) => deletedAtMs === undefined),
    trash: newestFirst.filter(({ deletedAtMs }) => deletedAtMs !== undefined),
  }
}
