import type { Batch } from '../../data/stored-images.ts'
import { initialParameters } from '../../models/initialize.ts'
import type { Model } from '../../models/types.ts'
import { countOf } from '../plans.ts'
import { groupBy, type KernelTime, type StepProfile } from '../step-profile.ts'
import type { BackendChoice } from '../types.ts'
import { Gpu } from './backend.ts'
import type { Dispatch } from './compiled.ts'
import { measurePeak } from './peak.ts'
import { wgslRunner } from './runner.ts'
import { Stopwatch } from './stopwatch.ts'
import { defaultKernels } from './tiles.ts'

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
  variants = defaultKernels(choice),
): Promise<StepProfile> {
  const gpu = await Gpu.open(choice)
  const parts = gpu.partsFor(variants)
  const { commands, pipelines } = gpu
  const runner = wgslRunner(model, parts)
  const [x, gradient] = [runner.space.zeros(), runner.space.zeros()]
  x.write(initialParameters(model, 0))
  await runner.gradient(x, batch, gradient)
  await runner.loss()
  const compiled = await parts.plans.get(model, countOf(model, batch), 'gradient')
  const record = ({ pipeline, group, grid }: Dispatch) => commands.dispatch(pipeline, group, grid)
  const stopwatch = await Stopwatch.start(commands)
  const stepMs = await stopwatch.time(() => compiled.dispatches.forEach(record), seconds)
  const peak = () => measurePeak({ commands, pipelines, stopwatch }, seconds)
  const peakBefore = await peak()

  const kinds = groupBy(compiled.dispatches, ({ name, size }) => `${name}: ${size}`)
  const kernels: KernelTime[] = []
  for (const all of kinds) {
    // With and without an addend or a ReLU, the shaders differ.
    let msPerStep = 0
    for (const same of groupBy(all, ({ pipeline }) => pipeline))
      msPerStep += same.length * (await stopwatch.time(() => record(same[0]), seconds))
    const [{ name, size }] = all
    const flops = flopsOf(all)
    kernels.push({
      kernel: name,
      size,
      dispatches: all.length,
      msPerStep,
      gflops: flops > 0 ? flops / msPerStep / 1e6 : null,
    })
  }
  // On a busy machine, one of the two measurements can be far too low.
  const peakGflops = Math.max(peakBefore, await peak())
  const stepGflops = flopsOf(compiled.dispatches) / stepMs / 1e6
  gpu.close()
  return {
    peakGflops,
    stepMs,
    stepGflops,
    kernels: kernels.sort((a, b) => b.msPerStep - a.msPerStep),
  }
}

const flopsOf = (dispatches: Dispatch[]) => dispatches.reduce((sum, { flops }) => sum + flops, 0)
