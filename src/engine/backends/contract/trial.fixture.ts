/* Runs a single operation on an engine, and notices if it writes anywhere else than it should. */

import type { RandomSource } from '../../base/random.ts'
import type { Parameter, StateSlot } from '../../models/types.ts'
import type { NetworkPlan } from '../../plan/compile.ts'
import type { Operation, Region } from '../../plan/operations.ts'
import { fromFloat16Bits, toFloat16Bits } from './half.fixture.ts'
import type { Contents, Target } from './target.fixture.ts'

/**
 * Fills memory that has no values yet. It is exact in float16, and reveals operations that leave a
 * gap, read one, or write too far.
 */
const DIRT = 12_344
/** number of dirty floats behind each region */
const GUARD = 8

type Slot<T> = T & { values: Float32Array }

/** Runs a few operations on a device with given values. Every region has memory of its own. */
export class Trial {
  private readonly regions: Slot<Region>[] = []
  private readonly parameters: Slot<Parameter>[] = []
  private readonly slots: Slot<StateSlot>[] = []
  private readonly gap: number
  private readonly variant: number
  private size: number
  private stateSize = 0

  /**
   * @param gap number of dirty floats in front of each parameter. If it and the sizes are multiples
   * of 4, kernels may load four floats at once
   */
  constructor(
    private readonly target: Target,
    { gap = 4, variant = 0 }: { gap?: number; variant?: number } = {},
  ) {
    this.gap = gap
    this.variant = variant
    this.size = gap
  }

  /**
   * Creates a region with these values. If the device stores them as float16, they are rounded to
   * that here, also for the caller.
   */
  input(values: Float32Array): Region {
    if (this.target.name === 'wgsl-f16')
      values.forEach((value, i) => (values[i] = fromFloat16Bits(toFloat16Bits(value))))
    const region = {
      type: 'region' as const,
      id: this.regions.length,
      name: `region ${this.regions.length}`,
      size: values.length,
      values,
    }
    this.regions.push(region)
    return region
  }

  /** Creates a region that the operations should fill. */
  output(size: number): Region {
    return this.input(new Float32Array(size).fill(DIRT))
  }

  parameter(values: Float32Array): Parameter {
    const size = values.length
    const parameter = {
      name: '',
      shape: [size],
      offset: this.size,
      size,
      init: { kind: 'constant' as const, value: 0 },
      values,
    }
    this.parameters.push(parameter)
    this.size += size + this.gap
    return parameter
  }

  state(values: Float32Array): StateSlot {
    const slot = { name: '', offset: this.stateSize, size: values.length, value: 0, values }
    this.slots.push(slot)
    this.stateSize += values.length
    return slot
  }

  /** @throws Error if an operation writes where it must not */
  async run(operations: Operation[], labels: number[] = []): Promise<Outcome> {
    const { regions, size, stateSize } = this
    const plan: NetworkPlan = {
      model: {
        name: '',
        extras: {},
        imageShape: [0, 0, 0],
        classes: 0,
        positions: 1,
        size,
        parameters: this.parameters,
        stateSize,
        state: this.slots,
        nodes: [],
      },
      batch: labels.length,
      operations,
      memory: {
        slots: regions.map((region) => region.size + GUARD),
        slotByRegion: new Map(regions.map(({ id }) => [id, id])),
      },
      images: regions[0],
      logits: regions[0],
      results: null,
      imageGradient: null,
    }
    const memory = await this.target.run(plan, this.contents(labels), this.variant)
    for (const [{ name, size }, values] of memory.regions)
      if (values.subarray(size).some((value) => value !== DIRT))
        throw new Error(`written behind ${name}`)
    const rest = memory.gradient.slice()
    for (const { offset, size } of this.parameters) rest.fill(DIRT, offset, offset + size)
    if (rest.some((value) => value !== DIRT))
      throw new Error('written between the gradients of parameters')
    return new Outcome(memory)
  }

  private contents(labels: number[]): Contents {
    const dirty = (size: number) => new Float32Array(size).fill(DIRT)
    const { regions, parameters, slots, size, stateSize } = this
    const contents: Contents = {
      regions: new Map(),
      parameters: dirty(size),
      gradient: dirty(size),
      state: dirty(stateSize),
      labels,
    }
    for (const region of regions) {
      const values = dirty(region.size + GUARD)
      values.set(region.values)
      contents.regions.set(region, values)
    }
    for (const { offset, values } of parameters) contents.parameters.set(values, offset)
    for (const { offset, values } of slots) contents.state.set(values, offset)
    return contents
  }
}

/** The memory after the operations. */
class Outcome {
  constructor(private readonly memory: Contents) {}

  of(region: Region): Float32Array {
    return (this.memory.regions.get(region) as Float32Array).subarray(0, region.size)
  }

  gradient({ offset, size }: Parameter): Float32Array {
    return this.memory.gradient.subarray(offset, offset + size)
  }

  state({ offset, size }: StateSlot): Float32Array {
    return this.memory.state.subarray(offset, offset + size)
  }
}

/** Returns random values, uniform in [-1, 1). */
export function noise(random: RandomSource, size: number): Float32Array {
  return Float32Array.from({ length: size }, () => 2 * random.uniform() - 1)
}
