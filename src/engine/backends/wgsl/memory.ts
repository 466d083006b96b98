/*
 * Allocates the GPU buffers of a plan: one for each slot of its memory (plan/memory.ts), and those
 * that all its operations share. A *network* is one simulated worker's copy of the model.
 */

import type { NetworkPlan } from '../../plan/compile.ts'
import { listRegions } from '../../plan/operations.ts'
import { acquireBaseWeights, type SharedCopy, unpackBaseWeights } from '../base-weights.ts'
import type { BufferPosition, Commands } from './commands.ts'
import { getElementBytes } from './float16-storage.ts'
import type { Kernel, KernelMemory } from './kernel.ts'
import type { GradientSlices } from './kernels/workgroups/slices.ts'

/** A shared buffer, or a slot of the plan's memory. */
type BufferKey = Exclude<KernelMemory, object> | number

/** Vectors of four floats begin at multiples of this. */
const ALIGNMENT_BYTES = 16
/** The most memory for several networks. This is about what a ResNet20 needs for a batch of 256. */
const MAX_TOTAL_BYTES = 2 ** 29

/**
 * The buffers of a plan. If it computes several networks at once, each buffer has a part for every
 * network, one after the other.
 */
export class BufferMemory {
  /** bytes that one network needs */
  private readonly bytesPerNetwork: ReadonlyMap<BufferKey, number>
  private readonly entries: Int32Array<ArrayBuffer>
  private readonly buffers = new Map<BufferKey, GPUBuffer>()
  /** The frozen weights of a pretrained model, which all plans on the device share. */
  private base: SharedCopy<GPUBuffer> | undefined
  /** number of networks for which there is room */
  readonly networks: number

  /** @param requestedNetworks If not all fit, they are divided into passes of equal size. */
  constructor(
    private readonly plan: NetworkPlan,
    kernels: readonly Kernel[],
    slices: GradientSlices,
    requestedNetworks: number,
    { maxStorageBufferBindingSize }: Pick<GPUSupportedLimits, 'maxStorageBufferBindingSize'>,
  ) {
    const { model, batch, images, memory, operations } = plan
    this.entries = Int32Array.from(kernels.flatMap(({ entries = [] }) => entries))
    const findLargest = (key: 'partial' | 'coefficients') =>
      Math.max(0, ...kernels.map((kernel) => kernel[key] ?? 0))
    const findSlots = (isFloat16Region: boolean) =>
      new Set(
        operations
          .flatMap(listRegions)
          .filter((region) => (region.half ?? false) === isFloat16Region)
          .map(({ id }) => memory.slotByRegion.get(id)),
      )
    const [float16Slots, float32Slots] = [findSlots(true), findSlots(false)]
    const wordCounts: [BufferKey, number][] = [
      ...memory.slots.map((size, i): [BufferKey, number] => [
        i,
        float16Slots.has(i) && !float32Slots.has(i) ? size / 2 : size,
      ]),
      ['parameters', model.size],
      ['folded', operations.some(({ op }) => op === 'fold') ? model.size : 0],
      ['gradient', model.size],
      ['state', model.stateSize],
      ['labels', batch * model.positions],
      ['pixels', images.size / 4],
      ['crops', batch * 3],
      ['seeds', batch],
      ['table', model.imageShape[2] * 256],
      ['partial', findLargest('partial')],
      ['coefficients', findLargest('coefficients')],
      ['slices', slices.size],
      ['entries', this.entries.length],
    ]
    this.bytesPerNetwork = new Map(
      wordCounts.map(([key, count]) => [
        key,
        Math.max(ALIGNMENT_BYTES, Math.ceil((count * 4) / ALIGNMENT_BYTES) * ALIGNMENT_BYTES),
      ]),
    )
    const sizes = [...this.bytesPerNetwork.values()]
    const fittingNetworks = Math.min(
      maxStorageBufferBindingSize / Math.max(...sizes),
      MAX_TOTAL_BYTES / sizes.reduce((sum, size) => sum + size, 0),
    )
    const passCount = Math.ceil(requestedNetworks / Math.max(1, Math.floor(fittingNetworks)))
    this.networks = Math.ceil(requestedNetworks / passCount)
  }

  allocate(commands: Commands): void {
    for (const [key, bytes] of this.bytesPerNetwork) {
      const label = typeof key === 'number' ? `slot ${key}` : key
      this.buffers.set(
        key,
        commands.createBuffer(
          bytes * (isSharedByNetworks(key) ? 1 : this.networks),
          undefined,
          label,
        ),
      )
    }
    const { base } = this.plan.model
    this.base =
      base &&
      acquireBaseWeights(commands, base, () => {
        const buffer = commands.createBuffer(base.size * 4, undefined, 'base')
        commands.device.queue.writeBuffer(
          buffer,
          0,
          unpackBaseWeights(base) as Float32Array<ArrayBuffer>,
        )
        return { copy: buffer, release: () => commands.destroy(buffer) }
      })
    // Deno 2.9 crashes on an empty write.
    if (this.entries.length > 0)
      commands.device.queue.writeBuffer(this.locate('entries').buffer, 0, this.entries)
  }

  /** Returns where a network's part of the memory begins. */
  locate(kernelMemory: KernelMemory, network = 0): BufferPosition {
    const key = this.getBufferKey(kernelMemory)
    return {
      buffer: (key === 'base' ? this.base?.copy : this.buffers.get(key)) as GPUBuffer,
      offset: network * this.getNetworkStride(key),
    }
  }

  /** Returns the kernel for several networks. */
  addNetworkStrides(kernel: Kernel): Kernel {
    const networkStrides = Object.entries(kernel.buffers).map(([name, binding]) => [
      name,
      this.getNetworkStride(this.getBufferKey(binding.memory)) / getElementBytes(binding),
    ])
    return { ...kernel, networkStrides: Object.fromEntries(networkStrides) }
  }

  get bytes(): number {
    return [...this.buffers.values()].reduce((sum, { size }) => sum + size, 0)
  }

  destroy(commands: Commands): void {
    this.base?.release()
    for (const buffer of this.buffers.values()) commands.destroy(buffer)
  }

  private getNetworkStride = (key: BufferKey): number =>
    isSharedByNetworks(key) ? 0 : (this.bytesPerNetwork.get(key) as number)

  private getBufferKey = (kernelMemory: KernelMemory): BufferKey =>
    typeof kernelMemory === 'string'
      ? kernelMemory
      : (this.plan.memory.slotByRegion.get(kernelMemory.id) as number)
}

/** Whether all networks read the same content. */
const isSharedByNetworks = (key: BufferKey): boolean => key === 'entries' || key === 'base'
