import type { Argument, Command, HelpConfiguration, Option } from 'commander'
import { shortened } from '../../engine/index.ts'
import { olderNamesOf } from '../flags/aliased-option.ts'

/** Lists choices and defaults in the same way as errors and the dashboard's form do. */
const helpStyle: HelpConfiguration = {
  minWidthToWrap: 20,
  optionDescription: withChoices,
  argumentDescription: withChoices,
}

function withChoices({
  description,
  argChoices,
  defaultValue,
  defaultValueDescription,
}: Option | Argument): string {
  const choices = argChoices ? `: ${argChoices.join(', ')}` : ''
  const initial =
    defaultValueDescription ?? (typeof defaultValue === 'boolean' ? undefined : defaultValue)
  return `${description}${choices}${initial === undefined ? '' : ` (default ${initial})`}`
}

/** Gives a command and all its subcommands the same style of help and errors. */
export function styled(command: Command): Command {
  for (const one of command.commands) styled(one)
  const names = command.commands.map((one) => one.name()).join(', ')
  return command
    .configureHelp(helpStyle)
    .addHelpText('after', olderNamesOf(command))
    .configureOutput({ outputError: (message, write) => write(shortLines(message)) })
    .showHelpAfterError(`${names ? `commands: ${names} ` : ''}(--help says more)`)
}

/** Paths, and other words that programs print, are shorter than this. */
const MAX_WORD_LENGTH = 250
/** Enough for an error that lists all allowed names. */
const MAX_LINE_LENGTH = 1_000

/** Shortens a message for the terminal, because it may quote megabytes of wrong input. */
export const shortLines = (message: string): string => message.split('\n').map(shortLine).join('\n')

function shortLine(line: string): string {
  const words = line
    .split(' ')
    .map((word) => (word.length > MAX_WORD_LENGTH ? shortened(word) : word))
  const short = words.join(' ')
  return short.length > MAX_LINE_LENGTH
    ? `${short.slice(0, MAX_LINE_LENGTH / 2)} … ${short.slice(-MAX_LINE_LENGTH / 2)}`
    : short
}
