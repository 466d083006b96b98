/*
 * Finds where a table begins among the first rows of a file, which may have a title above the names
 * of its columns, or no names at all.
 */

import { MAX_CLASS_NAME_LENGTH } from '../../../../engine/index.ts'
import { toNameKey } from '../table.ts'
import {
  type Cell,
  CellFormat,
  type FileRow,
  formatCell,
  isMissingMarker,
  parseCell,
} from './cells.ts'

/** The start of the table is inferred from this many rows. */
export const HEADER_SAMPLE_ROWS = 120
/** The search for the header ends after this many rows of data. */
const CONCLUSIVE_DATA_ROWS = 3
/** The header is searched for among this many rows. */
const MAX_HEADER_POSITION = 40

export interface TableStart {
  /** the index of the header row, or null if there is none */
  headerRow: number | null
  /** the index of the first data row */
  firstDataRow: number
}

/** A `value` is a number or a date. */
type CellKind = 'empty' | 'missing' | 'word' | 'value'

export function classifyCell(cell: Cell = ''): CellKind {
  const { format } = parseCell(cell)
  if (format === CellFormat.empty) return 'empty'
  if (format !== CellFormat.word) return 'value'
  return isMissingMarker(String(cell)) ? 'missing' : 'word'
}

export const countFilledCells = (cells: readonly Cell[]): number =>
  cells.reduce<number>((sum, cell) => sum + Number(cell !== ''), 0)

/**
 * Finds the header and the first data row. A header has words in the columns where the rows below
 * have numbers or dates. In a table of words only, a header has words that occur nowhere else.
 */
export function findTableStart(rows: readonly FileRow[]): TableStart {
  const cellKindsByRow = rows.map(({ cells }) => cells.map(classifyCell))
  const filledCounts = rows.map(({ cells }) => countFilledCells(cells))
  // The second half of the rows is assumed to be data, and shows what a typical row looks like.
  const middleRow = Math.floor(rows.length / 2)
  const medianFilledCount = filledCounts.slice(middleRow).sort((a, b) => a - b)[
    Math.floor((rows.length - middleRow) / 2)
  ]
  const width = Math.max(...cellKindsByRow.map(({ length }) => length))
  const countInColumn = (column: number, kind: CellKind) =>
    cellKindsByRow.slice(middleRow).filter((row) => row[column] === kind).length
  // These are the columns with more numbers and dates than words.
  const valueColumns = Array.from({ length: width }, (_, column) => column).filter(
    (column) => countInColumn(column, 'value') > countInColumn(column, 'word'),
  )
  const countInValueColumns = (row: number, kind: CellKind) =>
    valueColumns.filter((column) => cellKindsByRow[row][column] === kind).length
  // A header fills about half of the columns or more, which a title does not.
  const isWideRow = (row: number) =>
    2 * filledCounts[row] > medianFilledCount ||
    (filledCounts[row] > 1 && 2 * filledCounts[row] === medianFilledCount)

  let headerRow: number | null = null
  let dataRowCount = 0
  for (
    let row = 0;
    row < Math.min(rows.length, MAX_HEADER_POSITION) && dataRowCount < CONCLUSIVE_DATA_ROWS;
    row++
  ) {
    const wordCount = countInValueColumns(row, 'word')
    if (
      wordCount === 0 &&
      countInValueColumns(row, 'value') > 0 &&
      filledCounts[row] >= medianFilledCount
    )
      dataRowCount++
    if (!isWideRow(row) || wordCount === 0) continue
    // Below a row of data, a few words are more likely typing errors than column names.
    if (dataRowCount > 0 && (headerRow !== null || 2 * wordCount <= valueColumns.length)) continue
    // The row with the most filled cells wins, and among equals the one with the most words.
    if (
      headerRow === null ||
      (filledCounts[row] - filledCounts[headerRow] ||
        wordCount - countInValueColumns(headerRow, 'word')) > 0
    )
      headerRow = row
  }
  if (headerRow !== null) {
    // A row of words right below the header holds the units, and is skipped. One word is enough if
    // the row has nothing outside of the numeric columns.
    const nextRow = headerRow + 1
    const minUnitWords =
      nextRow < rows.length &&
      countInValueColumns(nextRow, 'word') + countInValueColumns(nextRow, 'missing') ===
        filledCounts[nextRow]
        ? 1
        : 2
    const hasUnits =
      nextRow < rows.length - 1 &&
      countInValueColumns(nextRow, 'word') >= minUnitWords &&
      countInValueColumns(nextRow, 'value') === 0
    if (!hasUnits) return { headerRow, firstDataRow: nextRow }
    // Texts have no units, and units follow their names at once. So such a row has the names, and
    // the one above it is a title that is as wide as the table.
    const isBelowTitle =
      filledCounts[nextRow] >= filledCounts[headerRow] &&
      cellKindsByRow[nextRow].every((kind) => kind === 'word') &&
      (filledCounts[nextRow] > valueColumns.length ||
        rows[nextRow].number > rows[headerRow].number + 1)
    return { headerRow: isBelowTitle ? nextRow : headerRow, firstDataRow: nextRow + 1 }
  }
  // No row has words above numbers. The first wide row may still be a header, of years or of unique
  // words.
  const firstWideRow = filledCounts.findIndex((filledCount, row) =>
    valueColumns.length > 0 ? isWideRow(row) : filledCount >= medianFilledCount,
  )
  const isHeader =
    valueColumns.length > 0
      ? isNumberedHeader(valueColumns.map((column) => rows[firstWideRow].cells[column]))
      : hasMostlyUniqueCells(rows, firstWideRow)
  return isHeader
    ? { headerRow: firstWideRow, firstDataRow: firstWideRow + 1 }
    : { headerRow: null, firstDataRow: firstWideRow }
}

