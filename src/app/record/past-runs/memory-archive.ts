/* Holds runs until the page closes: in an embedded page, and where the browser refuses them. */

import type { RunFiles, RunModels } from '../database/schema.ts'
import { countInsightBytes } from '../predictions/recorded-insight.ts'
import {
  type ArchivedRun,
  type ArchiveEntry,
  buildArchiveEntry,
  type RunArchive,
  sortNewestFirst,
} from './archive.ts'
import type { StoredRun } from './stored-run.ts'

export function createMemoryArchive(): RunArchive {
  const entries = new Map<string, ArchiveEntry>()
  const listeners: ((runs: ArchivedRun[]) => void)[] = []
  const listRuns = () =>
    sortNewestFirst(
      [...entries.values()].map(({ run, models }) => ({ ...run, hasModel: !!models })),
    )
  const notify = () => {
    for (const listener of listeners) listener(listRuns())
  }
  return {
    list: async (count) => listRuns().slice(0, count),
    watch(listener) {
      listeners.push(listener)
      listener(listRuns())
    },
    get: async (id) => entries.get(id)?.run,
    async put(run, files, models) {
      entries.set(run.id, buildArchiveEntry({ run, files, models }, entries.get(run.id)))
      notify()
    },
    files: async (id) => entries.get(id)?.files,
    models: async (id) => entries.get(id)?.models,
    async update(id, changes) {
      const entry = entries.get(id)
      if (!entry) return
      entries.set(id, { ...entry, run: { ...entry.run, ...changes } })
      notify()
    },
    async remove(id) {
      if (entries.delete(id)) notify()
    },
  }
}

/**
 * Wraps an archive that may refuse a run, because the disk is full or the browser stores less than
 * it promises. Such a run stays in memory.
 */
export function addMemoryFallback(
  archive: RunArchive,
  onRefused: (run: StoredRun, error: unknown, bytes: number) => void,
): RunArchive {
  const memory = createMemoryArchive()
  return {
    list: async (count) =>
      mergeLists(await memory.list(), await archive.list(count)).slice(0, count),
    watch(listener) {
      let memoryRuns: ArchivedRun[] = []
      let storedRuns: ArchivedRun[] | null = null
      memory.watch((runs) => {
        memoryRuns = runs
        if (storedRuns) listener(mergeLists(memoryRuns, storedRuns))
      })
      archive.watch((runs) => {
        storedRuns = runs
        listener(mergeLists(memoryRuns, storedRuns))
      })
    },
    async get(id) {
      const [refusedRun, storedRun] = await Promise.all([memory.get(id), archive.get(id)])
      if (!refusedRun || !storedRun) return refusedRun ?? storedRun
      // Another tab can rename or delete only what is stored.
      return { ...refusedRun, name: storedRun.name, deletedAtMs: storedRun.deletedAtMs }
    },
    async put(run, files, models) {
      try {
        await archive.put(run, files, models ?? (await memory.models(run.id)))
        await memory.remove(run.id)
      } catch (error) {
        await memory.put(run, files, models)
        onRefused(run, error, countBytes(files, models))
      }
    },
    files: async (id) => (await memory.files(id)) ?? archive.files(id),
    models: async (id) => (await memory.models(id)) ?? archive.models(id),
    async update(id, changes) {
      await Promise.all([memory.update(id, changes), archive.update(id, changes)])
    },
    async remove(id) {
      await Promise.all([memory.remove(id), archive.remove(id)])
    },
  }
}

function mergeLists(memoryRuns: ArchivedRun[], storedRuns: ArchivedRun[]): ArchivedRun[] {
  const otherRuns = storedRuns.filter(({ id }) => memoryRuns.every((run) => run.id !== id))
  return sortNewestFirst([...memoryRuns, ...otherRuns])
}

function countBytes({ metrics, insight }: RunFiles, models: RunModels | undefined): number {
  const modelBytes = models ? models.own.byteLength + models.averaged.byteLength : 0
  return metrics.length + (insight ? countInsightBytes(insight) : 0) + modelBytes
}
