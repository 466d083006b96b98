/*
 * Turns the runs that the browser has stored into the rows and curves of a sweep's table. A run is
 * disturbed if a worker joined or left during it, so that its settings alone do not determine its
 * result.
 */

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
import { findUserData, type RunConfig } from '../../../../engine/index.ts'
import { withBytesPerWorker } from '../../figures/methods.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { computeRunKey } from '../../sweep/run-key.ts'
import { buildSweepTable, toRunResults } from '../../sweep/table.ts'
import { listNeededRuns, type RunRecord } from '../../sweep/tuning.ts'
import { buildSweepCurves, type SweepCurve, toSweepCurve } from '../results/curves.ts'
import { countPlanTabs } from './definition.ts'
import { indexPlannedRuns } from './reported.ts'

interface Outcome {
  results: ReturnType<typeof toRunResults>
  /** a worker came or left, so the same settings would give another model */
  isDisturbed: boolean
}

const outcomeCache = new Map<string, Promise<Outcome | null>>()

/** Returns a run's results from a cache, or null if another tab has just deleted the run. */
function loadOutcome(run: ArchivedRun): Promise<Outcome | null> {
  const key = `${run.id} ${run.coverage?.eventCount}`
  const outcome = outcomeCache.get(key) ?? readOutcome(run).catch(() => null)
  outcomeCache.set(key, outcome)
  return outcome
}

async function readOutcome(run: ArchivedRun): Promise<Outcome> {
  const metrics = await loadResults(run)
  const summary = summarizeRun({ ...run, run: run.id }, run.end, metrics.lastEvents())
  const results = toRunResults(
    summary,
    buildAveragedCurve(metrics.evaluationEvents(), metrics.lastSteps()),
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
    /** `seats` has an entry for each worker of the run. */
    isDisturbed: !run.simulated && (run.seats.some(({ lost }) => lost) || metrics.workersChanged),
  }
}

/**
 * A run that began from a trained model (`from`) is not determined by its settings, so it does not
 * count.
 */
const hasResult = (run: ArchivedRun) => (run.end === 'finished' || hasDiverged(run)) && !run.from

/**
 * Returns whether a run of the plan is simulated. Even if the comparison trains in real tabs, a run
 * is simulated if its number of workers differs from the plan's number of tabs.
 */
export const isSimulatedIn = (
  plan: SweepPlan,
  simulated: boolean,
  { workers }: RunConfig,
): boolean => simulated || workers !== countPlanTabs(plan)

export type StoredRecord = RunRecord & { run: ArchivedRun }

/**
 * Finds the newest undisturbed result of each run that a plan may need. Results from real tabs and
 * from the simulator are never mixed, so that their times are comparable.
 */
export async function findStoredRecords(
  plan: SweepPlan,
  simulated: boolean,
  storedRuns: readonly ArchivedRun[],
): Promise<Map<string, StoredRecord>> {
  const plannedRunsByKey = indexPlannedRuns(plan)
  const records = new Map<string, StoredRecord>()
  for (const run of storedRuns.filter(
    (run) => hasResult(run) && run.simulated === isSimulatedIn(plan, simulated, run.config),
  )) {
    const key = computeRunKey(run.config)
    const plannedRun = plannedRunsByKey.get(key)
    const outcome = plannedRun && !records.has(key) && (await loadOutcome(run))
    if (outcome && !outcome.isDisturbed)
      records.set(key, { ...outcome.results, ...plannedRun, run })
  }
  return records
}

export function buildPlanCurves(
  plan: SweepPlan,
  records: ReadonlyMap<string, RunRecord>,
): SweepCurve[] {
  const curves = buildSweepCurves({
    table: buildSweepTable(plan, records),
    runs: listNeededRuns(plan, records).flatMap(({ key }) => records.get(key) ?? []),
  })
  const nonControlRows = plan.rows.filter(({ settings }) => !settings.control)
  const names = nameByDifferences(
    nonControlRows.map(({ candidates }) => candidates[0].runs[0].config),
  )
  return curves.map(({ method, rank }) => {
    // A name that the file gives a row stays.
    const name = !('name' in method.row.settings) && names[nonControlRows.indexOf(plan.rows[rank])]
    return toSweepCurve({ ...method, name: name || method.name }, rank)
  })
}

/**
 * Gives each row the color that its runs have in the dashboard's charts, unless there are more rows
 * than colors.
 */
export function useChartColors(curves: readonly SweepCurve[]): readonly SweepCurve[] {
  const earlierRuns = useLab((state) => state.earlierRuns)
  if (curves.length > runLineStyles.length) return curves
  const chartColors = curves.map(
    ({ method }) =>
      earlierRuns.find(({ id }) =>
        method.runs.some((record) => (record as Partial<StoredRecord>).run?.id === id),
      )?.lineStyle.color,
  )
  const freeColors = runLineStyles
    .map(({ color }) => color)
    .filter((color) => !chartColors.includes(color))
  return curves.map((curve, i) => ({ ...curve, color: chartColors[i] ?? freeColors.shift() }))
}

/**
 * Returns the curves of runs that were started by hand, the oldest first. Those that differ only in
 * their seeds are one row, and a repeated seed counts once.
 * @param storedRuns newest first
 */
export async function buildManualRunCurves(
  storedRuns: readonly ArchivedRun[],
): Promise<SweepCurve[]> {
  const recordsByGroupAndSeed = new Map<
    string,
    Map<number, StoredRecord & { isDisturbed: boolean }>
  >()
  const oldestFirst = storedRuns.filter(hasResult).toReversed()
  for (const [i, outcome] of (await Promise.all(oldestFirst.map(loadOutcome))).entries()) {
    const run = oldestFirst[i]
    if (!outcome) continue
    const { id: key, config, simulated } = run
    const { isDisturbed } = outcome
    // Runs on the user's own data are never grouped, since the data may have changed in between.
    const groupKey =
      isDisturbed || findUserData(config)
        ? key
        : `${computeRunKey({ ...config, seed: 0 })} ${simulated}`
    const record = {
      ...outcome.results,
      key,
      settings: { seed: config.seed },
      purpose: 'result',
      machine: null,
      run,
      isDisturbed,
    } as const
    recordsByGroupAndSeed.set(
      groupKey,
      (recordsByGroupAndSeed.get(groupKey) ?? new Map()).set(config.seed, record),
    )
  }
  const rows = [...recordsByGroupAndSeed.values()].map((bySeed) => [...bySeed.values()])
  const configs = rows.map(([{ run }]) => ({ ...run.config, seed: 0 }))
  const names = nameRuns(
    rows.map(([{ run, isDisturbed }], i) => ({
      ...run,
      config: configs[i],
      workersChanged: isDisturbed,
    })),
  )
  const differingFields = listDifferingFields(configs).filter(
    ({ values }) => new Set(values.filter(Boolean)).size > 1,
  )
  const methods = rows.map((records, rowIndex) => {
    const [{ run }] = records
    const runs = records.map((record) => ({ ...record, config: record.run.config }))
    const settings = Object.fromEntries(
      differingFields.map(({ label, values }) => [label, values[rowIndex] ?? '–']),
    )
    const [row] = buildSweepTable(
      { rows: [{ settings, candidates: [{ tuned: {}, trial: runs[0], runs }] }] },
      new Map(records.map((record) => [record.key, record])),
    )
    const finishedRecords = records.filter(({ status }) => status === 'finished')
    return { name: names[rowIndex], config: run.config, runs: finishedRecords, row, trials: [] }
  })
  return withBytesPerWorker(methods).map(toSweepCurve)
}
