/*
 * Lists, stores, loads and deletes the runs in this browser's archive. A run's *insight* is the
 * sample predictions and generated texts that are stored with its metrics.
 */

import { create } from 'zustand'
import { logIgnored } from '../../../engine/index.ts'
import { withStorageTimeout } from '../../base/database.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { queryLiveRuns } from '../../base/locks.ts'
import { describeStorageError } from '../../base/storage.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import {
  type ArchivedRun,
  addMemoryFallback,
  createMemoryArchive,
  listRunsOverLimits,
  openArchive,
  type RunArchive,
  type RunFiles,
} from '../../record/past-runs/archive.ts'
import {
  type EarlierExamples,
  listEarlierExamples,
  moveEarlierExamples,
} from '../../record/past-runs/earlier-examples.ts'
import { readMetrics, unpackResults } from '../../record/past-runs/metrics-file.ts'
import type { ReadOptions } from '../../record/past-runs/opening.ts'
import { putRun } from '../../record/past-runs/put-run.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { RecordedInsight } from '../../record/predictions/recorded-insight.ts'
import type { ShownModels } from '../predictions/insight-store.ts'
import { addToLog } from '../store.ts'
import { deleteCheckpoints } from './retention.ts'
import { archiveStashedRun } from './stashed-run.ts'
import { deleteModels, loadModels, refreshRunsWithModel, storeModels } from './stored-models.ts'
import { pastRunTexts } from './texts.ts'

interface StoredRunsState {
  /** newest first; null until they have been read */
  runs: readonly ArchivedRun[] | null
  /** why the browser stores no runs; null if it does */
  refusal: string | null
  /** the run that was deleted last, which can be restored */
  deleted: { run: ArchivedRun; files: RunFiles; models?: ShownModels } | null
}

/** The list of stored runs, as the page shows it. */
export const useStoredRuns = create<StoredRunsState>()(() => ({
  runs: null,
  refusal: null,
  deleted: null,
}))

let archivePromise: Promise<RunArchive> | null = null

/** Returns this browser's archive, or one in memory if the browser refuses to store anything. */
function getArchive(): Promise<RunArchive> {
  if (isEmbedded) archivePromise ??= Promise.resolve(createMemoryArchive())
  archivePromise ??= openArchive().then(
    async (archive) => {
      // A page that closes stashes its run, because its write to the archive may not finish.
      await archiveStashedRun(archive).catch(logIgnored('storage', 'archiving a stashed run'))
      await moveEarlierExamples(archive).catch(logIgnored('storage', 'moving own examples'))
      return addMemoryFallback(archive, warnNotStored)
    },
    (error: unknown) => {
      void describeStorageError(error).then((refusal) => useStoredRuns.setState({ refusal }))
      return createMemoryArchive()
    },
  )
  return archivePromise
}

/**
 * The runs that could not be stored. A run is written many times while it trains, and this set
 * ensures that the user is warned only once.
 */
const unstoredRunIds = new Set<string>()

export const wasStorageRefused = (id: string): boolean => unstoredRunIds.has(id)

async function warnNotStored(
  { id, name, packedBytes }: StoredRun & { packedBytes?: number },
  error: unknown,
): Promise<void> {
  if (unstoredRunIds.has(id)) return
  unstoredRunIds.add(id)
  addToLog(
    'warning',
    pastRunTexts.storedRuns.notKept(name, await describeStorageError(error, packedBytes)),
  )
}

/** Reads the list again, because other tabs of this browser add to it as well. */
export async function refreshStoredRuns(): Promise<void> {
  const { list } = await getArchive()
  refreshRunsWithModel().catch(logIgnored('storage', 'listing stored models'))
  // Runs are already stored while they train, but they are listed only after they have ended.
  const isRunLocked = await queryLiveRuns()
  // `wasUnderWay` is set if the run was still training when it was stored.
  const hasEnded = ({ id, simulated, wasUnderWay }: ArchivedRun) => {
    // A run of several tabs that was stored at its end is over, even if a slower tab still holds
    // the run's lock for a moment.
    const mayStillTrain = simulated || wasUnderWay
    return !mayStillTrain || !isRunLocked(id)
  }
  useStoredRuns.setState({ runs: (await list()).filter(hasEnded) })
}

