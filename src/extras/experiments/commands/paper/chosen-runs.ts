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
import { isRow, rowOf } from '../../sweep/rows.ts'
import { readSweepSummary, type SweepSummary } from '../../sweep/sweep-summary.ts'
import { settingNames } from '../../sweep/table.ts'
import { type Claim, planOfClaim, type Scale } from './claim.ts'
import type { Compared } from './verdict.ts'

/**
 * The settings that rows must have to be run, as `--only algorithm=fedavg,partition=iid` names
 * them. A name that stands there twice allows either value.
 */
export type Only = readonly (readonly [name: string, value: string])[]

export const isWanted = (settings: Settings, only: Only): boolean =>
  only.every(([name]) =>
    only.some(
      ([other, value]) =>
        other === name && settings[name] !== undefined && String(settings[name]) === value,
    ),
  )

export function parseOnly(text: string): Only {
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
 * What is wrong with these settings for a sweep with these rows; null if they choose at least one.
 */
export function issueOfOnly(only: Only, rows: readonly { settings: Settings }[]): string | null {
  const names = settingNames(rows)
  for (const [name, value] of only) {
    if (!names.includes(name)) return `got "${name}"; ${describeAllowedNames(name, names)}`
    const values = [...new Set(rows.flatMap(({ settings }) => settings[name] ?? []))].map(String)
    if (!values.includes(value))
      return `got "${name}=${value}"; ${describeAllowedNames(value, values)}`
  }
  return rows.some(({ settings }) => isWanted(settings, only))
    ? null
    : 'no row has all of these settings'
}

/**
 * How many runs each setting gets. Settings whose comparisons are not decided get twice as many,
 * until there are `most`.
 */
export class Seeds {
  private readonly counts = new Map<string, number>()

  constructor(
    private readonly first: number,
    readonly most: number,
  ) {}

  of = (settings: Settings): number => this.counts.get(JSON.stringify(settings)) ?? this.first

  /** Returns whether there is anything left to run. */
  add(compared: readonly Compared[], table: readonly { settings: Settings }[]): boolean {
    const open = compared
      .filter(({ verdict }) => verdict === 'not decided')
      .flatMap(({ comparison: { more, less } }) => [...more, ...less])
    const short = table.filter(
      ({ settings }) =>
        this.of(settings) < this.most && open.some((wanted) => isRow(settings, wanted)),
    )
    // Runs are compared seed by seed, so the settings of a comparison need equally many.
    const count = Math.min(
      this.most,
      2 * Math.min(...short.map(({ settings }) => this.of(settings))),
    )
    for (const { settings } of short)
      this.counts.set(JSON.stringify(settings), Math.max(count, this.of(settings)))
    return short.length > 0
  }
}

/**
 * The runs that a command asks for, and all known runs. So asking for fewer seeds never drops a
 * finished run.
 */
export function chosenPlan(
  claim: Claim,
  scale: Scale,
  { seeds, only, known }: { seeds: Seeds; only: Only; known: SweepSummary['runs'] },
) {
  const results = known.filter(({ purpose }) => purpose === 'result')
  const knownSeeds = new Set(results.map(({ settings }) => settings.seed))
  const seedCount = Math.max(seeds.most, knownSeeds.size)
  const { rows } = planOfClaim(claim, scale, 1)
  const rowsOfResults = results.map((run) => JSON.stringify(rowOf(run.settings, rows)?.settings))
  return planOfClaim(claim, scale, seedCount, (settings) => {
    const row = JSON.stringify(settings)
    return Math.max(
      isWanted(settings, only) ? seeds.of(settings) : 0,
      rowsOfResults.filter((other) => other === row).length,
    )
  })
}

const fileOf = (folder: string, sweep: string) => path.join(folder, `${sweep}.json`)

/** Reads the finished runs of a sweep from a folder of small summaries. */
export async function readKnownRuns(folder: string, sweep: string): Promise<SweepSummary['runs']> {
  const text = await readFile(fileOf(folder, sweep), 'utf8').catch(() => null)
  return text === null ? [] : readSweepSummary(text).runs
}

/**
 * Writes a sweep's summary to that folder, a line for each run, so that changes are easy to read.
 * It leaves out names of machines, and curves that have only their last point. It never drops a
 * known run.
 */
export async function keepSummary(folder: string, summary: SweepSummary): Promise<void> {
  const known = await readKnownRuns(folder, summary.name)
  const ended = summary.runs.filter(({ status, diverged }) => status === 'finished' || diverged)
  // These are trials of rows that `--only` has left out, and runs of an earlier design.
  const unplanned = known.filter(({ key }) => !ended.some((run) => run.key === key))
  const finished = [...ended, ...unplanned]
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
    fileOf(folder, summary.name),
    `${JSON.stringify(rest).slice(0, -1)},"runs":[\n${lines.join(',\n')}\n]}\n`,
  )
}
