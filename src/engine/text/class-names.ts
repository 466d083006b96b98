/*
 * The names of classes: how they are joined into one text, compared and sorted.
 */

/** The largest number of classes for models of own images, because a label is one byte. */
export const MAX_CLASSES = 256
/** The largest number of characters in the name of a class. */
export const MAX_CLASS_NAME_LENGTH = 100

/** Matches one name of a list: in quotes, with inner quotes doubled, or up to the next comma. */
const LIST_ITEM_PATTERN = /\s*(?:"((?:[^"]|"")*)"|([^\s",][^,]*|))\s*(?:,|$)/y

/**
 * Joins names of classes into one text, as in fields, addresses, flags and model files: `cat, dog`.
 * If that would be ambiguous, names are quoted as in CSV: `"cat, tabby", dog`.
 */
export function joinNames(names: readonly string[], separator = ', '): string {
  const unquoted = names.join(separator)
  if (JSON.stringify(splitNames(unquoted)) === JSON.stringify(names)) return unquoted
  return names
    .map((name) => (/[",]/.test(name) ? `"${name.replaceAll('"', '""')}"` : name))
    .join(separator)
}

/**
 * Splits a text that joinNames has written. Quotes count only if they enclose a comma or another
 * quote, so `"a", "b"` are names with quotes.
 */
export function splitNames(text: string): string[] {
  return (splitQuotedNames(text) ?? text.split(',')).map((name) => name.trim())
}

function splitQuotedNames(text: string): string[] | null {
  if (!text.includes('"')) return null
  const names: string[] = []
  let areQuotesNeeded = false
  LIST_ITEM_PATTERN.lastIndex = 0
  while (LIST_ITEM_PATTERN.lastIndex < text.length) {
    const item = LIST_ITEM_PATTERN.exec(text)
    if (!item) return null
    const [, quoted, plain] = item
    areQuotesNeeded ||= quoted !== undefined && /,|""/.test(quoted)
    names.push(quoted?.replaceAll('""', '"') ?? plain)
  }
  return areQuotesNeeded ? names : null
}

/**
 * Returns the same text for names that people would consider equal: those that differ only in
 * letter case, or in how Unicode writes accents.
 */
export const toComparableName = (name: string): string => name.normalize('NFC').toLowerCase()

/**
 * Compares two names as people sort them: 1, 2, 10, and cat, Dog, eel. Models number their classes
 * by this order, so it must be the same everywhere. That rules out `Intl.Collator`, whose order
 * depends on the language and on the browser's version.
 */
export function compareNames(a: string, b: string): number {
  const [left, right] = [splitForSorting(a), splitForSorting(b)]
  for (const [i, part] of left.entries()) {
    const order = i < right.length ? compareParts(part, right[i]) : 1
    if (order !== 0) return order
  }
  return left.length - right.length || compareCodeUnits(a, b)
}

/** Splits a name into numbers and what is between them, without letter case and accents. */
const splitForSorting = (name: string) =>
  toComparableName(name)
    .normalize('NFD')
    .replace(/[\u0300-\u036f]/g, '')
    .match(/\d+|\D+/g) ?? []

function compareParts(a: string, b: string): number {
  if (!/^\d/.test(a) || !/^\d/.test(b)) return compareCodeUnits(a, b)
  // Numbers are compared by their digits, since they may be too long for a float.
  const [left, right] = [a, b].map((digits) => digits.replace(/^0+/, ''))
  return left.length - right.length || compareCodeUnits(left, right)
}

const compareCodeUnits = (a: string, b: string) => (a < b ? -1 : Number(a > b))
