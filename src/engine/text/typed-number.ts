/*
 * Reads numbers as people type them, with a comma or a point, and says so if a text could mean two
 * different numbers.
 */

import { quoteValue } from '../base/errors.ts'

/** The result of reading a number that a person has typed. */
export interface TypedNumber {
  /** null if the text is not a number, or has two meanings of which neither is likelier */
  value: number | null
  /**
   * What else the text can mean, or how to write what it means: the end of a sentence that began
   * with the text. Null if there is nothing to say.
   */
  note: string | null
}

/** Which numbers are allowed. */
export interface NumberRange {
  /** only whole numbers */
  integer?: boolean
  min?: number
  max?: number
  /** bounds that are themselves not allowed */
  above?: number
  below?: number
}

const isWithin = (value: number, { integer, min, max, above, below }: NumberRange): boolean =>
  (!integer || Number.isInteger(value)) &&
  (min === undefined || value >= min) &&
  (max === undefined || value <= max) &&
  (above === undefined || value > above) &&
  (below === undefined || value < below)

/**
 * Returns a range as text, such as "10 to 50,000" or "above 0, at most 100"; empty if every number
 * is allowed.
 */
export function describeRange({ min, max, above, below }: NumberRange): string {
  const format = (value: number) => value.toLocaleString('en-US')
  if (min !== undefined && max !== undefined) return `${format(min)} to ${format(max)}`
  const bounds: string[] = []
  if (min !== undefined) bounds.push(`at least ${format(min)}`)
  else if (above !== undefined) bounds.push(`above ${format(above)}`)
  if (max !== undefined) bounds.push(`at most ${format(max)}`)
  else if (below !== undefined) bounds.push(`below ${format(below)}`)
  return bounds.join(', ')
}

/** Names the allowed numbers: "whole numbers, 10 to 50,000" */
export const describeAllowedNumbers = (allowed: NumberRange): string =>
  [allowed.integer ? 'whole numbers' : 'numbers', describeRange(allowed)].filter(Boolean).join(', ')

/**
 * Reads a number and checks its range. `message` tells the user why it is refused, or which of two
 * meanings was taken.
 */
export function readNumberInRange(
  typedText: string,
  allowed: NumberRange,
): { value: number | null; message: string | null } {
  const { value, note } = readNumber(typedText, allowed)
  if (value !== null && isWithin(value, allowed))
    return { value, message: note && `got ${quoteValue(typedText)}, ${note}` }
  return {
    value: null,
    message: `got ${quoteValue(typedText)}; ${value === null && note ? note : `allowed: ${describeAllowedNumbers(allowed)}`}`,
  }
}

/**
 * Matches a number whose groups of three digits are separated by something other than a comma or
 * point; \s includes all kinds of spaces.
 */
