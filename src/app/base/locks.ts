import { logIgnored } from '../../engine/index.ts'

/** A reloaded page waits this long for the old page to release its locks. */
const RELOAD_MS = 1_000
const RETRY_MS = 50

/**
 * The Web Locks with which tabs of one browser notice each other. Null on plain http, where
 * browsers offer none, and where the browser blocks site data: there, `navigator.locks` exists but
 * rejects every request.
 */
export async function usableLocks(): Promise<LockManager | null> {
  try {
    await navigator.locks.query()
    return navigator.locks
  } catch {
    return null
  }
}

/**
 * Takes a lock until the returned function is called or the page closes. Resolves with null if
 * another tab has it. Without locks, it assumes that none has.
 */
export async function takeLock(
  name: string,
  mode: LockMode = 'exclusive',
): Promise<(() => void) | null> {
  const locks = await usableLocks()
  if (!locks) return () => {}
  // A request with a time limit would not do. On a busy page it can be granted and aborted at once,
  // so that a free lock seems taken.
  const deadlineMs = performance.now() + RELOAD_MS
  for (;;) {
    const isLastTry = performance.now() >= deadlineMs
    const release = await takeIfFree(locks, name, mode)
    if (release || isLastTry) return release
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}

/** Does some work while no other tab does any under this name. Without locks, it does not wait. */
export async function withLock(name: string, work: () => Promise<void>): Promise<void> {
  const locks = await usableLocks()
  await (locks ? locks.request(name, work) : work())
}

function takeIfFree(
  locks: LockManager,
  name: string,
  mode: LockMode,
): Promise<(() => void) | null> {
  return new Promise((resolve) => {
    const hold = (lock: Lock | null) =>
      lock ? new Promise<void>((release) => resolve(release)) : resolve(null)
    locks.request(name, { mode, ifAvailable: true }, hold).catch(() => resolve(null))
  })
}

/** The lock that a tab holds while it trains a run. */
const lockOf = (run: string) => `tabswarm-run ${run}`

/** Takes a simulated run for this tab, as `takeLock` does. */
export const takeRun = (run: string): Promise<(() => void) | null> => takeLock(lockOf(run))

/**
 * For a run of the room, which several tabs of this browser may train. They queue for its lock, so
 * that it is held as long as any of them is in the run. Returns the function that leaves the queue.
 */
export function shareRun(run: string): () => void {
  let leave = () => {}
  const left = new Promise<void>((resolve) => {
    leave = resolve
  })
  void usableLocks().then((locks) =>
    locks?.request(lockOf(run), () => left).catch(logIgnored('page', 'holding the lock of a run')),
  )
  return leave
}

/** Whether no tab of this browser trains this run. */
export async function isIdle(run: string): Promise<boolean> {
  const release = await takeLock(lockOf(run), 'shared')
  release?.()
  return release !== null
}

/** The names of all locks that a tab of this browser has for itself. */
export async function takenLocks(): Promise<ReadonlySet<string | undefined>> {
  const { held = [] } = (await (await usableLocks())?.query()) ?? {}
  return new Set(held.flatMap(({ name, mode }) => (mode === 'exclusive' ? [name] : [])))
}

/** Returns a function that says whether a tab of this browser trains a run now. */
export async function runsUnderWay(): Promise<(run: string) => boolean> {
  const names = await takenLocks()
  return (run) => names.has(lockOf(run))
}
