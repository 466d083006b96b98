/*
 * The learning rates that continue a grid beyond its edges. tuning.ts decides which of them are
 * tried.
 */

import type { TuningCandidate } from './plan-types.ts'

const MAX_ADDED_RATES = 6

/**
 * Gives a candidate at an edge of the grid its `beyond`, which plans the next candidates on demand.
 * @param sortedRates the learning rates of the grid
 * @param withRate plans the same candidate with another rate; null if that is not allowed
 */
export function extendGrid(
  candidate: TuningCandidate,
  sortedRates: number[],
  withRate: (rate: number) => TuningCandidate | null,
): TuningCandidate {
  const chainRates = (current: TuningCandidate, [rate, ...further]: number[]): TuningCandidate => {
    let next: TuningCandidate | null | undefined
    const beyond = () => {
      if (next !== undefined) return next
      const planned = withRate(rate)
      next = planned && chainRates(planned, further)
      return next
    }
    return rate ? { ...current, beyond } : current
  }
  return chainRates(candidate, listRatesBeyond(candidate, sortedRates))
}

/**
 * If a candidate has the highest or lowest learning rate of the grid, returns the rates that
 * continue the grid, spaced like its last two.
 */
function listRatesBeyond({ tuned }: TuningCandidate, sortedRates: number[]): number[] {
  const rate = Number(tuned.learningRate)
  const isLowest = rate === sortedRates[0]
  if (!isLowest && rate !== sortedRates.at(-1)) return []
  const neighbor = sortedRates.at(isLowest ? 1 : -2)
  if (!neighbor) return []
  const factor = rate / neighbor
  const rates = [rate * factor]
  while (rates.length < MAX_ADDED_RATES) rates.push(rates[rates.length - 1] * factor)
  return rates.map((value) => Number(value.toPrecision(3)))
}
