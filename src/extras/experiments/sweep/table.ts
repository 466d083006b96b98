/*
 * The table of a sweep: a row for each combination of settings, with means and confidence intervals
 * over its seeds, as summary.json has it. ../table shows it.
 */

import { type Evaluation, type RunSummary, withClientBytes } from '../../../cluster/index.ts'
import {
  computeMean,
  isPersonalized,
  readPastConfig,
  sum,
  toStoredConfig,
} from '../../../engine/index.ts'
import { formatRuleInOneLine, readRuleName } from '../../../library/index.ts'
import type { Settings, SweepPlan } from './plan-types.ts'
import type { SweepSummary } from './sweep-summary.ts'
import { findBestCandidate, type Records, type RunRecord } from './tuning.ts'

/** A row of the table in a sweep's `summary.json`. */
export type TableRow = SweepSummary['table'][number]

export type Estimate = NonNullable<TableRow['accuracy']>

export function buildSweepTable({ rows }: Pick<SweepPlan, 'rows'>, records: Records): TableRow[] {
  const hasPersonalization = rows.some(({ candidates }) =>
    isPersonalized(candidates[0].runs[0].config),
  )
  return rows.map((row) => {
    const bestCandidate = findBestCandidate(row, records)
    const rowRecords = bestCandidate?.runs.flatMap(({ key }) => records.get(key) ?? []) ?? []
    const finishedRuns = rowRecords.filter(({ status }) => status === 'finished')
    // A sweep that is only about the averaged model tests each local one on a single image.
    const skipsLocalTests = bestCandidate?.runs[0].config.ownModelTests === 1
    const isRegression = finishedRuns.some(({ r2 }) => r2)
    const estimateScore = isRegression ? estimateMean : estimateAccuracy
    const sentBytesPerRun = finishedRuns.flatMap(({ sentBytes }) =>
      sentBytes ? sentBytes.payload + sentBytes.framing : [],
    )
    return {
      settings: row.settings,
      tuned: row.candidates.length > 1 && bestCandidate ? bestCandidate.tuned : null,
      planned: row.candidates[0].runs.length,
      finished: finishedRuns.length,
      failed: rowRecords.length - finishedRuns.length,
      accuracy: estimateScore(finishedRuns.flatMap(({ accuracy }) => accuracy?.averaged ?? [])),
      localAccuracy: skipsLocalTests
        ? null
        : estimateScore(finishedRuns.flatMap(({ accuracy }) => accuracy?.mean ?? [])),
      ...(isRegression && {
        r2: estimateMean(finishedRuns.flatMap(({ r2 }) => r2?.averaged ?? [])),
        localR2: estimateMean(finishedRuns.flatMap(({ r2 }) => r2?.mean ?? [])),
      }),
      ...(hasPersonalization && {
        personalizedAccuracy: estimateAccuracy(
          finishedRuns.flatMap(({ personalizedAccuracy }) => personalizedAccuracy ?? []),
        ),
      }),
      sentBytes: sentBytesPerRun.length > 0 ? computeMean(sentBytesPerRun) : null,
      config: bestCandidate && toStoredConfig(bestCandidate.runs[0].config),
    }
  })
}

/**
 * Like `estimateMean`, but limits the interval to between 0 and 1. With few values, it can be wider
 * than that.
 */
function estimateAccuracy(values: number[]): Estimate | null {
  const estimate = estimateMean(values)
  if (!estimate?.interval) return estimate
  const [low, high] = estimate.interval
  return { ...estimate, interval: [Math.max(0, low), Math.min(1, high)] }
}

/**
 * The mean and its 95 % confidence interval: mean +- t s / sqrt(n), with Student's t for n - 1
 * degrees of freedom.
 */
export function estimateMean(values: number[]): Estimate | null {
  const count = values.length
  if (count === 0) return null
  const mean = computeMean(values)
  if (count === 1) return { mean, interval: null }
  const margin = (computeStudentTQuantile(count - 1) * computeDeviation(values)) / Math.sqrt(count)
  return { mean, interval: [mean - margin, mean + margin] }
}

/** The sample standard deviation, with n - 1; 0 for a single value. */
export function computeDeviation(values: readonly number[]): number {
  const mean = computeMean(values)
  return Math.sqrt(sum(values.map((value) => (value - mean) ** 2)) / Math.max(1, values.length - 1))
}

/**
 * Estimates by how much the first runs beat the others. Runs with the same seed have the same
 * shards, so they are compared in pairs.
 */
