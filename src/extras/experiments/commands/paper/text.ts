import { sum } from '../../../../engine/index.ts'
import type { Claim, Comparison, SpeedupTest, Verdict } from './claim.ts'
import type { MeasuredSpeedup } from './speedup.ts'
import type { Compared, Difference } from './verdict.ts'

const signed = (points: number) => `${points < 0 ? '-' : '+'}${Math.abs(points).toFixed(1)}`

export const publishedPoints = ({ more, less }: NonNullable<Comparison['published']>) =>
  sum(more) - sum(less)

/** The published difference: `+4.6 (86.51 - 81.93, Table 2)` */
export function publishedText({ published }: Comparison): string {
  if (!published) return '-'
  const { more, less, place } = published
  return `${signed(publishedPoints(published))} (${more.join(' + ')} - ${less.join(' - ')}, ${place})`
}

/**
 * The measured difference in percentage points, with its confidence interval: `+4.2 [+1.0, +7.4]`
 */
export function differenceText({ difference }: Difference): string {
  if (!difference) return 'no runs yet'
  const { mean, interval } = difference
  return `${signed(mean)}${interval ? ` [${interval.map(signed).join(', ')}]` : ''}`
}

type Provenance = Pick<Claim, 'isReconstructed'> | null

/** Runs of a reconstructed algorithm cannot refute its paper. */
export const verdictText = (verdict: Verdict, claim?: Provenance): string =>
  verdict === 'does not hold' && claim?.isReconstructed
    ? 'not reproduced by our reconstruction'
    : verdict

export function comparedText(compared: Compared, claim?: Provenance): string {
  const { comparison, verdict, seeds } = compared
  const published = comparison.published ? `; published: ${publishedText(comparison)}` : ''
  return `${comparison.says}: ${verdictText(verdict, claim)}. Points over ${seeds} seed${seeds === 1 ? '' : 's'}: ${differenceText(compared)}${published}`
}

/** A speedup with its confidence interval: `5.9 [5.1, 6.8]` */
export function formatSpeedup({ speedup, misses }: MeasuredSpeedup): string {
  if (!speedup) return 'no runs yet'
  const { mean, interval } = speedup
  if (misses > 0) return `below ${mean.toFixed(1)}`
  const ends = interval?.map((end) => end.toFixed(1))
  return `${mean.toFixed(1)}${ends ? ` [${ends.join(', ')}]` : ''}`
}

export function nameSpeedupTest({ model, series, workers, interval }: SpeedupTest): string {
  const exchanges = interval === 1 ? 'every step' : `every ${interval} steps`
  return `${model}, ${series}, ${workers} workers that exchange ${exchanges}`
}

export function describeSpeedup(measured: MeasuredSpeedup): string {
  const { test, verdict, seeds, misses } = measured
  const missed = misses > 0 ? `; ${misses} did not reach it` : ''
  return `${nameSpeedupTest(test)}: ${verdict}. Speedup to a loss of ${test.targetLoss} over ${seeds} seed${seeds === 1 ? '' : 's'}: ${formatSpeedup(measured)}${missed}`
}
