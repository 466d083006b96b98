/*
 * The learning rates that continue a grid beyond its edges. tuning.ts decides which of them are
 * tried.
 */

import type { Choice } from './plan.ts'

const MAX_ADDED_RATES = 6

/**
 * @param sorted the learning rates of the grid
 * @param withRate plans the same choice with another rate; null if that is not allowed
 */
export function growingBeyond(
  choice: Choice,
  sorted: number[],
  withRate: (rate: number) => Choice | null,
): Choice {
  const followedBy = (one: Choice, [rate, ...further]: number[]): Choice => {
    let next: Choice | null | undefined
    const beyond = () => {
      if (next !== undefined) return next
      const found = withRate(rate)
      next = found && followedBy(found, further)
      return next
    }
    return rate ? { ...one, beyond } : one
  }
  return followedBy(choice, ratesBeyond(choice, sorted))
}

/**
 * If a choice has the highest or lowest learning rate of the grid: the rates that continue it,
 * spaced like its last two.
 */
function ratesBeyond({ tuned }: Choice, sorted: number[]): number[] {
  const rate = Number(tuned.learningRate)
  const neighbor = rate === sorted[0] ? sorted.at(1) : rate === sorted.at(-1) && sorted.at(-2)
  if (!neighbor) return []
  const factor = rate / neighbor
  const rates = [rate * factor]
  while (rates.length < MAX_ADDED_RATES) rates.push(rates[rates.length - 1] * factor)
  return rates.map((one) => Number(one.toPrecision(3)))
}
