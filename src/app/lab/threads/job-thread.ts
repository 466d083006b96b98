import { proxy, type Remote, wrap } from 'comlink'
import type { Exposure } from '../../../engine/index.ts'
import { pageTexts } from '../../base/texts/page.ts'
import type { Jobs, WritingOrder } from './jobs.ts'

type Job<Result> = (jobs: Remote<Jobs>) => Promise<Result>

/** Starts a thread for the functions in `jobs.ts`. Comlink would wait forever for one that fails to load or dies, so its jobs reject then. */
export function startThread() {
  const thread = new Worker(new URL('./jobs.ts', import.meta.url), { type: 'module' })
  const jobs = wrap<Jobs>(thread)
  const broken = new Promise<never>((_, reject) => {
    thread.onerror = ({ message }) => reject(new Error(message || pageTexts.noThread))
  })
  return { run: <Result>(job: Job<Result>) => Promise.race([job(jobs), broken]), end: () => thread.terminate() }
}

/**
 * Does a job in a new thread, which ends with it. If the signal ends it earlier, the promise never settles. Callbacks need Comlink's `proxy`:
 *
 *     await inThread((jobs) => jobs.measureDevice(request, proxy(show)), signal)
 */
export function inThread<Result>(job: Job<Result>, signal?: AbortSignal): Promise<Result> {
  const { run, end } = startThread()
  signal?.addEventListener('abort', end)
  return run(job).finally(end)
}

/** Models write often, so their thread stays. */
let writer: ReturnType<typeof startThread> | null = null

/**
 * Continues a text on this device, and passes on one word after the other. Resolves when the text is as long as it may be, or the signal has stopped
 * it, with how much the model gives away of the order's secret. Rejects with a message for the user.
 */
export function write(order: WritingOrder, onWord: (word: string) => void, signal?: AbortSignal): Promise<Exposure | null> {
  writer ??= startThread()
  const take = (word: string) => {
    if (!signal?.aborted) onWord(word)
    return !signal?.aborted
  }
  return writer
    .run((jobs) => jobs.write(order, proxy(take)))
    .catch((error: unknown) => {
      // The next text gets a new thread. Other texts that this one is writing still come to their end.
      writer = null
      throw error
    })
}
