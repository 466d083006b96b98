import type { Argument, Command, HelpConfiguration, Option } from 'commander'
import { truncateText } from '../../engine/index.ts'
import { explainOldFlag } from '../flags/old-flags.ts'

/** Lists choices and defaults in the same way as errors and the dashboard's form do. */
const helpStyle: HelpConfiguration = {
  minWidthToWrap: 20,
  optionDescription: describeWithChoices,
  argumentDescription: describeWithChoices,
}

function describeWithChoices({
  description,
  argChoices,
  defaultValue,
  defaultValueDescription,
}: Option | Argument): string {
  const choices = argChoices ? `: ${argChoices.join(', ')}` : ''
  const shownDefault =
    defaultValueDescription ?? (typeof defaultValue === 'boolean' ? undefined : defaultValue)
  return `${description}${choices}${shownDefault === undefined ? '' : ` (default ${shownDefault})`}`
}

/** Gives a command and all its subcommands the same style of help and errors. */
export function applyHelpStyle(command: Command): Command {
  for (const subcommand of command.commands) applyHelpStyle(subcommand)
  const names = command.commands.map((subcommand) => subcommand.name()).join(', ')
  return command
    .configureHelp(helpStyle)
    .configureOutput({
      outputError: (message, write) => write(explainOldFlag(message) ?? truncateLongLines(message)),
    })
    .showHelpAfterError(`${names ? `commands: ${names} ` : ''}(--help says more)`)
}

/** Paths, and other words that programs print, are shorter than this. */
const MAX_WORD_LENGTH = 250
/** Enough for an error that lists all allowed names. */
const MAX_LINE_LENGTH = 1_000

/** Shortens a message for the terminal, because it may quote megabytes of wrong input. */
export const truncateLongLines = (message: string): string =>
  message.split('\n').map(truncateLine).join('\n')

function truncateLine(line: string): string {
  const words = line
    .split(' ')
    .map((word) => (word.length > MAX_WORD_LENGTH ? truncateText(word) : word))
  const shortenedLine = words.join(' ')
  return shortenedLine.length > MAX_LINE_LENGTH
    ? `${shortenedLine.slice(0, MAX_LINE_LENGTH / 2)} … ${shortenedLine.slice(-MAX_LINE_LENGTH / 2)}`
    : shortenedLine
}
