/*
 * The archive of runs that have ended. It lives in IndexedDB, with a fallback in memory. Each run
 * has a small record for the list of runs, and large files that are read on demand: its metrics,
 * and its *insight* (example images and predictions). Their field names are stored, and must not
 * change.
 */

import { type DBSchema, openDB } from 'idb'
import {
  ConfigError,
  getDataTraits,
  readPastConfig,
  toStoredConfig,
} from '../../../engine/index.ts'
import { awaitTransaction, createLazyConnection } from '../../base/database.ts'
import {
  countInsightBytes,
  mergeInsight,
  type RecordedInsight,
  removeExamples,
} from '../predictions/recorded-insight.ts'
import type { StoredRun } from './stored-run.ts'

/** A run in the archive, with the approximate size of its files. */
export interface ArchivedRun extends StoredRun {
  packedBytes: number
}

/** The large parts of a run, which are read only when they are needed. */
export interface RunFiles {
  /**
   * metrics.jsonl, compressed by `packMetrics`. It is not a Blob, because Safari cannot store those
   * in private windows.
   */
  metrics: Uint8Array<ArrayBuffer>
  /**
   * the example images and predictions that were shown during the run; null if there were none, and
   * for imported runs. The user's own examples are never among them.
   */
  insight: RecordedInsight | null
}

/** Stores runs that have ended. */
export interface RunArchive {
  /** newest first */
  list(): Promise<ArchivedRun[]>
  /**
   * Replaces the stored run, but keeps the predictions that another tab of this browser has stored
   * for its own worker.
   */
  put(run: StoredRun, files: RunFiles): Promise<void>
  files(id: string): Promise<RunFiles | undefined>
  rename(id: string, name: string): Promise<void>
  remove(id: string): Promise<void>
}

/** The archive in IndexedDB, which may hold what earlier releases have stored. */
export interface DatabaseArchive extends RunArchive {
  /** Removes the example images and generated texts of a run. */
  removeExamples(id: string): Promise<void>
}

/** Builds what is stored for a run, merging in the predictions that are already stored. */
function buildArchiveEntry(
  run: StoredRun,
  files: RunFiles,
  storedInsight: RecordedInsight | null,
): { run: ArchivedRun; files: RunFiles } {
  const newInsight =
    files.insight && getDataTraits(run.config).isPrivate
      ? removeExamples(files.insight)
      : files.insight
  // A simulated run is stored by a single tab, which has the insight of all workers. In a run of
  // several tabs, each has only its own worker's, so they are merged.
  const insight = run.simulated && newInsight ? newInsight : mergeInsight(storedInsight, newInsight)
  const packedBytes = files.metrics.length + (insight ? countInsightBytes(insight) : 0)
  return { run: { ...run, packedBytes }, files: { ...files, insight } }
}

const sortNewestFirst = (runs: ArchivedRun[]) => runs.sort((a, b) => b.endedAtMs - a.endedAtMs)

/** Earlier versions stored the metrics as a Blob, and the earliest stored only that Blob. */
type LegacyFiles = Blob | { metrics: Blob; insight: RecordedInsight | null }

interface ArchiveSchema extends DBSchema {
  /** small records, all of which are read for the list */
  runs: { key: string; value: ArchivedRun }
  metrics: { key: string; value: RunFiles | LegacyFiles }
}

/**
 * Opens the archive in IndexedDB, which all tabs of this origin share. Rejects if the browser
 * refuses to store anything.
 */
export async function openArchive(): Promise<DatabaseArchive> {
  const getDatabase = createLazyConnection((terminated) =>
    openDB<ArchiveSchema>('tabswarm-runs', 1, {
      upgrade(newDatabase) {
        newDatabase.createObjectStore('runs', { keyPath: 'id' })
        newDatabase.createObjectStore('metrics')
      },
      terminated,
    }),
  )
  await getDatabase()
  return {
    async list() {
      const storedRuns = await (await getDatabase()).getAll('runs')
      return sortNewestFirst(storedRuns.flatMap(readArchivedRun))
    },
    async put(run, files) {
      const transaction = (await getDatabase()).transaction(['runs', 'metrics'], 'readwrite')
      const runStore = transaction.objectStore('runs')
      const fileStore = transaction.objectStore('metrics')
      const entry = buildArchiveEntry(run, files, readStoredInsight(await fileStore.get(run.id)))
      const storedRun = { ...entry.run, config: toStoredConfig(entry.run.config) }
      await awaitTransaction(transaction, [
        runStore.put(storedRun),
        fileStore.put(entry.files, run.id),
      ])
    },
    files: async (id) => readStoredFiles(await (await getDatabase()).get('metrics', id)),
    async removeExamples(id) {
      const transaction = (await getDatabase()).transaction('metrics', 'readwrite')
      const files = await transaction.store.get(id)
      if (files && !(files instanceof Blob) && files.insight)
        await transaction.store.put({ ...files, insight: removeExamples(files.insight) }, id)
      await transaction.done
    },
    async rename(id, name) {
      const transaction = (await getDatabase()).transaction('runs', 'readwrite')
      const run = await transaction.store.get(id)
      if (run) await transaction.store.put({ ...run, name })
      await transaction.done
    },
    async remove(id) {
      const transaction = (await getDatabase()).transaction(['runs', 'metrics'], 'readwrite')
      await Promise.all([
        transaction.objectStore('runs').delete(id),
        transaction.objectStore('metrics').delete(id),
        transaction.done,
      ])
    },
  }
}

