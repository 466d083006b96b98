/*
 * The child process that gpu-estimate.ts starts to compile the shaders of one training step. The
 * GPU driver writes its statistics about each shader to stderr, after a line with SHADER_MARKER.
 */

import { writeSync } from 'node:fs'
import { loadGpuEstimator, type WgslName } from '../../../engine/index.ts'
import { loadBenchModel, SHADER_MARKER } from './gpu-estimate.ts'

const [backend, modelName, batch, workers, tileSize] = process.argv.slice(2)
const model = await loadBenchModel(modelName)
const { compileStep, largeVariants, smallVariants } = await loadGpuEstimator()
const step = {
  backend: backend as WgslName,
  model,
  batch: Number(batch),
  workers: Number(workers),
  kernels: tileSize === 'small' ? smallVariants : largeVariants,
}
const STDERR = 2
await compileStep(step, () => writeSync(STDERR, `\n${SHADER_MARKER}\n`))
// The package `webgpu` would keep the process running.
process.exit(0)
