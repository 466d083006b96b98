/*
 * The examples of every command. Its help ends with them, and the manual's command reference shows
 * them.
 */

import type { Command, HelpContext, Option } from 'commander'
import type { CommandExample, Extras } from '../extras.ts'
import { commandName } from '../system/paths.ts'

/** Each line begins with the names of its command. */
const examples: readonly CommandExample[] = [
  ['serve --lan', 'serves the lab to other devices on the local network too'],
  ...['run', 'simulate'].flatMap((name): CommandExample[] => [
    [
      `${name} --recipe demo`,
      'trains ResNet20 on built-in images in about a minute, without a download',
    ],
    [
      `${name} --recipe cifar10-resnet20`,
      'trains ResNet20 on non-IID CIFAR-10, with tracking and compressed gossip',
    ],
    [
      `${name} --recipe cifar10-vit --algorithm d-sum --dry-run`,
      'shows what another algorithm changes, and trains nothing',
    ],
  ]),
  ['run --workers 4 --links direct', 'lets the tabs bypass WebRTC, which is several times as fast'],
  [
    'run --workers 100 --headless-workers',
    'uses WebRTC without a browser, with 20 MB of memory for each worker',
  ],
  ['worker --join https://lab.example/#room=class-7', 'joins a room from a server'],
  [
    'simulate --workers 16 --algorithm gmc --bandwidth-mbits 20',
    'also says how long the run would take at 20 Mbit/s, and what would help',
  ],
  ['simulate --resume results/RUN', 'continues an interrupted run from its checkpoint'],
  ['trace results/RUN --out trace.json', 'writes the timeline of a run, which Perfetto opens'],
  ['algorithms gt-dsum', 'describes GT-DSUM and its hyperparameters'],
  [
    'datasets cifar10 --from data',
    'prepares CIFAR-10 from the copy that torchvision has left in the folder data',
  ],
  ['completion bash', 'prints the completion script for bash'],
]

/** Returns all subcommands, depth first. */
export const listSubcommands = (command: Command): Command[] =>
  command.commands.flatMap((subcommand) => [subcommand, ...listSubcommands(subcommand)])

/** Returns what users type after the program's name: `sweep show`. */
export const getCommandPath = (command: Command): string =>
  command.parent ? `${getCommandPath(command.parent)} ${command.name()}`.trim() : ''

/** Returns the examples of a command and of its subcommands. */
export const listCommandExamples = (command: Command, { commands }: Extras): CommandExample[] =>
  [...examples, ...commands.flatMap((extra) => extra.examples ?? [])].filter(([line]) =>
    `${line} `.startsWith(`${getCommandPath(command)} `),
  )

/** Of the hundred flags of a run, those that most people need. */
const commonFlagsHelp = `
    --recipe NAME       demo, cifar10-resnet20, cifar10-vit, cifar10-lora, ...
    --dataset NAME      shapes10, cifar10, folder:PATH, table:FILE, ...
    --model NAME        cnn-tiny, resnet20-bn, vit, ...; each brings its recipe
    --algorithm NAME    d-sum, gt-dsum, pr-sgd-m, gmc, gt-muon, fedavg, ...
    --workers N         how many train together
    --alpha X           label skew: 0.1 is strongly non-IID, 100 nearly IID
    --topology NAME     who gossips with whom: ring, complete, ...
    --value-bits N      compression: 2 sends a thirteenth of the bytes
    --epochs X          the length of the run
    --learning-rate X   in place of the recipe's
    --seed N            determines every random choice
    --dry-run           the settings and their origins, without training`

/**
 * Indents examples further than flags, so that programs that read the help do not take them for
 * flags.
 */
const formatExamples = (commandExamples: CommandExample[]) =>
  commandExamples.map(([line, effect]) => `\n    # ${effect}\n    ${commandName} ${line}`).join('')

export function addExamplesToHelp(program: Command, extras: Extras): Command {
  for (const command of listSubcommands(program)) {
    const commandExamples = listCommandExamples(command, extras)
    // Commands that take the settings of a run begin their help with the first three examples.
    const takesRunSettings = command.options.some(({ long }) => long === '--recipe')
    const leadingExamples = takesRunSettings && commandExamples.splice(0, 3)
    if (leadingExamples)
      addShortHelp(
        command,
        `Examples:${formatExamples(leadingExamples)}\n\nThe flags that most runs need:${commonFlagsHelp}\n`,
      )
    command.addHelpText(
      'after',
      `\n${leadingExamples ? 'More examples' : 'Examples'}:${formatExamples(commandExamples)}`,
    )
  }
  return program
}

/** `Own data:` is the topic `own`. */
const toTopic = ({ helpGroupHeading = 'Options' }: Option) =>
  helpGroupHeading.split(/\W/)[0].toLowerCase()

/** Names the flags of each topic, so that a search of the help finds them. */
function formatTopics(command: Command, topics: string[]): string {
  const help = command.createHelp()
  const items = topics.map((topic) => {
    const flags = command.options.flatMap(
      (option) => (toTopic(option) === topic && option.long) || [],
    )
    return `\n--help ${topic}\n${help.boxWrap(flags.join(' ') || 'everything', 76).replace(/^/gm, '    ')}`
  })
  return `\nThe settings, by topic:${items.join('')}`
}

/**
 * `-h` prints only this overview, which fits a screen. `--help` goes on with the command's own flags,
 * and `--help TOPIC` lists a group of the run's settings.
 */
function addShortHelp(command: Command, overview: string): void {
  command.helpOption(
    '-h, --help',
    '-h shows the flags that most runs need, and --help TOPIC others',
  )
  const topics = [...new Set(command.options.map(toTopic)), 'all'].filter(
    (name) => name !== 'options',
  )
  const findTopic = () => topics.find((topic) => command.args.includes(topic))
  command.addHelpText('before', () => (findTopic() ? '' : overview))
  command.addHelpText('afterAll', () => (findTopic() ? '' : formatTopics(command, topics)))
  const outputWholeHelp = command.outputHelp.bind(command)
  command.outputHelp = (context) => {
    const topic = findTopic()
    if (!topic && command.args.includes('-h') && !command.args.includes('--help'))
      return command
        .configureOutput()
        .writeOut?.(
          `Usage: ${commandName} ${getCommandPath(command)} [options]    (--help lists more)\n\n${overview}`,
        )
    if (topic !== 'all')
      for (const option of command.options)
        if (toTopic(option) !== (topic ?? 'options')) option.hideHelp()
    outputWholeHelp(context as HelpContext)
  }
}
