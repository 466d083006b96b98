/*
 * Collects the cells of a column, and infers its kind at the end: numbers, dates, categories or
 * text. Nothing is decided before the last row, so the order of rows does not matter, and the file
 * is read only once. Until then a cell takes nine bytes: its format and its value. A "word" is any
 * cell that is neither empty, nor a number, nor a date.
 */

import {
  compareNames,
  formatNameList,
  type Notation,
  quoteValue,
  TextError,
  truncateText,
} from '../../../../engine/index.ts'
import { type Column, type ColumnType, toNameKey, UNTICKED } from '../table.ts'
import {
  type Cell,
  CellFormat,
  formatCell,
  isDateFormat,
  isMissingMarker,
  isNumberFormat,
  isTickMark,
  normalizeSpelling,
  type ParsedCell,
  parseCell,
  swapDayAndMonth,
} from './cells.ts'
import { QuantityCollector } from './quantities.ts'
import { SymbolCollector, type TrainedColumn } from './symbols.ts'

/** A column with more different words than this is text. */
const MAX_WORDS = 1_000
/**
 * With more distinct numbers than this, a column is a measurement, and its words are remarks. With
 * fewer, it may hold categories such as 1, 2, 3+.
 */
const MAX_CATEGORY_LIKE_VALUES = 12
/** A measurement may consist mostly of remarks, if there are at most this many different ones. */
const MAX_DISTINCT_REMARKS = 3
/** A column needs this many filled cells to count as free text because its words do not repeat. */
const MIN_CELLS_FOR_TEXT = 8
/** Such a unit may be a currency that has no symbol in units.ts, such as BRL. */
const CURRENCY_CODE_PATTERN = /^[A-Z]{3}$/
/** Stands for a word beyond the first MAX_WORDS. */
const UNLISTED_WORD_INDEX = -1

/**
 * The conventions that resolve ambiguous numbers and dates. Each is null if the cells do not show
 * it.
 */
export interface Conventions {
  decimalComma: boolean | null
  dayFirst: boolean | null
}

const takeMajority = (yes: number, no: number) => (yes === no ? null : yes > no)

/** Infers the conventions from the majority of the unambiguous cells. */
export function inferConventions(columns: readonly ColumnBuilder[]): Conventions {
  const countFormat = (format: CellFormat) =>
    columns.reduce((sum, { counts }) => sum + counts[format], 0)
  return {
    decimalComma: takeMajority(
      countFormat(CellFormat.decimalComma),
      countFormat(CellFormat.decimalPoint),
    ),
    dayFirst: takeMajority(countFormat(CellFormat.dayFirst), countFormat(CellFormat.monthFirst)),
  }
}

/** What a column needs to know of its file. */
export interface FileContext {
  conventions: Conventions
  /** what separates cells; null in a workbook */
  separator: string | null
  /** more spellings of "missing" */
  missing: readonly string[]
  /** words that are values, although they usually mean a missing one */
  notMissing: readonly string[]
  /** receives sentences about the column for the user */
  notes: string[]
  /** receives the words that were read as missing values */
  takenAsMissing: Set<string>
}

interface ColumnRules {
  /** whether its words stay categories, however many there are */
  staysCategorical?: boolean
  /** the type that the user has declared */
  type?: ColumnType
  /** for new rows: how the column was read in the model's training table */
  trained?: TrainedColumn
  /** whether a cell is refused if nothing shows which of its two readings is meant */
  refusesGuesses?: boolean
  /** as in `Table` */
  isLegacy?: boolean
}

/** A cell of a new row has two readings, and nothing shows which is meant. */
export class AmbiguousCellError extends TextError {
  constructor(
    readonly column: string,
    readonly cell: string,
    /** the two spellings that would be understood */
    readonly allowed: string,
  ) {
    super(`has the ambiguous ${quoteValue(cell)} in ${truncateText(column)}; allowed: ${allowed}`)
  }
}

/** Returns spellings of both readings of an ambiguous cell that are not ambiguous themselves. */
function spellReadings({ format, value }: ParsedCell): string {
  if (isDateFormat(format))
    return [value, swapDayAndMonth(value)].map((days) => formatCell({ days })).join(' or ')
  const decimal = /\.\d{3}$/.test(String(value)) ? value.toFixed(4) : value
  return `${decimal} or ${Math.round(1000 * value)}`
}

