/*
 * Puts the published results of a benchmark beside those that the lab reaches with the same
 * settings.
 */

import { matchesRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { type Estimate, estimateMean, formatEstimate } from '../../sweep/table.ts'
import { formatRoughDuration } from '../sweep/estimate.ts'
import type { Claim, PublishedRow } from './claim.ts'

/** A published row, and our runs of the same settings. */
export interface BenchmarkRow {
  published: PublishedRow
  seeds: number
  /** how many of them diverged */
  diverged: number
  /** if all of them diverged, what they had reached at their last evaluation */
  accuracy: Estimate | null
  /** mean time of a run; null if none has ended */
  seconds: number | null
}

export function listBenchmarkRows(
  { benchmark }: Claim,
  { table, runs }: Pick<SweepSummary, 'table' | 'runs'>,
): BenchmarkRow[] {
  const rows =
    benchmark?.rows.filter(({ row }) => table.some(({ settings }) => matchesRow(settings, row))) ??
    []
  return rows.map((published) => {
    const rowRuns = runs.filter(
      ({ purpose, status, diverged, settings }) =>
        purpose === 'result' &&
        (status === 'finished' || diverged) &&
        matchesRow(settings, published.row),
    )
    const finished = rowRuns.filter(({ diverged }) => !diverged)
    const seconds = rowRuns.reduce((sum, run) => sum + run.seconds, 0) / rowRuns.length
    return {
      published,
      seeds: rowRuns.length,
      diverged: rowRuns.length - finished.length,
      accuracy: estimateMean(
        finished.length > 0
          ? finished.flatMap(({ accuracy }) => accuracy?.averaged ?? [])
          : rowRuns.flatMap(({ reached }) => reached ?? []),
      ),
      seconds: rowRuns.length > 0 ? seconds : null,
    }
  })
}

/**
 * Returns the cells of a row: its name, the lab's accuracy, the published one, and how long a run
 * took here.
 */
export const formatBenchmarkCells = ({
  published: { title, accuracy },
  accuracy: measured,
  seeds,
  diverged,
  seconds,
}: BenchmarkRow): string[] => [
  title,
  `${formatEstimate(measured)}${describeDivergence(diverged, seeds)}`,
  accuracy,
  seconds === null ? '-' : formatRoughDuration(seconds),
]

function describeDivergence(diverged: number, seeds: number): string {
  if (diverged === 0) return ''
  return diverged === seeds ? ', then it diverged' : `; ${diverged} diverged`
}

export const BENCHMARK_HEADER = ['setting', 'averaged model', 'published', 'time of a run'] as const

/** Formats a row as a line: `IID, FedAvg: 70.9 % (1 seed) after 31 minutes; published: 71.7 %` */
export function formatBenchmarkLine(row: BenchmarkRow): string {
  const { seeds } = row
  const [says, measured, published, time] = formatBenchmarkCells(row)
  const ours =
    seeds === 0
      ? 'no runs yet'
      : `${measured} (${seeds} seed${seeds === 1 ? '' : 's'}) after ${time}`
  return `${says}: ${ours}${published === '-' ? '' : `; published: ${published}`}`
}
