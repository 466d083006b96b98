/*
 * Writes a converted data set to disk, so that no other process ever sees half of it.
 */

import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries } from '../../../setup/files.mjs'
import { isAlive } from '../../../setup/lock.mjs'
import {
  listStoredFiles,
  logIgnored,
  type PreparedDataset,
  preparedFileNames,
} from '../../engine/index.ts'

/**
 * The size of the parts into which large files are split. It is 24.6 MB because Cloudflare Pages
 * refuses files above 25 MiB, as does GitHub for files that are uploaded in a browser.
 */
const PART_BYTES = 24_576_000

const TEMPORARY_FOLDER_PATTERN = /^\.(?<name>.+)-preparing-(?<pid>\d+)$/

/**
 * Writes a data set to a temporary folder, and renames that to `root/<name>`. If anything fails or
 * `signal` fires, the temporary folder is removed. Large files are split into parts.
 */
export async function storePreparedDataset(
  root: string,
  { manifest: unsplitManifest, files }: PreparedDataset,
  signal?: AbortSignal,
  partBytes = PART_BYTES,
): Promise<string> {
  const manifest = { ...unsplitManifest, partBytes }
  await mkdir(root, { recursive: true })
  await removeAbandonedFolders(root)
  const temporaryFolder = path.join(root, `.${manifest.name}-preparing-${process.pid}`)
  const replacedFolder = path.join(root, `.${manifest.name}_replaced-preparing-${process.pid}`)
  const targetFolder = path.join(root, manifest.name)
  try {
    await mkdir(temporaryFolder, { recursive: true })
    for (const fileName of preparedFileNames) {
      const content = files[fileName]
      if (!content) continue
      for (const { name, start, bytes } of listStoredFiles(manifest, fileName))
        await writeFile(path.join(temporaryFolder, name), content.subarray(start, start + bytes), {
          signal,
        })
    }
    await writeFile(
      path.join(temporaryFolder, 'manifest.json'),
      `${JSON.stringify(manifest, null, 2)}\n`,
      { signal },
    )
    signal?.throwIfAborted()
    // Another process may be reading the existing data set. It is moved aside and deleted
    // afterwards, so that the data set is not missing while the old files are deleted.
    await renameWithRetries(targetFolder, replacedFolder).catch(
      logIgnored('data', 'moving an earlier copy aside'),
    )
    await renameWithRetries(temporaryFolder, targetFolder)
    await rm(replacedFolder, { recursive: true, force: true })
  } catch (error) {
    await rm(temporaryFolder, { recursive: true, force: true })
    throw error
  }
  return targetFolder
}

/** Removes temporary folders of processes that were killed. */
async function removeAbandonedFolders(root: string): Promise<void> {
  for (const entry of await readdir(root)) {
    const pid = TEMPORARY_FOLDER_PATTERN.exec(entry)?.groups?.pid
    if (pid && !isAlive(Number(pid)))
      await rm(path.join(root, entry), { recursive: true, force: true })
  }
}
