import { Argument, Command } from 'commander'
import { buildCompletionScript, completionShells, type Shell } from '../completion/index.ts'
import { createNameParser } from '../flags/flag-values.ts'
import { labScript } from '../system/paths.ts'

/** `lab completion SHELL`: prints a script for the shell to source. */
export function createCompletionCommand(): Command {
  return new Command('completion')
    .description(
      'Print a script that adds the command `lab` to your shell, with completion of commands, options and values',
    )
    .addArgument(
      new Argument('<shell>', 'which')
        .choices(completionShells)
        .argParser(createNameParser(completionShells)),
    )
    .addHelpText('after', describeInstallation())
    .action((shell: Shell, _, { parent }: Command) => {
      if (parent) process.stdout.write(buildCompletionScript(shell, parent, labScript))
    })
}

/**
 * Returns the help on installing the script. The script lists the current commands and flags, so a
 * saved copy must be written again after an update.
 */
function describeInstallation(): string {
  const script = `node '${labScript}' completion`
  return `
It takes effect where it is sourced. To have it in every new shell, add a line:
  bash, to ~/.bashrc:                    eval "$(${script} bash)"
  zsh, to ~/.zshrc:                      eval "$(${script} zsh)"
  fish, to ~/.config/fish/config.fish:   ${script} fish | source
The line takes about a second. A file with its output is sourced at once, but has to be written again after an update of the lab.`
}
