/* The archive of runs in the browser's database. Each change to a run is one transaction. */

import { liveQuery } from 'dexie'
import { logIgnored, type RunConfig, sleep, toStoredConfig } from '../../../engine/index.ts'
import { checkpointTables, deleteCheckpoints } from '../database/checkpoints.ts'
import { database } from '../database/schema.ts'
import { listExpiredKeys } from '../database/trash.ts'
import { type ArchivedRun, buildArchiveEntry, type RunArchive, readArchivedRun } from './archive.ts'

/** A long list is read in slices of this length, between which the page responds. */
const MAX_BLOCKING_MS = 40

const runTables = [database.runs, database.metrics, database.models, ...checkpointTables]

export const databaseArchive: RunArchive = {
  list: queryRuns,
  watch(listener) {
    liveQuery(() => queryRuns()).subscribe({
      next: listener,
      error: logIgnored('storage', 'listing stored runs'),
    })
  },
  async get(id) {
    const record = await database.runs.get(id)
    return record && readArchivedRun(record)[0]
  },
  put: (run, files, models) =>
    database.transaction('rw', runTables, async () => {
      const stored = {
        run: await database.runs.get(run.id),
        files: await database.metrics.get(run.id),
        models: models && (await database.models.get(run.id)),
      }
      const entry = buildArchiveEntry({ run, files, models }, stored)
      await database.runs.put({ ...entry.run, config: toStoredConfig(run.config) })
      await database.metrics.put(entry.files, run.id)
      if (models && entry.models === models) await database.models.put(models, run.id)
      await deleteReplacedCheckpoints(run.id)
    }),
  files: (id) => database.metrics.get(id),
  models: (id) => database.models.get(id),
  async update(id, changes) {
    await database.runs.update(id, changes)
  },
  remove: removeRun,
}

/** A finished run needs its checkpoints until its final model is stored. */
export function deleteReplacedCheckpoints(id: string): Promise<void> {
  return database.transaction('rw', runTables, async () => {
    const run = await database.runs.get(id)
    const models = run?.end === 'finished' && (await database.models.get(id))
    if (models && models.step >= run.figures.steps) await deleteCheckpoints(id)
  })
}

async function queryRuns(count = Number.POSITIVE_INFINITY): Promise<ArchivedRun[]> {
  const byEnd = database.runs.orderBy('endedAtMs')
  // IndexedDB reads a whole table much faster in ascending order.
  const records = Number.isFinite(count)
    ? await byEnd.reverse().limit(count).toArray()
    : (await byEnd.toArray()).reverse()
  const idsWithModel = new Set(await database.models.toCollection().primaryKeys())
  const runs: ArchivedRun[] = []
  let sliceStartMs = performance.now()
  for (const record of records) {
    const config = readConfig(record)
    if (config) runs.push({ ...record, config, hasModel: idsWithModel.has(record.id) })
    if (performance.now() - sliceStartMs < MAX_BLOCKING_MS) continue
    await sleep(0)
    sliceStartMs = performance.now()
  }
  return runs
}

/** Reading the settings of thousands of runs takes half a second, and each change lists all runs. */
const configCache = new Map<string, RunConfig | undefined>()

function readConfig(record: ArchivedRun): RunConfig | undefined {
  const key = JSON.stringify(record.config)
  if (!configCache.has(key)) configCache.set(key, readArchivedRun(record)[0]?.config)
  return configCache.get(key)
}

function removeRun(id: string): Promise<void> {
  return database.transaction('rw', runTables, async () => {
    await database.runs.delete(id)
    await database.metrics.delete(id)
    await database.models.delete(id)
    await deleteCheckpoints(id)
  })
}

/** Deletes for good the runs that have been in the trash for longer than `TRASH_DAYS`. */
export function removeExpiredTrash(): Promise<void> {
  return database.transaction('rw', runTables, async () => {
    for (const id of await listExpiredKeys(database.runs)) await removeRun(id)
  })
}
