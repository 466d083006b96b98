import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { CONFIG_VERSION } from '../../../../engine/index.ts'
import { keysIn, planOfSweep, type SweepPlan } from '../../sweep/plan.ts'
import type { SweepFile } from '../../sweep/sweep-file.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import type { SweepQueue } from './queue.ts'

/*
 * Which defaults apply to what the file of a sweep leaves out: those of the version that the file
 * names, or else those with which the sweep has begun, or else today's. So a table means the same
 * from its first run to its last, whichever releases compute it.
 */

/** Plans a sweep. If its folder has results of an earlier start, the defaults stay as they were. */
export const planIn = async (folder: string, sweep: SweepFile): Promise<SweepPlan> =>
  planOfSweep(sweep, await defaultsIn(folder, sweep))

/** Undefined stands for today's. */
export async function defaultsIn(
  folder: string,
  { defaults }: SweepFile,
): Promise<number | undefined> {
  const text = await readFile(path.join(folder, 'summary.json'), 'utf8').catch(() => null)
  return (
    defaults ??
    (text === null ? undefined : ((JSON.parse(text) as Partial<SweepSummary>).defaults ?? 1))
  )
}

/**
 * Returns the same sweep with the defaults of an earlier version if the queue has its runs, because
 * another machine or an earlier start has put them there; null if it has none.
 */
export async function begunIn(
  queue: Pick<SweepQueue, 'count'>,
  sweep: SweepFile,
  plan: SweepPlan,
): Promise<SweepPlan | null> {
  if (
    sweep.defaults !== undefined ||
    plan.defaults !== CONFIG_VERSION ||
    plan.corrected.length === 0
  )
    return null
  const todays = new Set(keysIn(plan))
  let [begun, most]: [SweepPlan | null, number] = [null, 0]
  for (let version = 1; version < CONFIG_VERSION; version++) {
    const earlier = planOfSweep(sweep, version)
    const count = await queue.count(keysIn(earlier).filter((key) => !todays.has(key)))
    if (count > most) [begun, most] = [earlier, count]
  }
  return begun
}

/**
 * Says which defaults the sweep has and how to get the others, if the file leaves that open and it
 * makes a difference.
 */
export function defaultsNote(sweep: SweepFile, { defaults, corrected }: SweepPlan): string | null {
  if (sweep.defaults !== undefined || corrected.length === 0) return null
  const listed = (which: 'before' | 'now') =>
    corrected.map((one) => `${one.path} ${one[which]}`).join(', ')
  return defaults === CONFIG_VERSION
    ? `This sweep has ${listed('now')}; in earlier releases it was ${listed('before')}, which "defaults: 1" in the file brings back.`
    : `This sweep began with the defaults of an earlier release, and keeps them: ${listed('before')}. Today's are ${listed('now')}; "defaults: ${CONFIG_VERSION}" in the file takes them.`
}
