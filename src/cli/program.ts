import { Command } from 'commander'
import { ConfigError } from '../engine/index.ts'
import { algorithmsCommand } from './commands/algorithms.ts'
import { attacksCommand } from './commands/attacks.ts'
import { benchCommand } from './commands/bench.ts'
import { completionCommand } from './commands/completion.ts'
import { datasetsCommand } from './commands/datasets.ts'
import { evaluateCommand } from './commands/evaluate.ts'
import { exportCommand } from './commands/export.ts'
import { paperCommand } from './commands/paper.ts'
import { predictCommand } from './commands/predict.ts'
import { quadraticCommand } from './commands/quadratic.ts'
import { recordCommand } from './commands/record.ts'
import { reportCommand } from './commands/report.ts'
import { runCommand } from './commands/run.ts'
import { serveCommand } from './commands/serve.ts'
import { simulateCommand } from './commands/simulate.ts'
import { sweepCommand } from './commands/sweep.ts'
import { traceCommand } from './commands/trace.ts'
import { verifyCommand } from './commands/verify.ts'
import { workerCommand } from './commands/worker.ts'
import { writeCommand } from './commands/write.ts'
import { withExamples } from './help/examples.ts'
import { styled } from './help/help-style.ts'
import { commandName, isPackage } from './system/paths.ts'
import { takingPaths } from './system/user-paths.ts'

/** The whole command line. */
export function labProgram(): Command {
  const program = new Command(commandName)
    .description('Tabswarm: a federated and decentralized learning lab in browser tabs')
    // A subcommand may have an option with the same name as one of its parent, such as --queue of `sweep` and `sweep work`.
    .enablePositionalOptions()
    .addCommand(serveCommand())
    .addCommand(runCommand())
    .addCommand(workerCommand())
    .addCommand(simulateCommand())
    .addCommand(sweepCommand())
    .addCommand(paperCommand())
    .addCommand(recordCommand())
    .addCommand(reportCommand())
    .addCommand(traceCommand())
    .addCommand(evaluateCommand())
    .addCommand(predictCommand())
    .addCommand(writeCommand())
    .addCommand(exportCommand())
    .addCommand(verifyCommand())
    .addCommand(quadraticCommand())
    .addCommand(algorithmsCommand())
    .addCommand(attacksCommand())
    .addCommand(datasetsCommand())
    .addCommand(completionCommand())
  // `bench` builds a page from the sources, which the npm package does not contain.
  if (!isPackage) program.addCommand(benchCommand())
  return takingPaths(styled(withExamples(program)))
}

/** Word and chats make one long dash of two hyphens, and pages copy spaces that a shell takes for letters. @throws ConfigError naming them */
export function refuseCopiedSigns(args: readonly string[]): void {
  for (const arg of args) {
    const [, signs, name, space] = /^([\p{Pd}\u2212\u00ad]+)(\p{L}[\w-]*)([^\S ])?/u.exec(arg) ?? []
    if (name === undefined) continue
    const flag = name.length === 1 ? `-${name}` : `--${name}`
    if (signs !== '-' && signs !== '--')
      throw new ConfigError([{ field: arg, message: `begins with the dash “${signs}”, which programs do not read; write ${flag}` }])
    if (space)
      throw new ConfigError([{ field: flag, message: 'is followed by a space that was copied from a page; type this space again' }])
  }
}
