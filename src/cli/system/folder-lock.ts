/*
 * Gives a folder of results one writer. The lock is the operating system's, which Node offers only
 * through SQLite. So it ends with its process, and stays while that is suspended.
 */

import { existsSync, rmSync } from 'node:fs'
import path from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { logIgnored } from '../../engine/index.ts'

const SQLITE_BUSY = 5
/** Of two commands that start at the same moment, one must get the lock. */
const WAIT_MS = 200

/**
 * Returns the function that releases the lock, or null if another writer has it. Keep the function,
 * because the garbage collector releases the lock too.
 */
export function tryLockFolder(folder: string): (() => void) | null {
  const file = path.join(folder, '.lock')
  const database = new DatabaseSync(file, { timeout: WAIT_MS })
  try {
    database.exec('pragma journal_mode = memory; begin exclusive')
  } catch (error) {
    database.close()
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) return null
    throw error
  }
  if (!existsSync(file)) {
    // The last writer has removed this file while we waited for it.
    database.close()
    return tryLockFolder(folder)
  }
  return () => {
    if (!database.isOpen) return
    // Windows removes no open file. Elsewhere, nobody must lock it between the two steps.
    if (process.platform === 'win32') database.close()
    try {
      rmSync(file, { force: true })
    } catch (error) {
      logIgnored('storage', 'removing the lock of a folder')(error)
    }
    if (database.isOpen) database.close()
  }
}
