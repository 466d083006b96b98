import type { Vector } from '../base/vector.ts'
import type { StepContext } from './types.ts'

/** Subtracts the mean over all workers, so that the vectors sum to zero again: v = v - mean v. */
export async function centerAcrossWorkers(
  v: Vector,
  scratch: Vector,
  context: StepContext,
): Promise<void> {
  scratch.set(v)
  await context.average({ tracker: scratch }) // `tracker` is the kind under which its bytes are counted.
  v.add(-1, scratch)
}