export class ColumnBuilder {
  /** the number of cells of each format */
  readonly counts = new Int32Array(Object.keys(CellFormat).length)
  /** the sum of the numbers so far, by which a row of totals is recognized */
  sum = 0
  private formats = new Uint8Array(64)
  /** The value of each cell. For a word, that is its position in `words`. */
  private values = new Float64Array(64)
  private readonly words = new Map<string, number>()
  /** the text of the first ambiguous cell, or '' */
  private firstAmbiguousCell = ''

  private readonly staysCategorical: boolean
  private readonly quantities: QuantityCollector | null
  private readonly symbols: SymbolCollector | null

  constructor(
    readonly name: string,
    private readonly rules: ColumnRules,
  ) {
    this.staysCategorical = Boolean(rules.staysCategorical) || rules.type === 'category'
    this.quantities = rules.isLegacy || rules.type === 'category' ? null : new QuantityCollector()
    this.symbols = rules.isLegacy ? null : new SymbolCollector()
  }

  hasWord(word: string): boolean {
    return this.words.has(word)
  }

  /** Rows that are never set are empty. */
  setCell(row: number, cell: Cell): void {
    if (row >= this.formats.length) this.resize(Math.ceil(1.5 * row))
    const wordIndex =
      typeof cell === 'string' && this.words.size > 0 ? this.words.get(cell) : undefined
    const { format, value, symbol }: ParsedCell =
      wordIndex === undefined ? parseCell(cell) : { format: CellFormat.word, value: wordIndex }
    if (format === CellFormat.word) {
      this.quantities?.add(row, String(cell))
      this.storeCell(row, format, wordIndex ?? this.addWord(String(cell)))
      return
    }
    if (isNumberFormat(format)) this.sum += value
    if (symbol) this.symbols?.add(row, symbol)
    if (
      this.firstAmbiguousCell === '' &&
      (format === CellFormat.ambiguousPoint ||
        format === CellFormat.ambiguousComma ||
        format === CellFormat.ambiguousDate)
    )
      this.firstAmbiguousCell = String(cell)
    this.storeCell(row, format, value)
  }

  /** Infers the kind of the column and returns it. Call it once, after the last row. */
  finish(rows: number, context: FileContext): Column {
    this.resize(rows)
    const unitGroups = this.convertQuantities()
    const { notation, guessNote } = this.resolveAmbiguousCells(context)
    const tickColumn = this.buildTickColumn(context.notes)
    this.clearMissingCells(context)
    for (const { rows, factor } of unitGroups) for (const row of rows) this.values[row] *= factor
    const column = tickColumn ?? this.buildColumn(context.notes)
    if (this.rules.type) column.isTyped = true
    if (column.kind === 'number' && unitGroups.length > 0) {
      column.unit = unitGroups[0].name
      const convertedUnits = unitGroups.filter(({ factor }) => factor !== 1).map(({ name }) => name)
      context.notes.push(
        `Read ${truncateText(this.name)} as numbers in ${column.unit}${convertedUnits.length > 0 ? `, converting ${formatNameList(convertedUnits)}` : ''}.`,
      )
    }
    if (column.kind === 'number' || column.kind === 'date') {
      const key = column.kind === 'date' ? 'dayFirst' : 'decimalComma'
      if (!this.rules.isLegacy && notation[key] !== undefined)
        column.notation = { [key]: notation[key] }
      if (guessNote) context.notes.push(guessNote)
    }
    if (column.kind === 'number' && this.symbols)
      context.notes.push(...this.symbols.applyTo(column, this.rules.trained))
    this.values = new Float64Array()
    this.formats = new Uint8Array()
    this.words.clear()
    return column
  }