const SPACED_GROUPS_PATTERN = /^[+-]?\d{1,3}(?:[\s'’_]\d{3})+(?=[.,]|$)/
const NUMBER_PATTERN = /^([+-]?)([\d.,]+)(e[+-]?\d+)?$/i
/**
 * Matches `1.234.567,8`, `1,234.5` and `12,34,567`: one separator between groups, and possibly the
 * other one before decimals.
 */
const PUNCTUATED_GROUPS_PATTERN = /^\d{1,3}([.,])(?:\d{2,3}\1)*\d{3}(?:(?!\1)[.,]\d*)?$/
/** Matches a number with one comma or point that can separate either decimals or thousands. */
const AMBIGUOUS_PATTERN = /^[1-9]\d{0,2}[.,]\d{3}$/

/**
 * Reads a number as people type it: with a decimal comma or point, with groups of three digits, in
 * the digits of any script. `1.000` is read as 1, as programs write it. `1,000` is read as 1000 if
 * a whole number is expected, and otherwise refused as ambiguous.
 * @param allowed helps to decide what a text can mean. The caller must check whether the number is
 * allowed.
 */
export function readNumber(typedText: string, allowed: NumberRange = {}): TypedNumber {
  const text = toAsciiDigits(typedText).trim()
  if (text.endsWith('%'))
    return { value: null, note: advisePlainNumber(text.slice(0, -1), allowed) }
  const groupedDigits = SPACED_GROUPS_PATTERN.exec(text)?.[0]
  // Groups are separated by another sign, so a point or comma can only separate decimals.
  if (groupedDigits)
    return toTypedNumber(
      groupedDigits.replace(/[\s'’_]/g, '') + text.slice(groupedDigits.length).replace(',', '.'),
    )
  const [, sign, digits, exponent = ''] = NUMBER_PATTERN.exec(text) ?? []
  // This accepts other forms that programs write, such as 0xff and Infinity.
  if (digits === undefined) return toTypedNumber(text)
  const separators = digits.match(/[.,]/g) ?? []
  if (separators.length > 1) {
    const [, groupSeparator] = PUNCTUATED_GROUPS_PATTERN.exec(digits) ?? []
    return groupSeparator
      ? toTypedNumber(sign + digits.replaceAll(groupSeparator, '').replace(',', '.') + exponent)
      : toTypedNumber('')
  }
  const decimal = toTypedNumber(sign + digits.replace(',', '.') + exponent)
  if (!AMBIGUOUS_PATTERN.test(digits) || exponent || decimal.value === null) return decimal
  return resolveAmbiguousNumber(
    text,
    allowed,
    decimal.value,
    Number(sign + digits.replace(/[.,]/, '')),
  )
}

/** Decides what a text such as `1,000` or `1.000` means. */
function resolveAmbiguousNumber(
  text: string,
  allowed: NumberRange,
  decimal: number,
  thousands: number,
): TypedNumber {
  const noteOtherMeaning = (value: number, other: number) =>
    isWithin(other, allowed) ? `taken as ${value}; if you mean ${other}, write ${other}` : null
  if (text.includes('.')) {
    if (allowed.integer && !Number.isInteger(decimal))
      return { value: null, note: `for a whole number, write ${thousands}` }
    // Numbers as the lab writes them need no note.
    return {
      value: decimal,
      note: text === String(decimal) ? null : noteOtherMeaning(decimal, thousands),
    }
  }
  if (allowed.integer) return { value: thousands, note: noteOtherMeaning(thousands, decimal) }
  return { value: null, note: `it can mean ${decimal} or ${thousands}, so write one of these` }
}

function advisePlainNumber(text: string, { integer }: NumberRange): string {
  const { value } = readNumber(text)
  return value === null || integer
    ? 'expected a number without %'
    : `write ${Number((value / 100).toPrecision(12))} for ${value} %`
}

function toTypedNumber(text: string): TypedNumber {
  const value = text === '' ? Number.NaN : Number(text)
  return { value: Number.isNaN(value) ? null : value, note: null }
}

/**
 * Converts digits and signs to ASCII, and removes invisible characters that were copied from a
 * page.
 */
export function toAsciiDigits(text: string): string {
  // Printable ASCII needs nothing. Otherwise the replacements handle, in order: invisible format
  // characters, full-width forms, dashes and the minus sign, the Arabic decimal and thousands
  // separators, and digits.
  if (!/[^ -~]/.test(text)) return text
  return text
    .replace(/\p{Cf}/gu, '')
    .replace(/[\uff01-\uff5e]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0))
    .replace(/[\u2010-\u2015\u2212]/g, '-')
    .replace(/\u066b/g, '.')
    .replace(/\u066c/g, "'")
    .replace(/\p{Nd}/gu, toAsciiDigit)
}

/** In Unicode the digits of each script follow each other, starting with zero. */
function toAsciiDigit(digit: string): string {
  const codePoint = digit.codePointAt(0) ?? 0
  let precedingDigits = 0
  while (/\p{Nd}/u.test(String.fromCodePoint(codePoint - precedingDigits - 1))) precedingDigits++
  return String(precedingDigits % 10)
}
