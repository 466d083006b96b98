import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { renameWithRetries } from '../../../setup/files.mjs'
import { isAlive } from '../../../setup/lock.mjs'
import {
  listStoredFiles,
  logIgnored,
  PART_BYTES,
  type PreparedDataset,
  preparedFileNames,
} from '../../engine/index.ts'

const TEMPORARY = /^\.(?<name>.+)-preparing-(?<pid>\d+)$/

/**
 * Writes a prepared data set into `root/<name>`. It is first written to a temporary folder and then
 * renamed, so that nobody ever reads half of it. If anything fails or `signal` fires, the temporary
 * folder is removed. Large files are cut into parts.
 */
export async function storePrepared(
  root: string,
  { manifest: whole, files }: PreparedDataset,
  signal?: AbortSignal,
  partBytes = PART_BYTES,
): Promise<string> {
  const manifest = { ...whole, partBytes }
  await mkdir(root, { recursive: true })
  await removeAbandoned(root)
  const temporary = path.join(root, `.${manifest.name}-preparing-${process.pid}`)
  const replaced = path.join(root, `.${manifest.name}_replaced-preparing-${process.pid}`)
  const target = path.join(root, manifest.name)
  try {
    await mkdir(temporary, { recursive: true })
    for (const fileName of preparedFileNames) {
      const content = files[fileName]
      if (!content) continue
      for (const { name, start, bytes } of listStoredFiles(manifest, fileName))
        await writeFile(path.join(temporary, name), content.subarray(start, start + bytes), {
          signal,
        })
    }
    await writeFile(
      path.join(temporary, 'manifest.json'),
      `${JSON.stringify(manifest, null, 2)}\n`,
      { signal },
    )
    signal?.throwIfAborted()
    // Another process may be reading the data set that is there: it must not be without one while
    // the old files are deleted.
    await renameWithRetries(target, replaced).catch(
      logIgnored('data', 'moving an earlier copy aside'),
    )
    await renameWithRetries(temporary, target)
    await rm(replaced, { recursive: true, force: true })
  } catch (error) {
    await rm(temporary, { recursive: true, force: true })
    throw error
  }
  return target
}

/** Removes temporary folders of processes that were killed. */
async function removeAbandoned(root: string): Promise<void> {
  for (const entry of await readdir(root)) {
    const pid = TEMPORARY.exec(entry)?.groups?.pid
    if (pid && !isAlive(Number(pid)))
      await rm(path.join(root, entry), { recursive: true, force: true })
  }
}
