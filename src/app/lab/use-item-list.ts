import { useEffect, useState } from 'react'
import type { ItemRecord } from '../record/database/schema.ts'
import type { SavedItems } from './past-runs/saved-items.ts'

/** Lists the saved items of one kind, newest first, and follows what any tab changes. */
export function useItemList<Value>(items: SavedItems<Value>): ItemRecord[] {
  const [records, setRecords] = useState<ItemRecord[]>([])
  useEffect(() => items.watchList(setRecords), [items])
  return records
}
