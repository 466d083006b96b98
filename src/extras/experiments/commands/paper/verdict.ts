import { isRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { type Estimate, estimateOf } from '../../sweep/table.ts'
import {
  type Claim,
  type ClaimMap,
  type Comparison,
  placesOf,
  type WantedSettings,
} from './claim.ts'

export type Verdict = 'holds' | 'does not hold' | 'not decided'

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

/** A map whose comparisons are evaluated, row by row. */
export interface ComparedMap {
  map: ClaimMap
  places: Compared[][]
}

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

/**
 * Evaluates the maps of which the sweep has all places, or if there are none, single comparisons.
 */
export function judge(
  { comparisons, maps }: Claim,
  results: Results,
): { maps: ComparedMap[]; compared: Compared[] } {
  const drawn = maps
    .map((map) => ({ map, places: placesOf(map).map((row) => compare(row, results)) }))
    .filter(({ map, places }) => places.every(({ length }) => length === map.columns.values.length))
  return { maps: drawn, compared: drawn.length > 0 ? [] : compare(comparisons, results) }
}

/**
 * Compares runs with the same seed. They have the same data, shards and starting weights, so much
 * of the randomness cancels out.
 */
export function pairedDifference(
  { more, less }: Pick<Comparison, 'more' | 'less'>,
  runs: readonly Run[],
): Difference {
  const results = runs.filter(({ purpose }) => purpose === 'result')
  const bySeed = (wanted: WantedSettings) =>
    new Map(
      results
        .filter(({ settings }) => isRow(settings, wanted))
        .map((run) => [run.settings.seed, pointsOf(run)]),
    )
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

const pointsOf = ({ status, diverged, accuracy }: Run): number | null =>
  diverged
    ? GUESSING
    : status === 'finished' && accuracy?.averaged != null
      ? 100 * accuracy.averaged
      : null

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
