/*
 * Recognizes the rows of sums that reports have after each group of rows. A model that learns from
 * them has large errors and yet a high R², because they are far from all other rows.
 */

import { type Cell, isNumberFormat, parseCell } from './cells.ts'

const SUM_WORD_PATTERN =
  /(?<!\p{L})(?:(?:sub-?)?totals?|sous-total|totale|totaal|sum|(?:zwischen|gesamt)?summe|suma|somme|gesamt(?:ergebnis)?|insgesamt|ergebnis|Σ)(?!\p{L})/iu
/** A row of sums has its name in one of the first columns. */
const MAX_NAME_COLUMNS = 4
/** The rows of a report may be rounded, and their sum not. */
const TOLERANCE_WITH_NAME = 5e-3
const TOLERANCE = 1e-9
/** Without a name, this many rows and digits must add up, which is hardly ever chance. */
const MIN_UNNAMED_ROWS = 3
const MIN_UNNAMED_DIGITS = 4

/** `suspect`: it is named like a sum, but its numbers are not those of the rows above. */
export type RowKind = 'data' | 'subtotal' | 'suspect'

export class SubtotalFinder {
  /** the sum of each column above the current group */
  private sumsBeforeGroup: number[] = []
  private groupRowCount = 0

  /** @param columns with the sums of all earlier rows, except subtotals */
  classifyRow(cells: readonly Cell[], columns: readonly { sum: number }[]): RowKind {
    const hasName = cells
      .slice(0, MAX_NAME_COLUMNS)
      .some((cell) => typeof cell === 'string' && SUM_WORD_PATTERN.test(cell))
    const getGroupSum = (i: number) => columns[i].sum - (this.sumsBeforeGroup[i] ?? 0)
    const isSubtotal = hasName
      ? hasMostlySums(cells, columns.length, getGroupSum) ||
        hasMostlySums(cells, columns.length, (i) => columns[i].sum)
      : this.groupRowCount >= MIN_UNNAMED_ROWS && hasOnlySums(cells, columns.length, getGroupSum)
    if (isSubtotal) {
      this.sumsBeforeGroup = columns.map(({ sum }) => sum)
      this.groupRowCount = 0
      return 'subtotal'
    }
    this.groupRowCount++
    return hasName ? 'suspect' : 'data'
  }
}

/** Yields each number of a row that is not 0, with the sum of its column. */
function* pairWithSums(cells: readonly Cell[], width: number, getSum: (column: number) => number) {
  for (let i = 0; i < Math.min(cells.length, width); i++) {
    const { format, value } = parseCell(cells[i])
    if (isNumberFormat(format) && value !== 0) yield { value, sum: getSum(i) }
  }
}

const isClose = ({ value, sum }: { value: number; sum: number }, tolerance: number) =>
  Math.abs(value - sum) <= tolerance * Math.abs(sum)

/** The other numbers of such a row may be means, or the year of its group. */
function hasMostlySums(...row: Parameters<typeof pairWithSums>): boolean {
  const numbers = [...pairWithSums(...row)]
  const sumCount = numbers.filter((number) => isClose(number, TOLERANCE_WITH_NAME)).length
  return sumCount > 0 && 2 * sumCount >= numbers.length
}

function hasOnlySums(...row: Parameters<typeof pairWithSums>): boolean {
  let digitCount = 0
  for (const number of pairWithSums(...row)) {
    if (!isClose(number, TOLERANCE)) return false
    digitCount += String(number.value).replace(/\D/g, '').length
  }
  return digitCount >= MIN_UNNAMED_DIGITS
}
