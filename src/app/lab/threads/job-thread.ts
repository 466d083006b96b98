import { type Remote, wrap } from 'comlink'
import { addDebugChannels } from '../../../engine/index.ts'
import { pageTexts } from '../../base/texts/page.ts'
import type { jobs } from './jobs.ts'

/** Modules with functions for threads. A thread loads only the one that it is named after. */
export type JobGroups = Record<string, () => Promise<{ jobs: object }>>

/**
 * Starts a thread of the page. All run the same script, so that the build has what they share only
 * once.
 */
export const startScript = (name: string): Worker =>
  new Worker(new URL('../../thread.ts', import.meta.url), {
    type: 'module',
    name: addDebugChannels(name),
  })

export function connectJobGroup<Jobs>(group: string) {
  type Job<Result> = (jobs: Remote<Jobs>) => Promise<Result>

  /**
   * Comlink would wait forever for a thread that fails to load or dies, so its jobs reject then.
   */
  function startThread() {
    const thread = startScript(`jobs ${group}`)
    const broken = new Promise<never>((_, reject) => {
      thread.onerror = ({ message }) => reject(new Error(message || pageTexts.noThread))
    })
    // It listens only once it has loaded its jobs, and says so.
    const ready = new Promise((resolve) =>
      thread.addEventListener('message', resolve, { once: true }),
    )
    const remote = wrap<Jobs>(thread)
    return {
      run: <Result>(job: Job<Result>) => Promise.race([ready.then(() => job(remote)), broken]),
      end: () => thread.terminate(),
    }
  }

  /**
   * Does a job in a new thread, which ends with it. If the signal ends it earlier, the promise
   * never settles. Callbacks need Comlink's `proxy`:
   *
   *     await inThread((jobs) => jobs.prepareDataset(files, chosen, proxy(show)), signal)
   */
  function inThread<Result>(job: Job<Result>, signal?: AbortSignal): Promise<Result> {
    const { run, end } = startThread()
    signal?.addEventListener('abort', end)
    return run(job).finally(end)
  }

  return { startThread, inThread }
}

export const { inThread } = connectJobGroup<typeof jobs>('core')
