/*
 * Lets threads share a batch that cannot be divided into parts, because batch normalization needs
 * all of it. They share its convolutions instead: in the forward pass each thread takes some of the
 * images, and in the backward pass helper threads compute the gradients of the filters while this
 * thread goes on. Every sum is still added up by one thread, in the same order, so results stay
 * bitwise equal.
 */

import { listLayerParameters } from '../../models/groups.ts'
import type { Parameter } from '../../models/types.ts'
import {
  countConvFlops,
  getParameterSource,
  type Operation,
  type OperationOf,
  type Region,
} from '../../plan/operations.ts'
import type { CpuPlan } from './compiled.ts'
import type { Heap } from './heap.ts'
import { bindOperation, type PlanAddresses, type RunAddresses } from './steps.ts'

type Convolution = OperationOf<'conv'> | OperationOf<'conv-filter-gradient'>

/**
 * A convolution for a helper thread, with its own memory. The ids of its regions (input and output
 * tensors) and the offsets of its parameters are replaced by offsets into `values`.
 */
export interface LayerJob {
  operation: Convolution
  /** first the inputs, then room for the results */
  values: Float32Array<ArrayBuffer>
  /** The number of floats at the start of `values` that are inputs. */
  inputCount: number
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
/** On smaller feature maps, sending the weights takes too long. */
const MIN_PIXELS = 9
/**
 * Helpers get copies of the values, so larger batches would need too much memory: 1.7 GB more for
 * ResNet20 with 1,024 images.
 */
const MAX_IMAGES = 128

const isWorthSharing = (operation: Operation): operation is Convolution =>
  (operation.op === 'conv-filter-gradient' || (operation.op === 'conv' && !operation.addend)) &&
  getParameterSource(operation) === 'parameters' &&
  !listLayerParameters(operation).some(({ isTied }) => isTied) &&
  operation.shape.kernel > 1 &&
  operation.shape.batch <= MAX_IMAGES &&
  operation.shape.channels >= MIN_CHANNELS &&
  operation.shape.outHeight * operation.shape.outWidth >= MIN_PIXELS &&
  countConvFlops(operation.shape) >= MIN_FLOPS

/** Consecutive floats in this thread's memory. */
interface HeapRange {
  address: number
  size: number
}

export class SharedLayers {
  /**
   * Arrays that have come back from helpers, for reuse. Allocating a new array takes longer than
   * filling one.
   */
  private readonly spareArrays: Float32Array<ArrayBuffer>[] = []

  constructor(private readonly heap: Heap) {}

  /**
   * Runs these steps of a plan.
   * @returns false if a helper has failed, and so the results are incomplete
   */
  async run(
    { layout, steps }: Pick<CpuPlan, 'layout' | 'steps'>,
    addresses: RunAddresses,
    helpers: readonly LayerHelper[],
  ): Promise<boolean> {
    const pendingJobs: Promise<boolean>[] = []
    // Operations after the last input gradient are not delegated, because this thread would have
    // nothing to do meanwhile.
    const lastInputGradientIndex = steps.findLastIndex(
      ({ operation }) => operation.op === 'conv-input-gradient',
    )
    for (const [i, { operation, run }] of steps.entries()) {
      if (i > lastInputGradientIndex || !isWorthSharing(operation)) run(addresses)
      else if (operation.op === 'conv-filter-gradient')
        pendingJobs.push(
          this.delegateFilterGradient(
            operation,
            layout,
            addresses,
            helpers[pendingJobs.length % helpers.length],
          ),
        )
      else if (!(await this.shareForwardPass(operation, layout, addresses, helpers))) return false
    }
    return (await Promise.all(pendingJobs)).every(Boolean)
  }