const readStoredInsight = (storedFiles: RunFiles | LegacyFiles | undefined) =>
  !storedFiles || storedFiles instanceof Blob ? null : storedFiles.insight

async function readStoredFiles(
  storedFiles: RunFiles | LegacyFiles | undefined,
): Promise<RunFiles | undefined> {
  if (!storedFiles) return undefined
  const metrics = storedFiles instanceof Blob ? storedFiles : storedFiles.metrics
  return {
    metrics: metrics instanceof Blob ? new Uint8Array(await metrics.arrayBuffer()) : metrics,
    insight: readStoredInsight(storedFiles),
  }
}

/**
 * Reads a run that any release has stored. Returns an empty list for a run of a newer release,
 * which stays stored until the page is updated.
 */
export function readArchivedRun(run: ArchivedRun): ArchivedRun[] {
  try {
    return [{ ...run, config: readPastConfig(run.config) }]
  } catch (error) {
    if (error instanceof ConfigError) return []
    throw error
  }
}

/** Creates an archive in memory, which is lost when the page closes. */
export function createMemoryArchive(): RunArchive {
  const entries = new Map<string, { run: ArchivedRun; files: RunFiles }>()
  return {
    list: async () => sortNewestFirst([...entries.values()].map(({ run }) => run)),
    async put(run, files) {
      entries.set(run.id, buildArchiveEntry(run, files, entries.get(run.id)?.files.insight ?? null))
    },
    files: async (id) => entries.get(id)?.files,
    async rename(id, name) {
      const entry = entries.get(id)
      if (entry) entries.set(id, { ...entry, run: { ...entry.run, name } })
    },
    async remove(id) {
      entries.delete(id)
    },
  }
}

/**
 * Wraps an archive that may refuse a run, because the disk is full or the browser stores less than
 * it promises. Such a run stays in memory until the page closes.
 */
export function addMemoryFallback(
  archive: RunArchive,
  onRefused: (run: ArchivedRun, error: unknown) => void,
): RunArchive {
  const memoryArchive = createMemoryArchive()

  return {
    async list() {
      const memoryRuns = await memoryArchive.list()
      const storedRuns = await archive.list()
      const otherRuns = storedRuns.filter(({ id }) => memoryRuns.every((run) => run.id !== id))
      return sortNewestFirst([...memoryRuns, ...otherRuns])
    },
    async put(run, files) {
      try {
        await archive.put(run, files)
        await memoryArchive.remove(run.id)
      } catch (error) {
        await memoryArchive.put(run, files)
        onRefused(buildArchiveEntry(run, files, null).run, error)
      }
    },
    files: async (id) => (await memoryArchive.files(id)) ?? archive.files(id),
    async rename(id, name) {
      await Promise.all([memoryArchive.rename(id, name), archive.rename(id, name)])
    },
    async remove(id) {
      await Promise.all([memoryArchive.remove(id), archive.remove(id)])
    },
  }
}

export const ARCHIVE_LIMITS = { runs: 300, bytes: 100_000_000 }

/**
 * Lists the oldest runs that exceed the limits and must be deleted. The newest run always stays.
 * @param runs newest first
 */
export function listRunsOverLimits(
  runs: readonly ArchivedRun[],
  limits = ARCHIVE_LIMITS,
): ArchivedRun[] {
  let totalBytes = 0
  return runs.filter(({ packedBytes }, i) => {
    totalBytes += packedBytes
    return i > 0 && (i >= limits.runs || totalBytes > limits.bytes)
  })
}
