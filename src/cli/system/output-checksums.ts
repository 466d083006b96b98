/*
 * Remembers which files of a folder the lab has written, so that it can tell them from files that
 * people have written or edited. The list lies in that folder, and moves with it. A file that is
 * missing from the list counts as somebody's own.
 */

import { createHash } from 'node:crypto'
import { createReadStream, existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { replaceFile } from './replace-file.ts'

const LIST_NAME = '.tabswarm-checksums'
const SCHEMA = 'tabswarm/checksums/1'

interface Checksum {
  /** The hash of what the file was made from. */
  origin: string
  /** The hash of the file as it was written. */
  sha256: string | null
  /** The hash of the unchanged output before it, which stays if the process is killed meanwhile. */
  replacedSha256?: string | null
}

export const hashText = (text: string) => createHash('sha256').update(text).digest('hex')

/** Returns the hash of a file, or of a part of its text; null if there is no such file. */
export async function hashFile(
  file: string,
  selectPart?: (text: string) => string,
): Promise<string | null> {
  if (!existsSync(file)) return null
  if (selectPart) return hashText(selectPart(await readFile(file, 'utf8')))
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(file)) hash.update(chunk)
  return hash.digest('hex')
}

export async function readChecksum(file: string): Promise<Checksum | undefined> {
  return (await readList(path.dirname(file)))[path.basename(file)]
}

export async function recordChecksum(file: string, checksum: Checksum): Promise<void> {
  const folder = path.dirname(file)
  const files = { ...(await readList(folder)), [path.basename(file)]: checksum }
  await replaceFile(path.join(folder, LIST_NAME), `${JSON.stringify({ schema: SCHEMA, files })}\n`)
}

/** Makes `writeOutput` keep every file that the folder has now. */
export const forgetChecksums = (folder: string) => rm(path.join(folder, LIST_NAME), { force: true })

const readList = (folder: string): Promise<Record<string, Checksum>> =>
  readFile(path.join(folder, LIST_NAME), 'utf8')
    .then((text) => JSON.parse(text).files ?? {})
    .catch(() => ({}))
