/*
 * Decides when the run on screen is written to the browser's archive of runs. A run's *insight* is
 * the sample predictions and generated texts that are stored with its metrics.
 */

import { logIgnored } from '../../../engine/index.ts'
import { isActive } from '../../base/state.ts'
import { requestPersistentStorage } from '../../base/storage.ts'
import { type StoredRun, toStoredRun } from '../../record/past-runs/stored-run.ts'
import { findInsight, findModels, useInsight } from '../predictions/insight-store.ts'
import { isStopPending } from '../run/stop-run.ts'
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

/** Stores the metrics of a run in tabs, when this browser has stored its checkpoint of this step. */
export async function storeRunAtStep(id: string, step: number): Promise<void> {
  const hasMetrics = ({ run, metrics }: LabState) =>
    run?.id !== id ||
    run.workers.every(({ lost }, rank) => lost || (metrics.workers.get(rank)?.step ?? 0) >= step)
  const timeout = new AbortController()
  setTimeout(() => timeout.abort(), LATE_METRICS_TIMEOUT_MS)
  await waitForState(hasMetrics, timeout.signal)
  const { run, metrics, room, replay } = useLab.getState()
  if (run?.id !== id || replay) return
  const record = toStoredRun(run, metrics, room, Date.now())
  if (isActive(run)) record.wasUnderWay = true
  lastWrite = lastWrite
    .then(() => storeRun(record, metrics, findInsight(id)))
    .catch(logIgnored('storage', 'storing a run at its checkpoint'))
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
    const isUnderWay: boolean = isActive(run)
    if (metrics.isEmpty || (isUnderWay && run.simulation?.storedStep === undefined)) {
      // A run that goes on is stored when it ends again, even without a further step.
      storedVersion = ''
      return
    }
    const insight = findInsight(run.id)
    // Under way, the checkpoint has the model.
    const models = isUnderWay ? undefined : findModels(run.id)
    // A run under way is stored again at each new checkpoint, and an ended run when more metrics,
    // generated texts or its models have arrived.
    const checkpointStep = run.simulation?.storedStep
    const resultCounts = [metrics.receivedEventCount, insight?.texts?.length, models?.step]
    const version = JSON.stringify([run.id, checkpointStep, !isUnderWay && resultCounts])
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
    const { run, metrics, room } = useLab.getState()
    if (unstoredRun) stashRun(unstoredRun.record, unstoredRun.metrics)
    if (run && isActive(run) && isStopPending() && !metrics.isEmpty)
      stashRun(toStoredRun({ ...run, phase: 'stopped' }, metrics, room, Date.now()), metrics)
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
