import type { Model } from '../../models/types.ts'
import { compilePlan } from '../../plan/compile.ts'
import { EVALUATED_TOGETHER, learnedParts } from '../parts.ts'

/** Largest memory that WebAssembly can have. Each thread has one of its own. */
export const MAX_KERNEL_BYTES = 2 ** 32

/**
 * Returns the bytes that a thread needs to compute gradients and evaluations of a model, for any
 * number of workers and beside their vectors.
 */
export function plannedBytes(model: Model, batchSize: number): number {
  const largest = Math.max(...learnedParts(model, batchSize).map(({ count }) => count))
  const plans = [
    compilePlan(model, largest, 'gradient'),
    compilePlan(model, EVALUATED_TOGETHER, 'evaluation'),
  ]
  return (
    4 *
    plans
      .flatMap(({ memory }) => memory.slots)
      .reduce((sum, size) => sum + size, model.base?.size ?? 0)
  )
}
