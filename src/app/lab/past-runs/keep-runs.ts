import { logIgnored } from '../../../engine/index.ts'
import { isEmbedded } from '../../base/embedded.ts'
import { isActive, type ShownRun } from '../../base/state.ts'
import { askToKeep } from '../../base/storage.ts'
import { findCoveredStep, listLastSteps } from '../../record/past-runs/put-run.ts'
import { type StoredRun, toStoredRun } from '../../record/past-runs/stored-run.ts'
import { findInsight, useInsight } from '../predictions/insight-store.ts'
import { type LabState, useLab, waitForState } from '../store.ts'
import { refreshStoredRuns, storeRun, wasStorageRefused } from './kept-runs.ts'
import { stashRun } from './left-run.ts'
import { deleteCheckpoints, hasResult } from './retention.ts'
import { storeFinalModels } from './stored-models.ts'

/** The metrics of other workers come through the host, and those of a crashed one never. */
const LATE_METRICS_MS = 3_000

let lastWrite: Promise<void> = Promise.resolve()

/** Resolves when the runs that have ended so far are stored. */
export const waitUntilRunsStored = (): Promise<void> => lastWrite

/**
 * Stores the metrics of the room's run, when its common checkpoint of this step has become whole.
 */
export async function storeRunUnderWay(id: string, step: number): Promise<void> {
  const hasAllMetrics = ({ run, metrics }: LabState) =>
    run?.id !== id || findCoveredStep(listLastSteps(metrics), run.config) >= step
  const patience = new AbortController()
  setTimeout(() => patience.abort(), LATE_METRICS_MS)
  await waitForState(hasAllMetrics, patience.signal)
  const { run, metrics, room } = useLab.getState()
  if (run?.id !== id || !isActive(run)) return
  const record = { ...toStoredRun(run, metrics, room, Date.now()), wasUnderWay: true }
  lastWrite = lastWrite
    .then(() => storeRun(record, metrics, findInsight(id)))
    .catch(logIgnored('storage', 'storing a run under way'))
}

/** The checkpoints of a run go when its metrics and its model are stored in their place. */
async function replaceCheckpoints(run: ShownRun, record: StoredRun): Promise<void> {
  await Promise.all([lastWrite, run.phase === 'finished' && storeFinalModels(run)])
  if (hasResult(record) && !wasStorageRefused(run.id) && !isEmbedded)
    await deleteCheckpoints(run.id)
}

/**
 * Stores every run of this page when it ends, and again if metrics of other tabs or texts of its
 * models arrive later. A simulated run is also stored while it trains, whenever its workers are,
 * because it ends with the page. Returns a function that stops it.
 */
export function storeRunsAutomatically(): () => void {
  void refreshStoredRuns()
  /** the last run that has ended, until it is stored */
  let unstoredRun: Parameters<typeof storeRun> | null = null
  let storedVersion = ''
  const storeIfChanged = () => {
    const { run, metrics, room, replay } = useLab.getState()
    if (replay || !run || metrics.isEmpty) return
    const active: boolean = isActive(run)
    if (active && run.simulation?.storedStep === undefined) return
    const insight = findInsight(run.id)
    const version = JSON.stringify([
      run.id,
      active ? run.simulation?.storedStep : [metrics.receivedEventCount, insight?.texts?.length],
    ])
    if (version === storedVersion) return
    storedVersion = version
    const parts: Parameters<typeof storeRun> = [
      toStoredRun(run, metrics, room, Date.now()),
      metrics,
      insight,
    ]
    if (!active) unstoredRun = parts
    lastWrite = lastWrite
      .then(() => storeRun(...parts))
      .catch(logIgnored('storage', 'storing a run'))
      .then(() => {
        if (unstoredRun === parts) unstoredRun = null
      })
    if (!active)
      replaceCheckpoints(run, parts[0]).catch(
        logIgnored('storage', 'replacing checkpoints by the stored run'),
      )
    // A question in the middle of a run would only disturb. The next run does not wait for its
    // answer.
    if (!active)
      lastWrite.then(askToKeep).catch(logIgnored('storage', 'asking for persistent storage'))
  }
  const leave = () => {
    if (unstoredRun) stashRun(unstoredRun[0], unstoredRun[1])
  }
  window.addEventListener('pagehide', leave)
  const cleanups = [
    useLab.subscribe(storeIfChanged),
    useInsight.subscribe(storeIfChanged),
    () => window.removeEventListener('pagehide', leave),
  ]
  return () => {
    for (const end of cleanups) end()
  }
}
