/*
 * Decides what a flag means that is given twice. Commander alone would silently keep the last value.
 */

import type { Command, Option } from 'commander'
import { ConfigError, quoteValue } from '../../engine/index.ts'

/** The placeholders of the options whose value is a list with commas. */
const LIST_PLACEHOLDER_PATTERN = /<(?:list|names|columns|words|pairs|settings)>/

/**
 * Makes a command and all its subcommands merge the lists of a repeated flag, and refuse any other
 * flag that has two different values.
 */
export function handleRepeatedFlags(command: Command): Command {
  for (const subcommand of command.commands) handleRepeatedFlags(subcommand)
  for (const option of command.options) {
    const texts = new Set<string>()
    // This listener runs after commander's own, which has set the last value.
    command.on(`option:${option.name()}`, (text?: string | null) => {
      // A switch without a value is on.
      texts.add(text ?? 'true')
      if (texts.size > 1)
        command.setOptionValueWithSource(option.attributeName(), merge(option, [...texts]), 'cli')
    })
  }
  return command
}

/** @throws ConfigError if the option does not take a list */
function merge(option: Option, texts: readonly string[]): unknown {
  if (!LIST_PLACEHOLDER_PATTERN.test(option.flags))
    throw new ConfigError([
      {
        field: `--${option.name()}`,
        message: `is given twice, as ${texts.map(quoteValue).join(' and as ')}; allowed: one value`,
      },
    ])
  const list = texts.join(',')
  return option.parseArg ? option.parseArg(list, undefined) : list
}
