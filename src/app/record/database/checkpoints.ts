/* Finds and deletes the checkpoints of a run, whether it was simulated or trained in tabs. */

import type { Table } from 'dexie'
import { database } from './schema.ts'

type KeyPrefix = [run: string, step?: number, index?: number]

export const checkpointTables = [
  database.checkpointFiles,
  database.checkpointPieces,
  database.checkpointParts,
]

/** Selects the rows whose key has this prefix. In IndexedDB, arrays sort after numbers. */
export const selectByPrefix = <Row, Key>(table: Table<Row, Key>, ...prefix: KeyPrefix) =>
  table.where(':id').between(prefix, [...prefix, [[]]])

/** Deletes all checkpoints of a run. Within another transaction, it becomes a part of that. */
export function deleteCheckpoints(runId: string): Promise<void> {
  return database.transaction('rw', checkpointTables, async () => {
    await selectByPrefix(database.checkpointFiles, runId).delete()
    await selectByPrefix(database.checkpointPieces, runId).delete()
    await selectByPrefix(database.checkpointParts, runId).delete()
  })
}

export async function listRunsWithCheckpoint(): Promise<Set<string>> {
  const files = await database.checkpointFiles.toCollection().primaryKeys()
  const parts = await database.checkpointParts.toCollection().primaryKeys()
  return new Set([...files, ...parts].map(([runId]) => runId))
}
