/*
 * Prepares a plan for the GPU: memory for its values, and a compiled program for each of its
 * operations.
 */

import { LabError } from '../../base/errors.ts'
import type { NetworkPlan } from '../../plan/compile.ts'
import type { Operation } from '../../plan/operations.ts'
import { describeSize } from '../step-profile.ts'
import type { BufferPosition, Commands } from './commands.ts'
import { computeGrid, type Kernel, type KernelMemory, packIntegers } from './kernel.ts'
import { generateKernels } from './kernels/index.ts'
import { BufferMemory } from './memory.ts'
import type { Pipelines } from './pipelines.ts'
import type { Tiles } from './tiles.ts'

/**
 * Number of integers in a uniform block, because offsets into a uniform buffer must be multiples of
 * 256 bytes.
 */
const INTEGERS_PER_UNIFORM_BLOCK = 64
const MIB = 2 ** 20

export interface Dispatch {
  name: string
  /** null for a dispatch that computes a part of many operations */
  operation: Operation | null
  /** The size of what it computes, in words. */
  size: string
  /** Its multiplications and additions, if it is a convolution or a matrix product. */
  flops: number
  pipeline: GPUComputePipeline
  group: GPUBindGroup
  grid: [number, number]
}

/** A plan on the device, with all buffers and bind groups created and all shaders compiled. */
export interface GpuPlan {
  plan: NetworkPlan
  /**
   * The number of networks that it can compute at once. A network is one simulated worker's copy of
   * the model, with memory of its own.
   */
  networks: number
  /**
   * Returns where a network's part of the memory begins. In that of `pixels`, each word has four
   * bytes of an image.
   */
  locate(kernelMemory: KernelMemory, network?: number): BufferPosition
  dispatches: Dispatch[]
  bytes: number
  destroy(): void
}

export interface CompileOptions {
  tiles: Tiles
  /** The factor by which gradients are multiplied while they are float16 (float16-storage.ts). */
  lossScale?: number
  /**
   * The number of networks to compute at once. The plan gets fewer if they do not all fit into
   * memory.
   */
  networks?: number
}

/**
 * Compiles all shaders of a plan in parallel, and creates its buffers.
 * @throws LabError `backend` if the device has too little memory
 */
export async function compileForGpu(
  plan: NetworkPlan,
  commands: Commands,
  pipelines: Pipelines,
  { tiles, lossScale = 1, networks: requestedNetworks = 1 }: CompileOptions,
): Promise<GpuPlan> {
  const { work: plannedKernels, slices } = generateKernels(plan.operations, tiles, lossScale)
  const singleNetworkKernels = plannedKernels.map(({ kernel }) => kernel)
  const { device } = commands
  const memory = new BufferMemory(
    plan,
    singleNetworkKernels,
    slices,
    requestedNetworks,
    device.limits,
  )
  const { networks } = memory
  const kernels =
    networks === 1
      ? singleNetworkKernels
      : singleNetworkKernels.map((kernel) => memory.addNetworkStrides(kernel))
  const compiledShaders = await Promise.all(kernels.map((kernel) => pipelines.get(kernel)))

  device.pushErrorScope('validation')
  device.pushErrorScope('out-of-memory')
  memory.allocate(commands)
  const uniforms = createUniformBuffer(kernels, commands)
  const dispatches = kernels.map((kernel, index): Dispatch => {
    const { pipeline, layout } = compiledShaders[index]
    const resources = [
      uniforms.blocks[index],
      ...Object.values(kernel.buffers).map(({ memory: kernelMemory }) => ({
        buffer: memory.locate(kernelMemory).buffer,
      })),
    ]
    const { operation } = plannedKernels[index]
    return {
      name: kernel.name,
      operation,
      size: operation ? describeSize(operation) : 'all layers',
      flops: kernel.flops ?? 0,
      pipeline,
      group: device.createBindGroup({
        layout,
        entries: resources.map((resource, binding) => ({ binding, resource })),
      }),
      grid: computeGrid(kernel),
    }
  })
  const destroy = () => {
    memory.destroy(commands)
    commands.destroy(uniforms.buffer)
  }
  const bytes = memory.bytes + uniforms.buffer.size
  const errors = await Promise.all([device.popErrorScope(), device.popErrorScope()])
  const error = errors.find((scopeError) => scopeError !== null)
  if (error) {
    destroy()
    const subject = networks === 1 ? '' : `${networks} workers with `
    throw new LabError(
      'backend',
      `backend: ${subject}${plan.model.name} with batches of ${plan.batch} wants ${Math.ceil(bytes / MIB)} MiB of this device, which it does not give (${error.message.split('\n')[0]}); take a smaller batch`,
    )
  }
  return {
    plan,
    networks,
    locate: (kernelMemory, network) => memory.locate(kernelMemory, network),
    dispatches,
    bytes,
    destroy,
  }
}

/** Writes the integers of all kernels into one buffer, with a block for each. */
function createUniformBuffer(
  kernels: readonly Kernel[],
  commands: Commands,
): { buffer: GPUBuffer; blocks: GPUBufferBinding[] } {
  const allIntegers = new Int32Array(kernels.length * INTEGERS_PER_UNIFORM_BLOCK)
  const blocks = kernels.map((kernel, index) => {
    const integers = packIntegers(kernel)
    allIntegers.set(integers, index * INTEGERS_PER_UNIFORM_BLOCK)
    return {
      offset: index * INTEGERS_PER_UNIFORM_BLOCK * 4,
      size: Math.ceil(integers.length / 4) * 16,
    }
  })
  const buffer = commands.createBuffer(allIntegers.length * 4, GPUBufferUsage.UNIFORM, 'integers')
  commands.device.queue.writeBuffer(buffer, 0, allIntegers)
  return { buffer, blocks: blocks.map((block) => ({ buffer, ...block })) }
}
