/*
 * Up to release 0.5.0, records, models, two kinds of checkpoints and three kinds of own data each
 * had a database. This moves their contents into today's.
 * Each item is copied first and deleted afterwards, so the next page
 * can repeat a move that was interrupted. The emptied databases stay, because a tab of an earlier
 * release may still be open and write to them. What it writes is moved the next time.
 */

import { type IDBPDatabase, openDB } from 'idb'
import { getDataTraits } from '../../../engine/index.ts'
import { isRunIdle, queryLiveRuns, withLock } from '../../base/locks.ts'
import { readArchivedRun } from '../past-runs/archive.ts'
import { findEarlierExamples } from '../past-runs/earlier-examples.ts'
import { formatRunTitle } from '../past-runs/stored-run.ts'
import { type RecordedInsight, removeExamples } from '../predictions/recorded-insight.ts'
import { putItem } from './items.ts'
import {
  type CheckpointFile,
  type CheckpointKey,
  database,
  type ItemKind,
  type RunFiles,
  type RunRecord,
} from './schema.ts'

interface EarlierDatabase {
  name: string
  /** the table whose keys are, or begin with, the ids of runs or tabs */
  table: string
  move(source: IDBPDatabase, id: string): Promise<void>
}

const earlierDatabases: EarlierDatabase[] = [
  { name: 'tabswarm-runs', table: 'runs', move: moveRecord },
  { name: 'tabswarm-models', table: 'models', move: moveModels },
  { name: 'tabswarm-simulated', table: 'files', move: moveCheckpointFiles },
  { name: 'tabswarm-checkpoints', table: 'states', move: moveCheckpointParts },
  { name: 'tabswarm-own-pictures', table: 'tabs', move: createOwnDataMover('images') },
  { name: 'tabswarm-own-texts', table: 'tabs', move: createOwnDataMover('texts') },
  { name: 'tabswarm-own-table', table: 'tabs', move: createOwnDataMover('table') },
]

/**
 * Moves everything but the runs that a tab still trains.
 * @param onFailed is told of each item that stays where it is, for example on a full disk
 */
export function moveEarlierDatabases(onFailed: (error: unknown) => void): Promise<void> {
  return withLock('tabswarm-earlier-databases', async () => {
    const existingNames = (await indexedDB.databases()).map(({ name }) => name)
    const isLive = await queryLiveRuns()
    for (const { name, table, move } of earlierDatabases) {
      if (!existingNames.includes(name)) continue
      const source = await openDB(name)
      try {
        const keys = (await source.getAllKeys(table)) as (string | [string])[]
        // A page that has just been reloaded holds its lock for another moment.
        for (const runId of new Set(keys.map((key) => (Array.isArray(key) ? key[0] : key))))
          if (!isLive(runId) || (await isRunIdle(runId))) await move(source, runId).catch(onFailed)
      } finally {
        source.close()
      }
    }
  })
}

/** Returns the range of the keys with this prefix. An array sorts after all numbers. */
const createKeyRange = (...prefix: [run: string, step?: number]) =>
  IDBKeyRange.bound(prefix, [...prefix, []])

async function moveRecord(source: IDBPDatabase, runId: string): Promise<void> {
  const reading = source.transaction(['runs', 'metrics'])
  const [record, earlierFiles]: [RunRecord | undefined, EarlierFiles | undefined] =
    await Promise.all([
      reading.objectStore('runs').get(runId),
      reading.objectStore('metrics').get(runId),
    ])
  const run = record && readArchivedRun(record)[0]
  if (!record || !run) return
  const files = earlierFiles && (await readEarlierFiles(earlierFiles))
  if (files?.insight && getDataTraits(run.config).isPrivate) {
    const examples = findEarlierExamples(run, files.insight)
    if (examples) await putItem(['run-examples', runId], run.name, examples, run.endedAtMs)
    files.insight = removeExamples(files.insight)
  }
  await database.transaction('rw', database.runs, database.metrics, async () => {
    const moved = await database.runs.get(runId)
    const isRenamed = record.name !== formatRunTitle(run.config)
    const name = moved && !isRenamed ? moved.name : record.name
    if (moved && !isMoreComplete(record, moved)) {
      await database.runs.update(runId, { name })
      return
    }
    await database.runs.put({ ...record, name, deletedAtMs: moved?.deletedAtMs })
    if (files) await database.metrics.put(files, runId)
  })
  const deleting = source.transaction(['runs', 'metrics'], 'readwrite')
  const currentRecord = await deleting.objectStore('runs').get(runId)
  // A record that an old tab has changed meanwhile stays for the next move.
  const isUnchanged = JSON.stringify(currentRecord) === JSON.stringify(record)
  const tables = isUnchanged ? ['runs', 'metrics'] : []
  await Promise.all([
    ...tables.map((table) => deleting.objectStore(table).delete(runId)),
    deleting.done,
  ])
}

