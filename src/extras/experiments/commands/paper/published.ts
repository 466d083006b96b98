/* What others have published beside what the lab reaches with the same settings. */

import { isRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { type Estimate, estimateOf, estimateText } from '../../sweep/table.ts'
import { durationText } from '../sweep/estimate.ts'
import type { Claim, PublishedRow } from './claim.ts'

/** A published row, and our runs of the same settings. */
export interface Beside {
  published: PublishedRow
  seeds: number
  /** how many of them diverged */
  diverged: number
  /** if all of them diverged, what they had reached at their last evaluation */
  accuracy: Estimate | null
  /** mean time of a run; null if none has ended */
  seconds: number | null
}

export function besidePublished(
  { benchmark }: Claim,
  { table, runs }: Pick<SweepSummary, 'table' | 'runs'>,
): Beside[] {
  const rows =
    benchmark?.rows.filter(({ row }) => table.some(({ settings }) => isRow(settings, row))) ?? []
  return rows.map((published) => {
    const own = runs.filter(
      ({ purpose, status, diverged, settings }) =>
        purpose === 'result' &&
        (status === 'finished' || diverged) &&
        isRow(settings, published.row),
    )
    const finished = own.filter(({ diverged }) => !diverged)
    const seconds = own.reduce((sum, run) => sum + run.seconds, 0) / own.length
    return {
      published,
      seeds: own.length,
      diverged: own.length - finished.length,
      accuracy: estimateOf(
        finished.length > 0
          ? finished.flatMap(({ accuracy }) => accuracy?.averaged ?? [])
          : own.flatMap(({ reached }) => reached ?? []),
      ),
      seconds: own.length > 0 ? seconds : null,
    }
  })
}

/**
 * What a table says of a row: its name, what the lab reached and what others did, and how long a
 * run took here.
 */
export const besideCells = ({
  published: { says, accuracy },
  accuracy: own,
  seeds,
  diverged,
  seconds,
}: Beside): string[] => [
  says,
  `${estimateText(own)}${diverged === 0 ? '' : diverged === seeds ? ', then it diverged' : `; ${diverged} diverged`}`,
  accuracy,
  seconds === null ? '-' : durationText(seconds),
]

export const besideHeader = ['setting', 'averaged model', 'published', 'time of a run'] as const

/** The same as a line: `IID, FedAvg: 70.9 % (1 seed) after 31 minutes; published: 71.7 %` */
export function besideText(beside: Beside): string {
  const { seeds } = beside
  const [says, own, theirs, time] = besideCells(beside)
  const ours =
    seeds === 0 ? 'no runs yet' : `${own} (${seeds} seed${seeds === 1 ? '' : 's'}) after ${time}`
  return `${says}: ${ours}${theirs === '-' ? '' : `; published: ${theirs}`}`
}
