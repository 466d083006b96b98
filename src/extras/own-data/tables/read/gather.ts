/*
 * Makes a table of the rows of a file, as they come. It holds back the first rows to find the
 * header, and the last ones to find sums and footnotes.
 */

import { MAX_COLUMNS, named, shortened, TextError } from '../../../../engine/index.ts'
import { MAX_CELLS, MAX_ROWS, type Table } from '../table.ts'
import {
  type Cell,
  type FileRow,
  isNumber,
  meaningOf,
  textOf,
  withoutSingleQuotes,
} from './cells.ts'
import type { CellsOfColumn } from './columns.ts'
import { beginningOf, FIRST_ROWS, filledIn, kindOf, namesOf } from './header.ts'
import { emptyColumn, finishColumns, type Wishes } from './wishes.ts'

/** Sums and footnotes are among so many rows at the end. */
const LAST_ROWS = 30
const SUMMARY =
  /^(?:(?:grand |sub)?totals?|totale|totaal|sum|summe|suma|somme|gesamt(?:summe|ergebnis)?|insgesamt|ergebnis|mean|average|avg|median|mittelwert|durchschnitt|moyenne|count|anzahl|min(?:imum)?|max(?:imum)?|std|Σ|Ø)(?!\p{L})/iu

const count = (number: number) => number.toLocaleString('en-US')

function refuseLarge(rows: number, columns: number): void {
  if (rows > MAX_ROWS)
    throw new TextError(
      `has more than ${count(MAX_ROWS)} rows, which is the most that is allowed. Use a part of them`,
    )
  if (rows * columns > MAX_CELLS)
    throw new TextError(
      `has more than ${count(MAX_CELLS)} cells, which is the most that is allowed: ${count(Math.floor(MAX_CELLS / columns))} rows of its ${count(columns)} columns. Use fewer rows or columns`,
    )
}

/**
 * Rows that are left out, or read with a guess, for the same reason. Only the first few are
 * remembered, because there may be a million.
 */
class Noted {
  private readonly numbers: number[] = []
  private total = 0

  add({ number }: FileRow): void {
    if (this.total++ < 3) this.numbers.push(number)
  }

  /** Returns a sentence about "row 7" or "rows 7, 9, 12 and 5 more", if there are any. */
  note(sentence: (rows: string) => string): string[] {
    const more = this.total > 3 ? ` and ${count(this.total - 3)} more` : ''
    return this.total === 0
      ? []
      : [sentence(`${this.total === 1 ? 'row' : 'rows'} ${this.numbers.join(', ')}${more}`)]
  }
}

/** Its methods throw a TextError for what is no table, or too large a one. */
export class Gatherer {
  private held: FileRow[] = []
  private columns: CellsOfColumn[] | null = null
  private header: readonly Cell[] = []
  private rows = 0
  private readonly notes: string[] = []
  private readonly noted = {
    above: new Noted(),
    long: new Noted(),
    short: new Noted(),
    again: new Noted(),
    below: new Noted(),
  }

  /**
   * @param separator what separates cells; null in a workbook, whose cells cannot slip into other
   * columns
   * @param lines how many rows will come at least, if that is known
   */
  constructor(
    private readonly separator: string | null,
    private readonly wishes: Wishes,
    private readonly lines = 0,
  ) {}

  add(row: FileRow): void {
    if (row.cells.length > MAX_COLUMNS && row.cells.slice(MAX_COLUMNS).some((cell) => cell !== ''))
      throw new TextError(
        `has ${count(row.cells.length)} columns; at most ${count(MAX_COLUMNS)} are allowed. Delete some`,
      )
    this.held.push(
      this.wishes.isLegacy ? row : { ...row, cells: row.cells.map(withoutSingleQuotes) },
    )
    if (this.held.length < FIRST_ROWS) return
    const columns = this.columns ?? this.begin()
    for (const one of this.held.splice(0, this.held.length - LAST_ROWS)) this.store(one, columns)
  }

  finish(name: string): Table {
    if (!this.columns && this.held.length === 0) throw new TextError('is empty')
    const columns = this.columns ?? this.begin()
    this.storeLast(columns)
    if (this.rows === 0) throw new TextError('has no rows below the names of its columns')
    const { above, long, short, again, below } = this.noted
    const notes = [
      ...above.note((rows) => `Left out ${rows}, above the table.`),
      ...this.notes,
      ...again.note((rows) => `Left out ${rows}, where the names of the columns stand again.`),
      ...long.note(
        (rows) =>
          `Left out ${rows}, with more cells than there are columns. A cell with a separator must stand in quotes.`,
      ),
      ...short.note((rows) => `Cells at the end of ${rows} are not there, and count as missing.`),
      ...below.note((rows) => `Left out ${rows}: sums or remarks below the table.`),
    ]
    const used = columns.filter(
      ({ counts }, i) => (this.header[i] ?? '') !== '' || counts.some((cells) => cells > 0),
    )
    const read = finishColumns(used, this.rows, this.separator, this.wishes)
    return {
      name,
      rows: this.rows,
      columns: read.columns,
      notes: [...notes, ...read.notes],
      ...(this.wishes.isLegacy && { isLegacy: true }),
    }
  }

