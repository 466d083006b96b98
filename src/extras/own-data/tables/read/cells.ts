/*
 * Parses the text of a cell as a number, a date, a word or nothing. An ambiguous cell, such as
 * 1,234 or 01/02/2024, is marked as such, and columns.ts resolves it once the whole column is
 * known.
 */

import { readNumber, toAsciiDigits, toComparableName } from '../../../../engine/index.ts'
import { toNameKey } from '../table.ts'
import { UNIT_SYMBOL_PATTERN } from '../units.ts'

/** A cell of a file. Only Excel files have typed numbers, percentages and dates (`days` since 1970). */
export type Cell = string | number | { percent: number } | { days: number }

/** A row that is not empty. */
export interface FileRow {
  cells: Cell[]
  /** its number as a spreadsheet shows it, from 1 */
  number: number
}

/** How a cell is written. The values are numbers, because one is stored for every cell. */
export const CellFormat = {
  empty: 0,
  word: 1,
  /** a number that does not show which sign separates decimals: 12 */
  number: 2,
  /** 1.5 or 1,234,567 */
  decimalPoint: 3,
  /** 1,5 or 1.234.567 */
  decimalComma: 4,
  /** 1.234; its value is that with a decimal point */
  ambiguousPoint: 5,
  /** 1,234; its value is that with a decimal comma */
  ambiguousComma: 6,
  /** a date that does not show in which order day and month are usually written: 2024-02-01 */
  date: 7,
  /** 13/02/2024 */
  dayFirst: 8,
  /** 02/13/2024 */
  monthFirst: 9,
  /** 01/02/2024; its value is that with the day first */
  ambiguousDate: 10,
} as const
export type CellFormat = (typeof CellFormat)[keyof typeof CellFormat]

export const isNumberFormat = (format: number): boolean =>
  format >= CellFormat.number && format < CellFormat.date
export const isDateFormat = (format: number): boolean => format >= CellFormat.date

export interface ParsedCell {
  format: CellFormat
  value: number
  /** the currency or percent sign of a number */
  symbol?: string
}

const WORD_CELL: ParsedCell = { format: CellFormat.word, value: Number.NaN }
const EMPTY_CELL: ParsedCell = { format: CellFormat.empty, value: Number.NaN }
/** Longer texts are neither numbers nor dates. */
const MAX_VALUE_LENGTH = 48

/** @param cell must be trimmed */
export function parseCell(cell: Cell): ParsedCell {
  if (typeof cell === 'number') return { format: CellFormat.number, value: cell }
  if (typeof cell !== 'string')
    return 'days' in cell
      ? { format: CellFormat.date, value: cell.days }
      : { format: CellFormat.number, value: cell.percent, symbol: '%' }
  if (cell === '') return EMPTY_CELL
  if (cell.length > MAX_VALUE_LENGTH) return WORD_CELL
  const plainResult = parseShortDecimal(cell) ?? parsePlainNumber(cell)
  if (plainResult) return plainResult
  const text = toAsciiDigits(cell)
  if (!/\d/.test(text)) return WORD_CELL
  const dateOrTime = parseDate(text) ?? parseTimeOfDay(text)
  if (dateOrTime) return dateOrTime
  const number = parseFormattedNumber(text)
  return number ? { ...number, symbol: UNIT_SYMBOL_PATTERN.exec(text)?.[0] } : WORD_CELL
}

const PLAIN_NUMBER_PATTERN = /^[+-]?(?:\d+[.,]?\d*|[.,]\d+)(?:e[+-]?\d+)?$/i
const AMBIGUOUS_NUMBER_PATTERN = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/

const [MINUS, POINT, ZERO] = [...'-.0'].map((character) => character.charCodeAt(0))
/** With no more digits, digits and divisor are exact, so their quotient is rounded as by `Number`. */
const MAX_EXACT_DIGITS = 15

/**
 * The fast path, which nearly all numbers take: digits with perhaps a minus and a decimal point. It
 * gives what `parsePlainNumber` gives, several times faster.
 */
