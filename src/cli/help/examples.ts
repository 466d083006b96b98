/* Examples of every command. Its help ends with them, and the manual's reference of commands shows them. */

import type { Command } from 'commander'
import { commandName } from '../system/paths.ts'

type Example = readonly [line: string, effect: string]

const QUEUE = 'postgres://lab@db.example.org/lab'
const MODEL = 'results/RUN/model.safetensors'

/** Each line begins with the names of its command. */
const examples: readonly Example[] = [
  ['serve --lan', 'serves the lab to other devices on the local network too'],
  ...['run', 'simulate'].flatMap((name): Example[] => [
    [name, 'trains a tiny CNN on built-in images with four workers, in under a minute'],
    [`${name} --recipe cifar10-resnet20`, 'trains ResNet20 on non-IID CIFAR-10 with gradient tracking and compressed gossip'],
    [`${name} --recipe cifar10-vit --algorithm d-sum --dry-run`, 'shows what another algorithm changes, and trains nothing'],
  ]),
  ['run --workers 4 --links direct', 'lets the tabs bypass WebRTC, which is several times as fast'],
  ['run --workers 100 --headless-workers', 'uses WebRTC without a browser, with 20 MB of memory for each worker'],
  ['worker --join https://lab.example/#room=class-7', 'joins a room from a server'],
  ['simulate --workers 16 --algorithm gmc --bandwidth-mbits 20', 'also says how long the run would take at 20 Mbit/s, and what would help'],
  ['simulate --dataset folder:pets', 'trains on a folder of images; texts:FOLDER and table:FILE take text and tabular data'],
  ['simulate --resume results/RUN', 'continues an interrupted run from its checkpoint'],
  ['sweep heterogeneity.yaml --dry-run', 'checks the file, lists the runs and estimates their time'],
  ['sweep show results/heterogeneity', 'shows progress and results in the browser'],
  ['sweep figure results/heterogeneity --out accuracy.pdf', 'draws the accuracy for a paper'],
  [`sweep work --queue ${QUEUE}`, 'computes runs of a sweep that another machine has started'],
  ['paper gmc-tables --scale minutes', 'tests the claims of two tables of the GMC paper with a tiny CNN'],
  ['record records/gmc.json', 'repeats an entry of the leaderboard, and says whether it holds'],
  ['report results/paper --out results.md', 'writes a page about all sweeps in a folder'],
  ['trace results/RUN --out trace.json', 'writes the timeline of a run, which Perfetto opens'],
  [`evaluate ${MODEL}`, 'tests a model on all test images of its data set'],
  [`predict ${MODEL} cat.jpg dog.jpg`, 'prints the predicted class of each image'],
  [`write ${MODEL} Today`, 'continues a text with a language model'],
  [`export ${MODEL} --onnx model.onnx`, 'converts a model to ONNX'],
  ['verify src/cluster/reference/cases/CASE.json', 'compares an algorithm with a reference case in float64'],
  ['quadratic --steps 100', 'compares GMC and DGC on a small quadratic problem'],
  ['algorithms gt-dsum', 'describes GT-DSUM and its hyperparameters'],
  ['attacks --algorithms d-sum', 'measures Byzantine attacks on D-SUM with each robust aggregation rule'],
  ['datasets cifar10 --from data', 'prepares CIFAR-10 from the copy that torchvision has left in the folder data'],
  ['completion bash', 'prints the completion script for bash'],
  ['bench device', 'measures the backends of this machine'],
  ['bench compressors', 'times top-k, quantization and random blocks'],
  ['bench engine --engines simd,tfjs-wasm', 'compares two engines on the same models and batches'],
  ['bench kernels --backend simd --models cnn-dropout --batch 10', 'shows where the time of a step goes'],
  ['bench gpu-estimate', 'estimates the time of a step on AMD GPUs from their compiler'],
]

/** All commands below one, each before its own subcommands. */
export const commandsBelow = (command: Command): Command[] => command.commands.flatMap((one) => [one, ...commandsBelow(one)])

/** What people type after the program's name: `sweep show` */
export const namesOf = (command: Command): string => (command.parent ? `${namesOf(command.parent)} ${command.name()}`.trim() : '')

/** The examples of a command, with those of its subcommands. */
export const examplesOf = (command: Command): Example[] => examples.filter(([line]) => `${line} `.startsWith(`${namesOf(command)} `))

/** Of the hundred flags of a run, those that most people need. */
const firstFlags = `
    --recipe NAME       cifar10-resnet20, cifar10-vit, cifar10-lora, ...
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
    --dry-run           every setting with its origin, without training`

/** Indented further than flags, so that programs that read the help do not take them for flags. */
const linesOf = (some: Example[]) => some.map(([line, effect]) => `\n    # ${effect}\n    ${commandName} ${line}`).join('')

export function withExamples(program: Command): Command {
  for (const command of commandsBelow(program)) {
    const own = examplesOf(command)
    const first = command.options.some(({ long }) => long === '--recipe') && own.splice(0, 3)
    if (first) command.addHelpText('before', `Examples:${linesOf(first)}\n\nThe flags that most runs need:${firstFlags}\n`)
    command.addHelpText('after', `\n${first ? 'More examples' : 'Examples'}:${linesOf(own)}`)
  }
  return program
}
