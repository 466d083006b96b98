/*
 * Lists, stores, loads and deletes the runs in this browser's archive. A run's *insight* is the
 * sample predictions and generated texts that are stored with its metrics.
 */

import { create } from 'zustand'
import { logIgnored } from '../../../engine/index.ts'
import { withStorageTimeout } from '../../base/database.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { queryLiveRuns } from '../../base/locks.ts'
import { tabStorage } from '../../base/storage.ts'
import type { RunFiles, RunModels } from '../../record/database/schema.ts'
import type { MetricsStore } from '../../record/metrics/metrics-store.ts'
import type { ArchivedRun } from '../../record/past-runs/archive.ts'
import { readMetrics, unpackResults } from '../../record/past-runs/metrics-file.ts'
import type { ReadOptions } from '../../record/past-runs/opening.ts'
import { putRun } from '../../record/past-runs/put-run.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { RecordedInsight } from '../../record/predictions/recorded-insight.ts'
import {
  getArchive,
  hasArchive,
  loadDatabase,
  waitForArchive,
  warnNotStored,
} from './open-archive.ts'
import { pastRunTexts } from './texts.ts'

interface StoredRuns {
  /** the runs that have ended, newest first; null until they have been read */
  runs: readonly ArchivedRun[] | null
  /** the deleted runs that can be restored */
  trash: readonly ArchivedRun[]
}

/** The result of the live query of all runs. Screens share it, because it may be long. */
export const useStoredRuns = create<StoredRuns>()(() => ({ runs: null, trash: [] }))

/** Starts the live query, through which this page follows the changes of all tabs. */
export async function watchStoredRuns(): Promise<void> {
  const archive = await waitForArchive(() => useStoredRuns.setState({ runs: [] }))
  let latestRuns: ArchivedRun[] | null = null
  const showLatestRuns = async () => {
    const isListed = await queryListedRuns()
    if (!latestRuns) return
    const trash = latestRuns.filter(({ deletedAtMs }) => deletedAtMs !== undefined)
    useStoredRuns.setState({ runs: latestRuns.filter(isListed), trash })
  }
  archive.watch((runs) => {
    latestRuns = runs
    void showLatestRuns()
  })
  // The run of a tab that has been closed has ended without a change in the database.
  document.addEventListener('visibilitychange', showLatestRuns)
}

/** Returns a function that says whether a run has ended, and is not in the trash. */
async function queryListedRuns(): Promise<(run: ArchivedRun) => boolean> {
  const isRunLocked = await queryLiveRuns()
  return ({ id, simulated, wasUnderWay, deletedAtMs }) => {
    // A run of several tabs that was stored at its end is over, even if a slower tab still holds
    // the run's lock for a moment.
    const mayStillTrain = simulated || wasUnderWay
    return deletedAtMs === undefined && !(mayStillTrain && isRunLocked(id))
  }
}

/**
 * Returns all runs that have ended, newest first. If the browser does not answer in time, returns
 * those that are already known.
 */
export async function loadStoredRuns(): Promise<readonly ArchivedRun[]> {
  const listRuns = async () => (await (await getArchive()).list()).filter(await queryListedRuns())
  const runs = await withStorageTimeout(listRuns()).catch(
    logIgnored('storage', 'listing stored runs', null),
  )
  return runs ?? useStoredRuns.getState().runs ?? []
}

/** The very newest runs may still train, or be in the trash. */
const NEWEST_RUN_CANDIDATES = 20

/** Returns the runs that have ended last, much sooner than a long list of all. */
export async function loadNewestRuns(): Promise<ArchivedRun[]> {
  if (!(await hasArchive())) return []
  const newestRuns = await (await getArchive()).list(NEWEST_RUN_CANDIDATES)
  return newestRuns.filter(await queryListedRuns())
}

/** Returns the run that has ended last, usually without reading the others. */
export async function loadNewestRun(): Promise<ArchivedRun | undefined> {
  if (!(await hasArchive())) return undefined
  const [newestRun] = await loadNewestRuns()
  return newestRun ?? (await (await getArchive()).list()).find(await queryListedRuns())
}

/** Returns the record of a run, even if that still trains or is in the trash. */
export const loadRecord = async (id: string): Promise<ArchivedRun | undefined> =>
  (await getArchive()).get(id)

/** Returns a run that has ended, unless it is in the trash. */
export async function loadStoredRun(id: string): Promise<ArchivedRun | undefined> {
  const run = await loadRecord(id)
  return run && (await queryListedRuns())(run) ? run : undefined
}

/** The key, in this tab's own storage, of the id of the run that it has shown last. */
export const LAST_SHOWN_RUN_KEY = 'tabswarm-shown-run'

/** Returns the run that this tab showed before it was reloaded. */
export async function loadLastShownRun(): Promise<ArchivedRun | undefined> {
  const id = tabStorage.getItem(LAST_SHOWN_RUN_KEY)
  return id === null ? undefined : loadStoredRun(id)
}

/** Stores a run, or updates it with what arrived later. A name that the user has given it stays. */
export async function storeRun(
  run: StoredRun,
  metrics: MetricsStore,
  insight: RecordedInsight | null,
  models?: RunModels,
): Promise<void> {
  try {
    await putRun(await getArchive(), run, metrics, insight, models)
  } catch (error) {
    void warnNotStored(run, error)
  }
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

/** Loads a run's latest models: those of its last evaluation, or of its checkpoint if that is later. */
export async function loadModels(id: string): Promise<RunModels | undefined> {
  const archive = await getArchive()
  const [run, models] = await Promise.all([archive.get(id), archive.models(id)])
  if (!run || isEmbedded) return models
  const { checkpoints } = await loadDatabase()
  const laterModels = await checkpoints
    .loadModelsAfter(run, models?.step ?? -1)
    .catch(logIgnored('storage', 'reading the model of a checkpoint', null))
  return laterModels ?? models
}

export const renameRun = async (id: string, name: string): Promise<void> =>
  (await getArchive()).update(id, { name })

/** The run keeps its metrics, models and checkpoints while it is in the trash. */
export const moveRunToTrash = async (id: string): Promise<void> =>
  (await getArchive()).update(id, { deletedAtMs: Date.now() })

export const restoreRun = async (id: string): Promise<void> =>
  (await getArchive()).update(id, { deletedAtMs: undefined })

export const deleteRunForGood = async (id: string): Promise<void> => (await getArchive()).remove(id)