  private begin(): CellsOfColumn[] {
    const { header, first } = beginningOf(this.held)
    const [before, rows] = [this.held.slice(0, first), this.held.slice(first)]
    for (const row of before.filter((_, i) => i !== header)) this.noted.above.add(row)
    this.header = header === null ? [] : before[header].cells
    const lengths = rows.map(({ cells }) => cells.length).sort((a, b) => a - b)
    let width = Math.max(this.header.length, lengths.at(-1) ?? 0)
    if (this.separator !== null)
      width = header === null ? lengths[lengths.length >> 1] : this.widthBelowHeader(rows)
    if (header === null)
      this.notes.push('Found no names of columns, so they are called by their numbers.')

    const { names, doubles } = namesOf(this.header, Math.min(width, MAX_COLUMNS))
    if (doubles.length > 0)
      this.notes.push(
        `Some columns have the same name, so the later ones are called ${named(doubles.map(shortened))}.`,
      )
    refuseLarge(this.lines - first - LAST_ROWS, names.length)
    this.held = rows
    this.columns = names.map((name) => emptyColumn(name, this.wishes))
    return this.columns
  }

  private widthBelowHeader(rows: readonly FileRow[]): number {
    const { length } = this.header
    const longer = rows.filter(({ cells }) => filledIn(cells.slice(length)) > 0)
    if (2 * longer.length <= rows.length) return length
    // R writes the name of each row first, and no name for that column. Between commas, it is
    // rather a decimal comma.
    const firsts = new Set(rows.map(({ cells }) => cells[0]))
    if (
      this.separator !== ',' &&
      firsts.size === rows.length &&
      rows.every(({ cells }) => cells.length === length + 1)
    ) {
      this.header = ['', ...this.header]
      this.notes.push(
        'Every row has a cell more than the header, so its first one was taken for the name of the row.',
      )
      return length + 1
    }
    const [{ cells, number }] = longer
    throw new TextError(
      `has ${cells.length} cells in row ${number}, but ${length} names of columns. Name every column, and put cells with a separator in quotes`,
    )
  }

  private store(row: FileRow, columns: CellsOfColumn[]): void {
    const { cells } = row
    if (this.header.length > 0 && this.header.every((name, i) => name === (cells[i] ?? '')))
      return void this.noted.again.add(row)
    if (cells.length > columns.length && filledIn(cells.slice(columns.length)) > 0) {
      if (this.separator !== null) return void this.noted.long.add(row)
      for (const name of namesOf(this.header, cells.length).names.slice(columns.length))
        columns.push(emptyColumn(name, this.wishes))
    }
    if (
      this.separator !== null &&
      cells.length < columns.length &&
      filledIn(this.header.slice(cells.length)) > 0
    )
      this.noted.short.add(row)
    refuseLarge(this.rows + 1, columns.length)
    for (let i = Math.min(cells.length, columns.length); i-- > 0; )
      if (cells[i] !== '') columns[i].set(this.rows, cells[i])
    this.rows++
  }

  /**
   * Stores the rows that were held back, up to the first of those at the end that are all sums or
   * remarks.
   */
  private storeLast(columns: CellsOfColumn[]): void {
    const { held } = this
    const isWide = Math.max(0, ...held.map(({ cells }) => filledIn(cells))) > 2
    const isBelow = (position: number) => {
      const { cells } = held[position]
      const column = cells.findIndex((cell) => cell !== '')
      const text = textOf(cells[column])
      // A word that comes up above is a category, even if it is "average".
      if (kindOf(cells[column]) !== 'word' || columns[column]?.has(text)) return false
      if (held.slice(0, position).some((row) => row.cells[column] === text)) return false
      const others = cells.slice(column + 1).map(kindOf)
      if (SUMMARY.test(text) && !others.includes('word')) return true
      const isShort =
        cells.length < columns.length && (!others.includes('value') || /^[*(]|:/.test(text))
      return isShort || (isWide && filledIn(cells) === 1)
    }
    let end = held.length
    while (end > 1 && isBelow(end - 1)) end--
    for (const [position, row] of held.entries()) {
      if (position >= end || (position === end - 1 && this.isSums(row, columns)))
        this.noted.below.add(row)
      else this.store(row, columns)
    }
  }

  /** Whether a row has nothing but the sums of the numbers above it. */
  private isSums({ cells }: FileRow, columns: readonly CellsOfColumn[]): boolean {
    const numbers = cells
      .map((cell, i) => ({ ...meaningOf(cell), sum: columns[i]?.sum }))
      .filter(({ form }) => isNumber(form))
    const isSum = ({ value, sum }: (typeof numbers)[number]) =>
      Math.abs(value - sum) <= 1e-6 * Math.abs(sum)
    return (
      this.rows > 2 &&
      numbers.length === filledIn(cells) &&
      numbers.every(isSum) &&
      numbers.some(({ value }) => Math.abs(value) > 1)
    )
  }
}
