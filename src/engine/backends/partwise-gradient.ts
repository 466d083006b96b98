/*
 * Some models compute BatchNorm's statistics over parts of a batch (ghost batch normalization).
 * This computes their gradient part by part, for the backends that otherwise take a batch at once.
 */

import type { Vector } from '../base/vector.ts'
import type { Batch } from '../data/stored-images.ts'
import { sliceBatch, splitForGradient } from './parts.ts'
import { countExamples } from './plans.ts'
import type { ModelRunner } from './types.ts'

export class PartwiseGradient {
  private vectors: { partGradient: Vector; stateBefore: Vector; stateAfter: Vector } | null = null

  constructor(private readonly runner: Pick<ModelRunner, 'model' | 'space' | 'state'>) {}

  /** @param computePart writes the gradient of a part, and updates the running statistics */
  async compute(
    batch: Batch,
    into: Vector,
    computePart: (part: Batch, into: Vector) => Promise<void>,
  ): Promise<void> {
    const { model, space, state } = this.runner
    const parts =
      model.batchNormScope === 'parts' ? splitForGradient(model, countExamples(model, batch)) : []
    if (parts.length < 2 || !state) return computePart(batch, into)
    this.vectors ??= {
      partGradient: space.zeros(),
      stateBefore: space.zeros(state.size),
      stateAfter: space.zeros(state.size),
    }
    const { partGradient, stateBefore, stateAfter } = this.vectors
    const share = 1 / parts.length
    stateBefore.set(state)
    stateAfter.set(state)
    for (const [i, part] of parts.entries()) {
      state.set(stateBefore)
      await computePart(sliceBatch(model, batch, part), i === 0 ? into : partGradient)
      if (i === 0) into.scale(share)
      else into.add(share, partGradient)
      // The running statistics become the mean of the parts' updates. Entries that no part changes
      // stay bitwise equal.
      stateAfter.add(share, state.add(-1, stateBefore))
    }
    state.set(stateAfter)
  }

  dispose(): void {
    for (const vector of Object.values(this.vectors ?? {})) vector.dispose()
    this.vectors = null
  }
}
