import type { StoreApi } from 'zustand'
import type { SavedItems } from '../../app/api/lab.ts'

interface SyncedItem<State, Value> {
  items: SavedItems<Value>
  key: string
  /** Writes the item, and returns whether it is stored. */
  save(state: State): Promise<boolean>
  toState(value: Value): State
  onDeleted(): void
}

/**
 * Saves every change of a store as an item of the database, and puts into the store what other tabs
 * save. Text fields need such a store, because they must show a keystroke before the database has
 * it. Returns a function that stops this.
 */
export function syncWithItem<State, Value>(
  store: StoreApi<State>,
  { items, key, save, toState, onDeleted }: SyncedItem<State, Value>,
): () => void {
  let savedState = store.getState()
  let hasItem = false
  const stopSaving = store.subscribe(async (state) => {
    if (state !== savedState && (await save(state))) savedState = state
  })
  const stopWatching = items.watch(key, (value) => {
    const wasDeleted = hasItem && value === undefined
    hasItem = value !== undefined
    // An older value must not replace what has been typed since.
    if (store.getState() !== savedState) return
    if (wasDeleted) onDeleted()
    if (value === undefined) return
    savedState = toState(value)
    store.setState(savedState, true)
  })
  return () => {
    stopSaving()
    stopWatching()
  }
}
