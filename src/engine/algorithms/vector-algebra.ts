import type { Vector } from '../base/vector.ts'
import type { StepContext } from './types.ts'

/** Takes one momentum step: x = x - eta m, or with Nesterov x = x - eta (g + beta m), where m is the new momentum. */
export function momentumStep(x: Vector, m: Vector, g: Vector, eta: number, beta: number, nesterov: boolean): void {
  if (nesterov) x.add(-eta, g).add(-eta * beta, m)
  else x.add(-eta, m)
}

/** Subtracts the mean over all workers, so that the vectors sum to zero again: v = v - mean v. */
export async function center(v: Vector, scratch: Vector, context: StepContext): Promise<void> {
  scratch.set(v)
  await context.average({ tracker: scratch })
  v.add(-1, scratch)
}

/** Euclidean length. A loop, because `reduce` would take several times as long. */
export function lengthOf(values: Float32Array): number {
  let squares = 0
  for (let k = 0; k < values.length; k++) squares += values[k] * values[k]
  return Math.sqrt(squares)
}

/** |values - expected| / |expected|, and 0 if they are equal. */
export function relativeError(values: Float32Array, expected: Float32Array): number {
  let squares = 0
  for (let k = 0; k < values.length; k++) squares += (values[k] - expected[k]) * (values[k] - expected[k])
  return squares === 0 ? 0 : Math.sqrt(squares) / lengthOf(expected)
}
