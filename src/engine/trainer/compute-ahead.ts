import type { ModelRunner } from '../backends/types.ts'
import { yieldToMessages } from '../base/yield.ts'

/**
 * Yields each batch with its result, in order. A GPU gets `stepsAhead` further batches before a
 * result is awaited, so that it does not run out of work. A CPU computes one batch at a time. Both
 * handle messages between batches.
 */
export async function* computeAhead<Item, Result>(
  { stepsAhead }: Pick<ModelRunner, 'stepsAhead'>,
  batches: readonly Item[],
  compute: (batch: Item) => Promise<Result>,
): AsyncGenerator<[Item, Result]> {
  const pending: Promise<Result>[] = []
  let startedCount = 0
  try {
    for (const batch of batches) {
      await yieldToMessages()
      while (pending.length <= stepsAhead && startedCount < batches.length) {
        const result = compute(batches[startedCount++])
        // A failure is thrown when its turn comes, and must not count as unhandled before that.
        void Promise.allSettled([result])
        pending.push(result)
      }
      yield [batch, await (pending.shift() as Promise<Result>)]
    }
  } finally {
    // After a failure, the caller frees what the remaining batches still use.
    await Promise.allSettled(pending)
  }
}
