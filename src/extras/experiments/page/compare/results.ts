/* The runs that the browser has kept, as the rows of a sweep's table. */

import { pageTexts } from '../../../../app/base/texts/page.ts'
import { resultsOf } from '../../../../app/lab/past-runs/kept-runs.ts'
import type { ArchivedRun } from '../../../../app/record/past-runs/archive.ts'
import { differingFields, namesAmong } from '../../../../app/record/past-runs/difference.ts'
import { hasDiverged, runTitle } from '../../../../app/record/past-runs/kept-run.ts'
import { averagedCurve, summarize } from '../../../../cluster/index.ts'
import { type RunConfig, userDataOf } from '../../../../engine/index.ts'
import { overSeeds } from '../../figures/methods.ts'
import { keyOf, type SweepPlan } from '../../sweep/plan.ts'
import { resultsIn, tableOf } from '../../sweep/table.ts'
import { possibleChoices, type RunRecord, wantedRuns } from '../../sweep/tuning.ts'
import { curvesOf, type SweepCurve } from '../results/curves.ts'
import { tabsOf } from './definition.ts'
import { comparisonTexts } from './texts.ts'

interface Outcome {
  results: ReturnType<typeof resultsIn>
  /** a worker came or left, so the same settings would give another model */
  isDisturbed: boolean
}

const outcomes = new Map<string, Promise<Outcome | null>>()

/** Null if another tab has just deleted the run. */
function outcomeOf(run: ArchivedRun): Promise<Outcome | null> {
  const key = `${run.id} ${run.packedBytes}`
  const outcome = outcomes.get(key) ?? readOutcome(run).catch(() => null)
  outcomes.set(key, outcome)
  return outcome
}

async function readOutcome(run: ArchivedRun): Promise<Outcome> {
  const metrics = await resultsOf(run)
  const summary = summarize({ ...run, run: run.id }, run.end, metrics.lastEvents())
  const results = resultsIn(
    summary,
    averagedCurve(metrics.evaluationEvents(), (seconds) => Math.max(...seconds)),
  )
  if (hasDiverged(run))
    return { results: { ...results, status: 'failed', diverged: true, message: run.message, accuracy: null }, isDisturbed: false }
  return {
    results,
    isDisturbed: !run.simulated && (run.seats.some(({ lost }) => lost) || metrics.events().some(({ type }) => type === 'view')),
  }
}

const hasResult = (run: ArchivedRun) => (run.end === 'finished' || hasDiverged(run)) && !run.from

export const isSimulatedIn = (plan: SweepPlan, simulated: boolean, { workers }: RunConfig): boolean => simulated || workers !== tabsOf(plan)

export type KeptRecord = RunRecord & { run: ArchivedRun }

/** The newest undisturbed result of each run that a plan may need. Times in tabs and in the simulator are never mixed. */
export async function recordsFor(plan: SweepPlan, simulated: boolean, kept: readonly ArchivedRun[]): Promise<Map<string, KeptRecord>> {
  const choices = possibleChoices(plan)
  const planned = new Map(choices.flatMap(({ trial, runs }) => [trial, ...runs]).map((run) => [run.key, run]))
  const results = new Set(choices.flatMap(({ runs }) => runs.map(({ key }) => key)))
  const records = new Map<string, KeptRecord>()
  for (const run of kept.filter((run) => hasResult(run) && run.simulated === isSimulatedIn(plan, simulated, run.config))) {
    const key = keyOf(run.config)
    const settings = planned.get(key)?.settings
    const outcome = settings && !records.has(key) && (await outcomeOf(run))
    if (outcome && !outcome.isDisturbed)
      records.set(key, { ...outcome.results, key, settings, purpose: results.has(key) ? 'result' : 'trial', machine: null, run })
  }
  return records
}

export const curvesOfPlan = (plan: SweepPlan, records: ReadonlyMap<string, RunRecord>): SweepCurve[] =>
  curvesOf({ table: tableOf(plan, records), runs: wantedRuns(plan, records).flatMap(({ key }) => records.get(key) ?? []) })

/**
 * Runs that were started by hand, the oldest first. Those that differ only in their seeds are one row, and a repeated seed counts once.
 * @param kept newest first
 */
export async function curvesOfRuns(kept: readonly ArchivedRun[]): Promise<SweepCurve[]> {
  const groups = new Map<string, Map<number, KeptRecord & { isDisturbed: boolean }>>()
  const oldestFirst = kept.filter(hasResult).toReversed()
  for (const [i, outcome] of (await Promise.all(oldestFirst.map(outcomeOf))).entries()) {
    const run = oldestFirst[i]
    if (!outcome) continue
    const { id: key, config, simulated } = run
    const { isDisturbed } = outcome
    // Own data may have changed in between.
    const group = isDisturbed || userDataOf(config) ? key : `${keyOf({ ...config, seed: 0 })} ${simulated}`
    const record = { ...outcome.results, key, settings: { seed: config.seed }, purpose: 'result', machine: null, run, isDisturbed } as const
    groups.set(group, (groups.get(group) ?? new Map()).set(config.seed, record))
  }
  const rows = [...groups.values()].map((bySeed) => [...bySeed.values()])
  const configs = rows.map(([{ run }]) => ({ ...run.config, seed: 0 }))
  const [names, fields] = [namesAmong(configs), differingFields(configs).filter(({ values }) => new Set(values.filter(Boolean)).size > 1)]
  const areMixed = new Set(rows.map(([{ run }]) => run.simulated)).size > 1
  return rows.map((records, rank) => {
    const [{ run, isDisturbed }] = records
    const runs = records.map((record) => ({ ...record, config: record.run.config }))
    const settings = Object.fromEntries(fields.map(({ label, values }) => [label, values[rank] ?? '–']))
    const [row] = tableOf(
      { rows: [{ settings, choices: [{ tuned: {}, trial: runs[0], runs }] }] },
      new Map(records.map((one) => [one.key, one])),
    )
    const finished = records.filter(({ status }) => status === 'finished')
    const name = [
      run.name === runTitle(run.config) ? names[rank] : run.name,
      areMixed && run.simulated && pageTexts.simulated,
      isDisturbed && comparisonTexts.workersChanged,
    ]
    return { rank, row, method: { name: name.filter(Boolean).join(', '), config: run.config, runs: finished }, points: overSeeds(finished) }
  })
}
