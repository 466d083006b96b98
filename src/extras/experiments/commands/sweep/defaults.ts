/*
 * Decides which version of the default settings fills in what a sweep's file leaves out. It is the
 * version that the file names, or else the one with which the sweep began, or else the current one.
 * So all runs of a sweep have the same defaults, whichever releases compute them. The key
 * `defaults` of a file, plan or summary is that version's number.
 */

import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { planSweep } from '../../sweep/plan.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import type { SweepFile } from '../../sweep/sweep-file.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'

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
