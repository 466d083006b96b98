/*
 * Builds a table from the rows of a file as they are streamed. It buffers the first rows to find
 * the header, and the last rows to drop totals and footnotes.
 */

import { formatNameList, MAX_COLUMNS, TextError, truncateText } from '../../../../engine/index.ts'
import { MAX_TABLE_CELLS, MAX_TABLE_ROWS, type Table } from '../table.ts'
import { type CellOptions, createColumnBuilder, finishColumns } from './cell-options.ts'
import {
  type Cell,
  type FileRow,
  formatCell,
  isNumberFormat,
  parseCell,
  removeSingleQuotes,
} from './cells.ts'
import type { ColumnBuilder } from './columns.ts'
import {
  buildColumnNames,
  classifyCell,
  countFilledCells,
  findTableStart,
  HEADER_SAMPLE_ROWS,
} from './header.ts'
import { SubtotalFinder } from './subtotals.ts'

/** Totals and footnotes are searched for among this many rows at the end. */
const MAX_FOOTER_ROWS = 30
const SUMMARY_WORD_REGEX =
  /^(?:(?:grand |sub)?totals?|totale|totaal|sum|summe|suma|somme|gesamt(?:summe|ergebnis)?|insgesamt|ergebnis|mean|average|avg|median|mittelwert|durchschnitt|moyenne|count|anzahl|min(?:imum)?|max(?:imum)?|std|Σ|Ø)(?!\p{L})/iu

const formatInteger = (value: number) => value.toLocaleString('en-US')

function checkTableSize(rows: number, columns: number): void {
  if (rows > MAX_TABLE_ROWS)
    throw new TextError(
      `has more than ${formatInteger(MAX_TABLE_ROWS)} rows, which is the most that is allowed. Use a part of them`,
    )
  if (rows * columns > MAX_TABLE_CELLS)
    throw new TextError(
      `has more than ${formatInteger(MAX_TABLE_CELLS)} cells, which is the most that is allowed: ${formatInteger(Math.floor(MAX_TABLE_CELLS / columns))} rows of its ${formatInteger(columns)} columns. Use fewer rows or columns`,
    )
}

/**
 * Counts the rows that one note is about. Only the first three row numbers are kept, because there
 * may be a million.
 */
class RowTally {
  private readonly rowNumbers: number[] = []
  private total = 0

  add({ number: rowNumber }: FileRow): void {
    if (this.total++ < 3) this.rowNumbers.push(rowNumber)
  }

  /** Returns a sentence about "row 7" or "rows 7, 9, 12 and 5 more", if there are any. */
  toNotes(buildSentence: (rowList: string) => string): string[] {
    const more = this.total > 3 ? ` and ${formatInteger(this.total - 3)} more` : ''
    return this.total === 0
      ? []
      : [buildSentence(`${this.total === 1 ? 'row' : 'rows'} ${this.rowNumbers.join(', ')}${more}`)]
  }
}

/** Its methods throw a TextError if the file is not a table, or is too large. */
export class TableBuilder {
  private bufferedRows: FileRow[] = []
  private columns: ColumnBuilder[] | null = null
  private header: readonly Cell[] = []
  private rowCount = 0
  /** the number of the last row above the data, which is usually the header */
  private lastLeadingRow = 0
  private readonly rowNumbers: number[] = []
  private readonly notes: string[] = []
  private readonly tallies = {
    aboveTable: new RowTally(),
    tooLong: new RowTally(),
    tooShort: new RowTally(),
    repeatedHeader: new RowTally(),
    footer: new RowTally(),
    subtotal: new RowTally(),
    suspect: new RowTally(),
  }
  private readonly subtotalFinder = new SubtotalFinder()

  /**
   * @param separator null for an Excel file, whose cells cannot shift into other columns
   * @param options with `isLegacy`, cells are read by the rules of layout 1
   * @param minRowCount a lower bound on the number of rows, if one is known
   */
  constructor(
    private readonly separator: string | null,
    private readonly options: CellOptions,
    private readonly minRowCount = 0,
  ) {}

