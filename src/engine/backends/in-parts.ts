import type { Vector } from '../base/vector.ts'
import type { Batch } from '../data/stored-images.ts'
import { learnedParts, partOf } from './parts.ts'
import { countOf } from './plans.ts'
import type { ModelRunner } from './types.ts'

/**
 * Computes the gradient of a batch part by part, for models that normalize over parts, on engines
 * that otherwise compute a batch at once.
 */
export class InParts {
  private vectors: { next: Vector; before: Vector; after: Vector } | null = null

  constructor(
    private readonly runner: Pick<ModelRunner, 'model' | 'space' | 'state'>,
    private readonly states: () => Vector,
  ) {}

  /** @param learn writes the gradient of a part, and changes the state */
  async learn(
    batch: Batch,
    into: Vector,
    learn: (part: Batch, into: Vector) => Promise<void>,
  ): Promise<void> {
    const { model, space, state } = this.runner
    const parts = model.normalizes === 'parts' ? learnedParts(model, countOf(model, batch)) : []
    if (parts.length < 2 || !state) return learn(batch, into)
    this.vectors ??= { next: space.zeros(), before: this.states(), after: this.states() }
    const { next, before, after } = this.vectors
    const share = 1 / parts.length
    before.set(state)
    after.set(state)
    for (const [i, part] of parts.entries()) {
      state.set(before)
      await learn(partOf(model, batch, part), i === 0 ? into : next)
      if (i === 0) into.scale(share)
      else into.add(share, next)
      // The state becomes the mean of what the parts make of it. What none of them changes keeps
      // its bits.
      after.add(share, state.add(-1, before))
    }
    state.set(after)
  }

  dispose(): void {
    for (const vector of Object.values(this.vectors ?? {})) vector.dispose()
    this.vectors = null
  }
}
