/*
 * Chooses which runs of a paper's claim are computed: the rows that `--only` names, with a fixed
 * number of seeds. A row is one combination of a sweep's settings. A "known" run is a
 * finished one whose summary is in the folder `--known`; it is not computed again. A trial is a run
 * that tunes a setting, such as the learning rate.
 */

import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { InvalidArgumentError } from 'commander'
import { writeOutput } from '../../../../cli/system/write-output.ts'
import { describeAllowedNames } from '../../../../engine/index.ts'
import type { Settings } from '../../figures/methods.ts'
import { migrateRunKeys } from '../../sweep/former-keys.ts'
import { findRunRow } from '../../sweep/rows.ts'
import { readSweepSummary, type SweepSummary } from '../../sweep/sweep-summary.ts'
import { listSettingNames } from '../../sweep/table.ts'
import { type Claim, getSweepName, planClaim, type Scale } from './claim.ts'

/**
 * The settings that rows must have to be run, as `--only algorithm=fedavg,partition=iid` names
 * them. A name that stands there twice allows either value.
 */
export type RowFilter = readonly (readonly [name: string, value: string])[]

export const matchesFilter = (settings: Settings, rowFilter: RowFilter): boolean =>
  rowFilter.every(([name]) =>
    rowFilter.some(
      ([allowedName, allowedValue]) =>
        allowedName === name &&
        settings[name] !== undefined &&
        String(settings[name]) === allowedValue,
    ),
  )

export function parseRowFilter(text: string): RowFilter {
  return text.split(',').map((part) => {
    const [name, ...rest] = part.split('=')
    const value = rest.join('=').trim()
    if (!name.trim() || !value)
      throw new InvalidArgumentError(
        `got "${text}"; expected settings such as algorithm=fedavg,partition=iid`,
      )
    return [name.trim(), value] as const
  })
}

/**
 * Returns an error message if the filter does not fit a sweep with these rows, or null if it
 * selects at least one.
 */
export function findFilterProblem(
  rowFilter: RowFilter,
  rows: readonly { settings: Settings }[],
): string | null {
  const names = listSettingNames(rows)
  for (const [name, value] of rowFilter) {
    if (!names.includes(name)) return `got "${name}"; ${describeAllowedNames(name, names)}`
    const values = [...new Set(rows.flatMap(({ settings }) => settings[name] ?? []))].map(String)
    if (!values.includes(value))
      return `got "${name}=${value}"; ${describeAllowedNames(value, values)}`
  }
  return rows.some(({ settings }) => matchesFilter(settings, rowFilter))
    ? null
    : 'no row has all of these settings'
}

/**
 * Plans the runs that a command asks for, and all known runs. So asking for fewer seeds never drops
 * a finished run.
 */
export function planSelectedRuns(
  claim: Claim,
  scale: Scale,
  {
    seedCount,
    only: rowFilter,
    known: knownRuns,
  }: { seedCount: number; only: RowFilter; known: SweepSummary['runs'] },
) {
  const results = knownRuns.filter(({ purpose }) => purpose === 'result')
  const knownSeeds = new Set(results.map(({ settings }) => settings.seed))
  const { rows } = planClaim(claim, scale, 1)
  const rowKeysOfResults = results.map((run) =>
    JSON.stringify(findRunRow(run.settings, rows)?.settings),
  )
  return planClaim(claim, scale, Math.max(seedCount, knownSeeds.size), (settings) => {
    const rowKey = JSON.stringify(settings)
    return Math.max(
      matchesFilter(settings, rowFilter) ? seedCount : 0,
      rowKeysOfResults.filter((other) => other === rowKey).length,
    )
  })
}

const getSummaryPath = (folder: string, sweep: string) => path.join(folder, `${sweep}.json`)

/** Reads the finished runs of a claim's sweep from a folder of small summaries. */
export async function readKnownRuns(
  folder: string,
  claim: Claim,
  scale: Scale,
): Promise<SweepSummary['runs']> {
  const file = getSummaryPath(folder, getSweepName(claim, scale))
  const text = await readFile(file, 'utf8').catch(() => null)
  if (text === null) return []
  const { runs } = readSweepSummary(text)
  const seedCount = new Set(runs.map(({ settings }) => settings.seed)).size
  return migrateRunKeys(runs, planClaim(claim, scale, Math.max(1, seedCount)))
}

/**
 * Writes a sweep's summary to that folder, a line for each run, so that changes are easy to read.
 * It leaves out names of machines, and curves that have only their last point. It never drops a
 * known run, and leaves the file alone if no run is new.
 */
export async function writeKnownSummary(
  folder: string,
  summary: SweepSummary,
  knownRuns: SweepSummary['runs'],
): Promise<void> {
  const endedRuns = summary.runs.filter(({ status, diverged }) => status === 'finished' || diverged)
  const knownKeys = new Set(knownRuns.map(({ key }) => key))
  if (endedRuns.every(({ key }) => knownKeys.has(key))) return
  // Known runs that this sweep lacks are kept: trials of rows that `--only` has left out, and runs
  // of an earlier design of the claim.
  const unplannedRuns = knownRuns.filter(({ key }) => !endedRuns.some((run) => run.key === key))
  const runsToWrite = [...endedRuns, ...unplannedRuns]
  const { runs: _, ...summaryWithoutRuns } = {
    ...summary,
    runCount: summary.runCount + unplannedRuns.length,
    machines: [],
    expectedEnd: null,
  }
  const lines = runsToWrite.map((run) =>
    JSON.stringify({ ...run, machine: null, curve: run.curve.length > 1 ? run.curve : [] }),
  )
  await writeOutput(
    getSummaryPath(folder, summary.name),
    /** The closing brace of the JSON is cut off, so that the runs can be appended line by line. */
    `${JSON.stringify(summaryWithoutRuns).slice(0, -1)},"runs":[\n${lines.join(',\n')}\n]}\n`,
    { origin: summary.name },
  )
}
