/*
 * Decides when the checkpoints of a run are deleted: after its results are stored, when the user
 * asks, or after 30 days. While the run trains, newer checkpoints replace older ones
 * (`isCheckpointSuperseded`).
 */

import { z } from 'zod'
import type { CheckpointStore } from '../../../cluster/index.ts'
import { browserStorage } from '../../base/storage.ts'
import { hasDiverged, type StoredRun } from '../../record/past-runs/stored-run.ts'
import { simulationCheckpoints } from '../threads/checkpoint-store.ts'
import { commonCheckpoints } from '../threads/common-checkpoint-store.ts'

/**
 * The stores for the checkpoints of simulated runs, and of runs that several tabs train together.
 */
export const checkpointStores: readonly CheckpointStore[] = [
  simulationCheckpoints,
  commonCheckpoints,
]

const RETENTION_MS = 30 * 24 * 3_600_000
const EARLIEST_PLAUSIBLE_TIME_MS = Date.UTC(2026, 0)
const ORPHANS_KEY = 'tabswarm-orphaned-checkpoints'

/** Deletes all checkpoints of a run. Rejects if the browser blocks storage. */
export async function deleteCheckpoints(runId: string): Promise<void> {
  await Promise.all(checkpointStores.map((store) => store.delete(runId)))
}

/** Whether there is no point in continuing a run. One that has diverged would diverge again. */
export const hasFinalResult = (run: StoredRun): boolean =>
  run.end === 'finished' || hasDiverged(run)

/**
 * Whether the retention period is over. A timestamp from before this app existed never expires,
 * because it comes from a wrong clock, such as that of a tablet that has not yet been online.
 */
export const hasExpired = (storedAtMs: number): boolean =>
  storedAtMs > EARLIEST_PLAUSIBLE_TIME_MS && Date.now() - storedAtMs > RETENTION_MS

/**
 * Deletes the checkpoints of expired orphans. An *orphan* is a run that has checkpoints, but no
 * record that this page can read. It is not deleted at once, because a newer release may have
 * written its record, or another tab may be about to write it. Its 30 days count from when it was
 * first noticed.
 */
export async function expireOrphans(orphanIds: readonly string[]): Promise<void> {
  const noticedAtMsByRunId = readOrphanNoticeTimes()
  const orphans = orphanIds.map(
    (runId) => [runId, noticedAtMsByRunId[runId] ?? Date.now()] as const,
  )
  if (orphans.length === 0) return browserStorage.removeItem(ORPHANS_KEY)
  browserStorage.setItem(ORPHANS_KEY, JSON.stringify(Object.fromEntries(orphans)))
  for (const [runId, sinceMs] of orphans) if (hasExpired(sinceMs)) await deleteCheckpoints(runId)
}

function readOrphanNoticeTimes(): Record<string, number> {
  try {
    const stored = JSON.parse(browserStorage.getItem(ORPHANS_KEY) ?? '{}')
    return z.record(z.string(), z.number()).parse(stored)
  } catch {
    return {}
  }
}
