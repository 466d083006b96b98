/*
 * Says what the text of a cell means: a number, a date, nothing or a word. What has two meanings
 * keeps both, until its column decides.
 */

import { foldedName, inLatin, readNumber } from '../../../../engine/index.ts'
import { keyOfName } from '../table.ts'

/** A cell of a file. Only a workbook knows numbers and dates as such. */
export type Cell = string | number | { days: number }

/** A row that has something in it. */
export interface FileRow {
  cells: Cell[]
  /** its number as a spreadsheet shows it, from 1 */
  number: number
}

/** How a cell is written. These are numbers, because one is stored for every cell. */
export const Form = {
  empty: 0,
  word: 1,
  /** a number that does not show which sign separates decimals: 12 */
  number: 2,
  /** 1.5 or 1,234,567 */
  decimalPoint: 3,
  /** 1,5 or 1.234.567 */
  decimalComma: 4,
  /** 1.234; its value is that with a decimal point */
  pointOrGroups: 5,
  /** 1,234; its value is that with a decimal comma */
  commaOrGroups: 6,
  /** a date that does not show in which order day and month are usually written: 2024-02-01 */
  date: 7,
  /** 13/02/2024 */
  dayFirst: 8,
  /** 02/13/2024 */
  monthFirst: 9,
  /** 01/02/2024; its value is that with the day first */
  dayOrMonth: 10,
} as const
export type Form = (typeof Form)[keyof typeof Form]

export const isNumber = (form: number): boolean => form >= Form.number && form < Form.date
export const isDate = (form: number): boolean => form >= Form.date

export interface Meaning {
  form: Form
  value: number
}

const WORD: Meaning = { form: Form.word, value: Number.NaN }
const EMPTY: Meaning = { form: Form.empty, value: Number.NaN }
/** Longer texts are neither numbers nor dates. */
const MAX_VALUE_LENGTH = 48

/** @param cell without spaces around it */
export function meaningOf(cell: Cell): Meaning {
  if (typeof cell === 'number') return { form: Form.number, value: cell }
  if (typeof cell !== 'string') return { form: Form.date, value: cell.days }
  if (cell === '') return EMPTY
  if (cell.length > MAX_VALUE_LENGTH) return WORD
  const plain = plainNumber(cell)
  if (plain) return plain
  const text = inLatin(cell)
  return (/\d/.test(text) && (dateIn(text) ?? hoursIn(text) ?? dressedNumber(text))) || WORD
}

const PLAIN = /^[+-]?(?:\d+[.,]?\d*|[.,]\d+)(?:e[+-]?\d+)?$/i
const EITHER = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/

/** Nearly all numbers are written like this, and there are millions of them. */
function plainNumber(text: string): Meaning | null {
  if (!PLAIN.test(text)) return null
  const hasComma = text.includes(',')
  const value = Number(hasComma ? text.replace(',', '.') : text)
  if (!Number.isFinite(value)) return null
  if (EITHER.test(text)) return { form: hasComma ? Form.commaOrGroups : Form.pointOrGroups, value }
  return {
    form: hasComma ? Form.decimalComma : text.includes('.') ? Form.decimalPoint : Form.number,
    value,
  }
}

const UNIT =
  /(?:US|[ACR])?\p{Sc}|%|\b(?:EUR|USD|GBP|CHF|JPY|CAD|AUD|INR|CNY|SEK|NOK|DKK|PLN|CZK|kr|Fr)\b\.?|zł|Kč/u
const UNIT_AT_AN_END = new RegExp(`^([+-]?)\\s*(?:${UNIT.source})\\s*|\\s*(?:${UNIT.source})$`, 'u')

/**
 * Reads numbers with groups of digits, a currency or a percent sign, and losses as accountants
 * write them: (12) and 12-. 12 % is 12.
 */
