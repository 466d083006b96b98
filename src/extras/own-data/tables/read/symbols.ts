/*
 * Brings the numbers of a column to one scale if its cells have different symbols: two currencies,
 * or 62% beside 0.62. Only the whole column shows what its plain numbers mean.
 */

import { formatNameList, truncateText } from '../../../../engine/index.ts'
import type { NumberColumn } from '../table.ts'
import { findConversionFactor } from '../units.ts'

/** The unit, notation and scale that a column had in the training table of a model. */
export type TrainedColumn = Pick<NumberColumn, 'unit' | 'notation'> & {
  mean: number
  deviation: number
}

/** Plain numbers are fractions if the percentages beside them are typically this many times larger. */
const MIN_FRACTION_RATIO = 10

export class SymbolCollector {
  private readonly rowsBySymbol = new Map<string, number[]>()

  add(row: number, symbol: string): void {
    const rows = this.rowsBySymbol.get(symbol) ?? []
    if (rows.push(row) === 1) this.rowsBySymbol.set(symbol, rows)
  }

  /**
   * Converts the column's values in place, sets its unit, and returns notes for the user.
   * @param trained for new rows. They are converted only to what the model has stored, so a model
   * that has no unit gets the numbers as they are written
   */
  applyTo(column: NumberColumn, trained?: TrainedColumn): string[] {
    if (this.rowsBySymbol.size === 0 && !trained?.notation?.hasFractions) return []
    const groups = this.groupBySymbol(column)
    const symbolRows = new Set(groups.flatMap(({ rows }) => rows))
    const plainRows = [...column.values.keys()].filter(
      (row) => !symbolRows.has(row) && !Number.isNaN(column.values[row]),
    )
    const mainGroup =
      groups.find(({ symbol }) => findConversionFactor(symbol, trained?.unit) === 1) ?? groups[0]
    const { symbol, rows } = mainGroup ?? { symbol: '%', rows: [] }
    // As with other units, a few cells do not decide, because the unit is in the public schema.
    if (rows.length > 0 && 4 * rows.length >= plainRows.length) column.unit ??= symbol
    const otherGroups = groups.filter((group) => group !== mainGroup)
    return [
      ...clearOtherSymbols(column, symbol, otherGroups, (trained ?? column).unit),
      ...(symbol === '%' ? convertFractions(column, rows, plainRows, trained) : []),
    ]
  }

  /** Returns the rows that have a value for each symbol, the commonest first. $ and USD are one. */
  private groupBySymbol({ values }: NumberColumn): SymbolGroup[] {
    const groups: SymbolGroup[] = []
    const sortedEntries = [...this.rowsBySymbol].sort(
      ([a, rowsA], [b, rowsB]) => rowsB.length - rowsA.length || (a < b ? -1 : 1),
    )
    for (const [symbol, allRows] of sortedEntries) {
      const rows = allRows.filter((row) => !Number.isNaN(values[row]))
      const group = groups.find((other) => findConversionFactor(symbol, other.symbol) === 1)
      if (group) group.rows = group.rows.concat(rows)
      else if (rows.length > 0) groups.push({ symbol, rows })
    }
    return groups
  }
}

interface SymbolGroup {
  symbol: string
  rows: number[]
}

/** The lab knows no exchange rates, so amounts in other currencies become missing values. */
function clearOtherSymbols(
  { name, values }: NumberColumn,
  mainSymbol: string,
  otherGroups: readonly SymbolGroup[],
  targetUnit: string | undefined,
): string[] {
  if (otherGroups.length === 0) return []
  const otherSymbols = formatNameList(otherGroups.map(({ symbol }) => symbol))
  const problem = `${truncateText(name)} mixes ${mainSymbol} with ${otherSymbols}.`
  const advice = 'Convert the column to one currency or unit.'
  if (!targetUnit) return [`${problem} The numbers count as written. ${advice}`]
  const otherRows = otherGroups.flatMap(({ rows }) => rows)
  for (const row of otherRows) values[row] = Number.NaN
  return [
    `${problem} Cells in ${otherSymbols} count as missing: ${otherRows.length.toLocaleString('en-US')}. ${advice}`,
  ]
}

/** Converts between 62% and 0.62: to the model's spelling, or else to the column's unit. */
function convertFractions(
  column: NumberColumn,
  percentRows: readonly number[],
  plainRows: readonly number[],
  trained?: TrainedColumn,
): string[] {
  const { name, values } = column
  const plainSize = findMedianSize(values, plainRows)
  const knowsFractions = trained?.notation?.hasFractions === true
  const looksLikeFractions =
    plainSize > 0 && MIN_FRACTION_RATIO * plainSize < findMedianSize(values, percentRows)
  const areFractions = plainSize <= 1 && (knowsFractions || looksLikeFractions)
  const canConvert = !trained || knowsFractions || trained.unit === '%'
  if (!areFractions || !canConvert)
    return plainSize > 0 && percentRows.length > 0
      ? [
          `${truncateText(name)} has percentages and plain numbers, which count as written: 5% is 5. If the plain numbers are fractions, spell all cells alike.`,
        ]
      : []
  column.unit = (trained ?? column).unit
  column.notation = { ...column.notation, hasFractions: true }
  const [convertedRows, factor] = column.unit === '%' ? [plainRows, 100] : [percentRows, 0.01]
  // Rounding makes 0.07 exactly 7, which duplicates and classes need.
  for (const row of convertedRows) values[row] = Number((factor * values[row]).toPrecision(15))
  return convertedRows.length > 0
    ? [`In ${truncateText(name)}, took plain numbers for fractions, so 0.5 is the same as 50%.`]
    : []
}

/** Returns the median absolute value in these rows, or 0. Zeros fit any scale, and do not count. */
function findMedianSize(values: Float64Array, rows: readonly number[]): number {
  const sizes = Float64Array.from(rows, (row) => Math.abs(values[row])).filter((size) => size > 0)
  return sizes.sort()[sizes.length >> 1] ?? 0
}
