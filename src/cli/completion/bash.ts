/*
 * Generates the completion script for bash. The script identifies the command that is being typed
 * by its path, such as `/sweep/show`.
 */

import type { CommandWords, CompletableValues } from './words.ts'

/**
 * Returns a script that also works in bash 3.2, which macOS has.
 * @param launcher the shell command that starts the lab
 */
export function buildBashCompletion(commands: CommandWords[], launcher: string): string {
  const subcommandPaths = commands.filter(({ path }) => path.length > 0).map(formatCommandPath)
  return `# Completion of lab for bash, made by: lab completion bash
lab() { ${launcher} "$@"; }

_lab() {
  local at='' word cur=\${COMP_WORDS[COMP_CWORD]} prev=\${COMP_WORDS[COMP_CWORD - 1]}
  # --flag=value comes as three words.
  [[ $prev == = ]] && prev=\${COMP_WORDS[COMP_CWORD - 2]}
  [[ $cur == = ]] && cur=''
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD - 1}"; do
    case "$at/$word" in ${subcommandPaths.join(' | ')}) at="$at/$word" ;; esac
  done
  COMPREPLY=()
  if [[ $cur != -* ]]; then
    case "$at $prev" in
${buildValueCases(commands)}
    esac
  fi
  case "$at" in
${commands.map(buildCommandCase).join('\n')}
  esac
}

_lab_names() {
  COMPREPLY=($(compgen -W "$1" -- "$cur"))
}

_lab_list() {
  local before=''
  [[ $cur == *,* ]] && before="\${cur%,*},"
  COMPREPLY=($(compgen -P "$before" -W "$1" -- "\${cur##*,}"))
  compopt -o nospace 2>/dev/null
}

_lab_files() {
  local IFS=$'\\n'
  COMPREPLY=($(compgen -W "$*" -- "$cur") $(compgen -f -- "$cur"))
}

complete -o filenames -F _lab lab
`
}

const formatCommandPath = ({ path }: CommandWords) => path.map((name) => `/${name}`).join('')

/**
 * Returns the cases that complete the value of an option. Options with the same values share a
 * case.
 */
function buildValueCases(commands: CommandWords[]): string {
  const patternsByAction = new Map<string, string[]>()
  for (const command of commands)
    for (const { flag, values } of command.options)
      if (values) {
        const action = toCompletionAction(values)
        patternsByAction.set(action, [
          ...(patternsByAction.get(action) ?? []),
          `'${formatCommandPath(command)} ${flag}'`,
        ])
      }
  return [...patternsByAction]
    .map(([action, patterns]) => `      ${patterns.join(' | ')}) ${action}; return ;;`)
    .join('\n')
}

/**
 * Returns the case that completes what can follow a command: its options, subcommands or argument.
 */
function buildCommandCase(command: CommandWords): string {
  const { commands: subcommands, options, argument } = command
  const flags = options.map(({ flag }) => flag).join(' ')
  const names = argument?.kind === 'names' ? argument.names : subcommands.map(({ name }) => name)
  const nonFlagAction =
    argument?.kind === 'files'
      ? ['_lab_files', ...names].join(' ')
      : `_lab_names '${names.join(' ')}'`
  return `    '${formatCommandPath(command)}') if [[ $cur == -* ]]; then _lab_names '${flags}'; else ${nonFlagAction}; fi ;;`
}

function toCompletionAction(values: CompletableValues): string {
  switch (values.kind) {
    case 'names':
      return `_lab_names '${values.names.join(' ')}'`
    case 'list':
      return `_lab_list '${values.names.join(' ')}'`
    case 'files':
      return '_lab_files'
    case 'other':
      return ':'
    default:
      values satisfies never
      throw new Error('unreachable')
  }
}
