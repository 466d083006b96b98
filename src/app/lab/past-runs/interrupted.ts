import { create } from 'zustand'
import { findWholeStep } from '../../../cluster/index.ts'
import { isIdle, usableLocks } from '../../base/locks.ts'
import { MetricsStore } from '../../record/metrics/metrics-store.ts'
import { hasDiverged } from '../../record/past-runs/kept-run.ts'
import type { InterruptedRun } from '../action-types.ts'
import { useLab } from '../store.ts'
import { openCheckpointStore, type StoredFile } from '../threads/checkpoint-store.ts'
import { deleteCommonCheckpoints, listCheckpointParts } from '../threads/common-checkpoint-store.ts'
import { refreshStoredRuns, useKeptRuns } from './kept-runs.ts'

/*
 * A run ends with its pages: when they are closed or crash, or when the browser needs their memory.
 * Its workers and its metrics were stored until then, so the next page offers to continue it.
 */

/** The run that the page offers to continue. */
export const useInterrupted = create<{ interrupted: InterruptedRun | null }>()(() => ({
  interrupted: null,
}))

/** What nobody has continued after this time is deleted. The run stays in the list of runs. */
const RETENTION_MS = 30 * 24 * 3_600_000
const QUIET_MS = 60_000
/** Only this many interrupted runs can continue, because each may take hundreds of megabytes. */
const MAX_INTERRUPTED_RUNS = 3

/**
 * Looks for interrupted runs now, after a failure here, and when the user returns to this tab,
 * because another one may have continued them.
 */
export function watchInterrupted(): void {
  const refresh = () =>
    void findInterrupted().catch(() => useInterrupted.setState({ interrupted: null }))
  useLab.subscribe(({ run }, before) => {
    if (!run || run.phase === before.run?.phase) return
    // A run of the room also stops when its last worker is gone.
    const mayHaveLostWorkers = run.phase === 'stopped' && !run.simulation
    if (run.phase === 'failed' || mayHaveLostWorkers) refresh()
  })
  document.addEventListener('visibilitychange', () => !document.hidden && refresh())
  refresh()
}

/**
 * Offers the newest interrupted run, and deletes what is not needed to continue any. Rejects if the
 * browser stores nothing.
 */
export async function findInterrupted(): Promise<void> {
  const found = [...(await findSimulations()), ...(await findRunsOfTabs())]
  const [newest = null] = found.sort((a, b) => b.run.endedAtMs - a.run.endedAtMs)
  useInterrupted.setState({ interrupted: newest })
}

export async function findRunsOfTabs(): Promise<InterruptedRun[]> {
  const hasLocks = (await usableLocks()) !== null
  const found: InterruptedRun[] = []
  const unlistedIds: string[] = []
  for (const id of (await listCheckpointParts()).keys()) {
    if (!(await isIdle(id))) continue
    // The run may have changed until its lock was free.
    await refreshStoredRuns()
    const run = useKeptRuns.getState().runs?.find((stored) => stored.id === id)
    if (!run) {
      unlistedIds.push(id)
      continue
    }
    if (!hasLocks && !seemsIdle({ storedAtMs: run.endedAtMs })) continue
    const step = findWholeStep((await listCheckpointParts()).get(id) ?? [], run.config.workers)
    const isWorthContinuing = run.end !== 'finished' && !hasDiverged(run) && !isOld(run.endedAtMs)
    if (isWorthContinuing && step !== null) found.push({ run, step, wasInTabs: true })
    else await deleteCommonCheckpoints(id)
  }
  // A record may only be unreadable for now, or not written yet, so a few of these stay.
  for (const id of unlistedIds.slice(MAX_INTERRUPTED_RUNS)) await deleteCommonCheckpoints(id)
  found.sort((a, b) => b.run.endedAtMs - a.run.endedAtMs)
  for (const { run } of found.splice(MAX_INTERRUPTED_RUNS)) await deleteCommonCheckpoints(run.id)
  return found
}

async function findSimulations(): Promise<InterruptedRun[]> {
  const store = await openCheckpointStore()
  const files = await store.list()
  const stored = [...new Set(files.map(({ run }) => run))]
  const hasLocks = (await usableLocks()) !== null
  const idle = await Promise.all(
    stored.map((run) =>
      hasLocks ? isIdle(run) : seemsIdle(files.find((file) => file.run === run)),
    ),
  )
  await refreshStoredRuns()
  const { runs, refusal } = useKeptRuns.getState()
  const found: InterruptedRun[] = []
  for (const id of stored.filter((_, i) => idle[i])) {
    // The training worker deletes what it has stored of a run that has just ended here.
    const { run: shown } = useLab.getState()
    if (shown?.id === id && shown.phase !== 'failed' && shown.phase !== 'replay') continue
    const run = runs?.find((run) => run.id === id)
    const isRecordUnreadable = !run && refusal !== null
    if (isRecordUnreadable) continue
    const complete = files.filter((file) => file.run === id && file.complete)
    // The metrics are stored a moment after the workers, so they may lack the steps before the
    // newest file.
    const file = complete.find(({ step }) => run && step <= run.figures.steps) ?? complete[0]
    if (
      run &&
      run.end !== 'finished' &&
      file &&
      !isOld(file.storedAtMs) &&
      found.length < MAX_INTERRUPTED_RUNS
    )
      found.push({ run, step: file.step })
    else await store.forget(id)
  }
  return found
}

/**
 * Nothing was stored before the lab existed. A device that says so had a wrong clock, as tablets
 * have until the network tells them the time.
 */
const isOld = (storedAtMs: number) =>
  storedAtMs > Date.UTC(2026, 0) && Date.now() - storedAtMs > RETENTION_MS

/**
 * Without locks, nobody knows whether another tab still trains a run. One that does stores it at
 * least twice a minute.
 */
function seemsIdle(newest: Pick<StoredFile, 'storedAtMs'> | undefined): boolean {
  const [visit] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[]
  return visit?.type === 'reload' || Date.now() - (newest?.storedAtMs ?? 0) > QUIET_MS
}

/**
 * Deletes what is stored of a run, so that it cannot continue. Rejects if the browser stores
 * nothing.
 */
export const forgetStored = async (run: string): Promise<void> =>
  (await openCheckpointStore()).forget(run)

/** Gives up the run that the page offers to continue, and offers the next one. */
export async function discardInterrupted({ run }: InterruptedRun): Promise<void> {
  await forgetStored(run.id)
  await deleteCommonCheckpoints(run.id)
  await findInterrupted()
}

/** The metrics up to a step. */
export function truncateMetrics(metrics: MetricsStore, step: number): MetricsStore {
  const part = new MetricsStore()
  for (const event of metrics.events())
    if (event.type !== 'finished' && (!('step' in event) || event.step <= step)) part.add(event)
  return part
}
