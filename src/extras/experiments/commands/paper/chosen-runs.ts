/*
 * Which runs of a claim are computed: the rows that `--only` names, as many seeds as a verdict
 * needs, and none that is known already.
 */

import { mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { InvalidArgumentError } from 'commander'
import { writeFileAtomically } from '../../../../cli/runs/results.ts'
import { describeAllowedNames } from '../../../../engine/index.ts'
import type { Settings } from '../../figures/methods.ts'
import { findRunRow, matchesRow } from '../../sweep/rows.ts'
import { readSweepSummary, type SweepSummary } from '../../sweep/sweep-summary.ts'
import { listSettingNames } from '../../sweep/table.ts'
import { type Claim, planClaim, type Scale } from './claim.ts'
import type { ComparisonResult } from './verdict.ts'

/**
 * The settings that rows must have to be run, as `--only algorithm=fedavg,partition=iid` names
 * them. A name that stands there twice allows either value.
 */
export type RowFilter = readonly (readonly [name: string, value: string])[]

export const matchesFilter = (settings: Settings, only: RowFilter): boolean =>
  only.every(([name]) =>
    only.some(
      ([other, value]) =>
        other === name && settings[name] !== undefined && String(settings[name]) === value,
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
  only: RowFilter,
  rows: readonly { settings: Settings }[],
): string | null {
  const names = listSettingNames(rows)
  for (const [name, value] of only) {
    if (!names.includes(name)) return `got "${name}"; ${describeAllowedNames(name, names)}`
    const values = [...new Set(rows.flatMap(({ settings }) => settings[name] ?? []))].map(String)
    if (!values.includes(value))
      return `got "${name}=${value}"; ${describeAllowedNames(value, values)}`
  }
  return rows.some(({ settings }) => matchesFilter(settings, only))
    ? null
    : 'no row has all of these settings'
}

/**
 * The number of seeds of each row. Rows in comparisons that are not decided get twice as many, up
 * to `maxCount`.
 */
export class SeedCounts {
  private readonly counts = new Map<string, number>()

  constructor(
    private readonly initialCount: number,
    readonly maxCount: number,
  ) {}

  getCount = (settings: Settings): number =>
    this.counts.get(JSON.stringify(settings)) ?? this.initialCount

  /** Adds seeds to the rows of undecided comparisons. Returns whether it has added any. */
  addSeeds(
    compared: readonly ComparisonResult[],
    table: readonly { settings: Settings }[],
  ): boolean {
    const undecidedRows = compared
      .filter(({ verdict }) => verdict === 'not decided')
      .flatMap(({ comparison: { plus, minus } }) => [...plus, ...minus])
    const rowsToExtend = table.filter(
      ({ settings }) =>
        this.getCount(settings) < this.maxCount &&
        undecidedRows.some((wanted) => matchesRow(settings, wanted)),
    )
    // Runs are compared seed by seed, so the settings of a comparison need equally many.
    const count = Math.min(
      this.maxCount,
      2 * Math.min(...rowsToExtend.map(({ settings }) => this.getCount(settings))),
    )
    for (const { settings } of rowsToExtend)
      this.counts.set(JSON.stringify(settings), Math.max(count, this.getCount(settings)))
    return rowsToExtend.length > 0
  }
}

/**
 * Plans the runs that a command asks for, and all known runs. So asking for fewer seeds never drops
 * a finished run.
 */
export function planSelectedRuns(
  claim: Claim,
  scale: Scale,
  {
    seeds,
    only,
    known: knownRuns,
  }: { seeds: SeedCounts; only: RowFilter; known: SweepSummary['runs'] },
) {
  const results = knownRuns.filter(({ purpose }) => purpose === 'result')
  const knownSeeds = new Set(results.map(({ settings }) => settings.seed))
  const seedCount = Math.max(seeds.maxCount, knownSeeds.size)
  const { rows } = planClaim(claim, scale, 1)
  const rowsOfResults = results.map((run) =>
    JSON.stringify(findRunRow(run.settings, rows)?.settings),
  )
  return planClaim(claim, scale, seedCount, (settings) => {
    const row = JSON.stringify(settings)
    return Math.max(
      matchesFilter(settings, only) ? seeds.getCount(settings) : 0,
      rowsOfResults.filter((other) => other === row).length,
    )
  })
}

const getSummaryPath = (folder: string, sweep: string) => path.join(folder, `${sweep}.json`)

/** Reads the finished runs of a sweep from a folder of small summaries. */
export async function readKnownRuns(folder: string, sweep: string): Promise<SweepSummary['runs']> {
  const text = await readFile(getSummaryPath(folder, sweep), 'utf8').catch(() => null)
  return text === null ? [] : readSweepSummary(text).runs
}

/**
 * Writes a sweep's summary to that folder, a line for each run, so that changes are easy to read.
 * It leaves out names of machines, and curves that have only their last point. It never drops a
 * known run.
 */
export async function writeKnownSummary(folder: string, summary: SweepSummary): Promise<void> {
  const knownRuns = await readKnownRuns(folder, summary.name)
  const endedRuns = summary.runs.filter(({ status, diverged }) => status === 'finished' || diverged)
  // These are trials of rows that `--only` has left out, and runs of an earlier design.
  const unplanned = knownRuns.filter(({ key }) => !endedRuns.some((run) => run.key === key))
  const finished = [...endedRuns, ...unplanned]
  const { runs: _, ...rest } = {
    ...summary,
    runCount: summary.runCount + unplanned.length,
    machines: [],
    expectedEnd: null,
  }
  const lines = finished.map((run) =>
    JSON.stringify({ ...run, machine: null, curve: run.curve.length > 1 ? run.curve : [] }),
  )
  await mkdir(folder, { recursive: true })
  await writeFileAtomically(
    getSummaryPath(folder, summary.name),
    `${JSON.stringify(rest).slice(0, -1)},"runs":[\n${lines.join(',\n')}\n]}\n`,
  )
}
