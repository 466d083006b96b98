import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { CONFIG_VERSION } from '../../../../engine/index.ts'
import { listPlanKeys, planSweep } from '../../sweep/plan.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import type { SweepFile } from '../../sweep/sweep-file.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import type { SweepQueue } from './queue.ts'

/*
 * Which defaults apply to what the file of a sweep leaves out: those of the version that the file
 * names, or else those with which the sweep has begun, or else today's. So a table means the same
 * from its first run to its last, whichever releases compute it.
 */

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
  // Summaries from before version 2 do not name theirs.
  return (JSON.parse(text) as Partial<SweepSummary>).defaults ?? 1
}

/**
 * Returns the same sweep with the defaults of an earlier version if the queue has its runs, because
 * another machine or an earlier start has put them there; null if it has none.
 */
export async function findEarlierPlanInQueue(
  queue: Pick<SweepQueue, 'count'>,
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
    const earlier = planSweep(sweep, version)
    const count = await queue.count(listPlanKeys(earlier).filter((key) => !currentKeys.has(key)))
    if (count <= bestCount) continue
    bestPlan = earlier
    bestCount = count
  }
  return bestPlan
}

/**
 * Says which defaults the sweep has and how to get the others, if the file leaves that open and it
 * makes a difference.
 */
export function describeSweepDefaults(
  sweep: SweepFile,
  { defaults, changedDefaults }: SweepPlan,
): string | null {
  if (sweep.defaults !== undefined || changedDefaults.length === 0) return null
  const listDefaults = (which: 'before' | 'now') =>
    changedDefaults.map((change) => `${change.path} ${change[which]}`).join(', ')
  return defaults === CONFIG_VERSION
    ? `This sweep has ${listDefaults('now')}; in earlier releases it was ${listDefaults('before')}, which "defaults: 1" in the file brings back.`
    : `This sweep began with the defaults of an earlier release, and keeps them: ${listDefaults('before')}. Today's are ${listDefaults('now')}; "defaults: ${CONFIG_VERSION}" in the file takes them.`
}
