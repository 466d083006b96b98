/*
 * Collects the cells of a column, and decides at the end what they are: numbers, dates, categories
 * or text. Nothing is decided before the last row, so the order of rows does not matter, and the
 * file is read only once. A cell takes nine bytes meanwhile.
 */

import { byName, named, quoteValue, shortened } from '../../../../engine/index.ts'
import { type Column, type ColumnType, keyOfName, UNTICKED } from '../table.ts'
import {
  type Cell,
  Form,
  isDate,
  isNumber,
  isTick,
  meaningOf,
  meansMissing,
  plainSpelling,
  textOf,
  withMonthFirst,
} from './cells.ts'
import { Quantities } from './quantities.ts'

/** A column with more different words than this is text. */
const MAX_WORDS = 1_000
/**
 * With more different numbers than this, a column measures something, and its words are remarks.
 * With fewer, it may be 1, 2, 3+.
 */
const FEW_VALUES = 12
/** Fewer cells do not show whether words repeat. */
const MIN_FOR_TEXT = 8
/** Stands for a word beyond the first MAX_WORDS. */
const UNLISTED = -1

/** How a file writes what has two meanings; null if it does not show. */
export interface Habits {
  decimalComma: boolean | null
  dayFirst: boolean | null
}

const vote = (yes: number, no: number) => (yes === no ? null : yes > no)

export function habitsOf(columns: readonly CellsOfColumn[]): Habits {
  const count = (form: Form) => columns.reduce((sum, { counts }) => sum + counts[form], 0)
  return {
    decimalComma: vote(count(Form.decimalComma), count(Form.decimalPoint)),
    dayFirst: vote(count(Form.dayFirst), count(Form.monthFirst)),
  }
}

/** What a column needs to know of its file. */
export interface Surroundings {
  habits: Habits
  /** what separates cells; null in a workbook */
  separator: string | null
  /** more spellings of "missing" */
  missing: readonly string[]
  /** words that are values, although they usually mean a missing one */
  notMissing: readonly string[]
  /** takes sentences about the column */
  notes: string[]
  /** takes the words that were taken for missing */
  takenAsMissing: Set<string>
}

export class CellsOfColumn {
  /** number of cells of each form */
  readonly counts = new Int32Array(Object.keys(Form).length)
  /** of its numbers so far, to recognize a row of sums */
  sum = 0
  private forms = new Uint8Array(64)
  /** For a word, its position in `words`. */
  private values = new Float64Array(64)
  private readonly words = new Map<string, number>()
  /** the first cell with two meanings */
  private unclear = ''

  private readonly isKept: boolean
  private readonly quantities: Quantities | null

  /**
   * @param rules `isKept`: it has categories, however many words there are. `type`: what the user
   * says that it holds
   */
  constructor(
    readonly name: string,
    private readonly rules: { isKept?: boolean; type?: ColumnType; isLegacy?: boolean },
  ) {
    this.isKept = Boolean(rules.isKept) || rules.type === 'category'
    this.quantities = rules.isLegacy || rules.type === 'category' ? null : new Quantities()
  }

  has(word: string): boolean {
    return this.words.has(word)
  }

  /** Rows that are never set are empty. */
  set(row: number, cell: Cell): void {
    if (row >= this.forms.length) this.resize(Math.ceil(1.5 * row))
    const known = typeof cell === 'string' && this.words.size > 0 ? this.words.get(cell) : undefined
    const { form, value } =
      known === undefined ? meaningOf(cell) : { form: Form.word, value: known }
    if (form === Form.word) {
      this.quantities?.add(row, String(cell))
      return void this.put(row, form, known ?? this.listed(String(cell)))
    }
    if (isNumber(form)) this.sum += value
    if (
      this.unclear === '' &&
      (form === Form.pointOrGroups || form === Form.commaOrGroups || form === Form.dayOrMonth)
    )
      this.unclear = String(cell)
    this.put(row, form, value)
  }

  /** Call it once, after the last row. */
  finish(rows: number, around: Surroundings): Column {
    this.resize(rows)
    const units = this.takeQuantities()
    const guess = this.settle(around)
    const ticks = this.ticks(around.notes)
    this.emptyMissing(around)
    for (const { rows, factor } of units) for (const row of rows) this.values[row] *= factor
    const column = ticks ?? this.decide(around.notes)
    if (this.rules.type) column.isTyped = true
    if (column.kind === 'number' && units.length > 0) {
      column.unit = units[0].name
      const converted = units.filter(({ factor }) => factor !== 1).map(({ name }) => name)
      around.notes.push(
        `Read ${shortened(this.name)} as numbers in ${column.unit}${converted.length > 0 ? `, converting ${named(converted)}` : ''}.`,
      )
    }
    if (guess && (column.kind === 'number' || column.kind === 'date')) around.notes.push(guess)
    this.values = new Float64Array()
    this.forms = new Uint8Array()
    this.words.clear()
    return column
  }

