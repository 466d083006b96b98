// @ts-check
// Lets one process at a time do something, while the others wait. The lock is a lease: a file that
// its holder keeps touching. A process id alone would not do, because a restarted container gives
// the id of the killed process to the next one, and because machines may share a disk.
import { randomUUID } from 'node:crypto'
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { hostname } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorCode, readTextOrNull } from './files.mjs'

/** Windows refuses to create a file while its deletion is pending. That is retried this often. */
const MAX_REFUSALS = 10

/**
 * @typedef {object} LockOptions
 * @property {() => void} [onWait] called at each tick while another holds the lock
 * @property {AbortSignal} [signal]
 * @property {number} [tickMs] how often the holder touches the lock, and waiters look at it
 * @property {number} [expiryTicks] after how many ticks without a touch the lock expires. Waiters
 * count ticks instead of reading the clock, so a laptop's sleep expires no lock
 */

/**
 * Runs `action` when nobody else holds the lock. The action should first check whether the previous
 * holder has done its work.
 * @template Result
 * @param {string} lockFile
 * @param {() => Promise<Result>} action
 * @param {LockOptions} options
 */
export async function withLock(lockFile, action, options = {}) {
  const release = await acquireLock(lockFile, options)
  try {
    return await action()
  } finally {
    release()
  }
}

/**
 * Waits for the lock, and resolves with the function that releases it.
 * @param {string} lockFile
 * @param {LockOptions} options
 */
export async function acquireLock(lockFile, options = {}) {
  const { onWait, signal, tickMs = 500, expiryTicks = 30 } = options
  const owner = `${process.pid} ${hostname()} ${randomUUID()}`
  mkdirSync(path.dirname(lockFile), { recursive: true })
  let lastSeen
  let untouchedTicks = 0
  for (;;) {
    signal?.throwIfAborted()
    if (await createExclusively(lockFile, owner)) break
    const seen = readLock(lockFile)
    untouchedTicks = seen === lastSeen ? untouchedTicks + 1 : 0
    const [pid, host] = seen.split(' ')
    const isStale = untouchedTicks >= expiryTicks || (host === hostname() && !isAlive(Number(pid)))
    // A waiter was killed while it removed the lock.
    if (untouchedTicks === 2 * expiryTicks) rmSync(getClaimFile(lockFile), { force: true })
    if (isStale && (await removeStaleLock(lockFile, seen))) continue
    onWait?.()
    lastSeen = seen
    await sleep(tickMs)
  }
  const touch = () => utimes(lockFile, new Date(), new Date()).catch(() => {})
  const touching = setInterval(touch, tickMs).unref()
  return () => {
    clearInterval(touching)
    if (readTextOrNull(lockFile) === owner) rmSync(lockFile, { force: true })
  }
}

/** @type {(lockFile: string) => string} the lock's owner, and when it was last touched */
const readLock = (lockFile) =>
  `${readTextOrNull(lockFile)} ${statSync(lockFile, { throwIfNoEntry: false })?.mtimeMs}`

/** @type {(lockFile: string) => string} */
const getClaimFile = (lockFile) => `${lockFile}.stale`

/**
 * Several waiters may find the same lock stale, and the slower ones must not remove the lock that
 * the fastest has made since. So they take turns, and each looks again. Returns false if it is
 * another's turn.
 * @param {string} lockFile
 * @param {string} seen
 */
async function removeStaleLock(lockFile, seen) {
  if (!(await createExclusively(getClaimFile(lockFile), ''))) return false
  if (readLock(lockFile) === seen) rmSync(lockFile, { force: true })
  rmSync(getClaimFile(lockFile), { force: true })
  return true
}

/**
 * Returns false if the file exists already.
 * @param {string} file
 * @param {string} text
 */
async function createExclusively(file, text) {
  for (let refusals = 0; ; refusals++)
    try {
      writeFileSync(file, text, { flag: 'wx' })
      return true
    } catch (error) {
      if (errorCode(error) === 'EEXIST') return false
      const mayBeDeleted = process.platform === 'win32' && errorCode(error) === 'EPERM'
      if (!mayBeDeleted || refusals === MAX_REFUSALS) throw error
      await sleep(50)
    }
}

/**
 * Whether a process with this id is running, even as another user.
 * @param {number} pid
 */
export function isAlive(pid) {
  try {
    // A killed process stays in the list as a zombie until its parent has noticed.
    const isZombie =
      process.platform === 'linux' && /\) Z /.test(readTextOrNull(`/proc/${pid}/stat`) ?? '')
    return !isZombie && process.kill(pid, 0)
  } catch (error) {
    return errorCode(error) === 'EPERM'
  }
}
