import type { Collection } from 'dexie'
import { estimateBytes } from '../../../cluster/index.ts'
import { selectByPrefix } from './checkpoints.ts'
import { database } from './schema.ts'

/** IndexedDB does not know the size of a value, so this reads the run, one value at a time. */
export async function measureRunBytes(runId: string): Promise<number> {
  const parts: Collection<unknown, unknown>[] = [
    database.metrics.where(':id').equals(runId),
    database.models.where(':id').equals(runId),
    selectByPrefix(database.checkpointPieces, runId),
    selectByPrefix(database.checkpointParts, runId),
  ]
  let bytes = 0
  for (const part of parts)
    await part.each((value) => {
      bytes += estimateBytes(value)
    })
  return bytes
}
