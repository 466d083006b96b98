/*
 * Times each kind of dispatch of a training step on the GPU. `lab bench kernels` prints the result.
 */

import type { Batch } from '../../data/stored-images.ts'
import { initialParameters } from '../../models/initialize.ts'
import type { Model } from '../../models/types.ts'
import { countExamples } from '../plans.ts'
import { groupBy, type KernelTime, type StepProfile } from '../step-profile.ts'
import type { BackendChoice } from '../types.ts'
import { Gpu } from './backend.ts'
import type { Dispatch } from './compiled.ts'
import { measurePeakGflops } from './peak.ts'
import { createWgslRunner } from './runner.ts'
import { Stopwatch } from './stopwatch.ts'
import { getDefaultVariants } from './tiles.ts'

/**
 * Measures each kind of dispatch in the gradient of a training step, back to back and each for
 * about this many seconds. Before that, one step fills the memory with real values. The sum differs
 * from the time of a whole step because of caches and the cost of starting each dispatch.
 * @throws LabError `backend` if there is no adapter
 */
export async function profileStep(
  choice: BackendChoice,
  model: Model,
  batch: Batch,
  seconds: number,
  variants = getDefaultVariants(choice),
): Promise<StepProfile> {
  const gpu = await Gpu.open(choice)
  const runnerParts = gpu.createRunnerParts(variants)
  const { commands, pipelines } = gpu
  const runner = createWgslRunner(model, runnerParts)
  const [parameters, gradient] = [runner.space.zeros(), runner.space.zeros()]
  parameters.write(initialParameters(model, 0))
  await runner.gradient(parameters, batch, gradient)
  await runner.loss()
  const compiled = await runnerParts.plans.get(model, countExamples(model, batch), 'gradient')
  const stopwatch = await Stopwatch.start(commands)
  const stepMs = await stopwatch.time(compiled.dispatches, seconds)
  const measureCurrentPeak = () => measurePeakGflops({ commands, pipelines, stopwatch }, seconds)
  const peakGflopsBefore = await measureCurrentPeak()

  const dispatchesByKind = groupBy(compiled.dispatches, ({ name, size }) => `${name}: ${size}`)
  const kernels: KernelTime[] = []
  for (const dispatchesOfKind of dispatchesByKind) {
    // With and without an addend or a ReLU, the shaders differ.
    let msPerStep = 0
    for (const dispatchesOfShader of groupBy(dispatchesOfKind, ({ pipeline }) => pipeline))
      msPerStep +=
        dispatchesOfShader.length * (await stopwatch.time(dispatchesOfShader.slice(0, 1), seconds))
    const [{ name, size }] = dispatchesOfKind
    const flops = sumFlops(dispatchesOfKind)
    kernels.push({
      kernel: name,
      size,
      dispatches: dispatchesOfKind.length,
      msPerStep,
      gflops: flops > 0 ? flops / msPerStep / 1e6 : null,
    })
  }
  // On a busy machine, one of the two measurements can be far too low.
  const peakGflops = Math.max(peakGflopsBefore, await measureCurrentPeak())
  const stepGflops = sumFlops(compiled.dispatches) / stepMs / 1e6
  gpu.close()
  return {
    peakGflops,
    stepMs,
    stepGflops,
    kernels: kernels.sort((a, b) => b.msPerStep - a.msPerStep),
  }
}

const sumFlops = (dispatches: Dispatch[]) => dispatches.reduce((sum, { flops }) => sum + flops, 0)
