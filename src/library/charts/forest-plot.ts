/*
 * The description of a forest plot, which has one row for each difference of accuracy, in percentage
 * points. The page “Papers” draws it as a table, and reports as SVG.
 */

import { chooseScale, type Scale } from './scale.ts'

export interface ForestRow {
  title: string
  /** the measured difference; absent while there are no runs */
  mean?: number
  /** the 95 % confidence interval of `mean`, which one seed does not have */
  interval?: readonly [low: number, high: number] | null
  /** the difference that the paper reports */
  published?: number
  /** the range in which the paper's claim holds; an absent end is unbounded */
  expected?: { min?: number; max?: number }
}

/** Returns a scale that covers zero and everything that the rows show. */
export function chooseForestScale(rows: readonly ForestRow[], count: number): Scale {
  const values = rows
    .flatMap(({ mean, interval, published, expected }) => [
      mean,
      ...(interval ?? []),
      published,
      expected?.min,
      expected?.max,
    ])
    .filter((value) => value !== undefined)
  const [min, max] = [Math.min(0, ...values), Math.max(0, ...values)]
  // With a margin, an unbounded range visibly extends beyond all values.
  const margin = (max - min) / 20 || 1
  return chooseScale({ min: min - margin, max: max + margin }, { count })
}
