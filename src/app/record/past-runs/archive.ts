/*
 * The archive of runs: its interface, and what its implementations share. A run has a small record
 * for the list of runs, and large parts that are read on demand: its metrics, its *insight* (example
 * images and predictions) and its models. database-archive.ts stores them in the browser, and
 * memory-archive.ts holds what the browser must not or cannot store.
 */

import { ConfigError, getDataTraits, readPastConfig } from '../../../engine/index.ts'
import type { RunFiles, RunModels, RunRecord } from '../database/schema.ts'
import {
  mergeInsight,
  type RecordedInsight,
  removeExamples,
} from '../predictions/recorded-insight.ts'
import type { StoredRun } from './stored-run.ts'

/** A run in the archive. */
export interface ArchivedRun extends RunRecord {
  hasModel?: boolean
}

/** What the user can change about a run. A `deletedAtMs` of undefined restores it. */
type RunChanges = Partial<Pick<RunRecord, 'name' | 'deletedAtMs'>>

export interface RunArchive {
  /** Lists all runs, or the `count` newest, newest first. Those in the trash are among them. */
  list(count?: number): Promise<ArchivedRun[]>
  /** Calls the listener with all runs, soon and after each change that any tab makes. */
  watch(listener: (runs: ArchivedRun[]) => void): void
  get(id: string): Promise<ArchivedRun | undefined>
  /**
   * Writes a run completely or not at all. It keeps the user's changes, stored models, and the
   * predictions that another tab of this browser has stored for its own worker.
   */
  put(run: StoredRun, files: RunFiles, models?: RunModels): Promise<void>
  files(id: string): Promise<RunFiles | undefined>
  models(id: string): Promise<RunModels | undefined>
  update(id: string, changes: RunChanges): Promise<void>
  /** Deletes a run for good, with its metrics, models and checkpoints. */
  remove(id: string): Promise<void>
}

/** Builds what is stored for a run, from what is new and what is stored already. */
export function buildArchiveEntry(
  run: ArchivedRun,
  files: RunFiles,
  storedRun: RunRecord | undefined,
  storedInsight: RecordedInsight | null = null,
): { run: RunRecord; files: RunFiles } {
  const newInsight =
    files.insight && getDataTraits(run.config).isPrivate
      ? removeExamples(files.insight)
      : files.insight
  // A simulated run is stored by a single tab, which has the insight of all workers. In a run of
  // several tabs, each has only its own worker's, so they are merged.
  const insight = run.simulated && newInsight ? newInsight : mergeInsight(storedInsight, newInsight)
  const { hasModel: _, ...record } = run
  const { name, deletedAtMs } = storedRun ?? run
  return { run: { ...record, name, deletedAtMs }, files: { ...files, insight } }
}

export const sortNewestFirst = (runs: ArchivedRun[]) =>
  runs.sort((a, b) => b.endedAtMs - a.endedAtMs)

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
