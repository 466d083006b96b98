/* Parses JSON that people may have edited. Many editors allow comments and trailing commas. */

import stripJsonComments from 'strip-json-comments'
import { TextError } from './text-bytes.ts'

/** Matches a number with a decimal comma, as most of Europe writes it. */
const DECIMAL_COMMA_PATTERN = /:\s*(-?\d+),(\d+)\s*[,}\n]/

/** Removes comments and trailing commas from JSON. The rest stays in its lines. */
export const toStrictJson = (text: string): string =>
  stripJsonComments(text, { trailingCommas: true })

/** @throws TextError that names the wrong line */
export function parseJsonText(text: string): unknown {
  const strictJson = toStrictJson(text)
  try {
    return JSON.parse(strictJson)
  } catch (error) {
    if (strictJson.trim() === '') throw new TextError('is empty')
    const message = (error as Error).message.replace(/\s+/g, ' ')
    const [, whole, decimals] = DECIMAL_COMMA_PATTERN.exec(strictJson) ?? []
    if (decimals)
      throw new TextError(`is no JSON: write ${whole}.${decimals} instead of ${whole},${decimals}`)
    const [, position] = / in JSON at position (\d+)/.exec(message) ?? []
    const location =
      position === undefined
        ? ''
        : `line ${strictJson.slice(0, Number(position)).split('\n').length}: `
    throw new TextError(`is no JSON: ${location}${message.replace(/ in JSON at position.*/, '')}`)
  }
}
