/*
 * Puts the published results of a benchmark beside those that the lab reaches with the same
 * settings.
 */

import { matchesRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { type Estimate, estimateMean } from '../../sweep/table.ts'
import { formatRoughDuration } from '../sweep/estimate.ts'
import type { Claim, PublishedRow } from './claim.ts'
import { formatEstimate } from './text.ts'

/** A published row, and our runs of the same settings. */
export interface BenchmarkRow {
  published: PublishedRow
  /** how many runs have ended, each with its own seed */
  runCount: number
  /** how many of the runs diverged */
  divergedCount: number
  /**
   * The averaged model's final accuracy, over the runs that did not diverge. If all diverged, it is
   * the accuracy at their last evaluation.
   */
  accuracy: Estimate | null
  /** mean time of a run; null if none has ended */
  meanSeconds: number | null
}

/**
 * Pairs each published row that the sweep has with the results of its runs. A row is one
 * combination of settings. Runs that only tune a setting are left out.
 */
export function listBenchmarkRows(
  { benchmark }: Claim,
  { table, runs }: Pick<SweepSummary, 'table' | 'runs'>,
): BenchmarkRow[] {
  const isInSweep = ({ row }: PublishedRow) =>
    table.some(({ settings }) => matchesRow(settings, row))
  const publishedRows = benchmark?.rows.filter(isInSweep) ?? []
  return publishedRows.map((published) => {
    const rowRuns = runs.filter(
      ({ purpose, status, diverged, settings }) =>
        purpose === 'result' &&
        (status === 'finished' || diverged) &&
        matchesRow(settings, published.row),
    )
    const finishedRuns = rowRuns.filter(({ diverged }) => !diverged)
    const finalAccuracies = finishedRuns.flatMap(({ accuracy }) => accuracy?.averaged ?? [])
    const accuraciesBeforeDivergence = rowRuns.flatMap(
      ({ reached: lastAccuracy }) => lastAccuracy ?? [],
    )
    const meanSeconds = rowRuns.reduce((sum, run) => sum + run.seconds, 0) / rowRuns.length
    return {
      published,
      runCount: rowRuns.length,
      divergedCount: rowRuns.length - finishedRuns.length,
      accuracy: estimateMean(
        finishedRuns.length > 0 ? finalAccuracies : accuraciesBeforeDivergence,
      ),
      meanSeconds: rowRuns.length > 0 ? meanSeconds : null,
    }
  })
}

/**
 * Returns the cells of a row: its name, the lab's accuracy, the published one, and how long a run
 * took here.
 */
export const formatBenchmarkCells = ({
  published: { title, accuracy },
  accuracy: measuredAccuracy,
  runCount,
  divergedCount,
  meanSeconds,
}: BenchmarkRow): string[] => [
  title,
  `${formatEstimate(measuredAccuracy)}${describeDivergence(divergedCount, runCount)}`,
  accuracy,
  meanSeconds === null ? '-' : formatRoughDuration(meanSeconds),
]

function describeDivergence(divergedCount: number, runCount: number): string {
  if (divergedCount === 0) return ''
  return divergedCount === runCount ? ', then it diverged' : `; ${divergedCount} diverged`
}

export const BENCHMARK_HEADER = ['setting', 'averaged model', 'published', 'time of a run'] as const

/** Formats a row as a line: `IID, FedAvg: 70.9 % (1 seed) after 31 minutes; published: 71.7 %` */
export function formatBenchmarkLine(row: BenchmarkRow): string {
  const { runCount } = row
  const [title, measuredAccuracy, publishedAccuracy, time] = formatBenchmarkCells(row)
  const labResult =
    runCount === 0
      ? 'no runs yet'
      : `${measuredAccuracy} (${runCount} seed${runCount === 1 ? '' : 's'}) after ${time}`
  return `${title}: ${labResult}${publishedAccuracy === '-' ? '' : `; published: ${publishedAccuracy}`}`
}
