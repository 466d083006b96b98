/*
 * Recognizes sentinel values: runs of nines, such as -999 or 9999, that stand for a missing cell.
 * They count as missing if they lie far outside the other values of their column.
 */

import { dequantizeFeature, formatNameList, truncateText } from '../../../../engine/index.ts'
import type { Column, NumberColumn } from '../table.ts'
import type { TrainedColumn } from './symbols.ts'

/** A column with fewer other values does not show what is far outside. */
const MIN_OTHER_VALUES = 20
/** With more distinct numbers than this, a column holds amounts, and no names of classes or owners. */
const MAX_NAMING_NUMBERS = 20

export const isRunOfNines = (value: number): boolean =>
  Math.abs(value) >= 99 && /^-?9{2,}(?:\.9+)?$/.test(String(value))

export interface MissingCodeRules {
  /** the cells that the user has declared to be values */
  notMissing: readonly string[]
  /** the name by which the note refers to that option */
  optionName: string
  /** whether its numbers may be the names of classes or owners */
  mayHoldNames?: boolean
  /** how the column was read in the training table of a model */
  trained?: TrainedColumn
  /** whether these are new rows for that model, which are judged by its scale and not by theirs */
  areNewRows?: boolean
}

/** Turns the codes of a column into NaN, records them in its notation, and returns a note on them. */
export function clearMissingCodes(column: Column, rules: MissingCodeRules): string[] {
  if (column.kind !== 'number') return []
  const { name, values } = column
  const countByCandidate = new Map<number, number>()
  const keptValues = rules.notMissing.map(Number)
  for (const value of values)
    if (isRunOfNines(value) && !keptValues.includes(value))
      countByCandidate.set(value, (countByCandidate.get(value) ?? 0) + 1)
  if (countByCandidate.size === 0) return []

  const { trained, areNewRows } = rules
  const isFarOutside =
    trained && areNewRows
      ? (value: number) => isClipped(value, trained)
      : compareWithColumn(column, countByCandidate, rules)
  const codes = [...countByCandidate.keys()]
    .filter((value) => trained?.notation?.missingCodes?.includes(value) || isFarOutside(value))
    .sort((a, b) => a - b)
  if (codes.length === 0) return []
  let cellCount = 0
  for (const [row, value] of values.entries())
    if (codes.includes(value)) {
      values[row] = Number.NaN
      cellCount++
    }
  column.notation = { ...column.notation, missingCodes: codes }
  return [
    `In ${truncateText(name)}, took ${formatNameList(codes.map(String))} for a missing value, in ${cellCount.toLocaleString('en-US')} ${cellCount === 1 ? 'row' : 'rows'}. If it is a real value, keep it with ${rules.optionName}.`,
  ]
}

/** A model with differential privacy stores no codes, but it cannot read such a value anyway. */
const isClipped = (value: number, { mean, deviation }: TrainedColumn) =>
  Math.abs(value - mean) > dequantizeFeature(255) * deviation

/** Returns a function that tells whether a run of nines lies far outside the column's other values. */
function compareWithColumn(
  { values }: NumberColumn,
  countByCandidate: ReadonlyMap<number, number>,
  { mayHoldNames }: MissingCodeRules,
): (value: number) => boolean {
  const others = values
    .filter((value) => !Number.isNaN(value) && !countByCandidate.has(value))
    .sort()
  const [low, high] = [others[0], others[others.length - 1]]
  if (others.length < MIN_OTHER_VALUES || low === high) return () => false
  const holdsNames = mayHoldNames && new Set(others).size <= MAX_NAMING_NUMBERS
  return (value) => {
    if (value < 0) return low >= 0 || low - value > high - low
    // A single large value may be real, and is clipped like any other outlier.
    return !holdsNames && countByCandidate.get(value) !== 1 && value - high > high - low
  }
}
