/*
 * Finds interrupted runs. A run is interrupted when its pages are closed, crash, or are discarded
 * by the browser to free memory. Its checkpoints and metrics up to that moment are in the browser's
 * storage, so the next page offers to continue it. A tab that trains a run holds a Web Lock for it.
 */

import { create } from 'zustand'
import { getLockManager, isRunIdle } from '../../base/locks.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { findStepReportedByAll } from '../../record/past-runs/put-run.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { InterruptedRun } from '../action-types.ts'
import { useLab } from '../store.ts'
import { commonCheckpoints } from '../threads/common-checkpoint-store.ts'
import {
  checkpointStores,
  deleteCheckpoints,
  expireOrphans,
  hasExpired,
  hasFinalResult,
} from './retention.ts'
import { refreshStoredRuns, useStoredRuns, wasStorageRefused } from './stored-runs.ts'

/** The run that the page offers to continue. */
export const useInterruptedRun = create<{ interrupted: InterruptedRun | null }>()(() => ({
  interrupted: null,
}))

const ASSUME_IDLE_AFTER_MS = 60_000

/**
 * Looks for interrupted runs at three moments: now, whenever a simulation has failed, and whenever
 * the user returns to this tab, since another tab may have continued a run meanwhile.
 */
export function watchInterruptedRuns(): void {
  useLab.subscribe(({ run }, previousState) => {
    if (run?.simulation && run.phase === 'failed' && previousState.run?.phase !== 'failed')
      refreshInterruptedOffer()
  })
  document.addEventListener('visibilitychange', () => !document.hidden && refreshInterruptedOffer())
  refreshInterruptedOffer()
}

export function refreshInterruptedOffer(): void {
  offerNewestInterruptedRun().catch(() => useInterruptedRun.setState({ interrupted: null }))
}

/** Offers the newest interrupted run. Rejects if the browser blocks storage. */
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
      // Another tab may have updated the run's record just before it released the lock, so read it
      // anew.
      await refreshStoredRuns()
      const run = useStoredRuns.getState().runs?.find((storedRun) => storedRun.id === id)
      if (!run) {
        orphanIds.push(id)
        continue
      }
      if (!hasLocks && !isProbablyIdle(run)) continue
      const step = chooseCheckpointStep(await store.listWholeSteps(id, run.config.workers), run)
      if (step !== null && !hasFinalResult(run) && !hasExpired(run.endedAtMs))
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