export function estimatePairedDifference(
  runs: readonly RunRecord[],
  otherRuns: readonly RunRecord[],
): (Estimate & { seeds: number }) | null {
  const getScore = (run?: RunRecord) => (run?.r2 ?? run?.accuracy)?.averaged ?? Number.NaN
  const otherRunBySeed = new Map(otherRuns.map((run) => [run.settings.seed, run]))
  const differences = runs
    .map((run) => getScore(run) - getScore(otherRunBySeed.get(run.settings.seed)))
    .filter(Number.isFinite)
  const estimate = estimateMean(differences)
  return estimate && { ...estimate, seeds: differences.length }
}

/** What a sweep keeps of a run, from its summary and the evaluations of its averaged model. */
export function toRunResults(
  summary: RunSummary,
  curve: Evaluation[],
): Omit<RunRecord, 'key' | 'purpose' | 'settings' | 'machine'> {
  const {
    steps,
    wallSeconds,
    accuracy,
    consensusDistance,
    parametersSha256,
    relativeCommunicationCost,
    relativeUnicastCost,
  } = summary
  // In a run with simulated clients, `clientBytes` is what they would send to a server.
  const clientBytes = summary.clientBytes ?? null
  const { payload, framing, control } =
    clientBytes === null ? summary.sentBytes : { payload: clientBytes, framing: 0, control: 0 }
  const effectiveClasses = summary.workers.flatMap((worker) => worker.effectiveClasses ?? [])
  return {
    status: 'finished',
    message: null,
    diverged: false,
    steps,
    seconds: wallSeconds,
    accuracy,
    ...(summary.personalizedAccuracy && {
      personalizedAccuracy: summary.personalizedAccuracy.mean,
    }),
    ...(summary.regression && { r2: summary.regression.r2 }),
    ...(effectiveClasses.length > 0 && { effectiveClasses }),
    consensusDistance,
    sentBytes: { payload, framing, control },
    ...(typeof relativeCommunicationCost === 'number' && {
      relativeCommunicationCost,
      relativeUnicastCost,
    }),
    parametersSha256,
    ...(readPastConfig(summary.config).earlierTrainer && { earlierTrainer: true }),
    curve: clientBytes === null ? curve : withClientBytes(curve, clientBytes, steps),
  }
}

/** The 0.975 quantiles of Student's t for 1, 2, ... degrees of freedom. */
const STUDENT_T_QUANTILES = [
  12.7062, 4.3027, 3.1824, 2.7764, 2.5706, 2.4469, 2.3646, 2.306, 2.2622, 2.2281,
]

/**
 * Beyond the table, this uses the series 26.7.5 of Abramowitz and Stegun at the normal quantile
 * 1.96, which is exact to three decimals.
 */
const computeStudentTQuantile = (degreesOfFreedom: number) =>
  STUDENT_T_QUANTILES[degreesOfFreedom - 1] ??
  1.95996 +
    2.37227 / degreesOfFreedom +
    2.8225 / degreesOfFreedom ** 2 +
    2.5559 / degreesOfFreedom ** 3

/** Settings in a sentence: `algorithm gt-dsum, alpha 0.1` */
export const formatRowSettings = (settings: Settings) =>
  Object.entries(settings)
    .map(([name, value]) => (name === 'name' ? value : `${name} ${formatRowValue(value)}`))
    .join(', ')

/**
 * Formats a value for a table or a sentence. Only an update rule that the user has written can have
 * several lines, and is shown by its name if it has one.
 */
export const formatRowValue = (value: string | number | boolean): string =>
  typeof value === 'string' && value.includes('\n')
    ? readRuleName(value).trim() || formatRuleInOneLine(value)
    : String(value)

export const listSettingNames = (table: readonly Pick<TableRow, 'settings'>[]) => [
  ...new Set(table.flatMap(({ settings }) => Object.keys(settings))),
]

/** What the rows vary, as a sweep file names it: `algorithm d-sum or gmc; alpha 0.1 or 1`. */
export function describeVariedSettings(table: readonly Pick<TableRow, 'settings'>[]): string {
  const listValues = (name: string) =>
    new Set(
      table.flatMap(({ settings }) => (name in settings ? formatRowValue(settings[name]) : [])),
    )
  return listSettingNames(table)
    .filter((name) => name !== 'name')
    .map((name) => `${name} ${[...listValues(name)].join(' or ')}`)
    .join('; ')
}
