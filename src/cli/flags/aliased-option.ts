/*
 * Supports flags and values with two names (engine/settings/versions/aliases.ts). Help and
 * completion offer the standard name, and commands get the stored name, which is the older one.
 */

import { type Argument, type Command, Option } from 'commander'
import { findStandardName, toStandardValue, toStoredValue } from '../../engine/index.ts'
import { getStoredFieldName, toFlag } from '../../library/index.ts'

/** An option that also accepts its stored name, if that differs from the standard one. */
export class AliasedOption extends Option {
  private readonly storedOption: Option

  /**
   * @param path the stored name, such as `privacy.noise`
   * @param usage the standard flag with its value, such as `--noise-multiplier <number>`
   */
  constructor(path: string, usage: string, description: string) {
    const storedFlag = toFlag(getStoredFieldName({ path }))
    // Of two long flags, commander suggests the second after a typing error, so the standard flag
    // comes second here. The next line puts it first for the help.
    super(findStandardName(path) ? `${storedFlag}, ${usage}` : usage, description)
    if (findStandardName(path)) this.flags = usage.replace(/^\S+/, `$&, ${storedFlag}`)
    this.storedOption = new Option(storedFlag)
  }

  override attributeName(): string {
    return this.storedOption.attributeName()
  }
}

/** For each option or argument, the help lines about its renamed values. */
const renameNotesByParameter = new WeakMap<Option | Argument, string[]>()

/**
 * Makes an option or argument with choices also accept their standard names, alone or separated by
 * commas.
 */
export function addValueAliases<Parameter extends Option | Argument>(
  path: string,
  parameter: Parameter,
): Parameter {
  const { argChoices = [], parseArg } = parameter
  const renamedValues = argChoices.filter((value) => toStandardValue(path, value) !== value)
  if (renamedValues.length === 0) return parameter
  renameNotesByParameter.set(
    parameter,
    renamedValues.map((value) => `${value} is now ${toStandardValue(path, value)}`),
  )
  parameter.argChoices = argChoices.map((value) => toStandardValue(path, value))
  parameter.argParser<unknown>((text, previousValue) => {
    const storedText = text.replace(/[^,]+/g, (value) => toStoredValue(path, value))
    return parseArg ? parseArg(storedText, previousValue) : storedText
  })
  return parameter
}

/** Returns the section of a command's help that lists the older names of its values, or ''. */
export function formatOlderNamesHelp({ options, registeredArguments }: Command): string {
  const lines = [...registeredArguments, ...options].flatMap((parameter) =>
    (renameNotesByParameter.get(parameter) ?? []).map(
      (line) => `    ${parameter instanceof Option ? `${parameter.long} ` : ''}${line}`,
    ),
  )
  return lines.length > 0 ? `\nOlder names:\n${lines.join('\n')}` : ''
}
