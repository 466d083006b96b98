// Compares imported models with PyTorch: npx tsx scripts/tools/check-import.mts FOLDER [--backend simd] [--seconds 0]
// The folder has MODEL.ANYTHING.onnx and MODEL.safetensors, as src/cluster/import/cases.fixture.py writes them. With --seconds, it also measures how
// many images one core trains in a second, in batches of 32.

import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { widenVectors } from '../../src/cli/system/wide-vectors.ts'
import { errorsAgainstPytorch } from '../../src/cluster/import/cases.fixture.ts'
import { importOnnx } from '../../src/cluster/import/index.ts'
import { trialBatch } from '../../src/engine/backends/trial-data.ts'
import { type BackendName, chooseBackend, messageOf, openBackend, plainModelOf, resolve } from '../../src/engine/index.ts'
import { labLoop, stepMsOf } from '../../src/engine/selection/training-loop.ts'
import { beginTable, machine, readFlags } from '../harness.mts'

const [{ backend: name, seconds }, [folder]] = readFlags({ backend: 'simd', seconds: 0 })
const BATCH = 32

widenVectors()
const backend = await openBackend(await chooseBackend(name as BackendName))
console.log(machine())
const printRow = beginTable('file', 'logits, evaluation', 'logits, training', 'worst gradient', 'running statistics', 'images/s')
for (const file of (await readdir(folder)).filter((file) => file.endsWith('.onnx')).sort()) {
  try {
    const [onnx, computed] = await Promise.all([file, `${file.split('.')[0]}.safetensors`].map((one) => readFile(path.join(folder, one))))
    const errors = await errorsAgainstPytorch(onnx, computed, backend)
    printRow(file, ...Object.values(errors).map((error) => error.toExponential(0)), seconds > 0 ? await imagesPerSecond(onnx) : '')
  } catch (error) {
    printRow(file, messageOf(error))
  }
}
process.exit()

async function imagesPerSecond(onnx: Uint8Array): Promise<string> {
  const model = plainModelOf(resolve((await importOnnx(onnx, { name: '' })).settings).config)
  const loop = await labLoop(backend, model, trialBatch(model, BATCH), 1)
  await stepMsOf([loop], 0)
  const stepMs = await stepMsOf([loop], 1_000 * seconds)
  loop.dispose()
  return ((1_000 * BATCH) / stepMs).toFixed(0)
}
