import { isRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { type Estimate, estimateOf } from '../../sweep/table.ts'
import type { Claim, Comparison, Verdict, WantedSettings } from './claim.ts'
import { type MeasuredSpeedup, measureSpeedups } from './speedup.ts'

/**
 * A difference in percentage points of accuracy, over the seeds for which all rows have a result.
 */
export interface Difference {
  /** null before there is such a seed */
  difference: Estimate | null
  seeds: number
}

export interface Compared extends Difference {
  comparison: Comparison
  verdict: Verdict
}

type Run = SweepSummary['runs'][number]

type Results = Pick<SweepSummary, 'table' | 'runs'>

/** Evaluates comparisons, except those for which the sweep lacks a row. */
function compare(comparisons: readonly Comparison[], { table, runs }: Results): Compared[] {
  const isThere = (wanted: WantedSettings) => table.some(({ settings }) => isRow(settings, wanted))
  return comparisons
    .filter(({ more, less }) => [...more, ...less].every(isThere))
    .map((comparison) => {
      const difference = pairedDifference(comparison, runs)
      return { ...difference, comparison, verdict: verdictOf(comparison, difference.difference) }
    })
}

export interface ClaimResults {
  compared: Compared[]
  speedups: MeasuredSpeedup[]
  verdict: Verdict
}

/** Evaluates the comparisons and speedups whose rows the sweep has. */
export function evaluateClaim(claim: Claim, results: Results): ClaimResults {
  const compared = compare(claim.comparisons, results)
  const speedups = measureSpeedups(claim.speedups ?? [], results)
  const deciding = [...compared, ...speedups.filter(({ test }) => test.varies === 'workers')]
  // A single seed gives no interval, so such rows only accompany those that have one.
  const repeated = deciding.filter(({ seeds }) => seeds !== 1)
  return { compared, speedups, verdict: together(repeated.map(({ verdict }) => verdict)) }
}

/**
 * Compares runs with the same seed. They have the same data, shards and starting weights, so much
 * of the randomness cancels out.
 */
export function pairedDifference(
  { more, less, localModelsAt }: Pick<Comparison, 'more' | 'less' | 'localModelsAt'>,
  runs: readonly Run[],
): Difference {
  const bySeed = (wanted: WantedSettings) => readAccuracies(runs, wanted, localModelsAt)
  const [gains, losses] = [more.map(bySeed), less.map(bySeed)]
  const differences = [...gains[0].keys()].flatMap((seed) => {
    const parts = [...gains.map((row) => row.get(seed)), ...losses.map((row) => row.get(seed))]
    if (!parts.every((part) => typeof part === 'number')) return []
    return parts.reduce((sum, part, i) => (i < gains.length ? sum + part : sum - part), 0)
  })
  return { difference: estimateOf(differences), seeds: differences.length }
}

/**
 * Accuracy in per cent that counts for a run that diverged: its model can only guess among 10
 * classes.
 */
const GUESSING = 10

/**
 * Returns the accuracies of a row in per cent, by seed.
 * @param localModelsAt reads the mean of the local models at this step, and not the averaged model
 */
export function readAccuracies(runs: readonly Run[], row: WantedSettings, localModelsAt?: number) {
  const accuracies = new Map<unknown, number>()
  for (const { purpose, settings, diverged, accuracy, curve } of runs) {
    if (purpose !== 'result' || !isRow(settings, row)) continue
    const fraction =
      localModelsAt === undefined
        ? accuracy?.averaged
        : curve.find(({ step }) => step === localModelsAt)?.localAccuracy
    if (diverged) accuracies.set(settings.seed, GUESSING)
    else if (typeof fraction === 'number') accuracies.set(settings.seed, 100 * fraction)
  }
  return accuracies
}

/**
 * A comparison is decided once the whole confidence interval lies inside the expected range, or
 * outside of it.
 */
function verdictOf(
  {
    from = Number.NEGATIVE_INFINITY,
    to = Number.POSITIVE_INFINITY,
  }: Pick<Comparison, 'from' | 'to'>,
  difference: Estimate | null,
): Verdict {
  if (!difference?.interval) return 'not decided'
  const [low, high] = difference.interval
  if (low >= from && high <= to) return 'holds'
  return high < from || low > to ? 'does not hold' : 'not decided'
}

/** A claim holds when all of its comparisons do. */
export function together(verdicts: readonly Verdict[]): Verdict {
  if (verdicts.includes('does not hold')) return 'does not hold'
  return verdicts.length > 0 && verdicts.every((verdict) => verdict === 'holds')
    ? 'holds'
    : 'not decided'
}
