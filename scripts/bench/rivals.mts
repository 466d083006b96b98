/**
 * Gives the same rounds of federated averaging to the lab, Flower, pfl-research, BlazeFL and plain
 * PyTorch, in turns. Linux only:
 *
 *     sh docs/compare/rivals/install.sh ../rivals
 *     npx tsx scripts/bench/rivals.mts ../rivals --turns 2 --cores 2 --out docs/results/rivals.csv     ten minutes
 *
 * `--turns 1 --cores 2 --tasks pfl --programs simd,fma,pytorch` measures less, and the lab's other
 * engine too. The program `narrow` is `simd` without wide vectors, as in a tab.
 */

import { execFile, spawn } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { labScript } from '../../src/cli/system/paths.ts'
import { parseRunConfig, type RunConfigInput, toStoredConfig } from '../../src/engine/index.ts'
import { formatCsv } from '../../src/library/index.ts'
import { beginTable, machine, readFlags } from '../support/harness.mts'
import { writeTask } from '../support/pytorch-task.mts'

const common = {
  dataset: 'cifar10',
  trainImages: 50_000,
  testImages: 2_000,
  algorithm: { id: 'fedavg' },
  augment: false,
  evaluateEvery: 0,
} satisfies RunConfigInput

/**
 * The settings of `lab paper pfl-cifar10` and `lab paper niid-bench`, the second with one local
 * epoch instead of ten.
 */
const tasks: Record<string, RunConfigInput> = {
  pfl: {
    ...common,
    model: 'cnn-dropout',
    partition: 'iid',
    clients: 1_000,
    clientsPerRound: 50,
    rounds: 6,
    batchSize: 10,
    learningRate: 0.1,
    weightDecay: 0,
  },
  niid: {
    ...common,
    model: 'cnn-niid',
    partition: 'dirichlet-uneven',
    alpha: 0.5,
    clients: 10,
    clientsPerRound: 10,
    rounds: 3,
    batchSize: 64,
    learningRate: 0.01,
    optimizer: { id: 'momentum', beta1: 0.9 },
    weightDecay: 0.00001,
  },
}
/** If Ray fails to start, Flower waits forever. */
const MAX_RUN_MS = 600_000
const engines = ['simd', 'narrow', 'fma', 'int16']
const rivals = ['pytorch', 'blazefl', 'pfl', 'flower']
const ENVIRONMENT = {
  FLWR_TELEMETRY_ENABLED: '0',
  FLWR_DISABLE_UPDATE_CHECK: '1',
  RAY_USAGE_STATS_ENABLED: '0',
  GLOO_SOCKET_IFNAME: 'lo',
}

/** `ends`: the second, on any clock, at which each round ended */
type Outcome = { ends: number[]; accuracy: number; megabytes: number }

const [flags, [installed]] = readFlags({
  turns: 3,
  cores: '1,2',
  tasks: 'pfl,niid',
  programs: ['simd', 'narrow', ...rivals].join(),
  out: '',
})
if (!installed) throw new Error('name the folder that docs/compare/rivals/install.sh has made')
const chosenTasks = chosen('tasks', Object.keys(tasks))
const chosenPrograms = chosen('programs', [...engines, ...rivals])

console.log(machine())
const header = ['task', 'cores', 'program', 'turn', 'secondsPerRound', 'megabytes', 'accuracy']
const printRow = beginTable(...header)
const rows: (string | number)[][] = []
for (const task of chosenTasks) {
  const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-rivals-'))
  try {
    const config = parseRunConfig(tasks[task])
    await writeTask(folder, config)
    await writeFile(path.join(folder, 'config.json'), JSON.stringify(toStoredConfig(config)))
    for (let turn = 1; turn <= flags.turns; turn++)
      for (const cores of flags.cores.split(',').map(Number))
        for (const program of chosenPrograms) {
          const { ends, accuracy, megabytes } = await (engines.includes(program)
            ? inLab
            : inPython)(program, folder, cores)
          if (ends.length !== config.rounds)
            throw new Error(`${program} reported ${ends.length} rounds instead of ${config.rounds}`)
          // The first round does not count, because programs start their threads and compile in it.
          const seconds = (ends[ends.length - 1] - ends[0]) / (ends.length - 1)
          rows.push([
            task,
            cores,
            program,
            turn,
            seconds.toFixed(2),
            Math.round(megabytes),
            accuracy.toFixed(3),
          ])
          printRow(...rows[rows.length - 1])
          if (flags.out) await writeFile(flags.out, formatCsv([header, ...rows], { lineEnd: '\n' }))
        }
  } finally {
    await rm(folder, { recursive: true })
  }
}

