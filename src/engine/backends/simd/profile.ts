/*
 * Times each kind of operation of a training step on the CPU, and compares it with the peak speed
 * of the core. `lab bench kernels` prints the result.
 */

import type { Batch } from '../../data/stored-images.ts'
import { initialParameters } from '../../models/initialize.ts'
import type { Model } from '../../models/types.ts'
import { countConvFlops, type Operation } from '../../plan/operations.ts'
import { countExamples } from '../plans.ts'
import {
  describeSize,
  groupBy,
  isConvolution,
  type KernelTime,
  type StepProfile,
} from '../step-profile.ts'
import type { BackendChoice } from '../types.ts'
import { openHeapAndPlans } from './backend.ts'
import { getAddress } from './device.ts'
import type { Heap } from './heap.ts'
import { createSimdRunner } from './runner.ts'

const PEAK_ROUNDS = 200_000
/**
 * The operations in one round of the kernel `multiplyAdds`: 12 vectors of 4 floats, each multiplied
 * and added.
 */
const PEAK_ROUND_FLOPS = 12 * 4 * 2

/**
 * Measures each kind of operation in the gradient of a training step, each for about this many
 * seconds. Before that, one step fills the memory with real values.
 */
export async function profileStep(
  { name }: BackendChoice,
  model: Model,
  batch: Batch,
  seconds: number,
): Promise<StepProfile> {
  const { heap, plans } = await openHeapAndPlans(name)
  const runner = createSimdRunner(model, heap, plans)
  const [x, gradient, state] = [runner.space.zeros(), runner.space.zeros(), runner.state]
  x.write(initialParameters(model, 0))
  await runner.gradient(x, batch, gradient)
  const { steps: boundOperations, scratchAddress } = await plans.get(
    model,
    countExamples(model, batch),
    'gradient',
  )
  const addresses = {
    parameters: getAddress(x),
    gradient: getAddress(gradient),
    state: state ? getAddress(state) : 0,
    scratch: scratchAddress,
  }

  const peakGflopsBefore = measurePeakGflops(heap, seconds)
  const stepMs = measureFastestMs(
    () => boundOperations.forEach((boundOperation) => boundOperation.run(addresses)),
    seconds,
  )
  const kernels = groupBy(
    boundOperations,
    ({ operation }) => `${operation.op}: ${describeSize(operation)}`,
  ).map((operationsOfKind): KernelTime => {
    const msPerStep = measureFastestMs(
      () => operationsOfKind.forEach((boundOperation) => boundOperation.run(addresses)),
      seconds,
    )
    const [{ operation }] = operationsOfKind
    const flops = operationsOfKind.length * countFlops(operation)
    return {
      kernel: operation.op.replaceAll('-', ' '),
      size: describeSize(operation),
      dispatches: operationsOfKind.length,
      msPerStep,
      gflops: flops > 0 ? flops / msPerStep / 1e6 : null,
    }
  })
  const flops = boundOperations.reduce((sum, { operation }) => sum + countFlops(operation), 0)
  return {
    peakGflops: Math.max(peakGflopsBefore, measurePeakGflops(heap, seconds)),
    stepMs,
    stepGflops: flops / stepMs / 1e6,
    kernels: kernels.sort((a, b) => b.msPerStep - a.msPerStep),
  }
}

function countFlops(operation: Operation): number {
  return isConvolution(operation) ? countConvFlops(operation.shape) : 0
}

/** Returns the speed of multiplications and additions in registers alone, in GFLOP/s. */
function measurePeakGflops({ kernels }: Heap, seconds: number): number {
  const elapsedMs = measureFastestMs(() => kernels.multiplyAdds(PEAK_ROUNDS, 0.5), seconds)
  return (PEAK_ROUNDS * PEAK_ROUND_FLOPS) / elapsedMs / 1e6
}

/**
 * Browsers round times to as much as a millisecond, so one measurement takes at least this long.
 */
const MIN_MEASUREMENT_MS = 10

/**
 * Returns the time of the fastest of several runs in milliseconds. Other programs can slow a run
 * down, but nothing makes it faster than it is.
 */
function measureFastestMs(work: () => void, seconds: number): number {
  let [repetitions, fastestMs] = [1, Number.POSITIVE_INFINITY]
  const start = performance.now()
  do {
    const startedAt = performance.now()
    for (let i = 0; i < repetitions; i++) work()
    const elapsedMs = performance.now() - startedAt
    if (elapsedMs >= MIN_MEASUREMENT_MS) fastestMs = Math.min(fastestMs, elapsedMs / repetitions)
    else repetitions *= 2
  } while (fastestMs === Number.POSITIVE_INFINITY || performance.now() - start < seconds * 1000)
  return fastestMs
}
