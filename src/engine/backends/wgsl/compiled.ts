/*
 * Prepares a plan for the GPU: memory for its values, and a compiled program for each of its
 * operations.
 */

import { LabError } from '../../base/errors.ts'
import type { NetworkPlan } from '../../plan/compile.ts'
import type { Operation } from '../../plan/operations.ts'
import { sizeOf } from '../step-profile.ts'
import type { Commands, Place } from './commands.ts'
import { gridOf, integersOf, type Kernel, type KernelMemory } from './kernel.ts'
import { kernelsOf } from './kernels/index.ts'
import { BufferMemory } from './memory.ts'
import type { Pipelines } from './pipelines.ts'
import type { Tiles } from './tiles.ts'

/**
 * Number of integers in a uniform block, because offsets into a uniform buffer must be multiples of
 * 256 bytes.
 */
const BLOCK_INTEGERS = 64
const MIB = 2 ** 20

export interface Dispatch {
  name: string
  /** null for the dispatch that adds up the partial gradients of all operations */
  operation: Operation | null
  /** what it computes, in words */
  size: string
  /** as in `Kernel` */
  flops: number
  pipeline: GPUComputePipeline
  group: GPUBindGroup
  grid: [number, number]
}

/** A plan on the device, with all buffers and bind groups created and all shaders compiled. */
export interface PlanOnDevice {
  plan: NetworkPlan
  /** number of networks, each with memory of its own, that it can compute at once */
  networks: number
  /**
   * Returns where a network's part of the memory begins. In that of `pixels`, each word has four
   * bytes of an image.
   */
  placeOf(at: KernelMemory, network?: number): Place
  dispatches: Dispatch[]
  bytes: number
  destroy(): void
}

export interface CompileOptions {
  tiles: Tiles
  /** as `storeAsHalves` returns it */
  lossScale?: number
  /**
   * number of networks to compute at once; there can be fewer in the plan, depending on their size
   */
  networks?: number
}

/**
 * Compiles all shaders of a plan in parallel, and creates its buffers.
 * @throws LabError `backend` if the device has too little memory
 */
export async function compileForDevice(
  plan: NetworkPlan,
  commands: Commands,
  pipelines: Pipelines,
  { tiles, lossScale = 1, networks: wanted = 1 }: CompileOptions,
): Promise<PlanOnDevice> {
  const { work, slices } = kernelsOf(plan.operations, tiles, lossScale)
  const alone = work.map(({ kernel }) => kernel)
  const { device } = commands
  const memory = new BufferMemory(plan, alone, slices, wanted, device.limits)
  const { networks } = memory
  const kernels = networks === 1 ? alone : alone.map((kernel) => memory.forAll(kernel))
  const compiled = await Promise.all(kernels.map((kernel) => pipelines.get(kernel)))

  device.pushErrorScope('validation')
  device.pushErrorScope('out-of-memory')
  memory.allocate(commands)
  const integers = uniformsOf(kernels, commands)
  const dispatches = kernels.map((kernel, index): Dispatch => {
    const { pipeline, layout } = compiled[index]
    const resources = [
      integers.blocks[index],
      ...Object.values(kernel.buffers).map(({ at }) => ({ buffer: memory.placeOf(at).buffer })),
    ]
    const { operation } = work[index]
    return {
      name: kernel.name,
      operation,
      size: operation ? sizeOf(operation) : 'all gradients',
      flops: kernel.flops ?? 0,
      pipeline,
      group: device.createBindGroup({
        layout,
        entries: resources.map((resource, binding) => ({ binding, resource })),
      }),
      grid: gridOf(kernel),
    }
  })
  const destroy = () => {
    memory.destroy(commands)
    commands.destroy(integers.buffer)
  }
  const bytes = memory.bytes + integers.buffer.size
  const errors = await Promise.all([device.popErrorScope(), device.popErrorScope()])
  const error = errors.find((scope) => scope !== null)
  if (error) {
    destroy()
    const wanting = networks === 1 ? '' : `${networks} workers with `
    throw new LabError(
      'backend',
      `backend: ${wanting}${plan.model.name} with batches of ${plan.batch} wants ${Math.ceil(bytes / MIB)} MiB of this device, which it does not give (${error.message.split('\n')[0]}); take a smaller batch`,
    )
  }
  return {
    plan,
    networks,
    placeOf: (at, network) => memory.placeOf(at, network),
    dispatches,
    bytes,
    destroy,
  }
}

/** Writes the integers of all kernels into one buffer, with a block for each. */
function uniformsOf(
  kernels: readonly Kernel[],
  commands: Commands,
): { buffer: GPUBuffer; blocks: GPUBufferBinding[] } {
  const all = new Int32Array(kernels.length * BLOCK_INTEGERS)
  const blocks = kernels.map((kernel, index) => {
    const integers = integersOf(kernel)
    all.set(integers, index * BLOCK_INTEGERS)
    return { offset: index * BLOCK_INTEGERS * 4, size: Math.ceil(integers.length / 4) * 16 }
  })
  const buffer = commands.buffer(all.length * 4, GPUBufferUsage.UNIFORM, 'integers')
  commands.device.queue.writeBuffer(buffer, 0, all)
  return { buffer, blocks: blocks.map((block) => ({ buffer, ...block })) }
}
