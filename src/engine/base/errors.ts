/**
 * An error that the user can fix. The message says what was given, what was expected and what to
 * do.
 */
export class LabError extends Error {
  constructor(
    readonly kind:
      | 'partition'
      | 'topology'
      | 'batch'
      | 'dataset'
      | 'backend'
      | 'model'
      | 'reference'
      | 'diverged',
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options)
  }
}

export const getErrorMessage = (error: unknown): string =>
  error instanceof Error ? error.message : String(error)

/** Messages quote at most this many characters of a wrong value, which is about a line. */
const MAX_QUOTED_LENGTH = 80

/** Returns the beginning of a text that may be very long, as one line. */
export function truncateText(text: string): string {
  const beginning =
    text.length > MAX_QUOTED_LENGTH ? `${text.slice(0, MAX_QUOTED_LENGTH - 1)}…` : text
  return beginning.replace(/[\s\p{Cc}]+/gu, ' ')
}

/** Quotes a wrong value in a message, as the beginning of its JSON. */
export function quoteValue(value: unknown): string {
  if (value === undefined) return 'nothing'
  if (typeof value === 'bigint') return `the BigInt ${truncateText(String(value))}`
  if (typeof value === 'string')
    return JSON.stringify(
      value.length > MAX_QUOTED_LENGTH ? `${value.slice(0, MAX_QUOTED_LENGTH - 1)}…` : value,
    )
  try {
    return truncateText(JSON.stringify(value))
  } catch {
    // JSON from strangers can be nested so deeply that it can be parsed but not written.
    return 'something nested too deeply'
  }
}

/** Matches the beginning of most messages about a field: the wrong value, as JSON. */
export const WRONG_VALUE_PATTERN = /^got ("(?:[^"\\]|\\.)*"|[^;]*);/

/**
 * Returns the advice in an error message, as a sentence. The wrong value is left out, because the
 * form shows it beside the message.
 */
export const extractAdvice = (message: string): string =>
  asSentence(message.replace(WRONG_VALUE_PATTERN, '').trim())

export const asSentence = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}${/[.?!]$/.test(text) ? '' : '.'}`

/** Messages name at most this many files and only count the others. */
const MAX_LISTED_NAMES = 5

/** Joins the first few names with commas, and counts the rest: "a, b, c, d, e and 2 more". */
export function formatNameList(names: readonly string[]): string {
  const omittedCount = names.length - MAX_LISTED_NAMES
  return omittedCount > 0
    ? `${names.slice(0, MAX_LISTED_NAMES).join(', ')} and ${omittedCount} more`
    : names.join(', ')
}

/** Returns the function's result, or the message of the `LabError` that it throws. */
export function catchLabError<T>(compute: () => T): T | string {
  try {
    return compute()
  } catch (error) {
    if (error instanceof LabError) return error.message
    throw error
  }
}
