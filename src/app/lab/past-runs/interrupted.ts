/*
 * A run ends with its pages: when they are closed or crash, or when the browser needs their memory.
 * Its workers and its metrics were stored until then, so the next page offers to continue it.
 */

import { create } from 'zustand'
import { getLockManager, isRunIdle } from '../../base/locks.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { findCoveredStep } from '../../record/past-runs/put-run.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { InterruptedRun } from '../action-types.ts'
import { useLab } from '../store.ts'
import { commonCheckpoints } from '../threads/common-checkpoint-store.ts'
import {
  checkpointStores,
  deleteCheckpoints,
  expireOrphans,
  hasExpired,
  hasResult,
} from './retention.ts'
import { refreshStoredRuns, useStoredRuns, wasStorageRefused } from './stored-runs.ts'

/** The run that the page offers to continue. */
export const useInterruptedRun = create<{ interrupted: InterruptedRun | null }>()(() => ({
  interrupted: null,
}))

const ASSUME_IDLE_AFTER_MS = 60_000

/**
 * Looks for interrupted runs now, after a simulation has failed, and when the user returns to this
 * tab, because another one may have continued them.
 */
export function watchInterruptedRuns(): void {
  useLab.subscribe(({ run }, before) => {
    if (run?.simulation && run.phase === 'failed' && before.run?.phase !== 'failed')
      refreshInterruptedOffer()
  })
  document.addEventListener('visibilitychange', () => !document.hidden && refreshInterruptedOffer())
  refreshInterruptedOffer()
}

export function refreshInterruptedOffer(): void {
  offerNewestInterruptedRun().catch(() => useInterruptedRun.setState({ interrupted: null }))
}

/** Offers the newest interrupted run. Rejects if the browser stores nothing. */
export async function offerNewestInterruptedRun(): Promise<void> {
  const [newest = null] = await listInterruptedRuns()
  useInterruptedRun.setState({ interrupted: newest })
}

/**
 * Returns the runs that can continue, newest first. Deletes the checkpoints that are no longer
 * needed. An orphan is a run that has checkpoints but no stored record.
 */
export async function listInterruptedRuns(): Promise<InterruptedRun[]> {
  const hasLocks = (await getLockManager()) !== null
  const interruptedRuns: InterruptedRun[] = []
  const orphanIds: string[] = []
  for (const store of checkpointStores)
    for (const id of await store.listRuns()) {
      if (hasJustEnded(id) || !(await isRunIdle(id))) continue
      // The run may have changed until its lock was free.
      await refreshStoredRuns()
      const run = useStoredRuns.getState().runs?.find((storedRun) => storedRun.id === id)
      if (!run) orphanIds.push(id)
      if (!run || !(hasLocks || isProbablyIdle(run))) continue
      const step = chooseCheckpointStep(await store.listWholeSteps(id, run.config.workers), run)
      if (step !== null && !hasResult(run) && !hasExpired(run.endedAtMs))
        interruptedRuns.push({ run, step, wasInTabs: store === commonCheckpoints })
      else if (!wasStorageRefused(id)) await store.delete(id)
    }
  await expireOrphans(orphanIds)
  return interruptedRuns.sort((a, b) => b.run.endedAtMs - a.run.endedAtMs)
}

/**
 * Whether this page has just finished or given up the run, so that its checkpoints are about to be
 * deleted.
 */
function hasJustEnded(id: string): boolean {
  const { run } = useLab.getState()
  if (run?.id !== id) return false
  return run.phase === 'finished' || (run.phase === 'stopped' && run.simulation !== null)
}

/**
 * Returns the newest checkpoint step that the stored metrics have reached, which avoids a gap in
 * the curves. Metrics are stored a moment after the workers, so that may not be the newest
 * checkpoint.
 */
function chooseCheckpointStep(
  checkpointSteps: number[],
  { config, coverage, figures }: StoredRun,
): number | null {
  if (checkpointSteps.length === 0) return null
  const coveredStep = coverage ? findCoveredStep(coverage.lastSteps, config) : figures.steps
  const coveredSteps = checkpointSteps.filter((step) => step <= coveredStep)
  return Math.max(...(coveredSteps.length > 0 ? coveredSteps : checkpointSteps))
}

/**
 * Guesses whether no other tab still trains a run, for browsers without Web Locks. A tab that
 * trains a run stores it at least once a minute.
 */
function isProbablyIdle({ endedAtMs: storedAtMs }: StoredRun): boolean {
  const [navigation] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  return navigation?.type === 'reload' || Date.now() - storedAtMs > ASSUME_IDLE_AFTER_MS
}

/** Gives up the run that the page offers to continue, and offers the next one. */
export async function discardInterrupted({ run }: InterruptedRun): Promise<void> {
  await deleteCheckpoints(run.id)
  await offerNewestInterruptedRun()
}

/** Returns a copy of the metrics that ends at `step`. */
export function truncateMetrics(metrics: MetricsStore, step: number): MetricsStore {
  const truncated = new MetricsStore()
  for (const event of metrics.events())
    if (event.type !== 'finished' && (!('step' in event) || event.step <= step))
      truncated.add(event)
  return truncated
}
