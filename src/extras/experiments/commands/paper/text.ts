/*
 * Formats the results of the experiments on a paper's claim as text. A comparison is a difference
 * of accuracies in percentage points: the sum of `plus` minus the sum of `minus`. A speedup
 * compares the steps that one and several workers need to reach a target loss.
 */

import { sum } from '../../../../engine/index.ts'
import type { Estimate } from '../../sweep/table.ts'
import type { Claim, Comparison, SpeedupTest, Verdict } from './claim.ts'
import type { MeasuredSpeedup } from './speedup.ts'
import type { ComparisonResult, Difference } from './verdict.ts'

const formatSigned = (points: number) => `${points < 0 ? '-' : '+'}${Math.abs(points).toFixed(1)}`

/** A mean with its confidence interval: `54.3 % [52.1, 56.5]` */
export function formatEstimate(estimate: Estimate | null): string {
  if (!estimate) return '-'
  const formatAsPercent = (fraction: number) => (100 * fraction).toFixed(1)
  const { mean, interval } = estimate
  return `${formatAsPercent(mean)} %${interval ? ` [${interval.map(formatAsPercent).join(', ')}]` : ''}`
}

export const computePublishedDifference = ({ plus, minus }: NonNullable<Comparison['published']>) =>
  sum(plus) - sum(minus)

/** The published difference: `+4.6 (86.51 - 81.93, Table 2)` */
export function formatPublishedDifference({ published }: Comparison): string {
  if (!published) return '-'
  const { plus, minus, place: placeInPaper } = published
  return `${formatSigned(computePublishedDifference(published))} (${plus.join(' + ')} - ${minus.join(' - ')}, ${placeInPaper})`
}

/**
 * The measured difference in percentage points, with its confidence interval: `+4.2 [+1.0, +7.4]`
 */
export function formatDifference({ difference }: Difference): string {
  if (!difference) return 'no runs yet'
  const { mean, interval } = difference
  return `${formatSigned(mean)}${interval ? ` [${interval.map(formatSigned).join(', ')}]` : ''}`
}

type ClaimOrigin = Pick<Claim, 'isReconstructed'> | null

/** Runs of a reconstructed algorithm cannot refute its paper. */
export const formatVerdict = (verdict: Verdict, claim?: ClaimOrigin): string =>
  verdict === 'does not hold' && claim?.isReconstructed
    ? 'not reproduced by our reconstruction'
    : verdict

export function describeComparison(result: ComparisonResult, claim?: ClaimOrigin): string {
  const { comparison, verdict, seeds } = result
  const published = comparison.published
    ? `; published: ${formatPublishedDifference(comparison)}`
    : ''
  return `${comparison.statement}: ${formatVerdict(verdict, claim)}. Points over ${seeds} seed${seeds === 1 ? '' : 's'}: ${formatDifference(result)}${published}`
}

/** A speedup with its confidence interval: `5.9 [5.1, 6.8]` */
export function formatSpeedup({ speedup, misses: seedsMissingTarget }: MeasuredSpeedup): string {
  if (!speedup) return 'no runs yet'
  const { mean, interval } = speedup
  if (seedsMissingTarget > 0) return `below ${mean.toFixed(1)}`
  const formattedBounds = interval?.map((end) => end.toFixed(1))
  return `${mean.toFixed(1)}${formattedBounds ? ` [${formattedBounds.join(', ')}]` : ''}`
}

export function nameSpeedupTest({
  model,
  series,
  workers,
  interval: stepsPerExchange,
}: SpeedupTest): string {
  const exchanges = stepsPerExchange === 1 ? 'every step' : `every ${stepsPerExchange} steps`
  return `${model}, ${series}, ${workers} workers that exchange ${exchanges}`
}

export function describeSpeedup(measuredSpeedup: MeasuredSpeedup): string {
  const { test, verdict, seeds, misses: seedsMissingTarget } = measuredSpeedup
  const missesText = seedsMissingTarget > 0 ? `; ${seedsMissingTarget} did not reach it` : ''
  return `${nameSpeedupTest(test)}: ${verdict}. Speedup to a loss of ${test.targetLoss} over ${seeds} seed${seeds === 1 ? '' : 's'}: ${formatSpeedup(measuredSpeedup)}${missesText}`
}