  /** Turns words such as 78.5 kg into their numbers, which are still in their own units. */
  private convertQuantities(): ReturnType<QuantityCollector['takeUnitGroups']> {
    const { formats, values, counts, quantities } = this
    if (!quantities || counts[CellFormat.word] === 0) return []
    const isMissing = [...this.words.keys()].map(isMissingMarker)
    const wordCount = formats.reduce(
      (total, format, row) => total + Number(format === CellFormat.word && !isMissing[values[row]]),
      0,
    )
    const unitGroups = quantities.takeUnitGroups(
      this.rules.type === 'number' ? 0 : wordCount,
      this.countCells(isNumberFormat),
    )
    for (const unit of unitGroups)
      for (const [i, row] of unit.rows.entries()) {
        const [format, value] = [unit.formats[i], unit.values[i]]
        this.clearCell(row)
        this.storeCell(row, format, value)
        if (CURRENCY_CODE_PATTERN.test(unit.name) && unit.factor === 1)
          this.symbols?.add(row, unit.name)
        if (format === CellFormat.ambiguousPoint) this.firstAmbiguousCell ||= value.toFixed(3)
        if (format === CellFormat.ambiguousComma)
          this.firstAmbiguousCell ||= value.toFixed(3).replace('.', ',')
      }
    return unitGroups
  }

  /**
   * Returns a column of two categories if it has nothing but one kind of tick mark and empty cells,
   * and otherwise null.
   */
  private buildTickColumn(notes: string[]): Column | null {
    const { name, formats, rules } = this
    if (rules.isLegacy || rules.type) return null
    const words = [...this.words.keys()]
    const firstFilledRow = formats.findIndex((format) => format !== CellFormat.empty)
    const tick =
      firstFilledRow < 0 ? '' : (this.readCellText(firstFilledRow, words) ?? '').toLowerCase()
    if (!isTickMark(tick) || !formats.includes(CellFormat.empty)) return null
    if (
      formats.some(
        (format, row) =>
          format !== CellFormat.empty && this.readCellText(row, words)?.toLowerCase() !== tick,
      )
    )
      return null
    notes.push(
      `${truncateText(name)} has only ${quoteValue(tick)} and empty cells, so an empty one means no.`,
    )
    return {
      name,
      kind: 'category',
      categories: [UNTICKED, tick],
      codes: Int32Array.from(formats, (format) => Number(format !== CellFormat.empty)),
    }
  }

  private countCells(isMatch: (format: number) => boolean): number {
    return this.counts.reduce((sum, cells, format) => sum + (isMatch(format) ? cells : 0), 0)
  }

  private storeCell(row: number, format: CellFormat, value: number): void {
    this.formats[row] = format
    this.values[row] = value
    this.counts[format]++
  }

  private clearCell(row: number): void {
    this.counts[this.formats[row]]--
    this.formats[row] = CellFormat.empty
  }

  private addWord(word: string): number {
    if (this.words.size >= MAX_WORDS && !this.staysCategorical && !isMissingMarker(word))
      return UNLISTED_WORD_INDEX
    // The word is copied, because a substring would keep the whole chunk of the file in memory.
    this.words.set(structuredClone(word), this.words.size)
    return this.words.size - 1
  }

  private resize(rows: number): void {
    const [formats, values] = [new Uint8Array(rows), new Float64Array(rows)]
    formats.set(this.formats.subarray(0, rows))
    values.set(this.values.subarray(0, rows))
    this.formats = formats
    this.values = values
  }