function chosen(flag: 'tasks' | 'programs', allowed: string[]): string[] {
  const names = flags[flag].split(',')
  const unknown = names.find((name) => !allowed.includes(name))
  if (unknown !== undefined)
    throw new Error(`--${flag}: got "${unknown}"; allowed: ${allowed.join(', ')}`)
  return names
}

async function inLab(engine: string, folder: string, cores: number): Promise<Outcome> {
  const out = await mkdtemp(path.join(folder, 'results-'))
  const [backend, env] =
    engine === 'narrow' ? ['simd', { TABSWARM_WIDE_VECTORS: '0' }] : [engine, {}]
  const settings = [
    '--config',
    path.join(folder, 'config.json'),
    '--backend',
    backend,
    '--workers',
    `${cores}`,
    '--threads',
    `${cores}`,
  ]
  const { printed, megabytes } = await run(
    [process.execPath, labScript, 'simulate', ...settings, '--out', out, '--json'],
    folder,
    cores,
    env,
  )
  const [name] = await readdir(out)
  const events = (await readFile(path.join(out, name, 'metrics.jsonl'), 'utf8'))
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  const ends = events
    .filter(({ type, rank }) => type === 'step' && rank === 0)
    .map(({ seconds }) => seconds)
  return { ends, accuracy: lastObject(printed).accuracy.averaged, megabytes }
}

async function inPython(rival: string, folder: string, cores: number): Promise<Outcome> {
  const program = fileURLToPath(
    new URL(`../../docs/compare/rivals/with_${rival}.py`, import.meta.url),
  )
  const torchrun = [
    '-m',
    'torch.distributed.run',
    '--standalone',
    '--local-addr=127.0.0.1',
    `--nproc-per-node=${cores}`,
  ]
  const words = [
    path.resolve(installed, 'bin/python'),
    ...(rival === 'pfl' && cores > 1 ? torchrun : []),
    program,
  ]
  const { printed, megabytes } = await run(words, folder, cores)
  return { ...lastObject(printed), megabytes }
}

function lastObject(printed: string) {
  return JSON.parse(printed.split('\n').findLast((line) => line.startsWith('{')) ?? '')
}

/**
 * Runs a program on the first cores. Returns what it printed, and the most memory that all its
 * processes had together.
 */
async function run(
  words: string[],
  folder: string,
  cores: number,
  ownEnv = {},
): Promise<{ printed: string; megabytes: number }> {
  const env = {
    ...process.env,
    ...ENVIRONMENT,
    ...ownEnv,
    TASK: folder,
    CORES: `${cores}`,
    PYTHONDONTWRITEBYTECODE: '1',
  }
  const child = spawn('taskset', ['--cpu-list', `0-${cores - 1}`, ...words], {
    env,
    timeout: MAX_RUN_MS,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const streams = Promise.all([text(child.stdout), text(child.stderr)])
  let mostKib = 0
  while (child.exitCode === null && child.signalCode === null) {
    mostKib = Math.max(mostKib, await kibOfTree(`${child.pid}`))
    await pause(1_000)
  }
  const [printed, complaints] = await streams
  if (child.exitCode !== 0)
    throw new Error(`${words.join(' ')} failed:\n${complaints.slice(-3_000)}`)
  return { printed, megabytes: (mostKib * 1024) / 1e6 }
}

/** Adds up proportional set sizes, so memory that several processes share counts once. */
async function kibOfTree(root: string): Promise<number> {
  const { stdout } = await promisify(execFile)('ps', ['-eo', 'pid=,ppid='])
  const processes = Array.from(stdout.matchAll(/(\d+) +(\d+)/g), ([, pid, parent]) => ({
    pid,
    parent,
  }))
  const tree = [root]
  let kib = 0
  for (const member of tree) {
    tree.push(...processes.filter(({ parent }) => parent === member).map(({ pid }) => pid))
    const memory = await readFile(`/proc/${member}/smaps_rollup`, 'utf8').catch(() => '')
    kib += Number(/^Pss:\s+(\d+)/m.exec(memory)?.[1] ?? 0)
  }
  return kib
}
