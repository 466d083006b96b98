/*
 * Flags and values with two names (engine/settings/versions/aliases.ts). Help and completion offer
 * the standard name, and commands get the stored one.
 */

import { type Argument, type Command, Option } from 'commander'
import { findStandardName, toStandardValue, toStoredValue } from '../../engine/index.ts'
import { getStoredFieldName, toFlag } from '../../library/index.ts'

/** An option that also answers to its stored name, if that is another one. */
export class AliasedOption extends Option {
  private readonly stored: Option

  /**
   * @param path the stored name: `privacy.noise`
   * @param usage with the standard flag: `--noise-multiplier <number>`
   */
  constructor(path: string, usage: string, description: string) {
    const stored = toFlag(getStoredFieldName({ path }))
    // Of two long flags, commander suggests the second after a typing error. Help shows that one
    // first.
    super(findStandardName(path) ? `${stored}, ${usage}` : usage, description)
    if (findStandardName(path)) this.flags = usage.replace(/^\S+/, `$&, ${stored}`)
    this.stored = new Option(stored)
  }

  override attributeName(): string {
    return this.stored.attributeName()
  }
}

const olderValues = new WeakMap<Option | Argument, string[]>()

/**
 * Lets an option or argument with choices take their standard names too, alone or with commas
 * between them.
 */
export function withValueAliases<Taken extends Option | Argument>(
  path: string,
  taken: Taken,
): Taken {
  const { argChoices = [], parseArg } = taken
  const renamed = argChoices.filter((value) => toStandardValue(path, value) !== value)
  if (renamed.length === 0) return taken
  olderValues.set(
    taken,
    renamed.map((value) => `${value} is now ${toStandardValue(path, value)}`),
  )
  taken.argChoices = argChoices.map((value) => toStandardValue(path, value))
  taken.argParser<unknown>((text, before) => {
    const stored = text.replace(/[^,]+/g, (value) => toStoredValue(path, value))
    return parseArg ? parseArg(stored, before) : stored
  })
  return taken
}

/** The end of a command's help, with the older names of its values; empty if there are none. */
export function olderNamesOf({ options, registeredArguments }: Command): string {
  const lines = [...registeredArguments, ...options].flatMap((taken) =>
    (olderValues.get(taken) ?? []).map(
      (line) => `    ${taken instanceof Option ? `${taken.long} ` : ''}${line}`,
    ),
  )
  return lines.length > 0 ? `\nOlder names:\n${lines.join('\n')}` : ''
}