  add(row: FileRow): void {
    if (row.cells.length > MAX_COLUMNS && row.cells.slice(MAX_COLUMNS).some((cell) => cell !== ''))
      throw new TextError(
        `has ${formatInteger(row.cells.length)} columns; at most ${formatInteger(MAX_COLUMNS)} are allowed. Delete some`,
      )
    this.bufferedRows.push(
      this.options.isLegacy ? row : { ...row, cells: row.cells.map(removeSingleQuotes) },
    )
    if (this.bufferedRows.length < HEADER_SAMPLE_ROWS) return
    const columns = this.columns ?? this.createColumns()
    for (const bufferedRow of this.bufferedRows.splice(
      0,
      this.bufferedRows.length - MAX_FOOTER_ROWS,
    ))
      this.storeRow(bufferedRow, columns)
  }

  finish(name: string): Table {
    if (!this.columns && this.bufferedRows.length === 0) throw new TextError('is empty')
    const columns = this.columns ?? this.createColumns()
    this.storeLastRows(columns)
    if (this.rowCount === 0) throw new TextError('has no rows below the names of its columns')
    const { aboveTable, tooLong, tooShort, repeatedHeader, footer, subtotal, suspect } =
      this.tallies
    const notes = [
      ...aboveTable.toNotes((rows) => `Left out ${rows}, above the table.`),
      ...this.notes,
      ...repeatedHeader.toNotes(
        (rows) => `Left out ${rows}, where the names of the columns stand again.`,
      ),
      ...tooLong.toNotes(
        (rows) =>
          `Left out ${rows}, with more cells than there are columns. A cell with a separator must stand in quotes.`,
      ),
      ...tooShort.toNotes(
        (rows) => `Cells at the end of ${rows} are not there, and count as missing.`,
      ),
      ...subtotal.toNotes((rows) => `Left out ${rows}: subtotals of the rows above.`),
      ...suspect.toNotes(
        (rows) => `Kept ${rows}, with a word such as “total”. If these are sums, delete them.`,
      ),
      ...footer.toNotes((rows) => `Left out ${rows}: sums or remarks below the table.`),
    ]
    const usedColumns = columns.filter(
      ({ counts }, i) => (this.header[i] ?? '') !== '' || counts.some((cells) => cells > 0),
    )
    const result = finishColumns(usedColumns, this.rowCount, this.separator, this.options)
    return {
      name,
      rows: this.rowCount,
      columns: result.columns,
      notes: [...notes, ...result.notes],
      missing: this.options.missing,
      ...(this.options.numbersRows && { rowNumbers: this.rowNumbers }),
      ...(this.options.isLegacy && { isLegacy: true }),
    }
  }

  /** Finds the header among the buffered rows, and creates the columns. */
  private createColumns(): ColumnBuilder[] {
    const { headerRow, firstDataRow } = findTableStart(this.bufferedRows)
    const [leadingRows, rows] = [
      this.bufferedRows.slice(0, firstDataRow),
      this.bufferedRows.slice(firstDataRow),
    ]
    for (const row of leadingRows.filter((_, i) => i !== headerRow))
      this.tallies.aboveTable.add(row)
    this.lastLeadingRow = leadingRows.at(-1)?.number ?? 0
    this.header = headerRow === null ? [] : leadingRows[headerRow].cells
    const sortedRowLengths = rows.map(({ cells }) => cells.length).sort((a, b) => a - b)
    // An Excel table is as wide as its longest row. A text file without a header has the median
    // length of its rows.
    let width = Math.max(this.header.length, sortedRowLengths.at(-1) ?? 0)
    if (this.separator !== null)
      width =
        headerRow === null ? sortedRowLengths[sortedRowLengths.length >> 1] : this.inferWidth(rows)
    if (headerRow === null)
      this.notes.push('Found no names of columns, so they are called by their numbers.')

    const { names, renamedDuplicates } = buildColumnNames(this.header, Math.min(width, MAX_COLUMNS))
    if (renamedDuplicates.length > 0)
      this.notes.push(
        `Some columns have the same name, so the later ones are called ${formatNameList(renamedDuplicates.map(truncateText))}.`,
      )
    checkTableSize(this.minRowCount - firstDataRow - MAX_FOOTER_ROWS, names.length)
    this.bufferedRows = rows
    this.columns = names.map((name) => createColumnBuilder(name, this.options))
    return this.columns
  }

