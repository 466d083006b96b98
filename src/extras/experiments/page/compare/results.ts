/* The runs that the browser has kept, as the rows of a sweep's table. */

import { loadResults, useLab } from '../../../../app/api/lab.ts'
import type { ArchivedRun } from '../../../../app/api/records.ts'
import {
  hasDiverged,
  listDifferingFields,
  nameByDifferences,
  nameRuns,
  runLineStyles,
} from '../../../../app/api/records.ts'
import { buildAveragedCurve, summarizeRun } from '../../../../cluster/index.ts'
import { findUserData, hasClients, type RunConfig } from '../../../../engine/index.ts'
import { overSeeds } from '../../figures/methods.ts'
import { keyOf, type SweepPlan } from '../../sweep/plan.ts'
import { resultsIn, tableOf } from '../../sweep/table.ts'
import { type RunRecord, wantedRuns } from '../../sweep/tuning.ts'
import { curvesOf, type SweepCurve } from '../results/curves.ts'
import { tabsOf } from './definition.ts'
import { plannedByKey } from './reported.ts'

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
  const metrics = await loadResults(run)
  const summary = summarizeRun({ ...run, run: run.id }, run.end, metrics.lastEvents())
  const results = resultsIn(
    summary,
    buildAveragedCurve(metrics.evaluationEvents(), (seconds) => Math.max(...seconds)),
  )
  if (hasDiverged(run))
    return {
      results: {
        ...results,
        status: 'failed',
        diverged: true,
        message: run.message,
        accuracy: null,
      },
      isDisturbed: false,
    }
  return {
    results,
    isDisturbed: !run.simulated && (run.seats.some(({ lost }) => lost) || metrics.workersChanged),
  }
}

const hasResult = (run: ArchivedRun) => (run.end === 'finished' || hasDiverged(run)) && !run.from

export const isSimulatedIn = (
  plan: SweepPlan,
  simulated: boolean,
  { workers }: RunConfig,
): boolean => simulated || workers !== tabsOf(plan)

export type KeptRecord = RunRecord & { run: ArchivedRun }

/**
 * The newest undisturbed result of each run that a plan may need. Times in tabs and in the
 * simulator are never mixed.
 */
export async function recordsFor(
  plan: SweepPlan,
  simulated: boolean,
  kept: readonly ArchivedRun[],
): Promise<Map<string, KeptRecord>> {
  const planned = plannedByKey(plan)
  const records = new Map<string, KeptRecord>()
  for (const run of kept.filter(
    (run) => hasResult(run) && run.simulated === isSimulatedIn(plan, simulated, run.config),
  )) {
    const key = keyOf(run.config)
    const part = planned.get(key)
    const outcome = part && !records.has(key) && (await outcomeOf(run))
    if (outcome && !outcome.isDisturbed) records.set(key, { ...outcome.results, ...part, run })
  }
  return records
}

export function curvesOfPlan(
  plan: SweepPlan,
  records: ReadonlyMap<string, RunRecord>,
): SweepCurve[] {
  const curves = curvesOf({
    table: tableOf(plan, records),
    runs: wantedRuns(plan, records).flatMap(({ key }) => records.get(key) ?? []),
  })
  const varied = plan.rows.filter(({ settings }) => !settings.control)
  const names = nameByDifferences(varied.map(({ choices }) => choices[0].runs[0].config))
  return perWorker(
    curves.map((curve, i) => ({
      ...curve,
      method: { ...curve.method, name: names[varied.indexOf(plan.rows[i])] ?? curve.method.name },
    })),
  )
}

/**
 * Like the charts and the list of runs, a comparison counts the bytes of one worker. With clients,
 * it counts what all would send to a server.
 */
function perWorker(curves: SweepCurve[]): SweepCurve[] {
  if (curves.some(({ method: { config } }) => config && hasClients(config))) return curves
  return curves.map(({ rank, row, method }) => {
    const workers = method.config?.workers ?? 1
    const runs = method.runs.map((run) => ({
      ...run,
      curve: run.curve.map((point) => ({ ...point, sentBytes: point.sentBytes / workers })),
    }))
    return {
      rank,
      row: { ...row, sentBytes: row.sentBytes && row.sentBytes / workers },
      method: { ...method, runs, isPerWorker: true },
      points: overSeeds(runs),
    }
  })
}

/**
 * Gives each row the color that its runs have in the charts, as long as there are enough of those.
 */
export function useColors(curves: readonly SweepCurve[]): readonly SweepCurve[] {
  const earlier = useLab((state) => state.earlierRuns)
  if (curves.length > runLineStyles.length) return curves
  const known = curves.map(
    ({ method }) =>
      earlier.find(({ id }) =>
        method.runs.some((record) => (record as Partial<KeptRecord>).run?.id === id),
      )?.lineStyle.color,
  )
  const free = runLineStyles.map(({ color }) => color).filter((color) => !known.includes(color))
  return curves.map((curve, i) => ({ ...curve, color: known[i] ?? free.shift() }))
}

/**
 * Runs that were started by hand, the oldest first. Those that differ only in their seeds are one
 * row, and a repeated seed counts once.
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
    const group =
      isDisturbed || findUserData(config) ? key : `${keyOf({ ...config, seed: 0 })} ${simulated}`
    const record = {
      ...outcome.results,
      key,
      settings: { seed: config.seed },
      purpose: 'result',
      machine: null,
      run,
      isDisturbed,
    } as const
    groups.set(group, (groups.get(group) ?? new Map()).set(config.seed, record))
  }
  const rows = [...groups.values()].map((bySeed) => [...bySeed.values()])
  const configs = rows.map(([{ run }]) => ({ ...run.config, seed: 0 }))
  const names = nameRuns(
    rows.map(([{ run, isDisturbed }], i) => ({
      ...run,
      config: configs[i],
      workersChanged: isDisturbed,
    })),
  )
  const fields = listDifferingFields(configs).filter(
    ({ values }) => new Set(values.filter(Boolean)).size > 1,
  )
  const curves = rows.map((records, rank) => {
    const [{ run }] = records
    const runs = records.map((record) => ({ ...record, config: record.run.config }))
    const settings = Object.fromEntries(
      fields.map(({ label, values }) => [label, values[rank] ?? '–']),
    )
    const [row] = tableOf(
      { rows: [{ settings, choices: [{ tuned: {}, trial: runs[0], runs }] }] },
      new Map(records.map((one) => [one.key, one])),
    )
    const finished = records.filter(({ status }) => status === 'finished')
    return {
      rank,
      row,
      method: { name: names[rank], config: run.config, runs: finished },
      points: overSeeds(finished),
    }
  })
  return perWorker(curves)
}
