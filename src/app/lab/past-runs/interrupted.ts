/*
 * A run ends with its pages: when they are closed or crash, or when the browser needs their memory.
 * Its workers and its metrics were stored until then, so the next page offers to continue it.
 */

import { create } from 'zustand'
import { isIdle, usableLocks } from '../../base/locks.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { findCoveredStep } from '../../record/past-runs/put-run.ts'
import type { StoredRun } from '../../record/past-runs/stored-run.ts'
import type { InterruptedRun } from '../action-types.ts'
import { useLab } from '../store.ts'
import { commonCheckpoints } from '../threads/common-checkpoint-store.ts'
import { refreshStoredRuns, useKeptRuns, wasStorageRefused } from './kept-runs.ts'
import {
  checkpointStores,
  deleteCheckpoints,
  expireOrphans,
  hasExpired,
  hasResult,
} from './retention.ts'

/** The run that the page offers to continue. */
export const useInterrupted = create<{ interrupted: InterruptedRun | null }>()(() => ({
  interrupted: null,
}))

const QUIET_MS = 60_000

/**
 * Looks for interrupted runs now, after a simulation has failed, and when the user returns to this
 * tab, because another one may have continued them.
 */
export function watchInterrupted(): void {
  useLab.subscribe(({ run }, before) => {
    if (run?.simulation && run.phase === 'failed' && before.run?.phase !== 'failed') refreshOffer()
  })
  document.addEventListener('visibilitychange', () => !document.hidden && refreshOffer())
  refreshOffer()
}

export function refreshOffer(): void {
  findInterrupted().catch(() => useInterrupted.setState({ interrupted: null }))
}

/** Offers the newest interrupted run. Rejects if the browser stores nothing. */
export async function findInterrupted(): Promise<void> {
  const [newest = null] = await listInterruptedRuns()
  useInterrupted.setState({ interrupted: newest })
}

/** The runs that can continue, newest first. Deletes the checkpoints that are no longer needed. */
export async function listInterruptedRuns(): Promise<InterruptedRun[]> {
  const hasLocks = (await usableLocks()) !== null
  const found: InterruptedRun[] = []
  const orphans: string[] = []
  for (const store of checkpointStores)
    for (const id of await store.listRuns()) {
      if (hasJustEnded(id) || !(await isIdle(id))) continue
      // The run may have changed until its lock was free.
      await refreshStoredRuns()
      const run = useKeptRuns.getState().runs?.find((kept) => kept.id === id)
      if (!run) orphans.push(id)
      if (!run || !(hasLocks || seemsIdle(run))) continue
      const step = chooseStep(await store.listWholeSteps(id, run.config.workers), run)
      if (step !== null && !hasResult(run) && !hasExpired(run.endedAtMs))
        found.push({ run, step, wasInTabs: store === commonCheckpoints })
      else if (!wasStorageRefused(id)) await store.delete(id)
    }
  await expireOrphans(orphans)
  return found.sort((a, b) => b.run.endedAtMs - a.run.endedAtMs)
}

/** The checkpoints of a run that has finished or was given up here are about to be deleted. */
function hasJustEnded(id: string): boolean {
  const { run } = useLab.getState()
  if (run?.id !== id) return false
  return run.phase === 'finished' || (run.phase === 'stopped' && run.simulation !== null)
}

/**
 * The metrics are stored a moment after the workers. If they have not reached the newest
 * checkpoint, the one before avoids a gap in the curves.
 */
function chooseStep(wholeSteps: number[], { config, coverage, figures }: StoredRun): number | null {
  if (wholeSteps.length === 0) return null
  const coveredStep = coverage ? findCoveredStep(coverage.lastSteps, config) : figures.steps
  const coveredSteps = wholeSteps.filter((step) => step <= coveredStep)
  return Math.max(...(coveredSteps.length > 0 ? coveredSteps : wholeSteps))
}

/**
 * Without locks, nobody knows whether another tab still trains a run. One that does stores it at
 * least once a minute.
 */
function seemsIdle({ endedAtMs: storedAtMs }: StoredRun): boolean {
  const [visit] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  return visit?.type === 'reload' || Date.now() - storedAtMs > QUIET_MS
}

/** Gives up the run that the page offers to continue, and offers the next one. */
export async function discardInterrupted({ run }: InterruptedRun): Promise<void> {
  await deleteCheckpoints(run.id)
  await findInterrupted()
}

/** The metrics up to a step. */
export function truncateMetrics(metrics: MetricsStore, step: number): MetricsStore {
  const part = new MetricsStore()
  for (const event of metrics.events())
    if (event.type !== 'finished' && (!('step' in event) || event.step <= step)) part.add(event)
  return part
}
