/*
 * `npm run test:recipes`: no model diverges or stays at chance with the settings that it comes
 * with. Trains every model of images on real CIFAR-10 with one algorithm of each family, on all
 * cores, and evaluates on held-out training images. `--model` and `--algorithm` choose some, with
 * commas between them; `--dataset cifar100` takes the first 5,000 images of CIFAR-100.
 */

import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import path from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { projectFolder } from '../../src/cli/system/paths.ts'
import type { RunSummary } from '../../src/cluster/index.ts'
import { listModelsForData } from '../../src/engine/index.ts'
import { modelsWithRecipe } from '../../src/engine/settings/recipes/model.ts'

/** The three papers, and every family of optimizers for which a recipe has a learning rate. */
const families: Record<string, string> = {
  'd-sum': '--algorithm d-sum',
  'gt-dsum': '--algorithm gt-dsum',
  'pr-sgd-m': '--algorithm pr-sgd-m',
  gmc: '--algorithm gmc',
  'gt-muon': '--algorithm gt-muon',
  'd-psgd': '--algorithm d-psgd',
  adamw: '--algorithm d-psgd --optimizer adamw',
  'muon-sgd': '--algorithm d-psgd --optimizer muon-sgd',
}

/** Chance is 10 % and 1 %. With 500 images, these are 3.7 and 4.5 standard errors above it. */
const datasets: Record<string, { flags: string; minAccuracy: number }> = {
  cifar10: { flags: '', minAccuracy: 0.15 },
  cifar100: { flags: '--train-images 5000', minAccuracy: 0.03 },
}

/**
 * The models with a recipe and cnn-leaf are the slow ones. They get the whole schedule within a few
 * thousand images, which small batches only make less stable.
 */
const SHORTENED = '--steps 48 --batch-size 16'
const PRETRAINED = '--steps 16 --batch-size 16 --input-size 42'
const COMMON =
  '--workers 4 --held-out-images 500 --own-model-tests 16 --evaluate-every 0 --threads 1 --json'

const { values } = parseArgs({
  options: {
    model: { type: 'string' },
    algorithm: { type: 'string' },
    dataset: { type: 'string' },
  },
})

function chosen(flag: keyof typeof values, all: readonly string[]): readonly string[] {
  const names = values[flag]?.split(',') ?? all
  const unknown = names.find((name) => !all.includes(name))
  if (unknown === undefined) return names
  process.stderr.write(`--${flag}: got "${unknown}"; allowed: ${all.join(', ')}\n`)
  process.exit(2)
}

/**
 * Orthogonalizing its matrix of 4,096 x 2,048 at every step takes more than an hour. Naming the
 * model runs these too.
 */
const isTooSlow = (model: string, family: string) =>
  model === 'cnn-leaf' && family.includes('muon') && values.model === undefined

const isRefused = (model: string, family: string) =>
  model === 'dinov2-small' && family === 'muon-sgd'

const [dataset] = chosen('dataset', Object.keys(datasets))
const runs = chosen('model', listModelsForData({ dataset })).flatMap((model) =>
  chosen('algorithm', Object.keys(families))
    .filter((family) => !isTooSlow(model, family) && !isRefused(model, family))
    .map((family) => ({ model, family })),
)
const out = await mkdtemp(path.join(tmpdir(), 'tabswarm-recipes-'))
const lab = (...args: string[]) =>
  promisify(execFile)(process.execPath, [path.join(projectFolder, 'scripts/lab.mjs'), ...args])

/** Returns whether the model has learned. */
async function check({ model, family }: (typeof runs)[number]): Promise<boolean> {
  const { flags, minAccuracy } = datasets[dataset]
  const length =
    model === 'dinov2-small'
      ? PRETRAINED
      : modelsWithRecipe.some((name) => name === model) || model === 'cnn-leaf'
        ? SHORTENED
        : ''
  const args =
    `--dataset ${dataset} --model ${model} ${families[family]} ${flags} ${length} ${COMMON}`.split(
      / +/,
    )
  const [accuracy, said] = await lab('simulate', ...args, '--out', out).then(
    ({ stdout }): [number, string] => {
      const { accuracy, wallSeconds } = JSON.parse(
        stdout.trimEnd().split('\n').at(-1) ?? '',
      ) as RunSummary
      const averaged = accuracy?.averaged ?? 0
      return [averaged, `${(100 * averaged).toFixed(1)} % in ${Math.round(wallSeconds)} s`]
    },
    ({ stderr }: { stderr: string }): [number, string] => [
      0,
      stderr.trimEnd().split('\n').at(-1) ?? '',
    ],
  )
  process.stdout.write(
    `${accuracy >= minAccuracy ? 'ok    ' : 'FAILED'}  ${model} with ${family}: ${said}\n`,
  )
  return accuracy >= minAccuracy
}

const results: boolean[] = []
try {
  await lab('datasets', dataset)
  const waiting = runs.values()
  const work = async () => {
    for (const run of waiting) results.push(await check(run))
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work))
} finally {
  await rm(out, { recursive: true, force: true })
}
const passed = results.filter(Boolean).length
process.stdout.write(`${passed} passed, ${results.length - passed} failed\n`)
process.exitCode = passed === runs.length ? 0 : 1
