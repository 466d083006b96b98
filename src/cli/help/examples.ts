/*
 * Examples of every command. Its help ends with them, and the manual's reference of commands shows
 * them.
 */

import type { Command, HelpContext } from 'commander'
import type { Extras } from '../extras.ts'
import { commandName } from '../system/paths.ts'

export type Example = readonly [line: string, effect: string]

/** Each line begins with the names of its command. */
const examples: readonly Example[] = [
  ['serve --lan', 'serves the lab to other devices on the local network too'],
  ...['run', 'simulate'].flatMap((name): Example[] => [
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

/** All commands below one, each before its own subcommands. */
export const commandsBelow = (command: Command): Command[] =>
  command.commands.flatMap((one) => [one, ...commandsBelow(one)])

/** What people type after the program's name: `sweep show` */
export const namesOf = (command: Command): string =>
  command.parent ? `${namesOf(command.parent)} ${command.name()}`.trim() : ''

/** The examples of a command, with those of its subcommands. */
export const examplesOf = (command: Command, { commands }: Extras): Example[] =>
  [...examples, ...commands.flatMap((extra) => extra.examples ?? [])].filter(([line]) =>
    `${line} `.startsWith(`${namesOf(command)} `),
  )

/** Of the hundred flags of a run, those that most people need. */
const firstFlags = `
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

/** Indented further than flags, so that programs that read the help do not take them for flags. */
const linesOf = (some: Example[]) =>
  some.map(([line, effect]) => `\n    # ${effect}\n    ${commandName} ${line}`).join('')

export function withExamples(program: Command, extras: Extras): Command {
  for (const command of commandsBelow(program)) {
    const own = examplesOf(command, extras)
    const first = command.options.some(({ long }) => long === '--recipe') && own.splice(0, 3)
    if (first)
      addShortHelp(
        command,
        `Examples:${linesOf(first)}\n\nThe flags that most runs need:${firstFlags}\n`,
      )
    command.addHelpText('after', `\n${first ? 'More examples' : 'Examples'}:${linesOf(own)}`)
  }
  return program
}

/**
 * `-h` prints only this overview, which fits a screen. `--help` begins with it, and goes on with
 * every flag.
 */
function addShortHelp(command: Command, overview: string): void {
  command.helpOption('-h, --help', '-h shows the flags that most runs need, and --help all')
  command.addHelpText('before', overview)
  const outputWholeHelp = command.outputHelp.bind(command)
  command.outputHelp = (context) => {
    if (!command.args.includes('-h') || command.args.includes('--help'))
      return outputWholeHelp(context as HelpContext)
    command
      .configureOutput()
      .writeOut?.(
        `Usage: ${commandName} ${namesOf(command)} [options]    (--help lists all of them)\n\n${overview}`,
      )
  }
}