function parseShortDecimal(text: string): ParsedCell | null {
  const start = text.charCodeAt(0) === MINUS ? 1 : 0
  if (text.length - start > MAX_EXACT_DIGITS) return null
  let digits = 0
  let divisor = 1
  let pointIndex = -1
  for (let i = start; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code >= ZERO && code <= ZERO + 9) {
      digits = 10 * digits + (code - ZERO)
      if (pointIndex >= 0) divisor *= 10
    } else if (code === POINT && pointIndex < 0) pointIndex = i
    else return null
  }
  const wholeDigitCount = (pointIndex < 0 ? text.length : pointIndex) - start
  if (wholeDigitCount === 0) return null
  const value = (start === 0 ? digits : -digits) / divisor
  if (pointIndex < 0) return { format: CellFormat.number, value }
  const isAmbiguous = divisor === 1_000 && wholeDigitCount <= 3 && text.charCodeAt(start) !== ZERO
  return { format: isAmbiguous ? CellFormat.ambiguousPoint : CellFormat.decimalPoint, value }
}

/** Parses a number without units or digit groups. */
function parsePlainNumber(text: string): ParsedCell | null {
  if (!PLAIN_NUMBER_PATTERN.test(text)) return null
  const hasComma = text.includes(',')
  const value = Number(hasComma ? text.replace(',', '.') : text)
  if (!Number.isFinite(value)) return null
  if (AMBIGUOUS_NUMBER_PATTERN.test(text))
    return { format: hasComma ? CellFormat.ambiguousComma : CellFormat.ambiguousPoint, value }
  if (hasComma) return { format: CellFormat.decimalComma, value }
  return { format: text.includes('.') ? CellFormat.decimalPoint : CellFormat.number, value }
}

const UNIT_AFFIX_PATTERN = new RegExp(
  `^([+-]?)\\s*(?:${UNIT_SYMBOL_PATTERN.source})\\s*|\\s*(?:${UNIT_SYMBOL_PATTERN.source})$`,
  'u',
)

/**
 * Parses numbers with digit groups, a currency or a percent sign, and negative numbers as
 * accountants write them: (12) and 12-. The value of 12 % is 12.
 */