  private async shareForwardPass(
    operation: OperationOf<'conv'>,
    layout: PlanAddresses,
    addresses: RunAddresses,
    helpers: readonly LayerHelper[],
  ): Promise<boolean> {
    const { shape, x, y } = operation
    const threadCount = Math.min(shape.batch, helpers.length + 1)
    const findFirstImage = (thread: number) => Math.floor((shape.batch * thread) / threadCount)
    const pendingJobs = helpers.slice(0, threadCount - 1).map((helper, i) => {
      const [firstImage, batch] = [
        findFirstImage(i + 1),
        findFirstImage(i + 2) - findFirstImage(i + 1),
      ]
      const [input, output] = [x, y].map((region) => {
        const floatsPerImage = region.size / shape.batch
        return {
          address: layout.addressOf(region) + 4 * firstImage * floatsPerImage,
          size: batch * floatsPerImage,
        }
      })
      const weights = listWeightRanges(operation, addresses.parameters)
      const weightCount = sumSizes(weights)
      const relocatedTensors = {
        ...relocateWeights(operation, 0),
        x: relocateRegion(x, weightCount),
        y: relocateRegion(y, weightCount + input.size),
      }
      return this.send(
        helper,
        { ...operation, ...relocatedTensors, shape: { ...shape, batch } },
        [...weights, input],
        [output],
      )
    })
    bindOperation(
      { ...operation, shape: { ...shape, batch: findFirstImage(1) } },
      this.heap.kernels,
      layout,
    ).run(addresses)
    return (await Promise.all(pendingJobs)).every(Boolean)
  }

  private delegateFilterGradient(
    operation: OperationOf<'conv-filter-gradient'>,
    layout: PlanAddresses,
    addresses: RunAddresses,
    helper: LayerHelper,
  ) {
    const { x, dy } = operation
    const inputs = [x, dy].map((region) => ({
      address: layout.addressOf(region),
      size: region.size,
    }))
    const relocatedTensors = {
      x: relocateRegion(x, 0),
      dy: relocateRegion(dy, x.size),
      ...relocateWeights(operation, sumSizes(inputs)),
    }
    return this.send(
      helper,
      { ...operation, ...relocatedTensors },
      inputs,
      listWeightRanges(operation, addresses.gradient),
    )
  }

  /** Copies the inputs at once, because the next operations may overwrite them. */
  private async send(
    helper: LayerHelper,
    operation: Convolution,
    inputs: HeapRange[],
    outputs: HeapRange[],
  ): Promise<boolean> {
    const size = sumSizes([...inputs, ...outputs])
    const spareIndex = this.spareArrays.findIndex(({ length }) => length === size)
    const values =
      spareIndex < 0 ? new Float32Array(size) : this.spareArrays.splice(spareIndex, 1)[0]
    let offset = 0
    for (const { address, size } of inputs) {
      values.set(this.heap.floats(address, size), offset)
      offset += size
    }
    const returnedValues = await helper.computeLayer({ operation, values, inputCount: offset })
    if (!returnedValues) return false
    for (const { address, size } of outputs) {
      this.heap.floats(address, size).set(returnedValues.subarray(offset, offset + size))
      offset += size
    }
    this.spareArrays.push(returnedValues)
    return true
  }
}

/** Runs in a helper: fills in the results of a job. */
export function computeLayer({ operation, values, inputCount }: LayerJob, heap: Heap): void {
  let valuesAddress = 0
  const step = bindOperation(operation, heap.kernels, {
    addressOf: ({ id }) => valuesAddress + 4 * id,
  } as PlanAddresses)
  const alignedLength = Math.ceil(values.length / 4) * 4
  valuesAddress = heap.allocate(alignedLength + (step.scratch ?? 0))
  heap.floats(valuesAddress, inputCount).set(values.subarray(0, inputCount))
  step.run({
    parameters: valuesAddress,
    gradient: valuesAddress,
    state: 0,
    scratch: valuesAddress + 4 * alignedLength,
  })
  values.set(heap.floats(valuesAddress + 4 * inputCount, values.length - inputCount), inputCount)
  heap.release(valuesAddress)
}

const sumSizes = (ranges: HeapRange[]): number => ranges.reduce((sum, { size }) => sum + size, 0)

const relocateRegion = (region: Region, id: number): Region => ({ ...region, id })

const listWeightRanges = ({ weight, bias }: Convolution, vectorAddress: number): HeapRange[] =>
  (bias ? [weight, bias] : [weight]).map(({ offset, size }) => ({
    address: vectorAddress + 4 * offset,
    size,
  }))

const relocateWeights = (
  { weight, bias }: Convolution,
  offset: number,
): { weight: Parameter; bias: Parameter | null } => ({
  weight: { ...weight, offset },
  bias: bias && { ...bias, offset: offset + weight.size },
})
