/* The deleted runs and items, which can be restored or deleted for good. */

import { useRef } from 'react'
import { formatDateTime } from '../../base/format.ts'
import { storeUnstored } from '../../lab/past-runs/full-storage.ts'
import { deleteRunForGood, restoreRun, useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { removeItem, setItemDeleted } from '../../record/database/items.ts'
import { TRASH_DAYS } from '../../record/database/trash.ts'
import { RowButton, StoredRow } from './StoredRow.tsx'
import { storageTexts } from './texts.ts'
import { useItems } from './use-items.ts'

const texts = storageTexts.trash

export function Trash() {
  const deletedRuns = useStoredRuns((state) => state.trash)
  const deletedItems = useItems().trash
  const summaryRef = useRef<HTMLElement>(null)
  const entries = [
    ...deletedRuns.map(({ id, name, endedAtMs }) => ({
      id,
      name,
      facts: formatDateTime(endedAtMs),
      restore: () => restoreRun(id),
      remove: () => deleteRunForGood(id),
    })),
    ...deletedItems.map(({ kind, key, name, savedAtMs }) => ({
      id: `${kind} ${key}`,
      name,
      facts: `${storageTexts.kinds[kind]} · ${formatDateTime(savedAtMs)}`,
      restore: () => setItemDeleted([kind, key], false),
      remove: () => removeItem([kind, key]),
    })),
  ]
  if (entries.length === 0) return null
  const takeOut = async (change: () => Promise<void>) => {
    // The pressed button is about to go, and with the last entry the whole trash.
    const viewTab = document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')
    const nextFocus = entries.length > 1 ? summaryRef.current : viewTab
    nextFocus?.focus({ preventScroll: true })
    await change()
    await storeUnstored()
  }
  return (
    <details className="trash">
      <summary ref={summaryRef}>{texts.title(entries.length)}</summary>
      <p className="dim small">{texts.help(TRASH_DAYS)}</p>
      <ul className="stored-rows">
        {entries.map(({ id, name, facts, restore, remove }) => (
          <StoredRow key={id} name={name} facts={facts}>
            <RowButton label={texts.restoreLabel(name)} onClick={() => takeOut(restore)}>
              {texts.restore}
            </RowButton>
            <RowButton label={texts.deleteForGoodLabel(name)} onClick={() => takeOut(remove)}>
              {texts.deleteForGood}
            </RowButton>
          </StoredRow>
        ))}
      </ul>
    </details>
  )
}
