import { parametersIn } from '../../models/groups.ts'
import type { Mode, Model } from '../../models/types.ts'
import { compilePlan } from '../../plan/compile.ts'
import type { Operation } from '../../plan/operations.ts'
import { openDevice } from '../gpu.ts'
import type { WgslName } from '../types.ts'
import { type Kernel, shaderOf, WORKGROUP } from './kernel.ts'
import { kernelsOf, type Work } from './kernels/index.ts'
import { BufferMemory } from './memory.ts'
import { Pipelines } from './pipelines.ts'
import { isHalf, storeAsHalves } from './storage.ts'
import { type Kernels, largeKernels, tilesOf } from './tiles.ts'

export { largeKernels, smallKernels } from './tiles.ts'

/** A training step whose time is to be estimated. */
export interface EstimatedStep {
  backend: WgslName
  model: Model
  /** number of images for each worker */
  batch: number
  /** number of workers whose steps are computed at once */
  workers: number
  /** default: the large ones */
  kernels?: Kernels
  /** default: training */
  mode?: Mode
}

/**
 * The work of one dispatch in a training step, to estimate its time on hardware that is not here.
 */
export interface DispatchWork {
  kernel: string
  /** number of its shader, in the order in which `compileStep` compiles them */
  shader: number
  threads: number
  /** number of threads in a workgroup, which run on the same compute unit */
  workgroup: number
  /** number of rounds of its loops, outermost first */
  loops: number[]
  /** number of bytes read and written, counting each buffer once */
  bytes: number
  /** as in `Kernel` */
  flops: number
}

/** Returns every dispatch of a training step as hardware gets it. */
export function workOfStep(step: EstimatedStep): DispatchWork[] {
  const shaders = new Map<string, number>()
  const left = { partial: 0, coefficients: 0 }
  return kernelsOfStep(step).map(({ kernel, operation, networks }) => {
    const code = shaderOf(kernel)
    if (!shaders.has(code)) shaders.set(code, shaders.size)
    // A kernel that only reads one of these buffers reads what the previous kernel has left there.
    left.partial = kernel.partial ?? left.partial
    left.coefficients = kernel.coefficients ?? left.coefficients
    return {
      kernel: kernel.name,
      shader: shaders.get(code) as number,
      threads: kernel.threads * networks,
      workgroup: kernel.workgroup?.size ?? WORKGROUP,
      loops: kernel.loops ?? [],
      bytes: bytesOf(kernel, operation, left) * networks,
      flops: (kernel.flops ?? 0) * networks,
    }
  })
}

/**
 * Compiles every shader of the step once, one after the other, and calls `begin` before each.
 * @throws LabError `backend`
 */
export async function compileStep(step: EstimatedStep, begin: () => void): Promise<void> {
  const pipelines = new Pipelines(await openDevice(step.backend === 'wgsl-f16'))
  const seen = new Set<string>()
  for (const { kernel } of kernelsOfStep(step)) {
    const code = shaderOf(kernel)
    if (seen.has(code)) continue
    seen.add(code)
    begin()
    await pipelines.get(kernel)
  }
}

/** Returns the dispatches of the step, each with its number of networks. */
function kernelsOfStep({
  backend,
  model,
  batch,
  workers,
  mode,
  kernels: chosen = largeKernels,
}: EstimatedStep): (Work & { networks: number })[] {
  const plan = compilePlan(model, batch, 'gradient', mode)
  const lossScale = backend === 'wgsl-f16' ? storeAsHalves(plan.operations) : 1
  const { work, slices } = kernelsOf(plan.operations, tilesOf(chosen), lossScale)
  const kernels = work.map(({ kernel }) => kernel)
  const memory = new BufferMemory(plan, kernels, slices, workers, {
    maxStorageBufferBindingSize: Number.POSITIVE_INFINITY,
  })
  const { networks } = memory
  const once = work.map(({ kernel, operation }) => ({
    kernel: networks === 1 ? kernel : memory.forAll(kernel),
    operation,
    networks,
  }))
  return Array.from({ length: Math.ceil(workers / networks) }, () => once).flat()
}

function bytesOf(
  { buffers }: Kernel,
  operation: Operation | null,
  left: Record<string, number>,
): number {
  const parameters = operation
    ? parametersIn(operation).reduce((sum, { size }) => sum + size, 0)
    : 0
  const sizes: Record<string, number> = {
    ...left,
    parameters,
    base: parameters,
    folded: parameters,
    gradient: parameters,
  }
  return Object.values(buffers).reduce(
    (sum, { at, floats }) =>
      sum +
      (isHalf(at) ? 2 : 4) * (floats ?? (typeof at === 'string' ? (sizes[at] ?? 0) : at.size)),
    0,
  )
}
