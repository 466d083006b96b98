/*
 * Words the errors of settings for users, and parses numbers as people type them, such as 0,5. A
 * field is identified by its path, such as `algorithm.beta`.
 */

import {
  asSentence,
  describeAllowedNumbers,
  describeRange,
  extractAdvice,
  quoteValue,
  readNumber,
  type TypedNumber,
  toSettingPath,
  WRONG_VALUE_PATTERN,
} from '../../engine/index.ts'
import { type FieldSpec, fieldByPath } from './fields.ts'

/**
 * Matches zod's own messages, which can be replaced by the range of the field. Other messages say
 * more than that.
 */
const ZOD_RANGE_MESSAGE_PATTERN = /^got .*; (Too small|Too big|Invalid)/s

/**
 * Rewords the resolver's message for the form, links and flags: it says which value was given, and
 * which are allowed.
 */
export function formatFieldIssue(path: string, message: string): string {
  const field = fieldByPath.get(path)
  const valueJson = WRONG_VALUE_PATTERN.exec(message)?.[1]
  if (!field || valueJson === undefined || !ZOD_RANGE_MESSAGE_PATTERN.test(message)) return message
  // A text is wrong for its length or its content, which only the message knows.
  if ((field.kind === 'text' || field.kind === 'lines') && valueJson.startsWith('"')) return message
  const note =
    field.kind === 'number' && valueJson.startsWith('"')
      ? readNumber(JSON.parse(valueJson), field).note
      : null
  return `got ${valueJson === '""' ? 'nothing' : valueJson}; ${note ?? `allowed: ${describeAllowedValues(field)}`}`
}

/**
 * Returns the error to show beside a field, which itself shows the value: "Enter a whole number
 * from 1 to 128."
 */
export function formatFieldAdvice(path: string, message: string): string {
  const field = fieldByPath.get(path)
  const text = formatFieldIssue(path, message)
  const range = field?.kind === 'number' ? describeNumberField(field) : ''
  if (range !== '' && text.endsWith(`; allowed: ${describeAllowedValues(field as FieldSpec)}`))
    return `Enter a ${range}.`
  return extractAdvice(text)
}

/**
 * Returns a text such as "whole number from 1 to 128", or "number that is above 0 and at most 100".
 */
function describeNumberField(field: Extract<FieldSpec, { kind: 'number' }>): string {
  const kind = field.integer ? 'whole number' : 'number'
  const range = describeRange(field)
  if (range === '') return kind
  return field.min !== undefined && field.max !== undefined
    ? `${kind} from ${range}`
    : `${kind} that is ${range.replace(', ', ' and ')}`
}

/** Returns the number that was typed into a field, or null if there is none. */
export function parseFieldNumber(path: string, input: string | boolean): number | null {
  return readFieldNumber(path, input).value
}

/** Returns a note on how an ambiguous number was read, or null if it was not ambiguous. */
export function explainAmbiguousNumber(path: string, input: string | boolean): string | null {
  const { value, note } = readFieldNumber(path, input)
  return value === null || note === null ? null : `got ${quoteValue(input)}, ${note}`
}

/**
 * Returns the note of `explainAmbiguousNumber` for display beside the field, which shows what was
 * typed.
 */
export function formatFieldNote(path: string, input: string | boolean): string | null {
  const { value, note } = readFieldNumber(path, input)
  return value === null || note === null ? null : asSentence(note)
}

/**
 * Converts numbers that somebody has typed as text in a file or lesson: `"alpha": "0,5"` becomes
 * 0.5.
 */
export function parseNumbersInSettings(settings: unknown, path = ''): unknown {
  if (typeof settings === 'string')
    return parseFieldNumber(toSettingPath(path), settings) ?? settings
  // Settings are two levels deep. The schema refuses anything deeper.
  if (
    settings === null ||
    typeof settings !== 'object' ||
    Array.isArray(settings) ||
    path.includes('.')
  )
    return settings
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [
      name,
      parseNumbersInSettings(value, path ? `${path}.${name}` : name),
    ]),
  )
}

function readFieldNumber(path: string, input: string | boolean): TypedNumber {
  const field = fieldByPath.get(path)
  return field?.kind === 'number' && typeof input === 'string'
    ? readNumber(input, field)
    : { value: null, note: null }
}

function describeAllowedValues(field: FieldSpec): string {
  switch (field.kind) {
    case 'number':
      return describeAllowedNumbers(field)
    case 'choice':
    case 'variant':
      return field.options.join(', ')
    case 'switch':
      return 'true, false'
    case 'text':
    case 'lines':
      return 'text'
    case 'names':
      return 'names with commas between them; a name that has a comma itself in quotes'
    default:
      field satisfies never
      return ''
  }
}
