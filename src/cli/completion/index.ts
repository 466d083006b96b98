import type { Command } from 'commander'
import { buildBashCompletion } from './bash.ts'
import { buildFishCompletion } from './fish.ts'
import { listCompletionWords } from './words.ts'
import { buildZshCompletion } from './zsh.ts'

const scriptBuilders = {
  bash: buildBashCompletion,
  zsh: buildZshCompletion,
  fish: buildFishCompletion,
}

export type Shell = keyof typeof scriptBuilders
export const completionShells = Object.keys(scriptBuilders) as Shell[]

/**
 * Returns a script for the shell. It defines the command `lab`, and completes its commands, options
 * and values.
 * @param scriptPath the module that starts the lab
 */
export function buildCompletionScript(shell: Shell, program: Command, scriptPath: string): string {
  const escapedPath =
    shell === 'fish' ? scriptPath.replace(/['\\]/g, '\\$&') : scriptPath.replaceAll("'", "'\\''")
  return scriptBuilders[shell](listCompletionWords(program), `node '${escapedPath}'`)
}
