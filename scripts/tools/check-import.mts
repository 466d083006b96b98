// Compares imported models with PyTorch: npx tsx scripts/tools/check-import.mts FOLDER [--backend
// simd] [--spills] [--self-test 10,34] The folder has MODEL.ANYTHING.onnx and MODEL.safetensors, as
// src/extras/models/import/cases.fixture.py writes them. --spills compiles their GPU kernels
// instead, as `lab bench gpu-estimate` does. --self-test runs the self-test of WebGPU with these
// batch sizes, for two workers at once.

import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { enableWideSimd } from '../../src/cli/system/wide-vectors.ts'
import {
  type BackendName,
  buildBaseModel,
  chooseBackend,
  getErrorMessage,
  openBackend,
  resolveConfig,
} from '../../src/engine/index.ts'
import { measureStepRegisters } from '../../src/extras/measure/bench/registers.ts'
import { formatRegisterTable } from '../../src/extras/measure/bench/tables.ts'
import { importOnnxFile } from '../../src/extras/models/commands/read-onnx.ts'
import { measureErrorsAgainstPytorch } from '../../src/extras/models/import/cases.fixture.ts'
import { beginTable, machine, readFlags } from '../support/harness.mts'

const [{ backend: name, spills, 'self-test': batches }, [folder]] = readFlags({
  backend: 'simd',
  spills: false,
  'self-test': '',
})
const files = (await readdir(folder)).filter((file) => file.endsWith('.onnx')).sort()

if (spills) {
  for (const file of files)
    console.log(
      formatRegisterTable(
        await measureStepRegisters({
          backend: 'wgsl',
          model: path.join(folder, file),
          batch: 32,
          workers: 1,
        }),
      ),
    )
  process.exit()
}

if (batches) {
  const gpu = await openBackend(await chooseBackend('wgsl'))
  for (const file of files)
    for (const batch of batches.split(',').map(Number)) {
      const runner = gpu.runner(
        buildBaseModel(
          resolveConfig((await importOnnxFile(path.join(folder, file))).settings).config,
        ),
        2,
      )
      console.log(file, batch, await runner.prepare(batch).then(JSON.stringify, getErrorMessage))
      runner.dispose()
    }
  process.exit()
}

enableWideSimd()
const backend = await openBackend(await chooseBackend(name as BackendName))
console.log(machine())
const printRow = beginTable(
  'file',
  'logits, evaluation',
  'logits, training',
  'worst gradient',
  'running statistics',
)
for (const file of files) {
  try {
    const [onnx, computed] = await Promise.all(
      [file, `${file.split('.')[0]}.safetensors`].map((one) => readFile(path.join(folder, one))),
    )
    const errors = await measureErrorsAgainstPytorch(onnx, computed, backend)
    printRow(file, ...Object.values(errors).map((error) => error.toExponential(0)))
  } catch (error) {
    printRow(file, getErrorMessage(error))
  }
}
process.exit()