  /**
   * Resolves ambiguous cells by the conventions of the column, or else of the file, or else of the
   * model's training table. Returns those that are known or were needed, and a note for the user if
   * it had to guess.
   * @throws AmbiguousCellError
   */
  private resolveAmbiguousCells({ conventions, separator }: FileContext): {
    notation: Notation
    guessNote?: string
  } {
    const { formats, values, counts } = this
    const columnConventions = inferConventions([this])
    const observe = (key: keyof Conventions) =>
      columnConventions[key] ?? conventions[key] ?? this.rules.trained?.notation?.[key]
    const [observedDecimalComma, observedDayFirst] = [observe('decimalComma'), observe('dayFirst')]
    if (this.firstAmbiguousCell === '')
      return { notation: { decimalComma: observedDecimalComma, dayFirst: observedDayFirst } }
    // Spreadsheets separate cells by semicolons where commas separate decimals, and those countries
    // begin dates with the day.
    const decimalComma =
      observedDecimalComma ??
      (separator === ';' || (separator !== ',' && counts[CellFormat.ambiguousComma] > 0))
    const dayFirst = observedDayFirst ?? separator === ';'
    // If the separator turns out to group thousands, the cell that was parsed as 1.234 is 1234.
    const resolveValue = (format: number, value: number) => {
      if (format === (decimalComma ? CellFormat.ambiguousPoint : CellFormat.ambiguousComma))
        return Math.round(1000 * value)
      return format === CellFormat.ambiguousDate && !dayFirst ? swapDayAndMonth(value) : value
    }
    for (let row = 0; row < formats.length; row++)
      values[row] = resolveValue(formats[row], values[row])

    const cell = parseCell(this.firstAmbiguousCell)
    const { format, value } = cell
    const resolvedValue = resolveValue(format, value)
    const isStandardDecimal = format === CellFormat.ambiguousPoint && !decimalComma
    const observedConvention = isDateFormat(format) ? observedDayFirst : observedDecimalComma
    const notation = { decimalComma, dayFirst }
    if (observedConvention !== undefined) return { notation }
    const { trained, refusesGuesses } = this.rules
    // A point is a decimal point, unless the model has seen values of a thousand times the size.
    const mayBeThousands =
      trained && Math.abs(1000 * value - trained.mean) < Math.abs(value - trained.mean)
    if (refusesGuesses && trained && (!isStandardDecimal || mayBeThousands))
      throw new AmbiguousCellError(this.name, this.firstAmbiguousCell, spellReadings(cell))
    if (isStandardDecimal) return { notation }
    const [interpretation, advice] = isDateFormat(format)
      ? [formatCell({ days: resolvedValue }), 'write dates with the year first']
      : [resolvedValue, 'save numbers with a decimal point and without separators of thousands']
    const guessNote = `In ${truncateText(this.name)}, took ${this.firstAmbiguousCell} for ${interpretation}, which is a guess. If it is wrong, ${advice}.`
    return { notation, guessNote }
  }

  private clearMissingCells({ missing, notMissing, takenAsMissing }: FileContext): void {
    const { formats, values } = this
    const [missingKeys, notMissingKeys] = [missing, notMissing].map(
      (spellings) => new Set(spellings.map(toNameKey)),
    )
    const words = [...this.words.keys()]
    // In a column that also has +, a - is a negative test result and not a missing value.
    const isMissing = words.map(
      (word) =>
        missingKeys.has(toNameKey(word)) ||
        (isMissingMarker(word) &&
          !notMissingKeys.has(toNameKey(word)) &&
          !(word === '-' && this.hasWord('+'))),
    )
    for (const word of words.filter((_, i) => isMissing[i])) takenAsMissing.add(word)
    // The formats above `word` are those of numbers and dates.
    const missingNumbersAndDates = missing
      .map((word) => ({ word, ...parseCell(word.trim()) }))
      .filter(({ format }) => format > CellFormat.word)
    for (let row = 0; row < formats.length; row++)
      if (formats[row] === CellFormat.word && isMissing[values[row]]) this.clearCell(row)
    for (const { word, format, value } of missingNumbersAndDates)
      for (let row = 0; row < formats.length; row++) {
        if (
          values[row] !== value ||
          formats[row] <= CellFormat.word ||
          isDateFormat(formats[row]) !== isDateFormat(format)
        )
          continue
        this.clearCell(row)
        takenAsMissing.add(word)
      }
  }

