import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { RunSummary } from '../src/cluster/index.ts'
import type { RunConfigInput } from '../src/engine/index.ts'

export const root = path.resolve(import.meta.dirname, '..')

interface Ended {
  code: number | null
  output: string
  errors: string
}

/** Runs the command line as a user would. */
export const runLab = (...args: string[]): Promise<Ended> => startLab(args).ended

/**
 * Starts the command line. @param onErrors called with everything that has come on stderr so far
 */
export function startLab(
  args: string[],
  onErrors: (errors: string) => void = () => {},
  cwd = root,
): { child: ChildProcess; ended: Promise<Ended> } {
  const child = spawn(process.execPath, [path.join(root, 'scripts/lab.mjs'), ...args], {
    cwd,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  let errors = ''
  child.stdout.on('data', (chunk) => {
    output += chunk
  })
  child.stderr.on('data', (chunk) => {
    errors += chunk
    onErrors(errors)
  })
  const ended = new Promise<Ended>((resolve) =>
    child.on('close', (code) => resolve({ code, output, errors })),
  )
  return { child, ended }
}

/**
 * Runs `lab simulate`. The plain fields of the configuration become flags; those that are objects
 * must be given in `flags`. Rejects with the error output if it fails.
 */
export async function simulate(
  { version, ...config }: RunConfigInput & { version?: number },
  flags: string,
  out: string,
): Promise<RunSummary> {
  const plain = Object.entries(config).filter(
    ([, value]) => value !== undefined && typeof value !== 'object',
  )
  const shared = plain.flatMap(([name, value]) => [
    `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`,
    String(value),
  ])
  const { code, output, errors } = await runLab(
    'simulate',
    ...shared,
    ...flags.split(' '),
    '--json',
    '--out',
    out,
  )
  if (code !== 0) throw new Error(errors)
  return JSON.parse(output.trimEnd().split('\n').at(-1) ?? '')
}

/** Whether the lab has CIFAR-10 without downloading it. */
export const hasCifar = [
  process.env.TABSWARM_DATASETS,
  path.join(root, '../shared/datasets'),
  path.join(root, 'public/datasets/cifar10'),
].some((place) => place && existsSync(place))