  private inferWidth(rows: readonly FileRow[]): number {
    const { length } = this.header
    const longerRows = rows.filter(({ cells }) => countFilledCells(cells.slice(length)) > 0)
    if (2 * longerRows.length <= rows.length) return length
    // R writes the name of each row first, without a header for that column. If commas separate the
    // cells, an extra cell more likely comes from a decimal comma.
    const firstCells = new Set(rows.map(({ cells }) => cells[0]))
    if (
      this.separator !== ',' &&
      firstCells.size === rows.length &&
      rows.every(({ cells }) => cells.length === length + 1)
    ) {
      this.header = ['', ...this.header]
      this.notes.push(
        'Every row has a cell more than the header, so its first one was taken for the name of the row.',
      )
      return length + 1
    }
    const [{ cells, number: rowNumber }] = longerRows
    throw new TextError(
      `has ${cells.length} cells in row ${rowNumber}, but ${length} names of columns. Name every column, and put cells with a separator in quotes`,
    )
  }

  private storeRow(row: FileRow, columns: ColumnBuilder[]): void {
    const { cells } = row
    if (this.header.length > 0 && this.header.every((name, i) => name === (cells[i] ?? '')))
      return void this.tallies.repeatedHeader.add(row)
    if (cells.length > columns.length && countFilledCells(cells.slice(columns.length)) > 0) {
      if (this.separator !== null) return void this.tallies.tooLong.add(row)
      for (const name of buildColumnNames(this.header, cells.length).names.slice(columns.length))
        columns.push(createColumnBuilder(name, this.options))
    }
    if (
      this.separator !== null &&
      cells.length < columns.length &&
      countFilledCells(this.header.slice(cells.length)) > 0
    )
      this.tallies.tooShort.add(row)
    if (!this.options.isLegacy && !this.options.keepsSuspectCells) {
      const kind = this.subtotalFinder.classifyRow(cells, columns)
      if (kind !== 'data') this.tallies[kind].add(row)
      if (kind === 'subtotal') return
    }
    checkTableSize(this.rowCount + 1, columns.length)
    for (let i = Math.min(cells.length, columns.length); i-- > 0;)
      if (cells[i] !== '') columns[i].setCell(this.rowCount, cells[i])
    if (this.options.numbersRows) this.rowNumbers.push(row.number - this.lastLeadingRow)
    this.rowCount++
  }

  /** Stores the buffered rows, except for the totals and remarks at the end. */
  private storeLastRows(columns: ColumnBuilder[]): void {
    const { bufferedRows } = this
    const hasMoreThanTwoColumns =
      Math.max(0, ...bufferedRows.map(({ cells }) => countFilledCells(cells))) > 2
    const isFooterRow = (position: number) => {
      const { cells } = bufferedRows[position]
      const column = cells.findIndex((cell) => cell !== '')
      const text = formatCell(cells[column])
      // A word that also occurs in earlier rows is a category, even if it is "average".
      if (classifyCell(cells[column]) !== 'word' || columns[column]?.hasWord(text)) return false
      if (bufferedRows.slice(0, position).some((row) => row.cells[column] === text)) return false
      const otherKinds = cells.slice(column + 1).map(classifyCell)
      if (SUMMARY_WORD_REGEX.test(text) && !otherKinds.includes('word')) return true
      const looksLikeFootnote = /^[*(]|:/.test(text)
      const isShort =
        cells.length < columns.length && (!otherKinds.includes('value') || looksLikeFootnote)
      return isShort || (hasMoreThanTwoColumns && countFilledCells(cells) === 1)
    }
    let footerStart = bufferedRows.length
    while (footerStart > 1 && isFooterRow(footerStart - 1)) footerStart--
    for (const [position, row] of bufferedRows.entries()) {
      if (
        position >= footerStart ||
        (position === footerStart - 1 && this.isTotalsRow(row, columns))
      )
        this.tallies.footer.add(row)
      else this.storeRow(row, columns)
    }
  }

  /** Returns whether a row has nothing but the sums of the numbers above it. */
  private isTotalsRow({ cells }: FileRow, columns: readonly ColumnBuilder[]): boolean {
    const numbers = cells
      .map((cell, i) => ({ ...parseCell(cell), sum: columns[i]?.sum }))
      .filter(({ format }) => isNumberFormat(format))
    const isSum = ({ value, sum }: (typeof numbers)[number]) =>
      Math.abs(value - sum) <= 1e-6 * Math.abs(sum)
    return (
      this.rowCount > 2 &&
      numbers.length === countFilledCells(cells) &&
      numbers.every(isSum) &&
      numbers.some(({ value }) => Math.abs(value) > 1)
    )
  }
}
