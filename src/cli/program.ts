import { Command } from 'commander'
import { ConfigError } from '../engine/index.ts'
import { algorithmsCommand } from './commands/algorithms.ts'
import { completionCommand } from './commands/completion.ts'
import { datasetsCommand } from './commands/datasets.ts'
import { runCommand } from './commands/run.ts'
import { serveCommand } from './commands/serve.ts'
import { simulateCommand } from './commands/simulate.ts'
import { traceCommand } from './commands/trace.ts'
import { workerCommand } from './commands/worker.ts'
import type { Extras } from './extras.ts'
import { withExamples } from './help/examples.ts'
import { styled } from './help/help-style.ts'
import { commandName } from './system/paths.ts'
import { takingPaths } from './system/user-paths.ts'

/** The whole command line. */
export function labProgram(extras: Extras): Command {
  const program = new Command(commandName)
    .description('Tabswarm: a federated and decentralized learning lab in browser tabs')
    // A subcommand may have an option with the same name as one of its parent, such as --queue of
    // `sweep` and `sweep work`.
    .enablePositionalOptions()
    .addCommand(serveCommand())
    .addCommand(runCommand(extras))
    .addCommand(workerCommand(extras))
    .addCommand(simulateCommand(extras))
    .addCommand(traceCommand())
    .addCommand(algorithmsCommand())
    .addCommand(datasetsCommand())
    .addCommand(completionCommand())
  for (const command of extras.commands.flatMap((extra) => extra.commands?.(extras) ?? []))
    program.addCommand(command)
  return takingPaths(styled(withExamples(program, extras)))
}

/**
 * Word and chats make one long dash of two hyphens, and pages copy spaces that a shell takes for
 * letters.
 * @throws ConfigError naming them
 */
export function refuseCopiedSigns(args: readonly string[]): void {
  for (const arg of args) {
    const [, signs, name, space] = /^([\p{Pd}\u2212\u00ad]+)(\p{L}[\w-]*)([^\S ])?/u.exec(arg) ?? []
    if (name === undefined) continue
    const flag = name.length === 1 ? `-${name}` : `--${name}`
    if (signs !== '-' && signs !== '--')
      throw new ConfigError([
        {
          field: arg,
          message: `begins with the dash “${signs}”, which programs do not read; write ${flag}`,
        },
      ])
    if (space)
      throw new ConfigError([
        {
          field: flag,
          message: 'is followed by a space that was copied from a page; type this space again',
        },
      ])
  }
}
