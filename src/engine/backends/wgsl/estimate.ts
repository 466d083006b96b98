/*
 * Lists the work of every dispatch in a training step, from which `lab bench gpu-estimate` predicts
 * its time on GPUs that are not present.
 */

import { listLayerParameters } from '../../models/groups.ts'
import type { Mode, Model } from '../../models/types.ts'
import { compilePlan } from '../../plan/compile.ts'
import type { Operation } from '../../plan/operations.ts'
import { openDevice } from '../gpu.ts'
import type { WgslName } from '../types.ts'
import { isFloat16, markFloat16Regions } from './float16-storage.ts'
import { type Kernel, WORKGROUP_SIZE } from './kernel.ts'
import { generateKernels, type PlannedKernel } from './kernels/index.ts'
import { BufferMemory } from './memory.ts'
import { Pipelines } from './pipelines.ts'
import { generateShader } from './shader.ts'
import { getTiles, type KernelVariants, largeVariants } from './tiles.ts'

export { largeVariants, smallVariants } from './tiles.ts'

/** A training step whose time is to be estimated. */
export interface EstimatedStep {
  backend: WgslName
  model: Model
  /** number of images for each worker */
  batch: number
  /** number of workers whose steps are computed at once */
  workers: number
  /** The variants of the kernels. Default: `largeVariants`. */
  kernels?: KernelVariants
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
  /** Its multiplications and additions, if it is a convolution or a matrix product. */
  flops: number
}

/** Returns every dispatch of a training step as hardware gets it. */
export function listDispatchWork(step: EstimatedStep): DispatchWork[] {
  const shaderIds = new Map<string, number>()
  const sharedBufferFloats = { partial: 0, coefficients: 0 }
  return listStepKernels(step).map(({ kernel, operation, networks }) => {
    const code = generateShader(kernel)
    if (!shaderIds.has(code)) shaderIds.set(code, shaderIds.size)
    // A kernel that only reads one of these buffers reads what the previous kernel has left there.
    sharedBufferFloats.partial = kernel.partial ?? sharedBufferFloats.partial
    sharedBufferFloats.coefficients = kernel.coefficients ?? sharedBufferFloats.coefficients
    return {
      kernel: kernel.name,
      shader: shaderIds.get(code) as number,
      threads: kernel.threads * networks,
      workgroup: kernel.workgroup?.size ?? WORKGROUP_SIZE,
      loops: kernel.loops ?? [],
      bytes: countAccessedBytes(kernel, operation, sharedBufferFloats) * networks,
      flops: (kernel.flops ?? 0) * networks,
    }
  })
}

/**
 * Compiles every shader of the step once, one after the other, and calls `onShader` before each.
 * @throws LabError `backend`
 */
export async function compileStep(step: EstimatedStep, onShader: () => void): Promise<void> {
  const pipelines = new Pipelines(await openDevice(step.backend === 'wgsl-f16'))
  const compiledCode = new Set<string>()
  for (const { kernel } of listStepKernels(step)) {
    const code = generateShader(kernel)
    if (compiledCode.has(code)) continue
    compiledCode.add(code)
    onShader()
    await pipelines.get(kernel)
  }
}

/**
 * Returns the dispatches of the step, each with the number of networks (one for each worker) that
 * it computes at once.
 */
function listStepKernels({
  backend,
  model,
  batch,
  workers,
  mode,
  kernels: variants = largeVariants,
}: EstimatedStep): (PlannedKernel & { networks: number })[] {
  const plan = compilePlan(model, batch, 'gradient', mode)
  const lossScale = backend === 'wgsl-f16' ? markFloat16Regions(plan.operations) : 1
  const { work: plannedKernels, slices } = generateKernels(
    plan.operations,
    getTiles(variants),
    lossScale,
  )
  const kernels = plannedKernels.map(({ kernel }) => kernel)
  const memory = new BufferMemory(plan, kernels, slices, workers, {
    maxStorageBufferBindingSize: Number.POSITIVE_INFINITY,
  })
  const { networks } = memory
  const pass = plannedKernels.map(({ kernel, operation }) => ({
    kernel: networks === 1 ? kernel : memory.addNetworkStrides(kernel),
    operation,
    networks,
  }))
  return Array.from({ length: Math.ceil(workers / networks) }, () => pass).flat()
}

function countAccessedBytes(
  { buffers }: Kernel,
  operation: Operation | null,
  sharedBufferFloats: Record<string, number>,
): number {
  const parameterCount = operation
    ? listLayerParameters(operation).reduce((sum, { size }) => sum + size, 0)
    : 0
  const floatsByBuffer: Record<string, number> = {
    ...sharedBufferFloats,
    parameters: parameterCount,
    base: parameterCount,
    folded: parameterCount,
    gradient: parameterCount,
  }
  let bytes = 0
  for (const { memory, floats } of Object.values(buffers)) {
    const bufferFloats = typeof memory === 'string' ? (floatsByBuffer[memory] ?? 0) : memory.size
    bytes += (isFloat16(memory) ? 2 : 4) * (floats ?? bufferFloats)
  }
  return bytes
}
