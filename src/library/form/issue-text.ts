import {
  adviceIn,
  asSentence,
  describeRange,
  numbersIn,
  quoteValue,
  readNumber,
  type TypedNumber,
  toSettingPath,
  WRONG_VALUE,
} from '../../engine/index.ts'
import { type FieldSpec, fieldAt } from './fields.ts'

/**
 * Matches zod's own messages, which can be replaced by the range of the field. Other messages say
 * more than that.
 */
const ABOUT_RANGE = /^got .*; (Too small|Too big|Invalid)/s

/**
 * Says what is wrong with a field, in the words of the form, the address and the flags: what came,
 * and what is allowed.
 */
export function issueText(path: string, message: string): string {
  const field = fieldAt.get(path)
  const value = WRONG_VALUE.exec(message)?.[1]
  if (!field || value === undefined || !ABOUT_RANGE.test(message)) return message
  // A text is wrong for its length or its content, which only the message knows.
  if ((field.kind === 'text' || field.kind === 'lines') && value.startsWith('"')) return message
  const note =
    field.kind === 'number' && value.startsWith('"')
      ? readNumber(JSON.parse(value), field).note
      : null
  return `got ${value === '""' ? 'nothing' : value}; ${note ?? `allowed: ${allowedIn(field)}`}`
}

/**
 * Says what is wrong with a field beside the field itself, which shows the value: "Enter a whole
 * number from 1 to 128."
 */
export function fieldAdvice(path: string, message: string): string {
  const field = fieldAt.get(path)
  const text = issueText(path, message)
  const range = field?.kind === 'number' ? rangeIn(field) : ''
  if (range !== '' && text.endsWith(`; allowed: ${allowedIn(field as FieldSpec)}`))
    return `Enter a ${range}.`
  return adviceIn(text)
}

/** Such as "whole number from 1 to 128", or "number that is above 0 and at most 100". */
function rangeIn(field: Extract<FieldSpec, { kind: 'number' }>): string {
  const kind = field.integer ? 'whole number' : 'number'
  const range = describeRange(field)
  if (range === '') return kind
  return field.min !== undefined && field.max !== undefined
    ? `${kind} from ${range}`
    : `${kind} that is ${range.replace(', ', ' and ')}`
}

/** Returns the number that was typed into a field, or null if there is none. */
export function numberIn(path: string, typed: string | boolean): number | null {
  return readField(path, typed).value
}

/**
 * Tells the user how a number with two possible meanings was read. Null if there is nothing to say.
 */
export function numberNote(path: string, typed: string | boolean): string | null {
  const { value, note } = readField(path, typed)
  return value === null || note === null ? null : `got ${quoteValue(typed)}, ${note}`
}

/** The same note beside the field, which shows what was typed. */
export function fieldNote(path: string, typed: string | boolean): string | null {
  const { value, note } = readField(path, typed)
  return value === null || note === null ? null : asSentence(note)
}

/**
 * Converts numbers that somebody has typed as text in a file or lesson: `"alpha": "0,5"` becomes
 * 0.5.
 */
export function withNumbers(settings: unknown, path = ''): unknown {
  if (typeof settings === 'string') return numberIn(toSettingPath(path), settings) ?? settings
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
      withNumbers(value, path ? `${path}.${name}` : name),
    ]),
  )
}

function readField(path: string, typed: string | boolean): TypedNumber {
  const field = fieldAt.get(path)
  return field?.kind === 'number' && typeof typed === 'string'
    ? readNumber(typed, field)
    : { value: null, note: null }
}

function allowedIn(field: FieldSpec): string {
  switch (field.kind) {
    case 'number':
      return numbersIn(field)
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
