import type { Batch } from '../../data/stored-images.ts'
import { initialParameters } from '../../models/initialize.ts'
import type { Model } from '../../models/types.ts'
import { convFlops, type Operation } from '../../plan/operations.ts'
import { countOf } from '../plans.ts'
import {
  groupBy,
  isConvolution,
  type KernelTime,
  type StepProfile,
  sizeOf,
} from '../step-profile.ts'
import type { BackendChoice } from '../types.ts'
import { openParts } from './backend.ts'
import type { Heap } from './heap.ts'
import { simdRunner } from './runner.ts'

const PEAK_ROUNDS = 200_000
/** number of multiplications and additions in a round */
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
  const { heap, plans } = await openParts(name)
  const runner = simdRunner(model, heap, plans)
  const [x, gradient, state] = [runner.space.zeros(), runner.space.zeros(), runner.state]
  x.write(initialParameters(model, 0))
  await runner.gradient(x, batch, gradient)
  const { steps, scratch } = await plans.get(model, countOf(model, batch), 'gradient')
  const addressOf = (vector: unknown) => (vector as { address: number } | null)?.address ?? 0
  const places = {
    parameters: addressOf(x),
    gradient: addressOf(gradient),
    state: addressOf(state),
    scratch,
  }

  const peakBefore = peakOf(heap, seconds)
  const stepMs = fastest(() => steps.forEach((step) => step.run(places)), seconds)
  const kernels = groupBy(steps, ({ operation }) => `${operation.op}: ${sizeOf(operation)}`).map(
    (same): KernelTime => {
      const msPerStep = fastest(() => same.forEach((step) => step.run(places)), seconds)
      const [{ operation }] = same
      const flops = same.length * flopsOf(operation)
      return {
        kernel: operation.op.replaceAll('-', ' '),
        size: sizeOf(operation),
        dispatches: same.length,
        msPerStep,
        gflops: flops > 0 ? flops / msPerStep / 1e6 : null,
      }
    },
  )
  const flops = steps.reduce((sum, { operation }) => sum + flopsOf(operation), 0)
  return {
    peakGflops: Math.max(peakBefore, peakOf(heap, seconds)),
    stepMs,
    stepGflops: flops / stepMs / 1e6,
    kernels: kernels.sort((a, b) => b.msPerStep - a.msPerStep),
  }
}

function flopsOf(operation: Operation): number {
  return isConvolution(operation) ? convFlops(operation.shape) : 0
}

/** Returns the speed of multiplications and additions in registers alone, in GFLOP/s. */
function peakOf({ kernels }: Heap, seconds: number): number {
  const ms = fastest(() => kernels.multiplyAdds(PEAK_ROUNDS, 0.5), seconds)
  return (PEAK_ROUNDS * PEAK_ROUND_FLOPS) / ms / 1e6
}

/**
 * Browsers round times to as much as a millisecond, so one measurement takes at least this long.
 */
const LONG_ENOUGH_MS = 10

/**
 * Returns the time of the fastest of several runs in milliseconds. Other programs can slow a run
 * down, but nothing makes it faster than it is.
 */
function fastest(work: () => void, seconds: number): number {
  let [count, best] = [1, Number.POSITIVE_INFINITY]
  const start = performance.now()
  do {
    const startedAt = performance.now()
    for (let i = 0; i < count; i++) work()
    const ms = performance.now() - startedAt
    if (ms >= LONG_ENOUGH_MS) best = Math.min(best, ms / count)
    else count *= 2
  } while (best === Number.POSITIVE_INFINITY || performance.now() - start < seconds * 1000)
  return best
}
