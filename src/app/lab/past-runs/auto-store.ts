/*
 * Decides when the run on screen is written to the browser's archive of runs. A run's *insight* is
 * the sample predictions and generated texts that are stored with its metrics.
 */

import { logIgnored } from '../../../engine/index.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { requestPersistentStorage } from '../../base/storage.ts'
import { findStepReportedByAll, listLastSteps } from '../../record/past-runs/put-run.ts'
import { type StoredRun, toStoredRun } from '../../record/past-runs/stored-run.ts'
import {
  findInsight,
  findModels,
  type ShownModels,
  useInsight,
} from '../predictions/insight-store.ts'
import { type LabState, useLab, waitForState } from '../store.ts'
import { getArchive } from './open-archive.ts'
import { stashRun } from './stashed-run.ts'
import { storeRun } from './stored-runs.ts'

/**
 * How long to wait for the metrics of other tabs. They arrive late, because the room's host relays
 * them, and those of a crashed worker never arrive.
 */
const LATE_METRICS_TIMEOUT_MS = 3_000

let lastWrite: Promise<void> = Promise.resolve()

/** Resolves when the runs that have ended so far are stored. */
export const waitUntilRunsStored = (): Promise<void> => lastWrite

/**
 * Stores the metrics of a run that is still training in several tabs. Called when all its workers
 * have stored their checkpoint of this step.
 */
export async function storeRunUnderWay(id: string, step: number): Promise<void> {
  const isDoneWaiting = ({ run, metrics }: LabState) =>
    run?.id !== id || findStepReportedByAll(listLastSteps(metrics), run.config) >= step
  const timeout = new AbortController()
  setTimeout(() => timeout.abort(), LATE_METRICS_TIMEOUT_MS)
  await waitForState(isDoneWaiting, timeout.signal)
  const { run, metrics, room } = useLab.getState()
  if (run?.id !== id || !isActive(run)) return
  const record = { ...toStoredRun(run, metrics, room, Date.now()), wasUnderWay: true }
  lastWrite = lastWrite
    .then(() => storeRun(record, metrics, findInsight(id)))
    .catch(logIgnored('storage', 'storing a run under way'))
}

/** Returns the models of a finished run's last step. */
function findModelsToStore({ id, phase, config }: ShownRun): ShownModels | undefined {
  if (phase !== 'finished') return undefined
  const models = findModels(id)
  const { maxStep } = useLab.getState().metrics
  return models?.step === (config.stopAtTarget ? maxStep : config.steps) ? models : undefined
}

/**
 * Stores every run of this page when it ends, and again if metrics of other tabs or generated texts
 * arrive later. A simulated run is also stored at each of its checkpoints, because it ends with the
 * page. Returns a function that stops this.
 */
export function storeRunsAutomatically(): () => void {
  /** the last run that has ended, until it is stored */
  let unstoredRun: { record: StoredRun; metrics: LabState['metrics'] } | null = null
  let storedVersion = ''
  // `version` tells whether anything has changed since the last write.
  const storeIfChanged = () => {
    const { run, metrics, room, replay } = useLab.getState()
    if (replay || !run) return
    // The server that has the database's code may be gone by the end of the run.
    void getArchive()
    if (metrics.isEmpty) return
    const isUnderWay: boolean = isActive(run)
    if (isUnderWay && run.simulation?.storedStep === undefined) return
    const insight = findInsight(run.id)
    const models = findModelsToStore(run)
    // A run under way is stored again at each new checkpoint, and an ended run when more metrics,
    // generated texts or its models have arrived.
    const checkpointStep = run.simulation?.storedStep
    const resultCounts = [metrics.receivedEventCount, insight?.texts?.length, models?.step]
    const version = JSON.stringify([run.id, isUnderWay ? checkpointStep : resultCounts])
    if (version === storedVersion) return
    storedVersion = version
    const record = toStoredRun(run, metrics, room, Date.now())
    if (!isUnderWay) unstoredRun = { record, metrics }
    lastWrite = lastWrite
      .then(() => storeRun(record, metrics, insight, models))
      .catch(logIgnored('storage', 'storing a run'))
      .then(() => {
        if (unstoredRun?.record === record) unstoredRun = null
      })
    if (isUnderWay) return
    // Persistent storage is requested only after a run, because the browser may show a prompt. The
    // request is not chained into `lastWrite`, so later writes do not wait for the user's answer.
    lastWrite
      .then(requestPersistentStorage)
      .catch(logIgnored('storage', 'asking for persistent storage'))
  }
  // If the page closes before the write has finished, the run goes into localStorage instead.
  const stashUnstoredRun = () => {
    if (unstoredRun) stashRun(unstoredRun.record, unstoredRun.metrics)
  }
  window.addEventListener('pagehide', stashUnstoredRun)
  const cleanups = [
    useLab.subscribe(storeIfChanged),
    useInsight.subscribe(storeIfChanged),
    () => window.removeEventListener('pagehide', stashUnstoredRun),
  ]
  return () => {
    for (const cleanup of cleanups) cleanup()
  }
}
