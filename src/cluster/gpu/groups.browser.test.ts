// @module-tag long

import { expect, it } from 'vitest'
import { chooseBackend, getWorkload, openBackend, type RunConfigInput } from '../../engine/index.ts'
import {
  batchNormSettings,
  createSmallRunConfig,
  expectSameAsOnCpu,
  trainAndCollect,
} from './small-run.fixture.ts'

const open = async (hardware: boolean) =>
  openBackend({ ...(await chooseBackend('wgsl')), hardware })

it.each<[RunConfigInput, boolean]>([
  [{ ...batchNormSettings, personal: 'fedbn', fineTuneSteps: 2 }, false],
  [{ frozen: '*2', personal: 'head' }, true],
])('WebGPU trains with parameter groups as the CPU does (%#)', async (settings, hardware) => {
  const config = createSmallRunConfig(settings)
  await expectSameAsOnCpu(config, await trainAndCollect(config, await open(hardware)))
})

it.each([false, true])(
  'two workers compute LoRA on one base as the CPU does (kernels for hardware: %s)',
  async (hardware) => {
    const { model } = getWorkload(
      createSmallRunConfig({
        model: 'dinov2-small',
        inputSize: 28,
        loraBlocks: 2,
        loraAlpha: 6,
        loraTargets: 'query,value,fc1',
      }),
    )
    const runner = (await open(hardware)).runner(model, 2)
    expect((await runner.prepare(1, { evaluated: 0 }))?.gradient).toBeLessThan(1e-3)
    runner.dispose()
  },
)
