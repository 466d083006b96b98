/*
 * Decides which runs a sweep needs, from the trials that have ended. A row is one combination of
 * settings. Its candidates are the points of a grid search, and a trial is the run that scores one
 * of them. While the best learning rate lies at an edge of the grid, the next one beyond it is
 * tried too, since an optimum at an edge only says that the grid was too small.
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
function evaluateTuning(
  { candidates, targetLoss }: PlannedRow,
  records = noRecords,
): { triedCandidates: TuningCandidate[]; bestCandidate: TuningCandidate | null } {
  if (candidates.length === 1) return { triedCandidates: [], bestCandidate: candidates[0] }
  const triedCandidates = [...candidates]
  for (;;) {
    const trials = triedCandidates.flatMap(({ trial }) => records.get(trial.key) ?? [])
    if (trials.length < triedCandidates.length) return { triedCandidates, bestCandidate: null }
    const scores = trials.map((trial, i) => scoreTrial(trial, triedCandidates[i], targetLoss))
    const bestScore = Math.max(...scores)
    const bestCandidate = Number.isFinite(bestScore)
      ? triedCandidates[scores.indexOf(bestScore)]
      : null
    const haveAllDiverged = trials.every(({ diverged }) => diverged)
    const candidateToExtend = haveAllDiverged
      ? findLowestRateCandidate(triedCandidates)
      : bestCandidate
    const nextCandidate = candidateToExtend?.planNextCandidate?.()
    if (
      !nextCandidate ||
      triedCandidates.some(({ trial }) => trial.key === nextCandidate.trial.key)
    )
      return { triedCandidates, bestCandidate }
    triedCandidates.push(nextCandidate)
  }
}

/** Scores a trial by how soon it reaches `targetLoss`, or else by its result. Higher is better. */
function scoreTrial(trial: RunRecord, { score }: TuningCandidate, targetLoss?: number): number {
  if (targetLoss !== undefined) return scoreStepsToLoss(trial.curve, targetLoss)
  return getResult(trial, score) ?? Number.NEGATIVE_INFINITY
}

/** Returns a run's R² or accuracy. A regression has no personalized one, so its local models count. */
export const getResult = (
  { r2, accuracy, personalizedAccuracy }: RunRecord,
  score?: TuningCandidate['score'],
) =>
  (score === 'personalized' ? personalizedAccuracy : undefined) ??
  (r2 ?? accuracy)?.[score ? 'mean' : 'averaged']

const findLowestRateCandidate = (candidates: TuningCandidate[]) =>
  candidates.reduce((a, b) => (b.trial.config.learningRate < a.trial.config.learningRate ? b : a))

export const findBestCandidate = (row: PlannedRow, records: Records): TuningCandidate | null =>
  evaluateTuning(row, records).bestCandidate

/** Lists all candidates that the rows may come to try, including those beyond their grids. */
export function listPossibleCandidates({ rows }: Pick<SweepPlan, 'rows'>): TuningCandidate[] {
  const withSuccessors = (candidate?: TuningCandidate | null): TuningCandidate[] =>
    candidate ? [candidate, ...withSuccessors(candidate.planNextCandidate?.())] : []
  return rows.flatMap(({ candidates }) => candidates.flatMap(withSuccessors))
}

/** Lists all runs that the rows may come to need. A run that is not tuned is also its own trial. */
export function listPossibleRuns(plan: Pick<SweepPlan, 'rows'>): Omit<NeededRun, 'turn'>[] {
  const candidates = listPossibleCandidates(plan)
  return [
    ...candidates.map(({ trial }) => ({ ...trial, purpose: 'trial' as const })),
    ...candidates.flatMap(({ runs }) =>
      runs.map((run) => ({ ...run, purpose: 'result' as const })),
    ),
  ]
}

export interface NeededRun extends PlannedRun {
  purpose: RunRecord['purpose']
  /**
   * The position in the queue. Trials come first, then all rows with the first seed, and so on. So
   * a sweep that is stopped early has results for all rows.
   */
  turn: number
}

export function listNeededRuns({ rows }: SweepPlan, records: Records): NeededRun[] {
  return rows.flatMap((row, i) => {
    const { triedCandidates, bestCandidate } = evaluateTuning(row, records)
    return [
      ...triedCandidates.map(({ trial }): NeededRun => ({ ...trial, purpose: 'trial', turn: i })),
      ...(bestCandidate?.runs ?? []).map(
        (run, seedIndex): NeededRun => ({
          ...run,
          purpose: 'result',
          turn: (seedIndex + 1) * rows.length + i,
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
    const { triedCandidates, bestCandidate } = evaluateTuning(row, records)
    return [
      ...triedCandidates.map(({ trial }) => trial),
      ...((bestCandidate ?? row.candidates.at(0))?.runs ?? []),
    ]
  })

export const countRuns = (plan: SweepPlan, records?: Records): number =>
  listExpectedRuns(plan, records).length
