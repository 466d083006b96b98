/*
 * Runs *jobs*, which are functions that would block the page, in a Web Worker through Comlink. Jobs
 * come in named groups: the core has one, and optional features add their own.
 */

import { type Remote, wrap } from 'comlink'
import { addDebugChannels } from '../../../engine/index.ts'
import { pageTexts } from '../../base/texts/page.ts'
import type { jobs } from './jobs.ts'

/** Loaders of the job modules, by group. A thread loads only the group that it is named after. */
export type JobGroups = Record<string, () => Promise<{ jobs: object }>>

/**
 * Starts a Web Worker. All of the page's workers run the same script and differ only in their name,
 * so that the build contains their shared code only once.
 */
export const startPageThread = (name: string): Worker =>
  new Worker(new URL('../../thread.ts', import.meta.url), {
    type: 'module',
    name: addDebugChannels(name),
  })

/** Returns the functions that run the jobs of one group in threads. */
export function connectJobGroup<Jobs>(group: string) {
  type Job<Result> = (jobs: Remote<Jobs>) => Promise<Result>

  /**
   * Starts a thread for this group. Its jobs reject if it fails to load or dies, where Comlink
   * alone would wait forever.
   */
  function startThread() {
    const thread = startPageThread(`jobs ${group}`)
    const failure = new Promise<never>((_, reject) => {
      thread.onerror = ({ message }) => reject(new Error(message || pageTexts.threadStartFailed))
    })
    // The thread listens only after it has loaded its jobs, and announces that with a message.
    const ready = new Promise((resolve) =>
      thread.addEventListener('message', resolve, { once: true }),
    )
    const remote = wrap<Jobs>(thread)
    return {
      run: <Result>(job: Job<Result>) => Promise.race([ready.then(() => job(remote)), failure]),
      end: () => thread.terminate(),
    }
  }

  /**
   * Does a job in a new thread, which ends with it. If the signal ends the thread earlier, the
   * promise never settles. Callbacks must be wrapped in Comlink's `proxy`, as in
   * `runInThread((jobs) => jobs.prepareDataset(files, name, proxy(onProgress)), signal)`.
   */
  function runInThread<Result>(job: Job<Result>, signal?: AbortSignal): Promise<Result> {
    const { run, end } = startThread()
    signal?.addEventListener('abort', end)
    return run(job).finally(end)
  }

  return { startThread, inThread: runInThread }
}

export const { inThread: runInThread } = connectJobGroup<typeof jobs>('core')