  private buildColumn(notes: string[]): Column {
    const { name, formats, values, counts } = this
    const { type } = this.rules
    const [numberCount, dateCount] = [
      this.countCells(isNumberFormat),
      this.countCells(isDateFormat),
    ]
    const filledCount = numberCount + dateCount + counts[CellFormat.word]
    if (filledCount === 0) return { name, kind: 'text' }
    const holdsDates = type ? type === 'date' : dateCount > numberCount
    const kind = holdsDates ? 'date' : 'number'
    const isOfKind = holdsDates ? isDateFormat : isNumberFormat
    const matchingCount = holdsDates ? dateCount : numberCount
    // Strays are the filled cells that are not of this kind.
    const strayCount = filledCount - matchingCount
    const words = [...this.words.keys()]
    const distinctValues = new Set<number>()
    const strayTexts = new Set<string>()
    for (let row = 0; strayCount > 0 && row < formats.length; row++) {
      if (isOfKind(formats[row])) {
        if (distinctValues.size <= MAX_CATEGORY_LIKE_VALUES) distinctValues.add(values[row])
      } else if (formats[row] !== CellFormat.empty && strayTexts.size <= MAX_CATEGORY_LIKE_VALUES)
        strayTexts.add(this.readCellText(row, words) ?? '…')
    }
    const isMeasurement =
      distinctValues.size > MAX_CATEGORY_LIKE_VALUES &&
      (matchingCount >= strayCount || strayTexts.size <= MAX_DISTINCT_REMARKS)
    // Strays are typing errors if they are at most 2% of the cells, or at most 20% and all
    // distinct.
    const areTypos =
      !this.staysCategorical &&
      (50 * strayCount <= filledCount ||
        (5 * strayCount <= filledCount && strayCount === strayTexts.size))
    const holdsCategories = type
      ? type === 'category'
      : strayCount > 0 && !isMeasurement && !areTypos
    if (holdsCategories) return this.buildCategoryColumn(words, filledCount, notes)

    for (let row = 0; row < formats.length; row++)
      if (!isOfKind(formats[row])) values[row] = Number.NaN
    if (strayCount > 0) {
      const strayClause =
        strayCount === 1
          ? `1 cell is no ${kind} and counts`
          : `${strayCount.toLocaleString('en-US')} cells are no ${kind}s and count`
      const examples = [...strayTexts].slice(0, 3).map(quoteValue)
      notes.push(
        `In ${truncateText(name)}, ${strayClause} as missing: ${formatNameList(examples)}${strayTexts.size > 3 ? ' and others' : ''}.`,
      )
    }
    return { name, kind, values }
  }

  private readCellText(row: number, words: readonly string[]): string | undefined {
    const [format, value] = [this.formats[row], this.values[row]]
    return format === CellFormat.word
      ? words[value]
      : formatCell(isDateFormat(format) ? { days: value } : value)
  }

  /**
   * Builds a column of categories, sorted by name, each in its commonest spelling. Returns a text
   * column instead if there are too many words, or if most occur only once.
   */
  private buildCategoryColumn(
    words: readonly string[],
    filledCount: number,
    notes: string[],
  ): Column {
    const { name, formats } = this
    const countByText = new Map<string, number>()
    for (let row = 0; row < formats.length; row++) {
      if (formats[row] === CellFormat.empty) continue
      const text = this.readCellText(row, words)
      if (text === undefined || (countByText.size > MAX_WORDS && !this.staysCategorical))
        return { name, kind: 'text' }
      countByText.set(text, (countByText.get(text) ?? 0) + 1)
    }
    const normalize = this.rules.isLegacy ? String : normalizeSpelling
    const groups = new Map<string, { name: string; spellings: string[]; cellCount: number }>()
    for (const [text, count] of [...countByText].sort(
      ([a, countA], [b, countB]) => countB - countA || (a < b ? -1 : 1),
    )) {
      const normalizedText = normalize(text)
      const group = groups.get(toNameKey(normalizedText)) ?? {
        name: normalizedText.normalize().replace(/\s+/g, ' '),
        spellings: [],
        cellCount: 0,
      }
      group.spellings.push(text)
      group.cellCount += count
      groups.set(toNameKey(normalizedText), group)
    }
    const singletonCount = [...groups.values()].filter((group) => group.cellCount === 1).length
    if (
      !this.staysCategorical &&
      filledCount >= MIN_CELLS_FOR_TEXT &&
      2 * singletonCount > filledCount
    )
      return { name, kind: 'text' }

    const respellings = [...countByText.keys()]
      .filter((text) => normalize(text) !== text)
      .map((text) => `${quoteValue(text)} as ${quoteValue(normalize(text))}`)
    if (respellings.length > 0)
      notes.push(`In ${truncateText(name)}, read ${formatNameList(respellings)}.`)
    const sortedGroups = [...groups.values()].sort((a, b) => compareNames(a.name, b.name))
    const codeBySpelling = new Map(
      sortedGroups.flatMap(({ spellings }, code) => spellings.map((text) => [text, code] as const)),
    )
    const codes = new Int32Array(formats.length).fill(-1)
    for (let row = 0; row < formats.length; row++)
      if (formats[row] !== CellFormat.empty)
        codes[row] = codeBySpelling.get(this.readCellText(row, words) ?? '') ?? -1
    return { name, kind: 'category', categories: sortedGroups.map((group) => group.name), codes }
  }
}
