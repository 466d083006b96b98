/*
 * Shares the CPU cores among the tabs of a browser, with one Web Lock per core, and starts the
 * helper threads that compute on them.
 */

import {
  type Cores,
  createServerDataAccess,
  type DataSource,
  type StartThread,
  serveThread,
} from '../../../cluster/index.ts'
import { addDebugChannels, type ThreadPort } from '../../../engine/index.ts'
import { getLockManager } from '../../base/locks.ts'

const CORE_LOCK_PREFIX = 'tabswarm core'

/**
 * Reserves up to `maxCount` of the cores that no other tab of this browser uses, which may be none.
 * Without locks, other tabs cannot be seen, so it reserves `maxCount`.
 */
export async function takeCores(maxCount: number): Promise<Cores> {
  const locks = await getLockManager()
  if (!locks) return { count: maxCount, release() {} }
  const lockReleases: (() => void)[] = []
  for (
    let core = 0;
    core < navigator.hardwareConcurrency && lockReleases.length < maxCount;
    core++
  ) {
    const release = await tryLock(locks, `${CORE_LOCK_PREFIX} ${core}`)
    if (release) lockReleases.push(release)
  }
  return {
    count: lockReleases.length,
    release() {
      for (const release of lockReleases) release()
    },
  }
}

/**
 * Returns the number of cores divided by the number of this browser's tabs that are computing now.
 */
export async function countFairShareOfCores(): Promise<number> {
  const locks = await getLockManager()
  if (!locks) return 1
  const { held = [] } = await locks.query()
  const tabs = new Set(
    held.filter(({ name }) => name?.startsWith(CORE_LOCK_PREFIX)).map(({ clientId }) => clientId),
  )
  return Math.floor(navigator.hardwareConcurrency / Math.max(1, tabs.size))
}

/** Returns a function that releases the lock; null if somebody else has it. */
function tryLock(locks: LockManager, name: string): Promise<(() => void) | null> {
  return new Promise((resolve, reject) => {
    // A Web Lock is held until the callback's promise settles. That promise's resolver is handed to
    // the caller as the release function.
    const holdUntilReleased = (lock: Lock | null) =>
      lock ? new Promise<void>((release) => resolve(release)) : resolve(null)
    locks.request(name, { ifAvailable: true }, holdUntilReleased).catch(reject)
  })
}

/**
 * Returns a factory for helper threads. The factory takes the URL of the data sets, and returns the
 * function that starts one thread.
 * @param startWorker starts a Web Worker whose script calls `serveParentThread`
 */
export const createThreadFactory =
  (startWorker: () => Worker) =>
  (datasetsUrl: string): StartThread =>
  (onBroken) => {
    const worker = startWorker()
    worker.onerror = ({ message }) =>
      onBroken(new Error(message || 'the script of a thread could not be loaded'))
    worker.postMessage(datasetsUrl)
    // Messages go through the worker object instead of a MessageChannel, because Chromium copies
    // buffers that a MessageChannel is asked to transfer.
    return { port: worker, end: () => worker.terminate() }
  }

/** The factory for use inside a Web Worker. Its helper threads run that worker's own script. */
export const createThreadStarter = createThreadFactory(
  () => new Worker(location.href, { type: 'module', name: addDebugChannels('helper') }),
)

/** Makes this thread serve the one that has started it with `createThreadFactory`. */
export function serveParentThread(sources: readonly DataSource[]): void {
  self.onmessage = ({ data: datasetsUrl }: MessageEvent<string>) => {
    self.onmessage = null
    serveThread(self as ThreadPort, { ...createServerDataAccess(datasetsUrl), sources })
  }
}
