/*
 * Extends a grid search of learning rates beyond its edges. A candidate is one point of the grid.
 * tuning.ts decides which of the added rates are tried.
 */

import type { SweepPlan, TuningCandidate } from './plan-types.ts'

const MAX_ADDED_RATES = 6

/**
 * If a candidate lies at an edge of the grid, gives it `planNextCandidate`, which plans the
 * candidates beyond that edge on demand.
 * @param sortedRates the learning rates of the grid
 * @param planWithRate plans the same candidate with another rate; returns null if that rate is not
 * allowed
 */
export function extendGrid(
  candidate: TuningCandidate,
  sortedRates: number[],
  planWithRate: (rate: number) => TuningCandidate | null,
): TuningCandidate {
  // Links a candidate to a lazily planned one with the first of these rates, which in turn links to
  // the next.
  const chainRates = (
    currentCandidate: TuningCandidate,
    [rate, ...remainingRates]: number[],
  ): TuningCandidate => {
    // undefined until it has been planned
    let nextCandidate: TuningCandidate | null | undefined
    const planNextCandidate = () => {
      if (nextCandidate !== undefined) return nextCandidate
      const plannedCandidate = planWithRate(rate)
      nextCandidate = plannedCandidate && chainRates(plannedCandidate, remainingRates)
      return nextCandidate
    }
    return rate ? { ...currentCandidate, planNextCandidate } : currentCandidate
  }
  return chainRates(candidate, listRatesBeyond(candidate, sortedRates))
}

/** Returns the plan with only the candidates that its sweep names, scored by the averaged model. */
export const withFixedGrids = (plan: SweepPlan): SweepPlan => ({
  ...plan,
  rows: plan.rows.map((row) => ({
    ...row,
    candidates: row.candidates.map(({ tuned, trial, runs }) => ({ tuned, trial, runs })),
  })),
})

/**
 * If a candidate has the highest or lowest learning rate of the grid, returns the rates that
 * continue the grid, spaced like its last two.
 */
function listRatesBeyond(
  { tuned: tunedSettings }: TuningCandidate,
  sortedRates: number[],
): number[] {
  const rate = Number(tunedSettings.learningRate)
  const isLowest = rate === sortedRates[0]
  if (!isLowest && rate !== sortedRates.at(-1)) return []
  const adjacentRate = sortedRates.at(isLowest ? 1 : -2)
  if (!adjacentRate) return []
  const factor = rate / adjacentRate
  const rates = [rate * factor]
  while (rates.length < MAX_ADDED_RATES) rates.push(rates[rates.length - 1] * factor)
  return rates.map((value) => Number(value.toPrecision(3)))
}
