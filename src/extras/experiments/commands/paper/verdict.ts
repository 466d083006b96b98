/*
 * Decides a paper's claim from the runs of its sweep. A row is one combination of the sweep's
 * settings. Each comparison is a difference of accuracies, its `plus` rows minus its `minus` rows,
 * paired by seed, with a confidence interval.
 */

import { matchesRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { type Estimate, estimateMean } from '../../sweep/table.ts'
import type { Claim, Comparison, RowSelector, Verdict } from './claim.ts'
import { type MeasuredSpeedup, measureSpeedups } from './speedup.ts'

/**
 * A difference in percentage points of accuracy, over the seeds for which all rows have a result.
 */
export interface Difference {
  /** null before there is such a seed */
  difference: Estimate | null
  seeds: number
}

export interface ComparisonResult extends Difference {
  comparison: Comparison
  verdict: Verdict
}

type Run = SweepSummary['runs'][number]

type Results = Pick<SweepSummary, 'table' | 'runs'>

/** Evaluates comparisons, except those for which the sweep lacks a row. */
function evaluateComparisons(
  comparisons: readonly Comparison[],
  { table, runs }: Results,
): ComparisonResult[] {
  const hasRow = (selector: RowSelector) =>
    table.some(({ settings }) => matchesRow(settings, selector))
  return comparisons
    .filter(({ plus, minus }) => [...plus, ...minus].every(hasRow))
    .map((comparison) => {
      const difference = computePairedDifference(comparison, runs)
      return {
        ...difference,
        comparison,
        verdict: decideComparison(comparison, difference.difference),
      }
    })
}

export interface ClaimResults {
  comparisonResults: ComparisonResult[]
  speedups: MeasuredSpeedup[]
  verdict: Verdict
}

/** Evaluates the comparisons and speedups whose rows the sweep has. */
export function evaluateClaim(claim: Claim, results: Results): ClaimResults {
  const comparisonResults = evaluateComparisons(claim.comparisons, results)
  const speedups = measureSpeedups(claim.speedups ?? [], results)
  const decidingResults = [
    ...comparisonResults,
    ...speedups.filter(({ test }) => test.varies === 'workers'),
  ]
  // A single seed gives no interval, so such comparisons do not count towards the verdict.
  const multiSeedResults = decidingResults.filter(({ seeds }) => seeds !== 1)
  return {
    comparisonResults,
    speedups,
    verdict: combineVerdicts(multiSeedResults.map(({ verdict }) => verdict)),
  }
}

/**
 * Compares runs with the same seed. They have the same data, shards and starting weights, so much
 * of the randomness cancels out.
 */
function computePairedDifference(
  { plus, minus, localModelsAt }: Pick<Comparison, 'plus' | 'minus' | 'localModelsAt'>,
  runs: readonly Run[],
): Difference {
  const readRowAccuracies = (selector: RowSelector) => readAccuracies(runs, selector, localModelsAt)
  const addedRows = plus.map(readRowAccuracies)
  const subtractedRows = minus.map(readRowAccuracies)
  const differences = [...addedRows[0].keys()].flatMap((seed) => {
    const accuracies = [
      ...addedRows.map((row) => row.get(seed)),
      ...subtractedRows.map((row) => row.get(seed)),
    ]
    if (!accuracies.every((accuracy) => typeof accuracy === 'number')) return []
    return accuracies.reduce(
      (sum, accuracy, i) => (i < addedRows.length ? sum + accuracy : sum - accuracy),
      0,
    )
  })
  return { difference: estimateMean(differences), seeds: differences.length }
}

/**
 * Accuracy in per cent that counts for a run that diverged: its model can only guess among 10
 * classes.
 */
const CHANCE_PERCENT = 10

/**
 * Returns the accuracies of a row in per cent, by seed.
 * @param localModelsAt reads the mean of the local models at this step, and not the averaged model
 */
function readAccuracies(runs: readonly Run[], row: RowSelector, localModelsAt?: number) {
  const accuracies = new Map<unknown, number>()
  for (const { purpose, settings, diverged, accuracy, curve } of runs) {
    if (purpose !== 'result' || !matchesRow(settings, row)) continue
    const fraction =
      localModelsAt === undefined
        ? accuracy?.averaged
        : curve.find(({ step }) => step === localModelsAt)?.localAccuracy
    if (diverged) accuracies.set(settings.seed, CHANCE_PERCENT)
    else if (typeof fraction === 'number') accuracies.set(settings.seed, 100 * fraction)
  }
  return accuracies
}

/**
 * A comparison is decided once the whole confidence interval lies inside the expected range, or
 * outside of it.
 */
function decideComparison(
  {
    minPoints = Number.NEGATIVE_INFINITY,
    maxPoints = Number.POSITIVE_INFINITY,
  }: Pick<Comparison, 'minPoints' | 'maxPoints'>,
  difference: Estimate | null,
): Verdict {
  if (!difference?.interval) return 'not decided'
  const [low, high] = difference.interval
  if (low >= minPoints && high <= maxPoints) return 'holds'
  return high < minPoints || low > maxPoints ? 'does not hold' : 'not decided'
}

/** A claim holds when all of its comparisons do. */
export function combineVerdicts(verdicts: readonly Verdict[]): Verdict {
  if (verdicts.includes('does not hold')) return 'does not hold'
  return verdicts.length > 0 && verdicts.every((verdict) => verdict === 'holds')
    ? 'holds'
    : 'not decided'
}