function dressedNumber(typed: string): Meaning | null {
  const text = typed
    .replace(/^'/, '')
    .replace(/^(\p{Sc}?)\s*\((.*)\)$/u, '-$1$2')
    .replace(UNIT_AT_AN_END, '$1')
    .replace(/[.,]--?$/, '')
    .replace(/^([\d.,]+)-$/, '-$1')
  const plain = plainNumber(text)
  if (plain || !/^[+-]?\d[\d.,\s'’]*$/.test(text)) return plain
  const { value } = readNumber(text)
  if (value === null) return null
  const signs = text.replace(/[^.,]/g, '')
  if (signs === '') return { form: Form.number, value }
  // A sign that stands several times separates groups, so the other one would separate decimals.
  const isDecimal = signs.indexOf(signs.slice(-1)) === signs.length - 1
  return { form: signs.endsWith(',') === isDecimal ? Form.decimalComma : Form.decimalPoint, value }
}

const CLOCK = /(\d{1,2}):([0-5]\d)(?::([0-5]\d(?:[.,]\d+)?))?\s*(?:([ap])\.?m\.?)?/
const ONLY_CLOCK = new RegExp(`^${CLOCK.source}$`, 'i')
const TIME_AT_THE_END = new RegExp(
  `(?:T|,?\\s+)${CLOCK.source}\\s*(?:Z|UTC|GMT|[+-]\\d\\d(?::?\\d\\d)?)?$`,
  'i',
)

function hoursOf([, hours, minutes, seconds = '0', half]: RegExpExecArray): number {
  const whole = half ? (Number(hours) % 12) + (half.toLowerCase() === 'p' ? 12 : 0) : Number(hours)
  return (whole * 3600 + Number(minutes) * 60 + Number(seconds.replace(',', '.'))) / 3600
}

/** A time without a day is a number: 7:30 is 7.5. */
function hoursIn(text: string): Meaning | null {
  const clock = ONLY_CLOCK.exec(text)
  return clock && { form: Form.number, value: hoursOf(clock) }
}

const YEAR_FIRST = /^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})$/
const ONLY_MONTH = /^(\d{4})-(\d\d)$/
const YEAR_LAST = /^(\d{1,2})([-/.]) ?(\d{1,2})\2 ?(\d{4}|\d\d)$/
const DAY_AND_NAME =
  /^(?:\p{L}+\.?,? )?(\d{1,2})(?:st|nd|rd|th|\.)?[-/ ]?(\p{L}{3,})\.?[-/, ]*(\d{4}|\d\d)$/u
const NAME_AND_DAY =
  /^(?:\p{L}+\.?,? )?(\p{L}{3,})\.?[- ](?:(\d{1,2})(?:st|nd|rd|th)?[-, ]+)?(\d{4})$/u

/**
 * The time counts as it is written, whatever zone follows it: a day must be the same day wherever
 * the file is read.
 */
function dateIn(typed: string): Meaning | null {
  const time = typed.includes(':') ? TIME_AT_THE_END.exec(typed) : null
  const text = time ? typed.slice(0, time.index) : typed
  const date = (
    form: Form,
    year: string,
    month: string | number,
    day: string | number = 1,
  ): Meaning | null => {
    const days = daysOf(fullYear(year), Number(month), Number(day))
    return days === null ? null : { form, value: days + (time ? hoursOf(time) / 24 : 0) }
  }
  let parts = YEAR_FIRST.exec(text)
  if (parts) return date(Form.date, parts[1], parts[3], parts[4])
  parts = YEAR_LAST.exec(text)
  if (parts) {
    const [, first, sign, second, year] = parts
    if (Number(second) > 12) return date(Form.monthFirst, year, first, second)
    if (Number(first) === Number(second)) return date(Form.date, year, second, first)
    // Those who write points begin with the day.
    return date(
      Number(first) > 12 || sign === '.' ? Form.dayFirst : Form.dayOrMonth,
      year,
      second,
      first,
    )
  }
  parts = ONLY_MONTH.exec(text)
  if (parts) return date(Form.date, parts[1], parts[2])
  parts = DAY_AND_NAME.exec(text)
  if (parts) return date(Form.date, parts[3], monthNamed(parts[2]), parts[1])
  parts = NAME_AND_DAY.exec(text)
  return parts && date(Form.date, parts[3], monthNamed(parts[1]), parts[2])
}

/** As in Excel, 29 is 2029 and 30 is 1930. */
const fullYear = (year: string) =>
  Number(year) + (year.length > 2 ? 0 : Number(year) < 30 ? 2000 : 1900)

/**
 * In English, German, French, Spanish, Italian and Dutch. They are written out, because those of
 * `Intl` differ between browsers.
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

/** From 1, and 0 for a word that begins no month's name. */
const monthNamed = (word: string) =>
  MONTHS.findIndex((names) => names.some((name) => name.startsWith(foldedName(word)))) + 1

const DAY_MS = 86_400_000

function daysOf(year: number, month: number, day: number): number | null {
  const time = Date.UTC(year, month - 1, day)
  const isReal =
    year >= 1000 &&
    month >= 1 &&
    month <= 12 &&
    day >= 1 &&
    (day <= 28 || new Date(time).getUTCDate() === day)
  return isReal ? time / DAY_MS : null
}

/** Returns the other meaning of a date such as 01/02/2024. */
export function withMonthFirst(days: number): number {
  const whole = Math.floor(days)
  const date = new Date(whole * DAY_MS)
  return (
    Date.UTC(date.getUTCFullYear(), date.getUTCDate() - 1, date.getUTCMonth() + 1) / DAY_MS +
    (days - whole)
  )
}

/** Writes a cell for a name or a category. */
export function textOf(cell: Cell): string {
  if (typeof cell !== 'object') return String(cell)
  return new Date(Math.round(cell.days * DAY_MS))
    .toISOString()
    .slice(0, Number.isInteger(cell.days) ? 10 : 19)
}

/**
 * "None" and "unknown" are not among these, because they are often answers. The second half is what
 * spreadsheets show for a failed formula.
 */
const MISSING =
  /^(?:|n[./]?a\.?|nan|nat|null|<na>|\\n|k\.?a\.?|n\.[dv]\.?|missing|\(blank\)|[-–—−]+|\?+|\.+|#+|#(?:n\/?[adv]|nv|div\/0|value|wert|valeur|ref|bezug|name|nom|num|zahl|nombre|null|spill|calc)[!?]?|err:\d+)$/

/** Whether people or programs write this word for a value that they do not have. */
export const meansMissing = (word: string): boolean => MISSING.test(keyOfName(word))

/** Removes the single quotes in which SQL dumps and Weka put cells, and Python's b'…'. */
export const withoutSingleQuotes = (cell: Cell): Cell =>
  typeof cell === 'string' && cell.length > 1 && "'’".includes(cell[cell.length - 1])
    ? cell.replace(/^b?['‘](.*)['’]$/, '$1').trim()
    : cell

/**
 * A category without what comes from typing it: full-width letters, invisible characters, and a
 * punctuation mark at its end.
 */
export const plainSpelling = (word: string): string =>
  word
    .replace(/[\uff01-\uff9f]+/g, (wide) => wide.normalize('NFKC'))
    .replace(/[\u00ad\u200b\u200e\u200f\ufeff]/g, '')
    .replace(/^([^.]*[\p{L}\d])\s?[.,;!。]$/u, '$1') || word

/** What people write into a cell for yes, if they leave it empty for no. */
export const isTick = (word: string): boolean =>
  /^(?:[x×✓✔✗✘☑☒✅√•●○〇*+1yj]\ufe0f?|yes|true|ja|oui|s[ií]|on|checked)$/iu.test(word)