/**
 * Returns all stored runs, newest first. If the browser does not answer in time, returns those that
 * are already known.
 */
export async function loadStoredRuns(): Promise<readonly ArchivedRun[]> {
  await withStorageTimeout(refreshStoredRuns()).catch(logIgnored('storage', 'listing stored runs'))
  return useStoredRuns.getState().runs ?? []
}

/**
 * Stores a run, or updates it with metrics that arrived later. A name that the user has given it
 * stays. Runs beyond the archive's limits are deleted, which is logged.
 */
export async function storeRun(
  run: StoredRun,
  metrics: MetricsStore,
  insight: RecordedInsight | null,
): Promise<void> {
  try {
    const archive = await getArchive()
    await putRun(archive, run, metrics, insight)
    const evictedRuns = listRunsOverLimits(await archive.list())
    for (const { id } of evictedRuns) await purgeRun(id)
    if (evictedRuns.length > 0)
      addToLog('warning', pastRunTexts.storedRuns.dropped(evictedRuns.map(({ name }) => name)))
  } catch (error) {
    void warnNotStored(run, error)
  }
  await refreshStoredRuns()
}

/** Loads the user's examples that kept runs of earlier releases had, once they are moved. */
export async function loadEarlierExamples(): Promise<EarlierExamples[]> {
  await getArchive()
  return listEarlierExamples()
}

/** Loads the metrics and the insight of a stored run. Rejects with a message for the user. */
export async function loadRecording(
  run: ArchivedRun,
  readOptions?: ReadOptions,
): Promise<{ metrics: MetricsStore; insight: RecordedInsight | null }> {
  const { metrics, insight } = await loadRunFiles(run)
  return { metrics: (await readMetrics(new Blob([metrics]), readOptions)).metrics, insight }
}

/** Loads the insight of a stored run. Rejects with a message for the user. */
export const loadInsight = async (run: ArchivedRun): Promise<RecordedInsight | null> =>
  (await loadRunFiles(run)).insight

async function loadRunFiles({ id, name }: ArchivedRun): Promise<RunFiles> {
  const files = await (await getArchive()).files(id)
  if (!files) throw new Error(pastRunTexts.storedRuns.gone(name))
  return files
}

/** Loads the metrics of a stored run. Rejects with a message for the user. */
export const loadMetrics = async (run: ArchivedRun): Promise<MetricsStore> =>
  (await loadRecording(run)).metrics

/**
 * Like `loadMetrics`, but skips the per-step training metrics except the last, which is much
 * faster.
 */
export const loadResults = async (run: ArchivedRun): Promise<MetricsStore> =>
  unpackResults((await loadRunFiles(run)).metrics)

export async function renameRun(id: string, name: string): Promise<void> {
  await (await getArchive()).rename(id, name)
  await refreshStoredRuns()
}

/**
 * Deletes a run for good. Its checkpoints are deleted too, because they cannot be resumed without
 * the run's record.
 */
export async function purgeRun(id: string): Promise<void> {
  await (await getArchive()).remove(id)
  if (!isEmbedded) await deleteCheckpoints(id).catch(logIgnored('storage', 'deleting checkpoints'))
}

/** Deletes a run. Its metrics and model can be restored until the next one is deleted. */
export async function deleteRunWithUndo(run: ArchivedRun): Promise<void> {
  const files = await (await getArchive()).files(run.id)
  await purgeRun(run.id)
  const models = await loadModels(run.id)
  if (models) await deleteModels(run.id)
  useStoredRuns.setState({ deleted: files ? { run, files, models } : null })
  await refreshStoredRuns()
}

/** Restores the run that was deleted last. */
export async function restoreDeletedRun(): Promise<void> {
  const { deleted } = useStoredRuns.getState()
  if (!deleted) return
  await (await getArchive()).put(deleted.run, deleted.files)
  if (deleted.models) await storeModels(deleted.run.id, deleted.models)
  useStoredRuns.setState({ deleted: null })
  await refreshStoredRuns()
}