  /** Turns words such as 78.5 kg into their numbers, which are still in their own units. */
  private takeQuantities(): ReturnType<Quantities['take']> {
    const { forms, values, counts, quantities } = this
    if (!quantities || counts[Form.word] === 0) return []
    const isMissing = [...this.words.keys()].map(meansMissing)
    const words = forms.reduce(
      (total, form, row) => total + Number(form === Form.word && !isMissing[values[row]]),
      0,
    )
    const units = quantities.take(this.rules.type === 'number' ? 0 : words, this.count(isNumber))
    for (const unit of units)
      for (const [i, row] of unit.rows.entries()) {
        const [form, value] = [unit.forms[i], unit.values[i]]
        this.empty(row)
        this.put(row, form, value)
        if (form === Form.pointOrGroups) this.unclear ||= value.toFixed(3)
        if (form === Form.commaOrGroups) this.unclear ||= value.toFixed(3).replace('.', ',')
      }
    return units
  }

  /** Returns the column if it has nothing but one kind of tick mark and empty cells. */
  private ticks(notes: string[]): Column | null {
    const { name, forms, rules } = this
    if (rules.isLegacy || rules.type) return null
    const words = [...this.words.keys()]
    const first = forms.findIndex((form) => form !== Form.empty)
    const tick = first < 0 ? '' : (this.textAt(first, words) ?? '').toLowerCase()
    if (!isTick(tick) || !forms.includes(Form.empty)) return null
    if (
      forms.some(
        (form, row) => form !== Form.empty && this.textAt(row, words)?.toLowerCase() !== tick,
      )
    )
      return null
    notes.push(
      `${shortened(name)} has only ${quoteValue(tick)} and empty cells, so an empty one means no.`,
    )
    return {
      name,
      kind: 'category',
      categories: [UNTICKED, tick],
      codes: Int32Array.from(forms, (form) => Number(form !== Form.empty)),
    }
  }

  private count(is: (form: number) => boolean): number {
    return this.counts.reduce((sum, cells, form) => sum + (is(form) ? cells : 0), 0)
  }

  private put(row: number, form: Form, value: number): void {
    this.forms[row] = form
    this.values[row] = value
    this.counts[form]++
  }

  private empty(row: number): void {
    this.counts[this.forms[row]]--
    this.forms[row] = Form.empty
  }

  private listed(word: string): number {
    if (this.words.size >= MAX_WORDS && !this.isKept && !meansMissing(word)) return UNLISTED
    // A part of a string keeps the whole string in memory, and a copy does not.
    this.words.set(structuredClone(word), this.words.size)
    return this.words.size - 1
  }

  private resize(rows: number): void {
    const [forms, values] = [new Uint8Array(rows), new Float64Array(rows)]
    forms.set(this.forms.subarray(0, rows))
    values.set(this.values.subarray(0, rows))
    this.forms = forms
    this.values = values
  }

  /**
   * Gives cells with two meanings the one that the column shows, or else the file. Returns a
   * sentence if neither does.
   */
  private settle({ habits, separator }: Surroundings): string | null {
    const { forms, values, counts } = this
    if (this.unclear === '') return null
    const own = habitsOf([this])
    const shownComma = own.decimalComma ?? habits.decimalComma
    const shownDayFirst = own.dayFirst ?? habits.dayFirst
    // Spreadsheets separate cells by semicolons where commas separate decimals, and those countries
    // begin dates with the day.
    const decimalComma =
      shownComma ?? (separator === ';' || (separator !== ',' && counts[Form.commaOrGroups] > 0))
    const dayFirst = shownDayFirst ?? separator === ';'
    const settled = (form: number, value: number) => {
      if (form === (decimalComma ? Form.pointOrGroups : Form.commaOrGroups))
        return Math.round(1000 * value)
      return form === Form.dayOrMonth && !dayFirst ? withMonthFirst(value) : value
    }
    for (let row = 0; row < forms.length; row++) values[row] = settled(forms[row], values[row])

    const { form, value } = meaningOf(this.unclear)
    const taken = settled(form, value)
    const isAsProgramsWrite = form === Form.pointOrGroups && !decimalComma
    if ((isDate(form) ? shownDayFirst : shownComma) !== null || isAsProgramsWrite) return null
    const [meant, advice] = isDate(form)
      ? [textOf({ days: taken }), 'write dates with the year first']
      : [taken, 'save numbers with a decimal point and without separators of thousands']
    return `In ${shortened(this.name)}, took ${this.unclear} for ${meant}, which is a guess. If it is wrong, ${advice}.`
  }

