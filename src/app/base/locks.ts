/*
 * Web Locks, through which the tabs of one browser coordinate. A tab holds the lock of a training
 * run while it trains that run, so that other tabs can tell a live run from an abandoned one.
 */

import { logIgnored } from '../../engine/index.ts'

/** A reloaded page waits this long for the old page to release its locks. */
const RELOAD_GRACE_MS = 1_000
const RETRY_MS = 50

/**
 * Returns the browser's lock manager. Returns null on plain http, where browsers offer none, and
 * where the browser blocks site data: there, `navigator.locks` exists but rejects every request.
 */
export async function getLockManager(): Promise<LockManager | null> {
  try {
    await navigator.locks.query()
    return navigator.locks
  } catch {
    return null
  }
}

/**
 * Takes a lock, and holds it until the returned function is called or the page closes. Resolves
 * with null if another tab holds it. Always succeeds in a browser without Web Locks.
 */
export async function takeLock(
  name: string,
  mode: LockMode = 'exclusive',
  patienceMs = RELOAD_GRACE_MS,
): Promise<(() => void) | null> {
  const locks = await getLockManager()
  if (!locks) return () => {}
  // This polls instead of making one request with a timeout. On a busy page, such a request can be
  // granted and aborted at the same time, so that a free lock seems taken.
  const deadlineMs = performance.now() + patienceMs
  for (;;) {
    const isLastTry = performance.now() >= deadlineMs
    const release = await takeIfFree(locks, name, mode)
    if (release || isLastTry) return release
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}

/** Runs `work` while holding the named lock. Runs it at once in a browser without Web Locks. */
export async function withLock(name: string, work: () => Promise<void>): Promise<void> {
  const locks = await getLockManager()
  await (locks ? locks.request(name, work) : work())
}

function takeIfFree(
  locks: LockManager,
  name: string,
  mode: LockMode,
): Promise<(() => void) | null> {
  return new Promise((resolve) => {
    const holdUntilReleased = (lock: Lock | null) =>
      lock ? new Promise<void>((release) => resolve(release)) : resolve(null)
    locks.request(name, { mode, ifAvailable: true }, holdUntilReleased).catch(() => resolve(null))
  })
}

const toRunLockName = (runId: string) => `tabswarm-run ${runId}`

/** Takes the lock of a run whose workers are all simulated in this tab. See `takeLock`. */
export const takeRunLock = (runId: string, patienceMs?: number): Promise<(() => void) | null> =>
  takeLock(toRunLockName(runId), 'exclusive', patienceMs)

/**
 * Queues for the lock of a run that several tabs of this browser may train together. The lock is
 * thus held as long as any of them is in the run. Returns the function that leaves the queue.
 */
export function queueForRunLock(runId: string): () => void {
  let leaveQueue = () => {}
  const untilLeft = new Promise<void>((resolve) => {
    leaveQueue = resolve
  })
  void getLockManager().then((locks) =>
    locks
      ?.request(toRunLockName(runId), () => untilLeft)
      .catch(logIgnored('page', 'holding the lock of a run')),
  )
  return leaveQueue
}

/** Whether no tab of this browser trains this run. */
export async function isRunIdle(runId: string): Promise<boolean> {
  const release = await takeLock(toRunLockName(runId), 'shared')
  release?.()
  return release !== null
}

/** Returns the names of all locks that tabs of this browser hold exclusively. */
async function listExclusiveLocks(): Promise<ReadonlySet<string | undefined>> {
  const locks = await getLockManager()
  const { held = [] } = (await locks?.query()) ?? {}
  return new Set(held.flatMap(({ name, mode }) => (mode === 'exclusive' ? [name] : [])))
}

/** Returns a function that says whether a tab of this browser trains a run now. */
export async function queryLiveRuns(): Promise<(runId: string) => boolean> {
  const names = await listExclusiveLocks()
  return (runId) => names.has(toRunLockName(runId))
}

/** Whether a tab of this browser trains any run but the given one, which has ended. */
export async function isAnyRunLive(endedRunId?: string): Promise<boolean> {
  const endedLockName = endedRunId && toRunLockName(endedRunId)
  return [...(await listExclusiveLocks())].some(
    (name) => name?.startsWith(toRunLockName('')) && name !== endedLockName,
  )
}
