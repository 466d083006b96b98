/*
 * Decides which runs a sweep needs, from the trials that have ended. A row first tries all
 * candidates of its grid. While the best learning rate lies at an edge, it then tries the next one
 * beyond it, since an optimum at an edge only says that the grid was too small.
 */

import { scoreStepsToLoss } from '../../../cluster/index.ts'
import type { PlannedRow, PlannedRun, SweepPlan, TuningCandidate } from './plan-types.ts'
import type { SweepSummary } from './sweep-summary.ts'

/** A run in a sweep's `summary.json`. */
export type RunRecord = SweepSummary['runs'][number]

export type Records = ReadonlyMap<string, RunRecord>

const noRecords: Records = new Map()

/**
 * Returns the candidates that get a trial, and the best of them: null before all trials are over,
 * or if all have failed.
 */
export function evaluateTuning(
  { candidates, targetLoss }: PlannedRow,
  records = noRecords,
): { tried: TuningCandidate[]; chosen: TuningCandidate | null } {
  if (candidates.length === 1) return { tried: [], chosen: candidates[0] }
  const tried = [...candidates]
  for (;;) {
    const trials = tried.flatMap(({ trial }) => records.get(trial.key) ?? [])
    if (trials.length < tried.length) return { tried, chosen: null }
    const scores = trials.map((trial, i) => scoreTrial(trial, tried[i], targetLoss))
    const best = Math.max(...scores)
    const chosen = Number.isFinite(best) ? tried[scores.indexOf(best)] : null
    const haveAllDiverged = trials.every(({ diverged }) => diverged)
    const edge = haveAllDiverged ? findLowestRate(tried) : chosen
    const next = edge?.beyond?.()
    if (!next || tried.some(({ trial }) => trial.key === next.trial.key)) return { tried, chosen }
    tried.push(next)
  }
}

/** Higher is better. */
function scoreTrial(trial: RunRecord, candidate: TuningCandidate, targetLoss?: number): number {
  if (targetLoss !== undefined) return scoreStepsToLoss(trial.curve, targetLoss)
  return (trial.r2 ?? trial.accuracy)?.[candidate.score ?? 'averaged'] ?? Number.NEGATIVE_INFINITY
}

const findLowestRate = (choices: TuningCandidate[]) =>
  choices.reduce((a, b) => (b.trial.config.learningRate < a.trial.config.learningRate ? b : a))

export const findBestCandidate = (row: PlannedRow, records: Records): TuningCandidate | null =>
  evaluateTuning(row, records).chosen

/** Lists all candidates that the rows may come to try, including those beyond their grids. */
export function listPossibleCandidates({ rows }: SweepPlan): TuningCandidate[] {
  const withSuccessors = (candidate?: TuningCandidate | null): TuningCandidate[] =>
    candidate ? [candidate, ...withSuccessors(candidate.beyond?.())] : []
  return rows.flatMap(({ candidates }) => candidates.flatMap(withSuccessors))
}

export interface NeededRun extends PlannedRun {
  purpose: RunRecord['purpose']
  /**
   * Trials come first, then all rows with the first seed, and so on. So a sweep that is stopped
   * early has results for all rows.
   */
  turn: number
}

export function listNeededRuns({ rows }: SweepPlan, records: Records): NeededRun[] {
  return rows.flatMap((row, i) => {
    const { tried, chosen } = evaluateTuning(row, records)
    return [
      ...tried.map(({ trial }): NeededRun => ({ ...trial, purpose: 'trial', turn: i })),
      ...(chosen?.runs ?? []).map(
        (run, seed): NeededRun => ({
          ...run,
          purpose: 'result',
          turn: (seed + 1) * rows.length + i,
        }),
      ),
    ]
  })
}

/**
 * Lists the runs for an estimate. Until a row's best candidate is known, its first one stands in
 * for it.
 */
export const listExpectedRuns = ({ rows }: SweepPlan, records = noRecords): PlannedRun[] =>
  rows.flatMap((row) => {
    const { tried, chosen } = evaluateTuning(row, records)
    return [...tried.map(({ trial }) => trial), ...((chosen ?? row.candidates.at(0))?.runs ?? [])]
  })

export const countRuns = (plan: SweepPlan, records?: Records): number =>
  listExpectedRuns(plan, records).length
