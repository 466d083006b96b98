// @ts-check
// The file operations of set-up.
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, renameSync } from 'node:fs'
import fs from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { projectFolder } from './project.mjs'

/** What Windows answers while another program, such as a virus scanner, has a file open. */
const BUSY_CODES = ['EPERM', 'EACCES', 'EBUSY']
const RENAME_PAUSES_MS = [20, 50, 100, 200, 500, 1_000, 2_000, 4_000, 8_000]

/** @param {string[]} names */
export const inProject = (...names) => path.join(projectFolder, ...names)

/** @param {string} fileOrFolder which need not exist */
export const remove = (fileOrFolder) =>
  fs.rm(fileOrFolder, { recursive: true, force: true, maxRetries: 5 })

/**
 * Renames a file or folder. On Windows, it tries again while a virus scanner reads what has just
 * been written.
 * @param {string} from
 * @param {string} to
 */
export async function renameWithRetries(from, to, { platform = process.platform } = {}) {
  for (const pauseMs of platform === 'win32' ? RENAME_PAUSES_MS : []) {
    try {
      return await fs.rename(from, to)
    } catch (error) {
      if (!BUSY_CODES.includes(errorCode(error))) throw error
    }
    await sleep(pauseMs)
  }
  await fs.rename(from, to)
}

/**
 * The same for callers that cannot wait for a promise.
 * @param {string} from
 * @param {string} to
 */
export function renameWithRetriesSync(from, to) {
  for (const pauseMs of process.platform === 'win32' ? RENAME_PAUSES_MS : []) {
    try {
      return renameSync(from, to)
    } catch (error) {
      if (!BUSY_CODES.includes(errorCode(error))) throw error
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs)
  }
  renameSync(from, to)
}

/** @param {unknown} error */
export const errorCode = (error) => /** @type {NodeJS.ErrnoException} */ (error).code ?? ''

/**
 * Lists all files in a folder and its subfolders, sorted.
 * @param {string} folder
 */
export function filesIn(folder) {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => path.join(entry.parentPath, entry.name))
    .sort()
}

/**
 * A hash of the names and contents of these files.
 * @param {string[]} files
 */
export function hashOf(files) {
  const hash = createHash('sha256')
  for (const file of files) {
    hash.update(`${path.relative(projectFolder, file)}\0`)
    hash.update(readFileSync(file))
    hash.update('\0')
  }
  return hash.digest('hex')
}

/** @param {string} file */
export function readTextOrNull(file) {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return null
  }
}

/**
 * A built folder has a stamp: the hash of the sources from which it was built.
 * @param {string} folder
 */
export const stampFile = (folder) => path.join(folder, '.tabswarm-build')

/** @param {string} folder */
export const readStamp = (folder) => readTextOrNull(stampFile(folder))

/**
 * Copies a built folder, unless the copy is current. The stamp comes last, so that an interrupted
 * copy is made again.
 * @param {string} from
 * @param {string} to
 */
export async function copyBuiltFolder(from, to) {
  if (readStamp(to) === readStamp(from)) return
  await fs.cp(from, to, {
    recursive: true,
    dereference: true,
    filter: (file) => file !== stampFile(from),
  })
  await fs.cp(stampFile(from), stampFile(to))
}
