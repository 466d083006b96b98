/*
 * Which runs a sweep needs, as far as its trials have decided. A row tries its whole grid. While
 * the best learning rate lies at an edge, it then tries the next one beyond it: an optimum at an
 * edge says only that the grid was too small.
 */

import { scoreStepsToLoss } from '../../../cluster/index.ts'
import type { Choice, PlannedRow, PlannedRun, SweepPlan } from './plan.ts'
import type { SweepSummary } from './sweep-summary.ts'

/** A run in a sweep's `summary.json`. */
export type RunRecord = SweepSummary['runs'][number]

export type Records = ReadonlyMap<string, RunRecord>

const noRecords: Records = new Map()

/**
 * The choices that get a trial, and the best of them: null before all trials are over, or if all
 * have failed.
 */
export function tuningOf(
  { choices, targetLoss }: PlannedRow,
  records = noRecords,
): { tried: Choice[]; chosen: Choice | null } {
  if (choices.length === 1) return { tried: [], chosen: choices[0] }
  for (const tried = [...choices]; ; ) {
    const trials = tried.flatMap(({ trial }) => records.get(trial.key) ?? [])
    if (trials.length < tried.length) return { tried, chosen: null }
    const scores = trials.map((trial, i) => scoreTrial(trial, tried[i], targetLoss))
    const best = Math.max(...scores)
    const chosen = Number.isFinite(best) ? tried[scores.indexOf(best)] : null
    const next = (
      trials.every(({ diverged }) => diverged) ? withLowestRate(tried) : chosen
    )?.beyond?.()
    if (!next || tried.some(({ trial }) => trial.key === next.trial.key)) return { tried, chosen }
    tried.push(next)
  }
}

/** Higher is better. */
function scoreTrial(trial: RunRecord, choice: Choice, targetLoss?: number): number {
  if (targetLoss !== undefined) return scoreStepsToLoss(trial.curve, targetLoss)
  return (trial.r2 ?? trial.accuracy)?.[choice.score ?? 'averaged'] ?? Number.NEGATIVE_INFINITY
}

const withLowestRate = (choices: Choice[]) =>
  choices.reduce((a, b) => (b.trial.config.learningRate < a.trial.config.learningRate ? b : a))

export const chosenOf = (row: PlannedRow, records: Records): Choice | null =>
  tuningOf(row, records).chosen

/** All choices that the rows may come to. */
export function possibleChoices({ rows }: SweepPlan): Choice[] {
  const from = (choice?: Choice | null): Choice[] =>
    choice ? [choice, ...from(choice.beyond?.())] : []
  return rows.flatMap(({ choices }) => choices.flatMap(from))
}

export interface WantedRun extends PlannedRun {
  purpose: RunRecord['purpose']
  /**
   * Trials come first, then all rows with the first seed, and so on. So a sweep that is stopped
   * early has results for all rows.
   */
  turn: number
}

export function wantedRuns({ rows }: SweepPlan, records: Records): WantedRun[] {
  return rows.flatMap((row, i) => {
    const { tried, chosen } = tuningOf(row, records)
    return [
      ...tried.map(({ trial }): WantedRun => ({ ...trial, purpose: 'trial', turn: i })),
      ...(chosen?.runs ?? []).map(
        (run, seed): WantedRun => ({
          ...run,
          purpose: 'result',
          turn: (seed + 1) * rows.length + i,
        }),
      ),
    ]
  })
}

/** For estimates: before a row's best choice is known, its first one stands in for it. */
export const expectedRuns = ({ rows }: SweepPlan, records = noRecords): PlannedRun[] =>
  rows.flatMap((row) => {
    const { tried, chosen } = tuningOf(row, records)
    return [...tried.map(({ trial }) => trial), ...((chosen ?? row.choices.at(0))?.runs ?? [])]
  })

export const countRuns = (plan: SweepPlan, records?: Records): number =>
  expectedRuns(plan, records).length
