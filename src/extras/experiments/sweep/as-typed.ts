/*
 * Handles what people type into a sweep file, and YAML would read differently: `0,05`, `yes`, curly
 * quotes, `steps = 3`.
 */

import { isPrivacySwitch, truncateText } from '../../../engine/index.ts'
import {
  fieldByPath,
  flattenVariantFields,
  parseFieldNumber,
  runFields,
} from '../../../library/index.ts'

/** As many runs as a sweep can have. */
const MAX_RANGE_LENGTH = 20_000
/** Matches what follows a decimal comma, such as the `05` of `0,05`. */
export const DECIMALS = /^\d+(e[-+]?\d+)?%?$/i
/**
 * Matches a setting whose name and value are separated by `=`, or by a colon without a space. Its
 * groups are the name, the separator and the value.
 */
const NEARLY_YAML_REGEX = /^\s*(?:- *)?["'“”]?([\w.]+)["'“”]?(\s*=\s*|:(?=[^\s:]))(.+)$/
/** Only this many characters of a line are examined; a setting with its value is shorter. */
const MAX_LINE_LENGTH = 500

/** Says how to write something like `steps = 3` or `steps:3`; null if it is something else. */
export function adviseYamlSyntax(text: string, isKnown: (name: string) => boolean): string | null {
  const [, name = '', separator = '', value = ''] =
    NEARLY_YAML_REGEX.exec(text.slice(0, MAX_LINE_LENGTH)) ?? []
  if (!isKnown(name)) return null
  const reason =
    separator === ':' ? 'a space must follow the colon' : 'expected a colon instead of ='
  return `got ${truncateText(text.trim())}; ${reason}: ${truncateText(`${name}: ${value.trim()}`)}`
}

/** Removes curly quotes, which YAML takes for a part of the text. */
export const stripQuotes = (text: string): string =>
  /^["'“”„‘’](.*)["'“”‘’]$/.exec(text)?.[1] ?? text

const integerPaths = new Set(
  flattenVariantFields(runFields).flatMap((field) =>
    field.kind === 'number' && field.integer ? [field.path] : [],
  ),
)

/**
 * Expands `1-5`, `1..5` or `1, 2, 3` to a list of integers. Returns null if the text is no such
 * list, or the setting takes no integers.
 */
export function expandIntegerList(name: string, typedText: string): number[] | null {
  if (!integerPaths.has(name) || Number.isInteger(parseFieldNumber(name, typedText))) return null
  const text = stripQuotes(typedText.trim())
  if (/^\d+(?:\s*,\s*\d+)+$/.test(text)) return text.split(',').map(Number)
  const rangeMatch = /^(\d+)\s*(?:\p{Pd}|\.{2,3}|…|to)\s*(\d+)$/u.exec(text)
  if (!rangeMatch) return null
  const [first, last] = rangeMatch.slice(1).map(Number)
  return first <= last && last - first < MAX_RANGE_LENGTH
    ? Array.from({ length: last - first + 1 }, (_, i) => first + i)
    : null
}

const switchWords = new Map(
  Object.entries({ true: true, yes: true, on: true, false: false, no: false, off: false }),
)

/**
 * Normalizes the value of a setting: a number may have a decimal comma, a switch may be `yes`, and
 * names may be in curly quotes.
 */
export function normalizeTypedValue(name: string, value: unknown): string | boolean {
  if (typeof value === 'boolean') return value
  const kind = isPrivacySwitch(name) ? 'switch' : fieldByPath.get(name)?.kind
  if (kind === 'text' || kind === 'lines' || kind === 'names') return String(value)
  const word = stripQuotes(String(value))
  if (kind === 'switch') return switchWords.get(word.toLowerCase()) ?? word
  return String(parseFieldNumber(name, word) ?? word)
}
