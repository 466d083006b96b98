import { proxy } from 'comlink'
import { connectJobGroup } from '../../../app/api/threads.ts'
import type { Exposure } from '../../../engine/index.ts'
import type { jobs, WritingOrder } from './jobs.ts'

export const { startThread, inThread } = connectJobGroup<typeof jobs>('own-data')

/** Models write often, so their thread stays. */
let writer: ReturnType<typeof startThread> | null = null

/**
 * Continues a text on this device, and passes on one word after the other. Resolves when the text
 * is as long as it may be, or the signal has stopped it, with how much the model gives away of the
 * order's secret. Rejects with a message for the user.
 */
export function write(
  order: WritingOrder,
  onWord: (word: string) => void,
  signal?: AbortSignal,
): Promise<Exposure | null> {
  writer ??= startThread()
  const take = (word: string) => {
    if (!signal?.aborted) onWord(word)
    return !signal?.aborted
  }
  return writer
    .run((jobs) => jobs.write(order, proxy(take)))
    .catch((error: unknown) => {
      // The next text gets a new thread. Other texts that this one is writing still come to their
      // end.
      writer = null
      throw error
    })
}
