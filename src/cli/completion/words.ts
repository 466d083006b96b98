/*
 * Extracts from the definitions of the commands the words that a shell can complete.
 */

import type { Argument, Command, Option } from 'commander'

/** The values that an option or argument can take. */
export type CompletableValues =
  | { kind: 'names'; names: readonly string[] }
  /** Several names, separated by commas. */
  | { kind: 'list'; names: readonly string[] }
  | { kind: 'files' }
  /** Values that cannot be completed, such as numbers. */
  | { kind: 'other' }

export interface OptionWords {
  /** `--model` */
  flag: string
  summary: string
  /** Null for an option without a value. */
  values: CompletableValues | null
}

/** The words that can follow a command. */
export interface CommandWords {
  /** `['bench', 'engine']`; empty for `lab` itself */
  path: string[]
  commands: { name: string; summary: string }[]
  options: OptionWords[]
  /** The values of the first argument; null if there is none. */
  argument: CompletableValues | null
}

/**
 * Lists the words of a command and, after it, of all its subcommands. They come from the same
 * definitions that parse the command line.
 */
export function listCompletionWords(command: Command, path: string[] = []): CommandWords[] {
  const ownWords: CommandWords = {
    path,
    commands: command.commands.map((subcommand) => ({
      name: subcommand.name(),
      summary: summarize(subcommand.description()),
    })),
    options: command
      .createHelp()
      .visibleOptions(command)
      .flatMap((option) =>
        option.long
          ? [
              {
                flag: option.long,
                summary: summarize(option.description),
                values: findOptionValues(option),
              },
            ]
          : [],
      ),
    argument:
      command.registeredArguments.length > 0
        ? classifyValues(command.registeredArguments[0], command.registeredArguments[0].name())
        : null,
  }
  return [
    ownWords,
    ...command.commands.flatMap((subcommand) =>
      listCompletionWords(subcommand, [...path, subcommand.name()]),
    ),
  ]
}

function findOptionValues(option: Option): CompletableValues | null {
  return option.required || option.optional ? classifyValues(option, option.flags) : null
}

/** @param usage how the help describes the value: `--out <folder>` */
function classifyValues({ argChoices }: Option | Argument, usage: string): CompletableValues {
  if (argChoices) return { kind: usage.includes('<list>') ? 'list' : 'names', names: argChoices }
  return { kind: /file|folder/.test(usage) ? 'files' : 'other' }
}

/**
 * Returns the first clause of a description, which is short enough to stand beside a word in a
 * list.
 */
const summarize = (description: string) => description.split(/[;:.]( |$)/)[0]
