/*
 * Writes a file atomically: under a temporary name first, which is renamed once it is complete.
 * Nobody reads half of a file, and the earlier one stays whole if the disk is full.
 *
 * Call `replaceFile` only for the lab's working files, such as caches and checkpoints. Everything
 * that a user gets or names goes through `writeOutput`, which decides what may be replaced.
 */

import { randomBytes } from 'node:crypto'
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { chmod, realpath, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries, renameWithRetriesSync } from '../../../setup/files.mjs'
import { logIgnored } from '../../engine/index.ts'
import { toWriteError } from './write-error.ts'

export type FileContent = string | Uint8Array | AsyncIterable<string | Uint8Array>

const TEMPORARY_PREFIX = '.tabswarm-new-'

const createTemporaryPath = (file: string) =>
  path.join(path.dirname(file), `${TEMPORARY_PREFIX}${randomBytes(6).toString('hex')}`)

/**
 * @param chooseTarget gets the complete temporary file, and returns the name that it is to have, or
 * null to discard it
 * @throws WriteError, or whatever `content` throws
 */
export async function replaceFile(
  file: string,
  content: FileContent,
  chooseTarget: (temporaryFile: string) => Promise<string | null> = async () => file,
): Promise<void> {
  const temporaryFile = createTemporaryPath(await followLinks(file))
  try {
    await writeFile(temporaryFile, content, { flush: true })
    const target = await chooseTarget(temporaryFile)
    if (target === null) return
    // A private file stays private. Some file systems have no permissions.
    await stat(target)
      .then(({ mode }) => chmod(temporaryFile, mode))
      .catch(logIgnored('storage', 'taking over the permissions of an earlier file'))
    await renameWithRetries(temporaryFile, await followLinks(target))
  } catch (error) {
    throw toWriteError(file, error)
  } finally {
    await rm(temporaryFile, { force: true }).catch(
      logIgnored('storage', 'deleting a temporary file'),
    )
  }
}

/** The same for callers that cannot wait for a promise. */
export function replaceFileSync(file: string, text: string): void {
  const temporaryFile = createTemporaryPath(file)
  try {
    writeFileSync(temporaryFile, text, { flush: true })
    renameWithRetriesSync(temporaryFile, file)
  } catch (error) {
    rmSync(temporaryFile, { force: true })
    throw toWriteError(file, error)
  }
}

/** Deletes what a killed process has left half-written. No other process may be writing there. */
export function removeTemporaryFiles(folder: string): void {
  for (const name of readdirSync(folder))
    if (name.startsWith(TEMPORARY_PREFIX)) rmSync(path.join(folder, name))
}

/** A symbolic link stays, and the file to which it points is replaced. */
const followLinks = (file: string) => realpath(file).catch(() => file)
