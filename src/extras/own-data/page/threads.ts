import { proxy } from 'comlink'
import { connectJobGroup } from '../../../app/api/threads.ts'
import type { Exposure } from '../../../engine/index.ts'
import type { GenerationRequest, jobs } from './jobs.ts'

export const { startThread, inThread } = connectJobGroup<typeof jobs>('own-data')

/** The thread for generating text is kept, because it is used often. */
let generationThread: ReturnType<typeof startThread> | null = null

/**
 * Generates text in a thread, and passes on one word after the other. Resolves when the text has
 * its full length, with the exposure of the request's canary, or when the signal stops it. Rejects
 * with a message for the user.
 */
export function generateTextInThread(
  request: GenerationRequest,
  onWord: (word: string) => void,
  signal?: AbortSignal,
): Promise<Exposure | null> {
  generationThread ??= startThread()
  const forwardWord = (word: string) => {
    if (!signal?.aborted) onWord(word)
    return !signal?.aborted
  }
  return generationThread
    .run((jobs) => jobs.write(request, proxy(forwardWord)))
    .catch((error: unknown) => {
      // The next request gets a new thread. Other texts that this one is generating are still
      // completed.
      generationThread = null
      throw error
    })
}
