/*
 * Decides which version of the default settings fills in what a sweep's file leaves out. It is the
 * version that the file names, or else the one with which the sweep began, or else the current one.
 * So all runs of a sweep have the same defaults, whichever releases compute them. The key
 * `defaults` of a file, plan or summary is that version's number.
 */

import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { CONFIG_VERSION } from '../../../../engine/index.ts'
import { listPlanKeys, planSweep } from '../../sweep/plan.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import type { SweepFile } from '../../sweep/sweep-file.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import type { SweepQueue } from './queue.ts'

/** Plans a sweep. If its folder has results of an earlier start, the defaults stay as they were. */
export const planSweepInFolder = async (folder: string, sweep: SweepFile): Promise<SweepPlan> =>
  planSweep(sweep, await findDefaultsVersion(folder, sweep))

/**
 * Returns the version of the defaults for a sweep in this folder; undefined for the current one.
 */
export async function findDefaultsVersion(
  folder: string,
  { defaults }: SweepFile,
): Promise<number | undefined> {
  if (defaults !== undefined) return defaults
  const text = await readFile(path.join(folder, 'summary.json'), 'utf8').catch(() => null)
  if (text === null) return undefined
  // Summaries from before version 2 of the defaults do not name their version.
  return (JSON.parse(text) as Partial<SweepSummary>).defaults ?? 1
}

/**
 * Looks for runs of this sweep that another machine or an earlier start has queued with older
 * defaults. Returns the plan of the version that has the most such runs, or null if there are none.
 */
export async function findEarlierPlanInQueue(
  queue: Pick<SweepQueue, 'countQueuedRuns'>,
  sweep: SweepFile,
  plan: SweepPlan,
): Promise<SweepPlan | null> {
  if (
    sweep.defaults !== undefined ||
    plan.defaults !== CONFIG_VERSION ||
    plan.changedDefaults.length === 0
  )
    return null
  const currentKeys = new Set(listPlanKeys(plan))
  let bestPlan: SweepPlan | null = null
  let bestCount = 0
  for (let version = 1; version < CONFIG_VERSION; version++) {
    const earlierPlan = planSweep(sweep, version)
    const count = await queue.countQueuedRuns(
      listPlanKeys(earlierPlan).filter((key) => !currentKeys.has(key)),
    )
    if (count <= bestCount) continue
    bestPlan = earlierPlan
    bestCount = count
  }
  return bestPlan
}

/**
 * Returns a note on which defaults the sweep uses, and how to choose the other version. Returns
 * null if the file names a version, or if the versions do not differ for this sweep.
 */
export function describeSweepDefaults(
  sweep: SweepFile,
  { defaults, changedDefaults }: SweepPlan,
): string | null {
  if (sweep.defaults !== undefined || changedDefaults.length === 0) return null
  const listDefaults = (era: 'before' | 'now') =>
    changedDefaults.map((change) => `${change.path} ${change[era]}`).join(', ')
  return defaults === CONFIG_VERSION
    ? `This sweep has ${listDefaults('now')}; in earlier releases it was ${listDefaults('before')}, which "defaults: 1" in the file brings back.`
    : `This sweep began with the defaults of an earlier release, and keeps them: ${listDefaults('before')}. Today's are ${listDefaults('now')}; "defaults: ${CONFIG_VERSION}" in the file takes them.`
}
