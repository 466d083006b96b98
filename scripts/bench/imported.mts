// Trains imported models on one core, in turns with PyTorch in both of its layouts, and with the
// built-in model of the same name if there is one:
//   npx tsx scripts/bench/imported.mts [--python python3] [--turns 3] [--seconds 2] [--models resnet18,vgg11-bn]
// It prints images a second as CSV, a line for each turn.

import { spawn } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { projectFolder } from '../../src/cli/system/paths.ts'
import { enableWideSimd } from '../../src/cli/system/wide-vectors.ts'
import { createTrialBatch } from '../../src/engine/backends/trial-data.ts'
import {
  buildBaseModel,
  chooseBackend,
  createTrainingLoop,
  openBackend,
  resolveConfig,
  timeLoops,
} from '../../src/engine/index.ts'
import { modelsWithRecipe } from '../../src/engine/settings/recipes/model.ts'
import { importOnnx } from '../../src/extras/models/import/index.ts'
import { machine, readFlags } from '../support/harness.mts'

const [flags] = readFlags({
  python: 'python3',
  turns: 3,
  seconds: 2,
  models: 'resnet18,resnet18-gn,vgg11-bn,mobilenet-v2,resnet20-bn',
})
const BATCH = 32

enableWideSimd()
const backend = await openBackend(await chooseBackend('simd'))
const python = spawn(flags.python, [path.join(projectFolder, 'docs/compare/imported.py')], {
  stdio: ['pipe', 'pipe', 'inherit'],
})
const answers = createInterface(python.stdout)[Symbol.asyncIterator]()
const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-imported-'))
try {
  console.log('model,turn,imported,pytorch,pytorch channels last,built-in')
  for (const name of flags.models.split(',')) await measure(name)
} finally {
  python.stdin.end()
  await rm(folder, { recursive: true })
}

async function measure(name: string): Promise<void> {
  const file = path.join(folder, 'model.onnx')
  console.error(`${name}: PyTorch ${await ask('export', name, file)}, ${machine()}`)
  const { settings } = await importOnnx(await readFile(file), { name })
  for (let turn = 1; turn <= flags.turns; turn++) {
    const speeds = [await imagesPerSecond(settings)]
    for (const layout of ['contiguous_format', 'channels_last'])
      speeds.push(Number(await ask('train', name, layout, BATCH, flags.seconds)))
    const builtIn = modelsWithRecipe.some((model) => model === name)
      ? await imagesPerSecond({ model: name, whitening: false })
      : undefined
    console.log([name, turn, ...[...speeds, builtIn].map((speed) => speed?.toFixed(1))].join())
  }
}

async function ask(...task: (string | number)[]): Promise<string> {
  python.stdin.write(`${JSON.stringify(task)}\n`)
  const { value, done } = await answers.next()
  if (done) throw new Error(`${flags.python} has ended during ${task.join(' ')}`)
  return value
}

async function imagesPerSecond(settings: Parameters<typeof resolveConfig>[0]): Promise<number> {
  const model = buildBaseModel(resolveConfig(settings).config)
  const loop = await createTrainingLoop(backend, model, createTrialBatch(model, BATCH), 1)
  await timeLoops([loop], 0)
  const stepMs = await timeLoops([loop], 1_000 * flags.seconds)
  loop.dispose()
  return (1_000 * BATCH) / stepMs
}
