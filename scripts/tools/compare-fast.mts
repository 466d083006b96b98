/*
 * Trains with the fast recipe in the lab, and then in PyTorch (docs/compare/fast.py). Prints a
 * table, and draws both curves:
 *
 *     npx tsx scripts/tools/compare-fast.mts FOLDER EPOCHS     such as cifar-10-batches-bin 8
 *
 * FOLDER has the binary files of CIFAR-10. PYTHON names the Python that has PyTorch, if it is not
 * python3.
 */
import { spawn } from 'node:child_process'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { beginTable } from '../support/harness.mts'
import { type Curve, curveIn, drawCurves } from './curves.mts'

const inProject = (file: string) => fileURLToPath(new URL(`../../${file}`, import.meta.url))
const FIGURE = 'docs/figures/fast-pytorch.svg'

const [folder, epochs] = process.argv.slice(2)
if (!(Number(epochs) >= 1))
  throw new Error('name the folder with the binary files of CIFAR-10, and the number of epochs')
const [lab, pytorch] = [await trainInLab(), await trainInPyTorch()]
const cells = ({ seconds, accuracy }: Curve[number]) => [
  `${(100 * accuracy).toFixed(1)} %`,
  `${Math.round(seconds)} s`,
]
const printRow = beginTable('epoch', 'the lab', '', 'PyTorch', '')
for (const [i, point] of lab.entries()) printRow(i + 1, ...cells(point), ...cells(pytorch[i]))
await writeFile(
  inProject(FIGURE),
  drawCurves('Accuracy on CIFAR-10 over time, in the lab and in PyTorch', {
    'the lab': lab,
    PyTorch: pytorch,
  }),
)
console.log(`\n${FIGURE} has the curves`)

async function trainInLab(): Promise<Curve> {
  const out = await mkdtemp(path.join(tmpdir(), 'compare-fast-'))
  const size =
    '--workers 1 --partition iid --test-images 10000 --batch-size 500 --evaluate-every 100'
  const flags = `--recipe fast --dataset cifar10 ${size} --learning-rate 0.73 --beta 0.85 --s 1 --epochs ${epochs}`
  await run(
    process.execPath,
    inProject('scripts/lab.mjs'),
    'simulate',
    ...flags.split(' '),
    '--out',
    out,
  )
  const [name] = await readdir(out)
  const curve = await curveIn(path.join(out, name))
  await rm(out, { recursive: true })
  return curve
}

async function trainInPyTorch(): Promise<Curve> {
  const lines = await run(
    process.env.PYTHON ?? 'python3',
    inProject('docs/compare/fast.py'),
    folder,
    epochs,
    '32,128,128',
  )
  return Array.from(lines.matchAll(/([\d.]+) s +([\d.]+) %/g), ([, seconds, percent]) => ({
    seconds: Number(seconds),
    accuracy: Number(percent) / 100,
  }))
}

/** Runs a program, whose messages appear here. @returns what it prints */
async function run(program: string, ...words: string[]): Promise<string> {
  const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = new Promise<number | null>((resolve, reject) =>
    child.on('error', reject).on('close', resolve),
  )
  const [printed, code] = await Promise.all([text(child.stdout), ended])
  if (code !== 0) throw new Error(`${program} ${words[0]} ended with code ${code}`)
  return printed
}
