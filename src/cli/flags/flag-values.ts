/* Options that check their values, names or numbers, and say what is allowed. */

import { InvalidArgumentError, type Option } from 'commander'
import {
  allowedNames,
  ConfigError,
  didYouMean,
  type NumberRange,
  readAllowed,
} from '../../engine/index.ts'

/**
 * An option that lists these names in help and completion, but takes any text. Whoever reads the
 * option must check it.
 */
export function offering(option: Option, names: readonly string[]): Option {
  return option.choices(names).argParser((text: string) => text)
}

/** An option that takes one of the names, and suggests a similar one after a typing error. */
export function oneOf(option: Option, names: readonly string[]): Option {
  return option.choices(names).argParser(parseOneOf(names))
}

/** An option that takes several of the names, separated by commas. Repeated names are dropped. */
export function listOf(option: Option, names: readonly string[]): Option {
  return option.choices(names).argParser((text: string) => {
    const chosen = [...new Set(text.split(','))]
    const unknown = chosen.find((name) => !names.includes(name))
    if (unknown === undefined) return chosen
    throw new InvalidArgumentError(
      `got "${unknown}"; allowed, with commas: ${names.join(', ')}${didYouMean(unknown, names)}`,
    )
  })
}

/** Makes the parser of an option or argument that must be one of the names. */
export function parseOneOf(names: readonly string[]): (text: string) => string {
  return (text) => {
    if (!names.includes(text)) throw new InvalidArgumentError(allowedNames(text, names))
    return text
  }
}

/**
 * Makes the parser of a numeric option. If a text such as `1.000` can mean two numbers, it says on
 * stderr which one it has taken.
 */
export function parseNumber(flag: string, allowed: NumberRange): (text: string) => number {
  return (text) => {
    const { value, said } = readAllowed(text, allowed)
    if (value === null) throw new ConfigError([{ field: flag, message: said ?? '' }])
    if (said) process.stderr.write(`${flag}: ${said}\n`)
    return value
  }
}

export const parseWholeFrom1 = (flag: string) => parseNumber(flag, { integer: true, min: 1 })
