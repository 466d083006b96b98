import { createProgressLine } from '../../../../cli/system/progress.ts'
import type { SweepPlan, TuningCandidate } from '../../sweep/plan-types.ts'
import { findRunRow } from '../../sweep/rows.ts'
import type { SweepSummary } from '../../sweep/sweep-summary.ts'
import { formatRowSettings } from '../../sweep/table.ts'
import { getResult, type RunRecord } from '../../sweep/tuning.ts'
import { formatSpread, getScore } from '../../table/columns.ts'

const HOUR_MS = 3_600_000

/**
 * Shows a sweep on the terminal: a line with its progress and, above it, a line for each finished
 * run and each finished row of the table.
 */
export class SweepProgress {
  private readonly line = createProgressLine('sweep', process.stderr, { maxSilenceMs: 45_000 })

  prepare(): void {
    this.line.update('preparing the queue', 0)
  }

  update({ runs, runCount, machines, expectedEnd }: SweepSummary, fraction: number): void {
    const runningCount = machines.reduce((sum, machine) => sum + machine.runs, 0)
    const machineCount = new Set(machines.map(({ name }) => name)).size
    const endTimeText = expectedEnd ? `, until about ${formatEndTime(new Date(expectedEnd))}` : ''
    this.line.update(
      'training',
      fraction,
      `${runs.length} of ${runCount} runs done, ${runningCount} running on ${machineCount} machine${machineCount === 1 ? '' : 's'}${endTimeText}`,
    )
  }

  reportRun(record: RunRecord, { table, runs }: SweepSummary, { rows }: SweepPlan): void {
    const { settings, purpose, seconds, machine } = record
    // A trial, which is a run that tunes a setting, shows the score by which trials are compared.
    const trialScore =
      purpose === 'trial' ? findRunRow(settings, rows)?.candidates.at(0)?.score : undefined
    const result = formatResult(record, trialScore)
    this.print(
      `${formatRowSettings(settings)}: ${result} after ${seconds.toFixed(0)} s on ${machine}`,
    )
    const row = findRunRow(settings, table)
    if (
      purpose !== 'result' ||
      !row ||
      row.planned === 1 ||
      row.finished + row.failed < row.planned
    )
      return
    const percentages = runs
      .filter((run) => run.purpose === 'result' && findRunRow(run.settings, table) === row)
      .flatMap((run) => getScore(run) ?? [])
      .map((score) => 100 * score)
    this.print(
      `${formatRowSettings(row.settings) || 'all seeds'}: ${formatSpread(percentages)} % over ${row.finished} runs`,
    )
  }

  print(message: string): void {
    this.line.finish(message)
  }
}

/** @param score without it, the averaged model's result is shown */
function formatResult(record: RunRecord, score?: TuningCandidate['score']): string {
  const { purpose, status, message, r2 } = record
  if (status === 'failed') return `FAILED: ${message}`
  const fraction = getResult(record, score) ?? 0
  const modelsPrefix = score
    ? { mean: "workers' local models ", personalized: 'personalized ' }[score]
    : ''
  const metricPrefix = r2 ? 'R² ' : ''
  const dataSuffix = purpose === 'trial' ? ' on the validation set' : ''
  return `${modelsPrefix}${metricPrefix}${(fraction * 100).toFixed(1)} %${dataSuffix}`
}

/** A time such as `18:40`, or `Sat 18:40` if it is more than 12 hours away. */
function formatEndTime(time: Date): string {
  const needsWeekday = time.getTime() - Date.now() > 12 * HOUR_MS
  const needsDate = time.getTime() - Date.now() > 6 * 24 * HOUR_MS
  return time.toLocaleString('en-GB', {
    hour: '2-digit',
    minute: '2-digit',
    ...(needsWeekday && { weekday: 'short' }),
    ...(needsDate && { day: 'numeric', month: 'short' }),
  })
}
