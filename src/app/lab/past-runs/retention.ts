/*
 * When the checkpoints of a run are deleted: after its results have taken their place, when the
 * user asks, or after 30 days. While the run trains, newer ones replace them (`isReplaced`).
 */

import { z } from 'zod'
import type { CheckpointStore } from '../../../cluster/index.ts'
import { browserStorage } from '../../base/storage.ts'
import { hasDiverged, type StoredRun } from '../../record/past-runs/stored-run.ts'
import { simulationCheckpoints } from '../threads/checkpoint-store.ts'
import { commonCheckpoints } from '../threads/common-checkpoint-store.ts'

export const checkpointStores: readonly CheckpointStore[] = [
  simulationCheckpoints,
  commonCheckpoints,
]

const RETENTION_MS = 30 * 24 * 3_600_000
const ORPHANS_KEY = 'tabswarm-orphaned-checkpoints'

/** The run cannot continue afterwards. Rejects if the browser stores nothing. */
export async function deleteCheckpoints(run: string): Promise<void> {
  await Promise.all(checkpointStores.map((store) => store.delete(run)))
}

/** A run that has diverged would do so again, so that is its result. */
export const hasResult = (run: StoredRun): boolean => run.end === 'finished' || hasDiverged(run)

/**
 * Nothing was stored before the lab existed. A device that says so had a wrong clock, as tablets
 * have until the network tells them the time.
 */
export const hasExpired = (storedAtMs: number): boolean =>
  storedAtMs > Date.UTC(2026, 0) && Date.now() - storedAtMs > RETENTION_MS

/**
 * An *orphan* has checkpoints, but no record that this page can read. A newer release may have
 * written it, or a page may be about to. So its 30 days count from when it was first noticed.
 * @param runs the ids of all orphans
 */
export async function expireOrphans(runs: readonly string[]): Promise<void> {
  const noticedAtMs = readOrphans()
  const orphans = runs.map((run) => [run, noticedAtMs[run] ?? Date.now()] as const)
  if (orphans.length === 0) return browserStorage.removeItem(ORPHANS_KEY)
  browserStorage.setItem(ORPHANS_KEY, JSON.stringify(Object.fromEntries(orphans)))
  for (const [run, sinceMs] of orphans) if (hasExpired(sinceMs)) await deleteCheckpoints(run)
}

function readOrphans(): Record<string, number> {
  try {
    const stored = JSON.parse(browserStorage.getItem(ORPHANS_KEY) ?? '{}')
    return z.record(z.string(), z.number()).parse(stored)
  } catch {
    return {}
  }
}
