// @module-tag long
/*
 * A run takes the plain kernels if the fast ones fail, so training on a GPU does not show that those
 * work. These tests force them. They need a GPU: TABSWARM_REAL_GPU=1 lets Chromium use it.
 */

import { expect, it, onTestFinished } from 'vitest'
import { buildBaseModel } from '../../settings/fields/model.ts'
import { parseRunConfig } from '../../settings/resolve.ts'
import { chooseBackend } from '../choose.ts'
import { Gpu } from './backend.ts'
import { largeVariants, smallVariants } from './tiles.ts'

const choice = await chooseBackend('wgsl')

it.runIf(choice.hardware).each([
  ['large', 'cifar10-resnet20', largeVariants],
  ['small', 'cifar10-resnet20', smallVariants],
  ['large', 'cifar10-vit', largeVariants],
  ['small', 'cifar10-vit', smallVariants],
])('the %s kernels pass the self-test with the batches of %s', async (_, recipe, kernels) => {
  const config = parseRunConfig({ recipe })
  const gpu = await Gpu.open(choice)
  onTestFinished(() => gpu.close())
  const runner = gpu.createBackend(choice, kernels).runner(buildBaseModel(config))
  const frozenMode = config.freezeBatchNorm > 0 ? 'folded' : undefined
  const selfTest = await runner.prepare(config.batchSize, { frozenMode })
  expect(selfTest?.loss).toBeLessThan(1e-3)
})
