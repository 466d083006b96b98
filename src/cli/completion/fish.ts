import type { CommandWords, CompletableValues } from './words.ts'

/**
 * Returns the completion script for fish.
 * @param launcher the shell command that starts the lab
 */
export function buildFishCompletion(commands: CommandWords[], launcher: string): string {
  return `# Completion of lab for fish, made by: lab completion fish
function lab; ${launcher} $argv; end

complete -c lab -e
complete -c lab -f
${commands.flatMap(buildCompleteLines).join('\n')}
`
}

/**
 * Returns a command's `complete` lines. Their flags: -n is a condition, -a the candidates, -d a
 * description, -l a long option, -F completes files, -r requires a value, and -x requires one that
 * is no file.
 */
function buildCompleteLines(command: CommandWords): string[] {
  const { commands, options, argument } = command
  const linePrefix = `complete -c lab -n ${quote(buildCondition(command))}`
  return [
    ...commands.map(({ name, summary }) => `${linePrefix} -a ${name} -d ${quote(summary)}`),
    ...options.map(({ flag, summary, values }) =>
      [
        `${linePrefix} -l ${flag.slice(2)}`,
        ...(values ? [formatOptionValues(values)] : []),
        `-d ${quote(summary)}`,
      ].join(' '),
    ),
    ...(argument
      ? [`${linePrefix} ${argument.kind === 'files' ? '-F' : `-a ${formatCandidates(argument)}`}`]
      : []),
  ]
}

/** Returns a fish condition: the words so far name this command, and none of its subcommands. */
function buildCondition({ path, commands }: CommandWords): string {
  if (path.length === 0) return '__fish_use_subcommand'
  const pathConditions = path.map((name) => `__fish_seen_subcommand_from ${name}`)
  const subcommandNames = commands.map(({ name }) => name).join(' ')
  return [
    ...pathConditions,
    ...(subcommandNames ? [`not __fish_seen_subcommand_from ${subcommandNames}`] : []),
  ].join('; and ')
}

const formatOptionValues = (values: CompletableValues) =>
  values.kind === 'files' ? '-r -F' : `-x -a ${formatCandidates(values)}`

function formatCandidates(values: CompletableValues): string {
  switch (values.kind) {
    case 'names':
      return quote(values.names.join(' '))
    case 'list':
      return quote(`(__fish_complete_list , 'string split " " "${values.names.join(' ')}"')`)
    case 'files':
    case 'other':
      return "''"
    default:
      values satisfies never
      throw new Error('unreachable')
  }
}

const quote = (text: string) => `'${text.replace(/['\\]/g, '\\$&')}'`