function parseFormattedNumber(cellText: string): ParsedCell | null {
  // In this order: drops a leading apostrophe, turns (12) into -12, drops the unit, drops the dashes
  // of a whole amount such as 12,-, and turns 12- into -12.
  const text = cellText
    .replace(/^'/, '')
    .replace(/^(\p{Sc}?)\s*\((.*)\)$/u, '-$1$2')
    .replace(UNIT_AFFIX_PATTERN, '$1')
    .replace(/[.,]--?$/, '')
    .replace(/^([\d.,]+)-$/, '-$1')
  const plainResult = parsePlainNumber(text)
  if (plainResult || !/^[+-]?\d[\d.,\s'’]*$/.test(text)) return plainResult
  const { value } = readNumber(text)
  if (value === null) return null
  const separators = text.replace(/[^.,]/g, '')
  if (separators === '') return { format: CellFormat.number, value }
  // A separator that occurs several times separates digit groups, so the other one marks decimals.
  const isLastSeparatorDecimal = separators.indexOf(separators.slice(-1)) === separators.length - 1
  return {
    format:
      separators.endsWith(',') === isLastSeparatorDecimal
        ? CellFormat.decimalComma
        : CellFormat.decimalPoint,
    value,
  }
}

const TIME_PATTERN = /(\d{1,2}):([0-5]\d)(?::([0-5]\d(?:[.,]\d+)?))?\s*(?:([ap])\.?m\.?)?/
const ONLY_TIME_PATTERN = new RegExp(`^${TIME_PATTERN.source}$`, 'i')
const TRAILING_TIME_PATTERN = new RegExp(
  `(?:T|,?\\s+)${TIME_PATTERN.source}\\s*(?:Z|UTC|GMT|[+-]\\d\\d(?::?\\d\\d)?)?$`,
  'i',
)

function toHours([, hours, minutes, seconds = '0', meridiem]: RegExpExecArray): number {
  const wholeHours = meridiem
    ? (Number(hours) % 12) + (meridiem.toLowerCase() === 'p' ? 12 : 0)
    : Number(hours)
  return (wholeHours * 3600 + Number(minutes) * 60 + Number(seconds.replace(',', '.'))) / 3600
}

/** Parses a time without a day as a number of hours: 7:30 is 7.5. */
function parseTimeOfDay(text: string): ParsedCell | null {
  const timeMatch = ONLY_TIME_PATTERN.exec(text)
  return timeMatch && { format: CellFormat.number, value: toHours(timeMatch) }
}

const YEAR_FIRST_PATTERN = /^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})$/
const YEAR_AND_MONTH_PATTERN = /^(\d{4})-(\d\d)$/
const YEAR_LAST_PATTERN = /^(\d{1,2})([-/.]) ?(\d{1,2})\2 ?(\d{4}|\d\d)$/
const DAY_THEN_MONTH_NAME_PATTERN =
  /^(?:\p{L}+\.?,? )?(\d{1,2})(?:st|nd|rd|th|\.)?[-/ ]?(\p{L}{3,})\.?[-/, ]*(\d{4}|\d\d)$/u
const MONTH_NAME_THEN_DAY_PATTERN =
  /^(?:\p{L}+\.?,? )?(\p{L}{3,})\.?[- ](?:(\d{1,2})(?:st|nd|rd|th)?[-, ]+)?(\d{4})$/u

/**
 * Parses a date with an optional time. A time zone is ignored, so that a date is the same day
 * wherever the file is read.
 */
function parseDate(cellText: string): ParsedCell | null {
  const timeMatch = cellText.includes(':') ? TRAILING_TIME_PATTERN.exec(cellText) : null
  const text = timeMatch ? cellText.slice(0, timeMatch.index) : cellText
  const buildDate = (
    format: CellFormat,
    year: string,
    month: string | number,
    day: string | number = 1,
  ): ParsedCell | null => {
    const days = toEpochDays(toFullYear(year), Number(month), Number(day))
    return days === null
      ? null
      : { format, value: days + (timeMatch ? toHours(timeMatch) / 24 : 0) }
  }
  let parts = YEAR_FIRST_PATTERN.exec(text)
  if (parts) {
    const [, year, _separator, month, day] = parts
    return buildDate(CellFormat.date, year, month, day)
  }
  parts = YEAR_LAST_PATTERN.exec(text)
  if (parts) {
    const [, first, separator, second, year] = parts
    if (Number(second) > 12) return buildDate(CellFormat.monthFirst, year, first, second)
    if (Number(first) === Number(second)) return buildDate(CellFormat.date, year, second, first)
    // Dates with dots always begin with the day.
    return buildDate(
      Number(first) > 12 || separator === '.' ? CellFormat.dayFirst : CellFormat.ambiguousDate,
      year,
      second,
      first,
    )
  }
  parts = YEAR_AND_MONTH_PATTERN.exec(text)
  if (parts) {
    const [, year, month] = parts
    return buildDate(CellFormat.date, year, month)
  }
  parts = DAY_THEN_MONTH_NAME_PATTERN.exec(text)
  if (parts) {
    const [, day, monthName, year] = parts
    return buildDate(CellFormat.date, year, findMonth(monthName), day)
  }
  parts = MONTH_NAME_THEN_DAY_PATTERN.exec(text)
  if (!parts) return null
  const [, monthName, day, year] = parts
  return buildDate(CellFormat.date, year, findMonth(monthName), day)
}

/** As in Excel, 29 is 2029 and 30 is 1930. */
function toFullYear(year: string): number {
  if (year.length > 2) return Number(year)
  return Number(year) + (Number(year) < 30 ? 2000 : 1900)
}

/**
 * The month names in English, German, French, Spanish, Italian and Dutch. They are written out,
 * because those of `Intl` differ between browsers.
 */
const MONTHS = [
  'january januar jänner janvier enero gennaio januari',
  'february februar février febrero febbraio februari',
  'march märz mrz mars marzo maart mrt',
  'april avril abril aprile',
  'may mai mayo maggio mei',
  'june juni juin junio giugno',
  'july juli juillet julio luglio',
  'august août agosto augustus',
  'september septembre septiembre settembre',
  'october oktober octobre octubre ottobre',
  'november novembre noviembre',
  'december dezember décembre diciembre dicembre',
].map((names) => names.split(' '))

/** Returns the month (1 to 12) whose name begins with this word, or 0. */
const findMonth = (word: string) =>
  MONTHS.findIndex((names) => names.some((name) => name.startsWith(toComparableName(word)))) + 1

const DAY_MS = 86_400_000

function toEpochDays(year: number, month: number, day: number): number | null {
  const timeMs = Date.UTC(year, month - 1, day)
  const isValid =
    year >= 1000 &&
    month >= 1 &&
    month <= 12 &&
    day >= 1 &&
    (day <= 28 || new Date(timeMs).getUTCDate() === day)
  return isValid ? timeMs / DAY_MS : null
}

/** Swaps the day and month of an ambiguous date such as 01/02/2024, given in days since 1970. */
export function swapDayAndMonth(days: number): number {
  const wholeDays = Math.floor(days)
  const date = new Date(wholeDays * DAY_MS)
  return (
    Date.UTC(date.getUTCFullYear(), date.getUTCDate() - 1, date.getUTCMonth() + 1) / DAY_MS +
    (days - wholeDays)
  )
}

/** Formats a cell for use as a column name or a category. */
export function formatCell(cell: Cell): string {
  if (typeof cell !== 'object') return String(cell)
  if ('percent' in cell) return String(cell.percent)
  return new Date(Math.round(cell.days * DAY_MS))
    .toISOString()
    .slice(0, Number.isInteger(cell.days) ? 10 : 19)
}

/**
 * The usual spellings of a missing value, followed by the error codes that spreadsheets show for a
 * failed formula. "None" and "unknown" are not among them, because they are often real answers.
 */
const MISSING_MARKER_PATTERN =
  /^(?:|n[./]?a\.?|nan|nat|null|<na>|\\n|k\.?a\.?|n\.[dv]\.?|missing|\(blank\)|[-–—−]+|\?+|\.+|#+|#(?:n\/?[adv]|nv|div\/0|value|wert|valeur|ref|bezug|name|nom|num|zahl|nombre|null|spill|calc)[!?]?|err:\d+)$/

/** Returns whether this word commonly marks a missing value. */
export const isMissingMarker = (word: string): boolean =>
  MISSING_MARKER_PATTERN.test(toNameKey(word))

/** Removes the single quotes in which SQL dumps and Weka put cells, and Python's b'…'. */
export const removeSingleQuotes = (cell: Cell): Cell =>
  typeof cell === 'string' && cell.length > 1 && isClosingQuote(cell[cell.length - 1])
    ? cell.replace(/^b?['‘](.*)['’]$/, '$1').trim()
    : cell

const isClosingQuote = (character: string) => character === "'" || character === '’'

/**
 * Removes typing artifacts from a category: full-width letters, invisible characters, and a
 * punctuation mark at its end.
 */
export const normalizeSpelling = (word: string): string =>
  word
    .replace(/[\uff01-\uff9f]+/g, (fullWidthText) => fullWidthText.normalize('NFKC'))
    .replace(/[\u00ad\u200b\u200e\u200f\ufeff]/g, '')
    .replace(/^([^.]*[\p{L}\d])\s?[.,;!。]$/u, '$1') || word

/**
 * Returns whether a word is a tick mark: what people write for yes if they leave the cell empty for
 * no.
 */
export const isTickMark = (word: string): boolean =>
  /^(?:[x×✓✔✗✘☑☒✅√•●○〇*+1yj]\ufe0f?|yes|true|ja|oui|s[ií]|on|checked)$/iu.test(word)
