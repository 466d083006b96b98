import { writeSync } from 'node:fs'
import { loadGpuEstimator, type WgslName } from '../../../engine/index.ts'
import { MARK, modelNamed } from './gpu-estimate.ts'

/**
 * Compiles the shaders of a training step. The driver writes its statistics about each to stderr,
 * after MARK.
 */
const [backend, name, batch, workers, size] = process.argv.slice(2)
const model = await modelNamed(name)
const { compileStep, largeVariants, smallVariants } = await loadGpuEstimator()
const step = {
  backend: backend as WgslName,
  model,
  batch: Number(batch),
  workers: Number(workers),
  kernels: size === 'small' ? smallVariants : largeVariants,
}
await compileStep(step, () => writeSync(2, `\n${MARK}\n`))
// The package `webgpu` would keep the process running.
process.exit(0)