function isMoreComplete(run: RunRecord, other: RunRecord): boolean {
  if ((run.end === 'finished') !== (other.end === 'finished')) return run.end === 'finished'
  if (run.figures.steps !== other.figures.steps) return run.figures.steps > other.figures.steps
  return (run.coverage?.eventCount ?? 0) > (other.coverage?.eventCount ?? 0)
}

/** Early versions stored the metrics as a Blob, and the earliest stored only that Blob. */
type EarlierFiles = RunFiles | Blob | { metrics: Blob; insight: RecordedInsight | null }

async function readEarlierFiles(files: EarlierFiles): Promise<RunFiles> {
  const { metrics, insight } = files instanceof Blob ? { metrics: files, insight: null } : files
  return {
    metrics: metrics instanceof Blob ? new Uint8Array(await metrics.arrayBuffer()) : metrics,
    insight,
  }
}

async function moveModels(source: IDBPDatabase, runId: string): Promise<void> {
  const models = await source.get('models', createKeyRange(runId))
  if (!models) return
  await database.models.put(models, runId)
  await source.delete('models', createKeyRange(runId))
}

/** A file may be too large for the memory, so it is copied piece by piece, and listed last. */
async function moveCheckpointFiles(source: IDBPDatabase, runId: string): Promise<void> {
  const files: CheckpointFile[] = await source.getAll('files', createKeyRange(runId))
  for (const { run, step } of files.filter(({ complete }) => complete)) {
    const range = createKeyRange(run, step)
    for (const key of (await source.getAllKeys('pieces', range)) as CheckpointKey[]) {
      const piece = await source.get('pieces', key)
      if (piece) await database.checkpointPieces.put(piece, key)
    }
    // An old tab may have replaced the file meanwhile, so that pieces are missing.
    if (!(await source.get('files', [run, step]))) continue
    await database.checkpointFiles.put({ run, step, complete: true })
    const deleting = source.transaction(['files', 'pieces'], 'readwrite')
    await Promise.all([
      deleting.objectStore('files').delete(range),
      deleting.objectStore('pieces').delete(range),
      deleting.done,
    ])
  }
}

async function moveCheckpointParts(source: IDBPDatabase, runId: string): Promise<void> {
  const { store } = source.transaction('states')
  const range = createKeyRange(runId)
  const [keys, states] = await Promise.all([store.getAllKeys(range), store.getAll(range)])
  await database.transaction('rw', database.checkpointParts, async () => {
    for (const [index, state] of states.entries())
      await database.checkpointParts.put(state, keys[index] as CheckpointKey)
  })
  for (const key of keys) await source.delete('states', key)
}

/** A tab's data keeps the tab's id as its key. It gets a better name when a tab next stores it. */
function createOwnDataMover(kind: ItemKind): EarlierDatabase['move'] {
  return async (source, tabId) => {
    const earlier: { keptAtMs: number } | undefined = await source.get('tabs', tabId)
    if (!earlier) return
    const { keptAtMs, ...value } = earlier
    const moved = await database.items.get([kind, tabId])
    if (!moved || moved.savedAtMs < keptAtMs)
      await putItem([kind, tabId], `Your ${kind}`, value, keptAtMs)
    const { store, done } = source.transaction('tabs', 'readwrite')
    // What an old tab has stored meanwhile stays for the next move.
    if ((await store.get(tabId))?.keptAtMs === keptAtMs) await store.delete(tabId)
    await done
  }
}
