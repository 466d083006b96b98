// @ts-check
// Lets one process at a time download or install something, while the others wait. The lock is a
// lease: a file that its holder keeps touching. A process id alone would not do, because a
// restarted container gives the id of the killed process to the next one.
import { randomUUID } from 'node:crypto'
import { mkdirSync, statSync, unlinkSync, writeFileSync } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { hostname } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorCode, readTextOrNull } from './files.mjs'

const TICK_MS = 500
/**
 * Waiters count their own ticks instead of reading the clock, so a laptop's sleep expires no lock.
 */
const EXPIRY_TICKS = 30

/**
 * @typedef {{ onWait?: () => void, signal?: AbortSignal, tickMs?: number }} LockOptions `onWait` is
 * called at each tick while another holds the lock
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
  const owner = `${process.pid} ${hostname()} ${randomUUID()}`
  await acquireLock(lockFile, owner, options)
  const touch = () => utimes(lockFile, new Date(), new Date()).catch(() => {})
  const touching = setInterval(touch, options.tickMs ?? TICK_MS)
  try {
    return await action()
  } finally {
    clearInterval(touching)
    if (readTextOrNull(lockFile) === owner) removeLock(lockFile)
  }
}

/**
 * @param {string} lockFile
 * @param {string} owner
 * @param {LockOptions} options
 */
async function acquireLock(lockFile, owner, { onWait, signal, tickMs = TICK_MS }) {
  mkdirSync(path.dirname(lockFile), { recursive: true })
  let lastTouchedMs
  let untouchedTicks = 0
  for (;;) {
    signal?.throwIfAborted()
    try {
      return writeFileSync(lockFile, owner, { flag: 'wx' })
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw error
    }
    const touchedMs = statSync(lockFile, { throwIfNoEntry: false })?.mtimeMs
    untouchedTicks = touchedMs === lastTouchedMs ? untouchedTicks + 1 : 0
    lastTouchedMs = touchedMs
    if (untouchedTicks >= EXPIRY_TICKS || hasHolderEnded(lockFile)) {
      removeLock(lockFile)
      continue
    }
    onWait?.()
    await sleep(tickMs)
  }
}

/** @param {string} lockFile */
function hasHolderEnded(lockFile) {
  const [pid, host] = readTextOrNull(lockFile)?.split(' ') ?? []
  return host === hostname() && !isAlive(Number(pid))
}

/** @param {string} lockFile */
function removeLock(lockFile) {
  try {
    unlinkSync(lockFile)
  } catch (error) {
    if (errorCode(error) !== 'ENOENT') throw error
  }
}

/**
 * Whether a process with this id is running, even as another user.
 * @param {number} pid
 */
export function isAlive(pid) {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return errorCode(error) === 'EPERM'
  }
}
