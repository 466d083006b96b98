import { type DBSchema, openDB } from 'idb'
import { ConfigError, readPastConfig, storedConfig } from '../../../engine/index.ts'
import { completed, reopened } from '../../base/database.ts'
import {
  insightBytes,
  joinedInsight,
  type RecordedInsight,
} from '../predictions/recorded-insight.ts'
import type { KeptRun } from './kept-run.ts'

/** A run in the archive, with the approximate size of its files. */
export interface ArchivedRun extends KeptRun {
  packedBytes: number
}

/** The large parts of a run, which are read only when they are needed. */
export interface RunFiles {
  /**
   * a packed file from metrics-file.ts; not a Blob, which private windows of Safari cannot store
   */
  metrics: Uint8Array<ArrayBuffer>
  /** the predictions that its pages showed; null if there were none, and for imported runs */
  insight: RecordedInsight | null
}

/** Stores runs that have ended. */
export interface RunArchive {
  /** newest first */
  list(): Promise<ArchivedRun[]>
  /**
   * Replaces the stored run, but keeps predictions that another page of this browser has stored for
   * its own worker.
   */
  put(run: KeptRun, files: RunFiles): Promise<void>
  files(id: string): Promise<RunFiles | undefined>
  rename(id: string, name: string): Promise<void>
  remove(id: string): Promise<void>
}

/** Combines a run and its files with the predictions that are stored already. */
function joined(
  run: KeptRun,
  files: RunFiles,
  before: RecordedInsight | null,
): { run: ArchivedRun; files: RunFiles } {
  // A simulated run has only one page, which knows everything about it.
  const insight =
    run.simulated && files.insight ? files.insight : joinedInsight(before, files.insight)
  const packedBytes = files.metrics.length + (insight ? insightBytes(insight) : 0)
  return { run: { ...run, packedBytes }, files: { ...files, insight } }
}

const newestFirst = (runs: ArchivedRun[]) => runs.sort((a, b) => b.endedAtMs - a.endedAtMs)

/** Earlier versions stored the metrics as a Blob, and at first nothing else. */
type OldFiles = Blob | { metrics: Blob; insight: RecordedInsight | null }

interface Tables extends DBSchema {
  /** small records, all of which are read for the list */
  runs: { key: string; value: ArchivedRun }
  metrics: { key: string; value: RunFiles | OldFiles }
}

/**
 * Opens the archive in this browser, which all pages of this address share. Rejects if the browser
 * refuses to store anything.
 */
export async function openArchive(): Promise<RunArchive> {
  const database = reopened((terminated) =>
    openDB<Tables>('tabswarm-runs', 1, {
      upgrade(fresh) {
        fresh.createObjectStore('runs', { keyPath: 'id' })
        fresh.createObjectStore('metrics')
      },
      terminated,
    }),
  )
  await database()
  return {
    list: async () => newestFirst((await (await database()).getAll('runs')).flatMap(readRun)),
    async put(run, files) {
      const transaction = (await database()).transaction(['runs', 'metrics'], 'readwrite')
      const [runs, metrics] = [transaction.objectStore('runs'), transaction.objectStore('metrics')]
      const kept = joined(run, files, insightOf(await metrics.get(run.id)))
      const stored = { ...kept.run, config: storedConfig(kept.run.config) }
      await completed(transaction, [runs.put(stored), metrics.put(kept.files, run.id)])
    },
    files: async (id) => filesOf(await (await database()).get('metrics', id)),
    async rename(id, name) {
      const transaction = (await database()).transaction('runs', 'readwrite')
      const run = await transaction.store.get(id)
      if (run) await transaction.store.put({ ...run, name })
      await transaction.done
    },
    async remove(id) {
      const transaction = (await database()).transaction(['runs', 'metrics'], 'readwrite')
      await Promise.all([
        transaction.objectStore('runs').delete(id),
        transaction.objectStore('metrics').delete(id),
        transaction.done,
      ])
    },
  }
}

const insightOf = (kept: RunFiles | OldFiles | undefined) =>
  !kept || kept instanceof Blob ? null : kept.insight

async function filesOf(kept: RunFiles | OldFiles | undefined): Promise<RunFiles | undefined> {
  if (!kept) return undefined
  const metrics = kept instanceof Blob ? kept : kept.metrics
  return {
    metrics: metrics instanceof Blob ? new Uint8Array(await metrics.arrayBuffer()) : metrics,
    insight: insightOf(kept),
  }
}

/**
 * Reads a run that any release has stored. Returns an empty list for a run of a newer release,
 * which stays stored until the page is updated.
 */
export function readRun(run: ArchivedRun): ArchivedRun[] {
  try {
    return [{ ...run, config: readPastConfig(run.config) }]
  } catch (error) {
    if (error instanceof ConfigError) return []
    throw error
  }
}

/** An archive in memory, which is lost when the page closes. */
export function memoryArchive(): RunArchive {
  const kept = new Map<string, { run: ArchivedRun; files: RunFiles }>()
  return {
    list: async () => newestFirst([...kept.values()].map(({ run }) => run)),
    async put(run, files) {
      kept.set(run.id, joined(run, files, kept.get(run.id)?.files.insight ?? null))
    },
    files: async (id) => kept.get(id)?.files,
    async rename(id, name) {
      const entry = kept.get(id)
      if (entry) kept.set(id, { ...entry, run: { ...entry.run, name } })
    },
    async remove(id) {
      kept.delete(id)
    },
  }
}

/**
 * Wraps an archive that may refuse a run, because the disk is full or the browser stores less than
 * it promises. Such a run stays in memory until the page closes.
 */
export function orInMemory(
  archive: RunArchive,
  onRefused: (run: ArchivedRun, error: unknown) => void,
): RunArchive {
  const memory = memoryArchive()
  const both = [memory, archive]
  return {
    async list() {
      const runs = await memory.list()
      return newestFirst([
        ...runs,
        ...(await archive.list()).filter(({ id }) => runs.every((run) => run.id !== id)),
      ])
    },
    async put(run, files) {
      try {
        await archive.put(run, files)
        await memory.remove(run.id)
      } catch (error) {
        await memory.put(run, files)
        onRefused(joined(run, files, null).run, error)
      }
    },
    files: async (id) => (await memory.files(id)) ?? archive.files(id),
    rename: async (id, name) => void (await Promise.all(both.map((each) => each.rename(id, name)))),
    remove: async (id) => void (await Promise.all(both.map((each) => each.remove(id)))),
  }
}

/** Most runs and bytes in an archive. */
export const LIMITS = { runs: 300, bytes: 100_000_000 }

/**
 * The oldest runs beyond the limits, which must be deleted. The newest run always stays.
 * @param runs newest first
 */
export function beyondLimits(runs: readonly ArchivedRun[], limits = LIMITS): ArchivedRun[] {
  let bytes = 0
  return runs.filter(({ packedBytes }, i) => {
    bytes += packedBytes
    return i > 0 && (i >= limits.runs || bytes > limits.bytes)
  })
}
