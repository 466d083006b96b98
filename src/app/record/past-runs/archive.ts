/*
 * The archive of runs: its interface, and what its implementations share. A run has a small record
 * for the list of runs, and large parts that are read on demand: its metrics, its *insight* (example
 * images and predictions) and its models. database-archive.ts stores them in the browser, and
 * memory-archive.ts holds what the browser must not or cannot store.
 */

import { ConfigError, getDataTraits, readPastConfig } from '../../../engine/index.ts'
import type { RunFiles, RunModels, RunRecord } from '../database/schema.ts'
import { mergeInsight, removeExamples } from '../predictions/recorded-insight.ts'
import type { StoredRun } from './stored-run.ts'

/** A run in the archive. */
export interface ArchivedRun extends RunRecord {
  hasModel?: boolean
}

/** What the user can change about a run. A `deletedAtMs` of undefined restores it. */
type RunChanges = Partial<Pick<RunRecord, 'name' | 'deletedAtMs' | 'isDismissed'>>

export interface RunArchive {
  /** Lists all runs, or the `count` newest, newest first. Those in the trash are among them. */
  list(count?: number): Promise<ArchivedRun[]>
  /** Calls the listener with all runs, soon and after each change that any tab makes. */
  watch(listener: (runs: ArchivedRun[]) => void): void
  get(id: string): Promise<ArchivedRun | undefined>
  /** Writes a run completely or not at all, and keeps what `buildArchiveEntry` says. */
  put(run: StoredRun, files: RunFiles, models?: RunModels): Promise<void>
  files(id: string): Promise<RunFiles | undefined>
  models(id: string): Promise<RunModels | undefined>
  update(id: string, changes: RunChanges): Promise<void>
  /** Deletes a run for good, with its metrics, models and checkpoints. */
  remove(id: string): Promise<void>
}

/** All that is stored of a run, except its checkpoints. */
export interface ArchiveEntry {
  run: RunRecord
  files: RunFiles
  models?: RunModels
}

/**
 * Builds what is stored for a run, from what is new and what is stored already. Every write goes
 * through here, and nothing is replaced by less: the metrics and the models of the later step stay.
 */
export function buildArchiveEntry(
  { run, files, models }: ArchiveEntry,
  stored: Partial<ArchiveEntry> = {},
): ArchiveEntry {
  const newInsight =
    files.insight && getDataTraits(run.config).isPrivate
      ? removeExamples(files.insight)
      : files.insight
  // A simulated run is stored by a single tab, which has the insight of all workers. In a run of
  // several tabs, each has only its own worker's, so they are merged.
  const insight =
    run.simulated && newInsight
      ? newInsight
      : mergeInsight(stored.files?.insight ?? null, newInsight)
  const isBehind = run.figures.steps < (stored.run?.figures.steps ?? 0)
  const { hasModel: _, ...record }: ArchivedRun = (isBehind && stored.run) || run
  const { metrics } = (isBehind && stored.files) || files
  const { name, deletedAtMs } = stored.run ?? run
  const hasLaterModels = models && (!stored.models || models.step > stored.models.step)
  return {
    run: { ...record, config: run.config, name, deletedAtMs },
    files: { metrics, insight },
    models: hasLaterModels ? models : stored.models,
  }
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
