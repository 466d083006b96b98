import type { CommandWords, CompletableValues, OptionWords } from './words.ts'

/**
 * Returns the completion script for zsh, with one function for each command.
 * @param launcher the shell command that starts the lab
 */
export function buildZshCompletion(commands: CommandWords[], launcher: string): string {
  return `# Completion of lab for zsh, made by: lab completion zsh
lab() { ${launcher} "$@" }

${commands.map(buildCommandFunction).join('\n\n')}

(( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
compdef _lab lab
`
}

const toFunctionName = (path: string[]) => ['_lab', ...path].join('_')

function buildCommandFunction({
  path,
  commands: subcommands,
  options,
  argument,
}: CommandWords): string {
  const argumentSpecs = options.map(buildOptionSpec)
  if (subcommands.length === 0) {
    if (argument)
      argumentSpecs.push(
        quoteForShell(
          `*:${argument.kind === 'files' ? 'file' : 'name'}:${toCompletionAction(argument)}`,
        ),
      )
    return `${toFunctionName(path)}() {\n  _arguments \\\n    ${argumentSpecs.join(' \\\n    ')}\n}`
  }
  const commandDescriptions = subcommands.map(({ name, summary }) =>
    quoteForShell(`${name}:${summary}`),
  )
  const cases = subcommands.map(({ name }) => `${name}) ${toFunctionName([...path, name])} ;;`)
  return `${toFunctionName(path)}() {
  local curcontext="$curcontext" state state_descr line
  typeset -A opt_args
  _arguments -C \\
    ${[...argumentSpecs, "'1: :->command'", "'*:: :->rest'"].join(' \\\n    ')}
  case $state in
    command)
      local -a commands=(
        ${commandDescriptions.join('\n        ')}
      )
      _describe command commands${argument?.kind === 'files' ? '\n      _files' : ''} ;;
    rest)
      case $words[1] in
        ${cases.join('\n        ')}
      esac ;;
  esac
}`
}

function buildOptionSpec({ flag, summary, values }: OptionWords): string {
  const description = `[${summary.replace(/[[\]\\]/g, '\\$&')}]`
  return quoteForShell(
    values ? `${flag}=${description}:value:${toCompletionAction(values)}` : `${flag}${description}`,
  )
}

function toCompletionAction(values: CompletableValues): string {
  switch (values.kind) {
    case 'names':
      return `(${values.names.join(' ')})`
    case 'list':
      return `_values -s , name ${values.names.join(' ')}`
    case 'files':
      return '_files'
    case 'other':
      return ' '
    default:
      values satisfies never
      throw new Error('unreachable')
  }
}

const quoteForShell = (text: string) => `'${text.replaceAll("'", "'\\''")}'`
