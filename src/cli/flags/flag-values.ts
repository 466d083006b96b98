/*
 * Parsers for options whose values are names or numbers. Their errors say what is allowed.
 */

import { InvalidArgumentError, type Option } from 'commander'
import {
  ConfigError,
  describeAllowedNames,
  didYouMean,
  type NumberRange,
  readNumberInRange,
} from '../../engine/index.ts'

/**
 * Makes an option list these names in help and completion, but accept any text. The code that reads
 * the option must check it.
 */
export function suggestNames(option: Option, names: readonly string[]): Option {
  return option.choices(names).argParser((text: string) => text)
}

/** Makes an option accept one of the names, and suggest a similar one after a typing error. */
export function acceptOneOf(option: Option, names: readonly string[]): Option {
  return option.choices(names).argParser(createNameParser(names))
}

/** Makes an option accept several of the names, separated by commas. Repeated names are dropped. */
export function acceptListOf(option: Option, names: readonly string[]): Option {
  return option.choices(names).argParser((text: string) => {
    const chosenNames = [...new Set(text.split(','))]
    const unknownName = chosenNames.find((name) => !names.includes(name))
    if (unknownName === undefined) return chosenNames
    throw new InvalidArgumentError(
      `got "${unknownName}"; allowed, with commas: ${names.join(', ')}${didYouMean(unknownName, names)}`,
    )
  })
}

/** Makes the parser of an option or argument that must be one of the names. */
export function createNameParser(names: readonly string[]): (text: string) => string {
  return (text) => {
    if (!names.includes(text)) throw new InvalidArgumentError(describeAllowedNames(text, names))
    return text
  }
}

/**
 * Makes the parser of a numeric option. If a text such as `1.000` can mean two numbers, it says on
 * stderr which one it has taken.
 */
export function createNumberParser(flag: string, range: NumberRange): (text: string) => number {
  return (text) => {
    const { value, message } = readNumberInRange(text, range)
    if (value === null) throw new ConfigError([{ field: flag, message: message ?? '' }])
    if (message) process.stderr.write(`${flag}: ${message}\n`)
    return value
  }
}

export const createPositiveIntegerParser = (flag: string) =>
  createNumberParser(flag, { integer: true, min: 1 })
