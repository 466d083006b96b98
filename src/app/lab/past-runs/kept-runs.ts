import { create } from 'zustand'
import { logIgnored } from '../../../engine/index.ts'
import { answered } from '../../base/database.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { runsUnderWay } from '../../base/locks.ts'
import { storageProblem } from '../../base/storage.ts'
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
import { readMetrics, unpackResults } from '../../record/past-runs/metrics-file.ts'
import type { ReadOptions } from '../../record/past-runs/opening.ts'
import { putRun } from '../../record/past-runs/put-run.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { RecordedInsight } from '../../record/predictions/recorded-insight.ts'
import type { ShownModels } from '../predictions/insight-store.ts'
import { addToLog } from '../store.ts'
import { archiveStashedRun } from './left-run.ts'
import { deleteCheckpoints } from './retention.ts'
import { deleteModels, loadModels, refreshRunsWithModel, storeModels } from './stored-models.ts'
import { pastRunTexts } from './texts.ts'

interface KeptRuns {
  /** newest first; null until they have been read */
  runs: readonly ArchivedRun[] | null
  /** why the browser stores no runs; null if it does */
  refusal: string | null
  /** the run that was deleted last, which can be restored */
  deleted: { run: ArchivedRun; files: RunFiles; models?: ShownModels } | null
}

/** The list of stored runs, as the page shows it. */
export const useKeptRuns = create<KeptRuns>()(() => ({ runs: null, refusal: null, deleted: null }))

let opened: Promise<RunArchive> | null = null

/** The archive of this browser, or one in memory if the browser refuses to store anything. */
function getArchive(): Promise<RunArchive> {
  if (isEmbedded) opened ??= Promise.resolve(createMemoryArchive())
  opened ??= openArchive().then(
    async (archive) => {
      await archiveStashedRun(archive).catch(logIgnored('storage', 'archiving a stashed run'))
      return addMemoryFallback(archive, warnNotStored)
    },
    (error: unknown) => {
      void storageProblem(error).then((refusal) => useKeptRuns.setState({ refusal }))
      return createMemoryArchive()
    },
  )
  return opened
}

/**
 * Runs that could not be stored. A run under way is stored again and again, but its user needs to
 * hear of this only once.
 */
const refused = new Set<string>()

export const wasStorageRefused = (id: string): boolean => refused.has(id)

async function warnNotStored(
  { id, name, packedBytes }: StoredRun & { packedBytes?: number },
  error: unknown,
): Promise<void> {
  if (refused.has(id)) return
  refused.add(id)
  addToLog('warning', pastRunTexts.keptRuns.notKept(name, await storageProblem(error, packedBytes)))
}

/** Reads the list again, because other tabs of this browser add to it as well. */
export async function refreshStoredRuns(): Promise<void> {
  const { list } = await getArchive()
  refreshRunsWithModel().catch(logIgnored('storage', 'listing stored models'))
  // Runs are stored while they train, but until they end, they have no place in this
  // list.
  const isUnderWay = await runsUnderWay()
  // At the end of a room's run, a slower tab may hold its lock for another moment.
  const hasEnded = ({ id, simulated, wasUnderWay }: ArchivedRun) =>
    !(simulated || wasUnderWay) || !isUnderWay(id)
  useKeptRuns.setState({ runs: (await list()).filter(hasEnded) })
}

/** All stored runs, newest first. If the browser does not answer in time, those that are known. */
export async function loadStoredRuns(): Promise<readonly ArchivedRun[]> {
  await answered(refreshStoredRuns()).catch(logIgnored('storage', 'listing stored runs'))
  return useKeptRuns.getState().runs ?? []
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
    const dropped = listRunsOverLimits(await archive.list())
    for (const { id } of dropped) await removeRun(id)
    if (dropped.length > 0)
      addToLog('warning', pastRunTexts.keptRuns.dropped(dropped.map(({ name }) => name)))
  } catch (error) {
    void warnNotStored(run, error)
  }
  await refreshStoredRuns()
}

/**
 * The metrics of a stored run, and the predictions that its page showed. Rejects with a message for
 * the user.
 */
export async function loadRecording(
  run: ArchivedRun,
  watch?: ReadOptions,
): Promise<{ metrics: MetricsStore; insight: RecordedInsight | null }> {
  const { metrics, insight } = await loadRunFiles(run)
  return { metrics: (await readMetrics(new Blob([metrics]), watch)).metrics, insight }
}

/** The predictions that the page of a stored run showed. Rejects with a message for the user. */
export const loadInsight = async (run: ArchivedRun): Promise<RecordedInsight | null> =>
  (await loadRunFiles(run)).insight

async function loadRunFiles({ id, name }: ArchivedRun): Promise<RunFiles> {
  const files = await (await getArchive()).files(id)
  if (!files) throw new Error(pastRunTexts.keptRuns.gone(name))
  return files
}

/** The metrics of a stored run. Rejects with a message for the user. */
export const loadMetrics = async (run: ArchivedRun): Promise<MetricsStore> =>
  (await loadRecording(run)).metrics

/** The same with only the last of its steps, which is far quicker. */
export const loadResults = async (run: ArchivedRun): Promise<MetricsStore> =>
  unpackResults((await loadRunFiles(run)).metrics)

export async function renameRun(id: string, name: string): Promise<void> {
  await (await getArchive()).rename(id, name)
  await refreshStoredRuns()
}

/** Deletes a run for good, with the checkpoints that could not continue without it. */
export async function removeRun(id: string): Promise<void> {
  await (await getArchive()).remove(id)
  if (!isEmbedded) await deleteCheckpoints(id).catch(logIgnored('storage', 'deleting checkpoints'))
}

/** Deletes a run. Its metrics and model can be restored until the next one is deleted. */
export async function deleteRun(run: ArchivedRun): Promise<void> {
  const kept = await (await getArchive()).files(run.id)
  await removeRun(run.id)
  const models = await loadModels(run.id)
  if (models) await deleteModels(run.id)
  useKeptRuns.setState({ deleted: kept ? { run, files: kept, models } : null })
  await refreshStoredRuns()
}

/** Restores the run that was deleted last. */
export async function undoDelete(): Promise<void> {
  const { deleted } = useKeptRuns.getState()
  if (!deleted) return
  await (await getArchive()).put(deleted.run, deleted.files)
  if (deleted.models) await storeModels(deleted.run.id, deleted.models)
  useKeptRuns.setState({ deleted: null })
  await refreshStoredRuns()
}
