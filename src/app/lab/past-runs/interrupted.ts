/*
 * Finds interrupted runs. A run is interrupted when it is stopped, or when its pages are closed,
 * crash, or are discarded by the browser to free memory. Its checkpoints and metrics up to then are
 * stored, so the page offers to continue it. A tab that trains a run holds a Web Lock for it.
 */

import { create } from 'zustand'
import { findUserData } from '../../../engine/index.ts'
import { getLockManager, isRunIdle } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { hasDiverged, type StoredRun } from '../../record/past-runs/stored-run.ts'
import type { InterruptedRun } from '../action-types.ts'
import { useLab } from '../store.ts'
import { waitUntilRunsStored } from './auto-store.ts'
import { wasStorageRefused } from './full-storage.ts'
import { getArchive, hasArchive, loadDatabase } from './open-archive.ts'
import { loadNewestRun, loadRecord, useStoredRuns } from './stored-runs.ts'

/** The run that the page offers to continue. */
export const useInterruptedRun = create<{ interrupted: InterruptedRun | null }>()(() => ({
  interrupted: null,
}))

const ASSUME_IDLE_AFTER_MS = 60_000

/**
 * Looks for interrupted runs now, when the run on screen ends or changes, when a stored run
 * changes, and when the user returns to this tab, since another may have continued a run meanwhile.
 */
export function watchInterruptedRuns(): void {
  useLab.subscribe(({ run }, { run: previousRun }) => {
    const hasChanged = run?.id !== previousRun?.id || run?.phase !== previousRun?.phase
    if (hasChanged && !isActive(run)) refreshInterruptedOffer()
  })
  useStoredRuns.subscribe((_, previous) => {
    if (previous.runs && !isActive(useLab.getState().run)) refreshInterruptedOffer()
  })
  document.addEventListener('visibilitychange', () => !document.hidden && refreshInterruptedOffer())
  refreshInterruptedOffer()
}

let latestSearch: Promise<InterruptedRun | null> | null = null

export function refreshInterruptedOffer(): void {
  // The search fails if the browser blocks storage.
  const search = chooseRunToOffer().catch(() => null)
  latestSearch = search
  void search.then((interrupted) => {
    if (search === latestSearch) useInterruptedRun.setState({ interrupted })
  })
}

/**
 * Prefers the run on screen. A stopped run that the user has left behind for a newer one is offered
 * only there, and in its row under "Runs". A run that has diverged would diverge again.
 */
async function chooseRunToOffer(): Promise<InterruptedRun | null> {
  const interruptedRuns = await listInterruptedRuns()
  const candidates = interruptedRuns.filter(({ run }) => !run.isDismissed && !hasDiverged(run))
  if (candidates.length === 0) return null
  const newestId = (await loadNewestRun())?.id
  const shownId = useLab.getState().run?.id
  return (
    candidates.find(({ run }) => run.id === shownId) ??
    candidates.find(({ run }) => !run.wasStopped || run.id === newestId) ??
    null
  )
}

/**
 * Returns the runs that can continue, newest first. Deletes the checkpoints that a result has
 * replaced. Rejects if the browser blocks storage.
 */
export async function listInterruptedRuns(): Promise<InterruptedRun[]> {
  if (!(await hasArchive())) return []
  // The checkpoints of earlier releases are there once the archive is open.
  await getArchive()
  const { checkpoints, deleteReplacedCheckpoints, listRunsWithCheckpoint } = await loadDatabase()
  const hasLocks = (await getLockManager()) !== null
  const interruptedRuns: InterruptedRun[] = []
  for (const id of await listRunsWithCheckpoint()) {
    const isIdle = await isRunIdle(id)
    // A tab updates the run's record when the run ends, so that is read last.
    await waitUntilRunsStored()
    const run = await loadRecord(id)
    // Checkpoints without a record stay, because a newer release may have written that.
    if (!run || run.deletedAtMs !== undefined) continue
    // The tabs of a stopped run keep its lock until they have stored their states.
    if (!run.wasStopped && !(isIdle && (hasLocks || isProbablyIdle(run)))) continue
    // This page has the result in its memory.
    if (run.end === 'finished' && wasStorageRefused(id)) continue
    if (run.end === 'finished') await deleteReplacedCheckpoints(id)
    const checkpoint = await checkpoints.findCheckpoint(run)
    if (checkpoint) interruptedRuns.push(checkpoint)
  }
  return interruptedRuns.sort((a, b) => b.run.endedAtMs - a.run.endedAtMs)
}

/** Whether simulated workers can go on from a checkpoint. Own data stays in the tabs that have it. */
export const canSimulate = ({ run: { config }, wasInTabs, members, isWhole }: InterruptedRun) =>
  !wasInTabs || (isWhole && members.length === config.workers && !findUserData(config))

/**
 * Guesses whether no other tab still trains a run, for browsers without Web Locks. That is assumed
 * after a reload of this page, or if the run was last stored over a minute ago: a tab that trains a
 * run stores it at least once a minute.
 */
function isProbablyIdle({ endedAtMs: storedAtMs }: StoredRun): boolean {
  const [navigation] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  return navigation?.type === 'reload' || Date.now() - storedAtMs > ASSUME_IDLE_AFTER_MS
}

/** Ends the offer to continue a run, which can still go on from its row under "Runs". */
export const dismissInterrupted = async ({ run }: InterruptedRun): Promise<void> =>
  (await getArchive()).update(run.id, { isDismissed: true })

/** Returns a copy of the metrics that ends at `step`. */
export function truncateMetrics(metrics: MetricsStore, step: number): MetricsStore {
  const truncated = new MetricsStore()
  for (const event of metrics.events())
    if (event.type !== 'finished' && (!('step' in event) || event.step <= step))
      truncated.add(event)
  return truncated
}
