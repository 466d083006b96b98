/* The sizes of what this browser stores. Measuring reads every run, so it begins on request. */

import { Progress } from '@mantine/core'
import { useEffect, useState } from 'react'
import { measureCachedBackbone, measureOpfsDatasets } from '../../../cluster/index.ts'
import { sum } from '../../../engine/index.ts'
import { formatBytes, formatDateTime } from '../../base/format.ts'
import { dropCaches, storeUnstored } from '../../lab/past-runs/full-storage.ts'
import { deleteRunForGood, useStoredRuns } from '../../lab/past-runs/stored-runs.ts'
import { removeItem } from '../../record/database/items.ts'
import { measureRunBytes } from '../../record/database/run-sizes.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import { logFailure } from '../past-runs/run-actions.ts'
import { RowButton, StoredRow } from './StoredRow.tsx'
import { storageTexts } from './texts.ts'
import { useItems } from './use-items.ts'

const texts = storageTexts.space
const LARGEST_COUNT = 5

export function UsedSpace() {
  const { runs, trash: deletedRuns } = useStoredRuns()
  const { items, trash: deletedItems } = useItems()
  const { bytesById, progress } = useRunSizes()
  const getRunBytes = ({ id }: ArchivedRun) => bytesById.get(id) ?? 0
  const getItemBytes = ({ bytes }: { bytes: number }) => bytes
  if (!runs || progress < 1)
    return <Progress mt={8} value={100 * progress} aria-label={texts.measuring} />
  const trashSizes = [...deletedRuns.map(getRunBytes), ...deletedItems.map(getItemBytes)]
  const largest = [
    ...runs.map((run) => ({
      id: run.id,
      name: run.name,
      atMs: run.endedAtMs,
      bytes: getRunBytes(run),
      remove: () => deleteRunForGood(run.id),
    })),
    ...items.map(({ kind, key, name, savedAtMs, bytes }) => ({
      id: `${kind} ${key}`,
      name,
      atMs: savedAtMs,
      bytes,
      remove: () => removeItem([kind, key]),
    })),
  ]
    .sort((a, b) => b.bytes - a.bytes)
    .slice(0, LARGEST_COUNT)
  return (
    <>
      <ul className="stored-rows">
        <StoredRow name={texts.runs} facts={formatBytes(sum(runs.map(getRunBytes)))} />
        <StoredRow name={texts.items} facts={formatBytes(sum(items.map(getItemBytes)))} />
        <StoredRow name={texts.trash} facts={formatBytes(sum(trashSizes))} />
        <Caches />
      </ul>
      {largest.length > 0 && <h3>{texts.largest}</h3>}
      <ul className="stored-rows">
        {largest.map(({ id, name, atMs, bytes, remove }) => (
          <StoredRow key={id} name={name} facts={`${formatDateTime(atMs)} · ${formatBytes(bytes)}`}>
            {/* The trash frees no space, and a full storage may even refuse the move there. */}
            <RowButton
              label={storageTexts.trash.deleteForGoodLabel(name)}
              onClick={() => remove().then(storeUnstored)}
            >
              {storageTexts.trash.deleteForGood}
            </RowButton>
          </StoredRow>
        ))}
      </ul>
    </>
  )
}

/** Measures each stored run once. `progress` goes from 0 to 1 while the first ones are measured. */
function useRunSizes() {
  const { runs, trash } = useStoredRuns()
  const [sizes, setSizes] = useState({ bytesById: new Map<string, number>(), progress: 0 })
  const { bytesById } = sizes
  useEffect(() => {
    let isStopped = false
    const measure = async () => {
      const ids = [...(runs ?? []), ...trash].map(({ id }) => id)
      for (const [index, id] of ids.entries()) {
        if (isStopped) return
        if (bytesById.has(id)) continue
        bytesById.set(id, await measureRunBytes(id))
        setSizes((last) => ({ bytesById, progress: Math.max(last.progress, index / ids.length) }))
      }
      setSizes({ bytesById, progress: 1 })
    }
    logFailure(measure())
    return () => {
      isStopped = true
    }
  }, [runs, trash, bytesById])
  return sizes
}

const measureCaches = async () => (await measureOpfsDatasets()) + (await measureCachedBackbone())

function Caches() {
  const [bytes, setBytes] = useState<number | null>(null)
  useEffect(() => logFailure(measureCaches().then(setBytes)), [])
  const clear = async () => {
    await dropCaches()
    setBytes(await measureCaches())
    await storeUnstored()
  }
  return (
    <StoredRow name={texts.caches} facts={bytes === null ? '' : formatBytes(bytes)}>
      <RowButton onClick={clear}>{texts.dropCaches}</RowButton>
    </StoredRow>
  )
}
