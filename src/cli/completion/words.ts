import type { Argument, Command, Option } from 'commander'

/** The values that an option or argument can take. */
export type KnownWords =
  | { kind: 'names'; names: readonly string[] }
  /** several names, separated by commas */
  | { kind: 'list'; names: readonly string[] }
  | { kind: 'files' }
  /** values that cannot be completed, such as numbers */
  | { kind: 'other' }

export interface OptionWords {
  /** `--model` */
  flag: string
  summary: string
  /** null for an option without a value */
  values: KnownWords | null
}

/** The words that can follow a command. */
export interface CommandWords {
  /** `['bench', 'engine']`; empty for `lab` itself */
  path: string[]
  commands: { name: string; summary: string }[]
  options: OptionWords[]
  /** values of the first argument; null if there is none */
  argument: KnownWords | null
}

/**
 * Lists the words of a command and, after it, of all its subcommands. They come from the same
 * definitions that parse the command line.
 */
export function completionWords(command: Command, path: string[] = []): CommandWords[] {
  const own: CommandWords = {
    path,
    commands: command.commands.map((one) => ({
      name: one.name(),
      summary: summaryOf(one.description()),
    })),
    options: command
      .createHelp()
      .visibleOptions(command)
      .flatMap(({ long }, i, all) =>
        long
          ? [{ flag: long, summary: summaryOf(all[i].description), values: valuesOf(all[i]) }]
          : [],
      ),
    argument:
      command.registeredArguments.length > 0
        ? valuesBehind(command.registeredArguments[0], command.registeredArguments[0].name())
        : null,
  }
  return [own, ...command.commands.flatMap((one) => completionWords(one, [...path, one.name()]))]
}

function valuesOf(option: Option): KnownWords | null {
  return option.required || option.optional ? valuesBehind(option, option.flags) : null
}

/** @param usage how the help describes the value: `--out <folder>` */
function valuesBehind({ argChoices }: Option | Argument, usage: string): KnownWords {
  if (argChoices) return { kind: usage.includes('<list>') ? 'list' : 'names', names: argChoices }
  return { kind: /file|folder/.test(usage) ? 'files' : 'other' }
}

/** The first part of a description, which is short enough to stand beside a word in a list. */
const summaryOf = (description: string) => description.split(/[;:.]( |$)/)[0]
