import type { NetworkPlan } from '../../plan/compile.ts'
import { regionsOf } from '../../plan/operations.ts'
import { type Held, holdBase, valuesOfBase } from '../base-weights.ts'
import type { Commands, Place } from './commands.ts'
import type { Kernel, KernelMemory } from './kernel.ts'
import type { Slices } from './kernels/workgroups/slices.ts'
import { elementBytes } from './storage.ts'

/** A shared buffer, or a slot of the plan's memory. */
type Key = Exclude<KernelMemory, object> | number

/** Vectors of four floats begin at multiples of this. */
const ALIGNMENT = 16
/** The most memory for several networks. This is about what a ResNet20 needs for a batch of 256. */
const MAX_BYTES = 2 ** 29

/**
 * The buffers of a plan. If it computes several networks at once, each buffer has a part for every
 * network, one after the other.
 */
export class BufferMemory {
  /** bytes that one network needs */
  private readonly sizes: ReadonlyMap<Key, number>
  private readonly buffers = new Map<Key, GPUBuffer>()
  private base: Held<GPUBuffer> | undefined
  /** number of networks for which there is room */
  readonly networks: number

  /** @param wanted number of networks, of which it takes as many as fit, or an even part */
  constructor(
    private readonly plan: NetworkPlan,
    kernels: readonly Kernel[],
    private readonly slices: Slices,
    wanted: number,
    { maxStorageBufferBindingSize }: Pick<GPUSupportedLimits, 'maxStorageBufferBindingSize'>,
  ) {
    const { model, batch, images, memory, operations } = plan
    const most = (key: 'partial' | 'coefficients') =>
      Math.max(0, ...kernels.map((kernel) => kernel[key] ?? 0))
    const slotsOf = (half: boolean) =>
      new Set(
        operations
          .flatMap(regionsOf)
          .filter((region) => (region.half ?? false) === half)
          .map(({ id }) => memory.slotOf.get(id)),
      )
    const [halves, floats] = [slotsOf(true), slotsOf(false)]
    const words: [Key, number][] = [
      ...memory.slots.map((size, i): [Key, number] => [
        i,
        halves.has(i) && !floats.has(i) ? size / 2 : size,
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
      ['partial', most('partial')],
      ['coefficients', most('coefficients')],
      ['slices', slices.size],
      ['sums', slices.table.length],
    ]
    this.sizes = new Map(
      words.map(([key, count]) => [
        key,
        Math.max(ALIGNMENT, Math.ceil((count * 4) / ALIGNMENT) * ALIGNMENT),
      ]),
    )
    const sizes = [...this.sizes.values()]
    const fitting = Math.min(
      maxStorageBufferBindingSize / Math.max(...sizes),
      MAX_BYTES / sizes.reduce((sum, size) => sum + size, 0),
    )
    this.networks = Math.ceil(wanted / Math.ceil(wanted / Math.max(1, Math.floor(fitting))))
  }

  allocate(commands: Commands): void {
    for (const [key, bytes] of this.sizes) {
      const label = typeof key === 'number' ? `slot ${key}` : key
      this.buffers.set(
        key,
        commands.buffer(bytes * (isCommon(key) ? 1 : this.networks), undefined, label),
      )
    }
    const { base } = this.plan.model
    this.base =
      base &&
      holdBase(commands, base, () => {
        const buffer = commands.buffer(base.size * 4, undefined, 'base')
        commands.device.queue.writeBuffer(
          buffer,
          0,
          valuesOfBase(base) as Float32Array<ArrayBuffer>,
        )
        return { copy: buffer, release: () => commands.destroy(buffer) }
      })
    // Deno 2.9 crashes on an empty write.
    if (this.slices.table.length > 0)
      commands.device.queue.writeBuffer(this.placeOf('sums').buffer, 0, this.slices.table)
  }

  /** Returns where a network's part of the memory begins. */
  placeOf(at: KernelMemory, network = 0): Place {
    const key = this.keyOf(at)
    return {
      buffer: (key === 'base' ? this.base?.copy : this.buffers.get(key)) as GPUBuffer,
      offset: network * this.distanceOf(key),
    }
  }

  /** Returns the kernel for several networks. */
  forAll(kernel: Kernel): Kernel {
    const distances = Object.entries(kernel.buffers).map(([name, binding]) => [
      name,
      this.distanceOf(this.keyOf(binding.at)) / elementBytes(binding),
    ])
    return { ...kernel, apart: Object.fromEntries(distances) }
  }

  get bytes(): number {
    return [...this.buffers.values()].reduce((sum, { size }) => sum + size, 0)
  }

  destroy(commands: Commands): void {
    this.base?.release()
    for (const buffer of this.buffers.values()) commands.destroy(buffer)
  }

  private distanceOf = (key: Key): number => (isCommon(key) ? 0 : (this.sizes.get(key) as number))

  private keyOf = (at: KernelMemory): Key =>
    typeof at === 'string' ? at : (this.plan.memory.slotOf.get(at.id) as number)
}

/** Whether all networks read the same content. */
const isCommon = (key: Key): boolean => key === 'sums' || key === 'base'