/**
 * Returns whether the cells are consecutive years, or count from 0 as the column names of pandas
 * do.
 */
function isNumberedHeader(cells: readonly Cell[]): boolean {
  const values = cells.map((cell = '') => parseCell(cell).value)
  const isYear = values[0] >= 1800 && values[0] <= 2200
  return (
    values.length >= (isYear ? 2 : 3) &&
    (isYear || values[0] === 0) &&
    values.every((value, i) => value === values[0] + i)
  )
}

function hasMostlyUniqueCells(rows: readonly FileRow[], firstWideRow: number): boolean {
  const toKey = (cell: Cell = '') => toNameKey(formatCell(cell))
  const { cells } = rows[firstWideRow]
  const repeatedCells = cells.filter(
    (cell, column) =>
      cell !== '' &&
      rows.slice(firstWideRow + 1).some((row) => toKey(row.cells[column]) === toKey(cell)),
  )
  return 2 * repeatedCells.length < countFilledCells(cells)
}

/** Gives every column a unique name. A column without a name is called by its number, from 1. */
export function buildColumnNames(
  header: readonly Cell[],
  width: number,
): { names: string[]; renamedDuplicates: string[] } {
  const headerTexts = Array.from({ length: width }, (_, i) =>
    formatCell(header[i] ?? '')
      .normalize()
      .replace(/\p{Cf}/gu, '')
      .replace(/\s+/g, ' '),
  )
  const headerKeys = new Set(headerTexts.map(toNameKey))
  const usedKeys = new Set<string>()
  const renamedDuplicates: string[] = []
  const names = headerTexts.map((text, i) => {
    const baseName = text || `Column ${i + 1}`
    let name = baseName
    for (
      let n = 2;
      usedKeys.has(toNameKey(name)) || (name !== text && headerKeys.has(toNameKey(name)));
      n++
    )
      // Other tabs get a truncated name, so the number must fit within that length.
      name = `${baseName.slice(0, MAX_CLASS_NAME_LENGTH - ' (9999)'.length)} (${n})`
    if (text && name !== text) renamedDuplicates.push(name)
    usedKeys.add(toNameKey(name))
    return name
  })
  return { names, renamedDuplicates }
}