  private emptyMissing({ missing, notMissing, takenAsMissing }: Surroundings): void {
    const { forms, values } = this
    const [keys, kept] = [missing, notMissing].map((some) => new Set(some.map(keyOfName)))
    const words = [...this.words.keys()]
    // Beside +, - is the result of a test.
    const isMissing = words.map(
      (word) =>
        keys.has(keyOfName(word)) ||
        (meansMissing(word) && !kept.has(keyOfName(word)) && !(word === '-' && this.has('+'))),
    )
    for (const word of words.filter((_, i) => isMissing[i])) takenAsMissing.add(word)
    const meanings = missing
      .map((word) => ({ word, ...meaningOf(word.trim()) }))
      .filter(({ form }) => form > Form.word)
    for (let row = 0; row < forms.length; row++)
      if (forms[row] === Form.word && isMissing[values[row]]) this.empty(row)
    for (const { word, form, value } of meanings)
      for (let row = 0; row < forms.length; row++) {
        if (values[row] !== value || forms[row] <= Form.word || isDate(forms[row]) !== isDate(form))
          continue
        this.empty(row)
        takenAsMissing.add(word)
      }
  }

  private decide(notes: string[]): Column {
    const { name, forms, values, counts } = this
    const { type } = this.rules
    const [numbers, dates] = [this.count(isNumber), this.count(isDate)]
    const filled = numbers + dates + counts[Form.word]
    if (filled === 0) return { name, kind: 'text' }
    const [kind, fits, fitting] = (type ? type === 'date' : dates > numbers)
      ? (['date', isDate, dates] as const)
      : (['number', isNumber, numbers] as const)
    const strays = filled - fitting
    const words = [...this.words.keys()]
    const [different, strayTexts] = [new Set<number>(), new Set<string>()]
    for (let row = 0; strays > 0 && row < forms.length; row++) {
      if (fits(forms[row])) {
        if (different.size <= FEW_VALUES) different.add(values[row])
      } else if (forms[row] !== Form.empty && strayTexts.size <= FEW_VALUES)
        strayTexts.add(this.textAt(row, words) ?? '…')
    }
    const measures = different.size > FEW_VALUES && (fitting >= strays || strayTexts.size <= 3)
    const areSlips =
      !this.isKept &&
      (50 * strays <= filled || (5 * strays <= filled && strays === strayTexts.size))
    if (type ? type === 'category' : strays > 0 && !measures && !areSlips)
      return this.categories(words, filled, notes)

    for (let row = 0; row < forms.length; row++) if (!fits(forms[row])) values[row] = Number.NaN
    if (strays > 0) {
      const what =
        strays === 1
          ? `1 cell is no ${kind} and counts`
          : `${strays.toLocaleString('en-US')} cells are no ${kind}s and count`
      const examples = [...strayTexts].slice(0, 3).map(quoteValue)
      notes.push(
        `In ${shortened(name)}, ${what} as missing: ${named(examples)}${strayTexts.size > 3 ? ' and others' : ''}.`,
      )
    }
    return { name, kind, values }
  }

  private textAt(row: number, words: readonly string[]): string | undefined {
    const [form, value] = [this.forms[row], this.values[row]]
    return form === Form.word ? words[value] : textOf(isDate(form) ? { days: value } : value)
  }

  /** Categories are sorted by name, and each is written as most of its cells are. */
  private categories(words: readonly string[], filled: number, notes: string[]): Column {
    const { name, forms } = this
    const cells = new Map<string, number>()
    for (let row = 0; row < forms.length; row++) {
      if (forms[row] === Form.empty) continue
      const text = this.textAt(row, words)
      if (text === undefined || (cells.size > MAX_WORDS && !this.isKept))
        return { name, kind: 'text' }
      cells.set(text, (cells.get(text) ?? 0) + 1)
    }
    const spelled = this.rules.isLegacy ? String : plainSpelling
    const groups = new Map<string, { name: string; spellings: string[]; cells: number }>()
    for (const [text, count] of [...cells].sort(
      ([a, ofA], [b, ofB]) => ofB - ofA || (a < b ? -1 : 1),
    )) {
      const plain = spelled(text)
      const group = groups.get(keyOfName(plain)) ?? {
        name: plain.normalize().replace(/\s+/g, ' '),
        spellings: [],
        cells: 0,
      }
      group.spellings.push(text)
      group.cells += count
      groups.set(keyOfName(plain), group)
    }
    const singles = [...groups.values()].filter((group) => group.cells === 1).length
    if (!this.isKept && filled >= MIN_FOR_TEXT && 2 * singles > filled)
      return { name, kind: 'text' }

    const changed = [...cells.keys()]
      .filter((text) => spelled(text) !== text)
      .map((text) => `${quoteValue(text)} as ${quoteValue(spelled(text))}`)
    if (changed.length > 0) notes.push(`In ${shortened(name)}, read ${named(changed)}.`)
    const sorted = [...groups.values()].sort((a, b) => byName(a.name, b.name))
    const codeOf = new Map(
      sorted.flatMap(({ spellings }, code) => spellings.map((text) => [text, code] as const)),
    )
    const codes = new Int32Array(forms.length).fill(-1)
    for (let row = 0; row < forms.length; row++)
      if (forms[row] !== Form.empty) codes[row] = codeOf.get(this.textAt(row, words) ?? '') ?? -1
    return { name, kind: 'category', categories: sorted.map((group) => group.name), codes }
  }
}
