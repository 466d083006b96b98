import type { NetworkPlan } from '../../plan/index.ts'
import { openDevice } from '../gpu.ts'
import { Plans } from '../plans.ts'
import type { Backend, BackendChoice } from '../types.ts'
import { Commands } from './commands.ts'
import { compileForDevice } from './compiled.ts'
import { Pipelines } from './pipelines.ts'
import { type WgslParts, wgslRunner } from './runner.ts'
import { storeAsHalves } from './storage.ts'
import { abilitiesOf, isLikeHardware, largeKernels, tilesOf } from './tiles.ts'
import { TrainingSteps } from './training-steps.ts'
import { GpuVector, VectorKernels } from './vector.ts'

/** Starts the compiled engine on a WebGPU device, as `wgsl` or `wgsl-f16`. @throws LabError `backend` if there is none */
export async function openWgsl(choice: BackendChoice): Promise<Backend> {
  const parts = await openParts(choice)
  const { commands, vectors } = parts
  let next: Promise<Backend> | null = null
  return {
    choice,
    vectors: (size) => ({ size, zeros: () => new GpuVector(size, vectors) }),
    runner: (model, together) => wgslRunner(model, parts, together),
    usable: () => commands.usable,
    reopen() {
      // After an error, unlike after a loss, the device would keep its memory.
      commands.device.destroy()
      next ??= openWgsl(choice)
      return next
    },
    allocations: () => commands.buffers,
  }
}

/** Creates the parts of the engine on a device of their own. @throws LabError `backend` if there is none */
export async function openParts(choice: BackendChoice): Promise<WgslParts & { pipelines: Pipelines }> {
  const name = choice.name === 'wgsl-f16' ? 'wgsl-f16' : 'wgsl'
  const halves = name === 'wgsl-f16'
  const device = await openDevice(halves)
  const commands = new Commands(device)
  const vectors = await VectorKernels.compile(commands)
  const pipelines = new Pipelines(device)
  const tiles = tilesOf(isLikeHardware(choice) ? largeKernels : 'plain', abilitiesOf(device))
  const plans = new Plans(async (plan: NetworkPlan, networks) => {
    const lossScale = halves ? storeAsHalves(plan.operations) : 1
    const compiled = await compileForDevice(plan, commands, pipelines, { tiles, lossScale, networks })
    return { ...compiled, steps: new TrainingSteps(commands, compiled) }
  })
  return { name, commands, vectors, pipelines, plans, evaluationBatch: tiles.evaluationBatch }
}
