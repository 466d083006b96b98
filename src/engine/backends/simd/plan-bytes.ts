import type { Model } from '../../models/types.ts'
import { compilePlan } from '../../plan/compile.ts'
import { EVALUATION_PART_SIZE, splitForGradient } from '../parts.ts'

/** Largest memory that WebAssembly can have. Each thread has one of its own. */
export const MAX_WASM_MEMORY_BYTES = 2 ** 32

/**
 * Returns the bytes that a thread needs to compute gradients and evaluations of a model, for any
 * number of workers and beside their vectors.
 */
export function countPlanBytes(model: Model, batchSize: number): number {
  const largestPartSize = Math.max(...splitForGradient(model, batchSize).map(({ count }) => count))
  const plans = [
    compilePlan(model, largestPartSize, 'gradient'),
    compilePlan(model, EVALUATION_PART_SIZE, 'evaluation'),
  ]
  return (
    4 *
    plans
      .flatMap(({ memory }) => memory.slots)
      .reduce((sum, size) => sum + size, model.base?.size ?? 0)
  )
}
