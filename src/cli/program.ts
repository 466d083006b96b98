import { Command } from 'commander'
import { ConfigError } from '../engine/index.ts'
import { createAlgorithmsCommand } from './commands/algorithms.ts'
import { createCompletionCommand } from './commands/completion.ts'
import { createDatasetsCommand } from './commands/datasets.ts'
import { createRunCommand } from './commands/run.ts'
import { createServeCommand } from './commands/serve.ts'
import { createSimulateCommand } from './commands/simulate.ts'
import { createTraceCommand } from './commands/trace.ts'
import { createWorkerCommand } from './commands/worker.ts'
import type { Extras } from './extras.ts'
import { handleRepeatedFlags } from './flags/repeated-flags.ts'
import { addExamplesToHelp } from './help/examples.ts'
import { applyHelpStyle } from './help/help-style.ts'
import { commandName } from './system/paths.ts'
import { addPathResolution } from './system/user-paths.ts'

/** Builds the command line, with the commands of the core and of the extras, which are plug-ins. */
export function createLabProgram(extras: Extras): Command {
  const program = new Command(commandName)
    .description('Tabswarm: a federated and decentralized learning lab in browser tabs')
    // A subcommand may have an option with the same name as one of its parent, such as --queue of
    // `sweep` and `sweep work`.
    .enablePositionalOptions()
    .commandsGroup('Train:')
    .addCommand(createServeCommand())
    .addCommand(createRunCommand(extras))
    .addCommand(createSimulateCommand(extras))
    .addCommand(createWorkerCommand(extras))
    .commandsGroup('Look up and prepare:')
    .addCommand(createAlgorithmsCommand())
    .addCommand(createDatasetsCommand())
    .addCommand(createTraceCommand())
    .addCommand(createCompletionCommand())
    .helpCommand(true)
  for (const extra of extras.commands)
    for (const command of extra.commands?.(extras) ?? [])
      program.commandsGroup(extra.helpGroup).addCommand(command)
  return handleRepeatedFlags(addPathResolution(applyHelpStyle(addExamplesToHelp(program, extras))))
}

/**
 * Refuses flags that were mangled by copying. Word and chat programs turn two hyphens into a long
 * dash, and web pages have spaces at which a shell does not split.
 * @throws ConfigError naming the flag
 */
export function refuseMangledFlags(args: readonly string[]): void {
  for (const arg of args) {
    const [, dashes, name, unusualSpace] =
      /^([\p{Pd}\u2212\u00ad]+)(\p{L}[\w-]*)([^\S ])?/u.exec(arg) ?? []
    if (name === undefined) continue
    const flag = name.length === 1 ? `-${name}` : `--${name}`
    if (dashes !== '-' && dashes !== '--')
      throw new ConfigError([
        {
          field: arg,
          message: `begins with the dash “${dashes}”, which programs do not read; write ${flag}`,
        },
      ])
    if (unusualSpace)
      throw new ConfigError([
        {
          field: flag,
          message: 'is followed by a space that was copied from a page; type this space again',
        },
      ])
  }
}
