/*
 * Finds interrupted runs. A run is interrupted when it is stopped, or when its pages are closed,
 * crash, or are discarded by the browser to free memory. Its checkpoints and metrics up to then are
 * stored, so the page offers to continue it. A tab that trains a run holds a Web Lock for it.
 */

import { create } from 'zustand'
import { getLockManager, isRunIdle } from '../../base/locks.ts'
import { isActive } from '../../base/state.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { findStepReportedByAll } from '../../record/past-runs/put-run.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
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
 * Looks for interrupted runs now, when the run on screen ends or changes, when a run is added or
 * deleted, and when the user returns to this tab, since another may have continued a run meanwhile.
 */
export function watchInterruptedRuns(): void {
  useLab.subscribe(({ run }, { run: previousRun }) => {
    const hasChanged = run?.id !== previousRun?.id || run?.phase !== previousRun?.phase
    if (hasChanged && !isActive(run)) refreshInterruptedOffer()
  })
  useStoredRuns.subscribe(({ runs }, previous) => {
    const hasOtherRuns = previous.runs && runs?.length !== previous.runs.length
    // Another tab may have renamed the offered run, or stored its model.
    if (hasOtherRuns || useInterruptedRun.getState().interrupted) refreshInterruptedOffer()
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
 * only there, when it is opened under "Runs".
 */
async function chooseRunToOffer(): Promise<InterruptedRun | null> {
  const candidates = await listInterruptedRuns()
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
  const { simulationCheckpoints, commonCheckpoints, deleteReplacedCheckpoints } =
    await loadDatabase()
  const hasLocks = (await getLockManager()) !== null
  const interruptedRuns: InterruptedRun[] = []
  for (const store of [simulationCheckpoints, commonCheckpoints])
    for (const id of await store.listRuns()) {
      if (!(await isRunIdle(id))) continue
      // A tab updates the run's record when the run ends, so that is read last.
      await waitUntilRunsStored()
      const run = await loadRecord(id)
      // Checkpoints without a record stay, because a newer release may have written that.
      if (!run || run.deletedAtMs !== undefined) continue
      if (!hasLocks && !run.wasStopped && !isProbablyIdle(run)) continue
      if (await deleteReplacedCheckpoints(id)) continue
      // This page has the result in its memory.
      if (run.end === 'finished' && wasStorageRefused(id)) continue
      const step = chooseCheckpointStep(await store.listWholeSteps(id, run.config.workers), run)
      if (step !== null) interruptedRuns.push({ run, step, wasInTabs: store === commonCheckpoints })
    }
  return interruptedRuns.sort((a, b) => b.run.endedAtMs - a.run.endedAtMs)
}

/**
 * Returns the newest checkpoint step that the stored metrics have reached, which avoids a gap in
 * the curves. Metrics are stored a moment after the checkpoints, so they may not have reached the
 * newest one. If they have reached none, returns the newest checkpoint step.
 */
function chooseCheckpointStep(
  checkpointSteps: number[],
  { config, coverage, figures }: StoredRun,
): number | null {
  if (checkpointSteps.length === 0) return null
  const lastStepWithMetrics = coverage
    ? findStepReportedByAll(coverage.lastSteps, config)
    : figures.steps
  const stepsWithMetrics = checkpointSteps.filter((step) => step <= lastStepWithMetrics)
  return Math.max(...(stepsWithMetrics.length > 0 ? stepsWithMetrics : checkpointSteps))
}

/**
 * Guesses whether no other tab still trains a run, for browsers without Web Locks. That is assumed
 * after a reload of this page, or if the run was last stored over a minute ago: a tab that trains a
 * run stores it at least once a minute.
 */
function isProbablyIdle({ endedAtMs: storedAtMs }: StoredRun): boolean {
  const [navigation] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  return navigation?.type === 'reload' || Date.now() - storedAtMs > ASSUME_IDLE_AFTER_MS
}

/** Gives up the run that the page offers to continue, and offers the next one. */
export async function discardInterrupted({ run }: InterruptedRun): Promise<void> {
  const { deleteCheckpoints } = await loadDatabase()
  await deleteCheckpoints(run.id)
  refreshInterruptedOffer()
}

/** Returns a copy of the metrics that ends at `step`. */
export function truncateMetrics(metrics: MetricsStore, step: number): MetricsStore {
  const truncated = new MetricsStore()
  for (const event of metrics.events())
    if (event.type !== 'finished' && (!('step' in event) || event.step <= step))
      truncated.add(event)
  return truncated
}
