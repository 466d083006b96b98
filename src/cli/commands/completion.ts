import { Argument, Command } from 'commander'
import { completionScript, type Shell, shells } from '../completion/index.ts'
import { parseOneOf } from '../flags/flag-values.ts'
import { labScript } from '../system/paths.ts'

/** `lab completion SHELL`: prints a script for the shell to source. */
export function completionCommand(): Command {
  return new Command('completion')
    .description(
      'Print a script that adds the command `lab` to your shell, with completion of commands, options and values',
    )
    .addArgument(new Argument('<shell>', 'which').choices(shells).argParser(parseOneOf(shells)))
    .addHelpText('after', installation())
    .action((shell: Shell, _, { parent }: Command) => {
      if (parent) process.stdout.write(completionScript(shell, parent, labScript))
    })
}

/**
 * Says how to install the script. It lists today's commands and flags, so a saved copy must be
 * written again after an update.
 */
function installation(): string {
  const script = `node '${labScript}' completion`
  return `
It takes effect where it is sourced. To have it in every new shell, add a line:
  bash, to ~/.bashrc:                    eval "$(${script} bash)"
  zsh, to ~/.zshrc:                      eval "$(${script} zsh)"
  fish, to ~/.config/fish/config.fish:   ${script} fish | source
The line takes about a second. A file with its output is sourced at once, but has to be written again after an update of the lab.`
}
