import { isActive } from '../../base/state.ts'
import { askToKeep } from '../../base/storage.ts'
import { keptRunOf } from '../../record/past-runs/kept-run.ts'
import { findInsight, useInsight } from '../predictions/insight-store.ts'
import { useLab } from '../store.ts'
import { refreshStoredRuns, storeRun } from './kept-runs.ts'
import { stashRun } from './left-run.ts'
import { storeFinalModels } from './stored-models.ts'

let lastWrite: Promise<void> = Promise.resolve()

/** Resolves when the runs that have ended so far are stored. */
export const waitUntilRunsStored = (): Promise<void> => lastWrite

/** Stores the metrics of the room's run, when a common checkpoint of it has become whole. */
export function storeRunUnderWay(id: string): void {
  const { run, metrics, room } = useLab.getState()
  if (run?.id !== id || !isActive(run)) return
  const record = { ...keptRunOf(run, metrics, room, Date.now()), wasUnderWay: true }
  lastWrite = lastWrite.then(() => storeRun(record, metrics, findInsight(id))).catch(() => {})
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
      active ? run.simulation?.storedStep : [metrics.takenCount, insight?.texts?.length],
    ])
    if (version === storedVersion) return
    storedVersion = version
    const parts: Parameters<typeof storeRun> = [
      keptRunOf(run, metrics, room, Date.now()),
      metrics,
      insight,
    ]
    if (!active) unstoredRun = parts
    if (run.phase === 'finished') void storeFinalModels(run)
    lastWrite = lastWrite
      .then(() => storeRun(...parts))
      .catch(() => {})
      .then(() => {
        if (unstoredRun === parts) unstoredRun = null
      })
    // A question in the middle of a run would only disturb. The next run does not wait for its
    // answer.
    if (!active) lastWrite.then(askToKeep).catch(() => {})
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
