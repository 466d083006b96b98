/*
 * Lets threads share a batch that cannot be divided into parts, because batch normalization needs
 * all of it. They share its convolutions instead: on the way forward each takes some of the images,
 * and on the way back helpers compute the gradients of the filters while this thread goes on. Every
 * sum is still added up by one thread, in the same order, so the bits stay the same.
 */

import { parametersIn } from '../../models/groups.ts'
import type { Parameter } from '../../models/types.ts'
import {
  convFlops,
  type Operation,
  type OperationOf,
  type Region,
  sourceOf,
} from '../../plan/operations.ts'
import type { PlanInMemory } from './compiled.ts'
import type { Heap } from './heap.ts'
import { type Layout, type Places, stepOf } from './steps.ts'

type Convolution = OperationOf<'conv'> | OperationOf<'conv-filter-gradient'>

/**
 * An operation with its own memory: the ids of its regions and the offsets of its parameters are
 * places in `values`.
 */
export interface LayerJob {
  operation: Convolution
  /** first the inputs, then room for the results */
  values: Float32Array<ArrayBuffer>
  inputs: number
}

export interface LayerHelper {
  /**
   * Resolves with the job's values, results included, or with null if the thread is gone or has
   * failed.
   */
  computeLayer(job: LayerJob): Promise<Float32Array<ArrayBuffer> | null>
}

/**
 * With less work, or with fewer channels, sending the values takes about as long as computing with
 * them.
 */
const MIN_FLOPS = 5e7
const MIN_CHANNELS = 16
/** On smaller maps, so does sending the weights. */
const MIN_PIXELS = 9
/**
 * What is sent is a copy, so larger batches would need too much memory: 1.7 GB more for ResNet20
 * with 1,024 images.
 */
const MAX_IMAGES = 128

const isWorthSharing = (operation: Operation): operation is Convolution =>
  (operation.op === 'conv-filter-gradient' || (operation.op === 'conv' && !operation.addend)) &&
  sourceOf(operation) === 'parameters' &&
  !parametersIn(operation).some(({ isTied }) => isTied) &&
  operation.shape.kernel > 1 &&
  operation.shape.batch <= MAX_IMAGES &&
  operation.shape.channels >= MIN_CHANNELS &&
  operation.shape.outHeight * operation.shape.outWidth >= MIN_PIXELS &&
  convFlops(operation.shape) >= MIN_FLOPS

/** Values in this thread's memory. */
interface Stretch {
  address: number
  size: number
}

export class SharedLayers {
  /** Arrays that have come back from helpers. New memory would take longer than copying into it. */
  private readonly spare: Float32Array<ArrayBuffer>[] = []

  constructor(private readonly heap: Heap) {}

  /**
   * Runs these steps of a plan.
   * @returns false if a helper has failed, and so the results are incomplete
   */
  async run(
    { layout, steps }: Pick<PlanInMemory, 'layout' | 'steps'>,
    places: Places,
    helpers: readonly LayerHelper[],
  ): Promise<boolean> {
    const pending: Promise<boolean>[] = []
    // After this, there is nothing left for this thread to do meanwhile.
    const last = steps.findLastIndex(({ operation }) => operation.op === 'conv-input-gradient')
    for (const [i, { operation, run }] of steps.entries()) {
      if (i > last || !isWorthSharing(operation)) run(places)
      else if (operation.op === 'conv-filter-gradient')
        pending.push(
          this.filterGradient(operation, layout, places, helpers[pending.length % helpers.length]),
        )
      else if (!(await this.forward(operation, layout, places, helpers))) return false
    }
    return (await Promise.all(pending)).every(Boolean)
  }

  private async forward(
    operation: OperationOf<'conv'>,
    layout: Layout,
    places: Places,
    helpers: readonly LayerHelper[],
  ): Promise<boolean> {
    const { shape, x, y } = operation
    const shares = Math.min(shape.batch, helpers.length + 1)
    const firstOf = (share: number) => Math.floor((shape.batch * share) / shares)
    const pending = helpers.slice(0, shares - 1).map((helper, i) => {
      const [first, batch] = [firstOf(i + 1), firstOf(i + 2) - firstOf(i + 1)]
      const [input, output] = [x, y].map((region) => {
        const each = region.size / shape.batch
        return { address: layout.of(region) + 4 * first * each, size: batch * each }
      })
      const weights = stretchesOf(operation, places.parameters)
      const end = sizeOf(weights)
      const moved = {
        ...weightsAt(operation, 0),
        x: placed(x, end),
        y: placed(y, end + input.size),
      }
      return this.send(
        helper,
        { ...operation, ...moved, shape: { ...shape, batch } },
        [...weights, input],
        [output],
      )
    })
    stepOf({ ...operation, shape: { ...shape, batch: firstOf(1) } }, this.heap.kernels, layout).run(
      places,
    )
    return (await Promise.all(pending)).every(Boolean)
  }

  private filterGradient(
    operation: OperationOf<'conv-filter-gradient'>,
    layout: Layout,
    places: Places,
    helper: LayerHelper,
  ) {
    const { x, dy } = operation
    const inputs = [x, dy].map((region) => ({ address: layout.of(region), size: region.size }))
    const moved = {
      x: placed(x, 0),
      dy: placed(dy, x.size),
      ...weightsAt(operation, sizeOf(inputs)),
    }
    return this.send(
      helper,
      { ...operation, ...moved },
      inputs,
      stretchesOf(operation, places.gradient),
    )
  }

  /** Copies the inputs at once, because the next operations may overwrite them. */
  private async send(
    helper: LayerHelper,
    operation: Convolution,
    inputs: Stretch[],
    outputs: Stretch[],
  ): Promise<boolean> {
    const size = sizeOf([...inputs, ...outputs])
    const spare = this.spare.findIndex(({ length }) => length === size)
    const values = spare < 0 ? new Float32Array(size) : this.spare.splice(spare, 1)[0]
    let at = 0
    for (const { address, size } of inputs) {
      values.set(this.heap.floats(address, size), at)
      at += size
    }
    const found = await helper.computeLayer({ operation, values, inputs: at })
    if (!found) return false
    for (const { address, size } of outputs) {
      this.heap.floats(address, size).set(found.subarray(at, at + size))
      at += size
    }
    this.spare.push(found)
    return true
  }
}

/** Runs in a helper: fills in the results of a job. */
export function computeLayer({ operation, values, inputs }: LayerJob, heap: Heap): void {
  let start = 0
  const step = stepOf(operation, heap.kernels, { of: ({ id }) => start + 4 * id } as Layout)
  const room = Math.ceil(values.length / 4) * 4
  start = heap.allocate(room + (step.scratch ?? 0))
  heap.floats(start, inputs).set(values.subarray(0, inputs))
  step.run({ parameters: start, gradient: start, state: 0, scratch: start + 4 * room })
  values.set(heap.floats(start + 4 * inputs, values.length - inputs), inputs)
  heap.release(start)
}

const sizeOf = (stretches: Stretch[]): number => stretches.reduce((sum, { size }) => sum + size, 0)

const placed = (region: Region, id: number): Region => ({ ...region, id })

const stretchesOf = ({ weight, bias }: Convolution, vector: number): Stretch[] =>
  (bias ? [weight, bias] : [weight]).map(({ offset, size }) => ({
    address: vector + 4 * offset,
    size,
  }))

const weightsAt = (
  { weight, bias }: Convolution,
  offset: number,
): { weight: Parameter; bias: Parameter | null } => ({
  weight: { ...weight, offset },
  bias: bias && { ...bias, offset: offset + weight.size },
})
