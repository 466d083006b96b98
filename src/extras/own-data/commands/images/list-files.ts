/*
 * Lists the files of a user's folder recursively, without system files and without cycles of links.
 */

import { readdir, realpath, stat } from 'node:fs/promises'
import path from 'node:path'
import { LabError } from '../../../../engine/index.ts'
import { isSystemFile, type LeftOutFile } from '../../images/image-folder.ts'

/** The pixels of this many images take 3 GB of memory, or 12 GB at 64 x 64. */
const MAX_FILES = 1_000_000

interface ListedFiles {
  /** relative to the folder, with / between names */
  files: string[]
  /** files that operating systems create, and links that are broken or lead back */
  leftOut: LeftOutFile[]
}

/**
 * Lists all files in a folder and its subfolders, and follows symbolic links. Each folder is read
 * only once, so links cannot lead in circles.
 * @throws LabError `dataset`, and the system's errors for folders that cannot be read
 */
export async function listFiles(root: string): Promise<ListedFiles> {
  const files: string[] = []
  const leftOut: LeftOutFile[] = []
  const realRoot = await realpath(root)
  const visitedPaths = new Set<string>()
  let pendingFolders = ['']
  // Links are followed after all real folders are known, so that a folder is listed under its own
  // name and not under that of a link.
  let pendingLinks: string[] = []

  const readFolder = async (folder: string) => {
    const realPath = await realpath(path.join(root, folder))
    // A link to a folder above the root would add everything beside the root.
    const containsRoot =
      folder !== '' && `${realRoot}${path.sep}`.startsWith(`${realPath}${path.sep}`)
    if (visitedPaths.has(realPath) || containsRoot)
      return leftOut.push({ file: folder, reason: 'linked twice' })
    visitedPaths.add(realPath)
    for (const entry of await readdir(realPath, { withFileTypes: true })) {
      const relativePath = folder === '' ? entry.name : `${folder}/${entry.name}`
      if (isSystemFile(entry.name)) leftOut.push({ file: relativePath, reason: 'no image' })
      else if (entry.isDirectory()) pendingFolders.push(relativePath)
      else if (entry.isSymbolicLink()) pendingLinks.push(relativePath)
      else if (entry.isFile()) files.push(relativePath)
    }
    if (files.length > MAX_FILES)
      throw new LabError(
        'dataset',
        `${root} has more than ${MAX_FILES.toLocaleString('en-US')} files, which is the most that the lab reads`,
      )
  }
  const followLink = async (link: string) => {
    const target = await stat(path.join(root, link)).catch(() => null)
    if (target?.isDirectory()) pendingFolders.push(link)
    else if (target?.isFile()) files.push(link)
    else leftOut.push({ file: link, reason: 'no image' })
  }

  while (pendingFolders.length + pendingLinks.length > 0) {
    const currentFolders = pendingFolders
    const currentLinks = pendingLinks.sort()
    pendingFolders = []
    if (currentFolders.length > 0) for (const folder of currentFolders) await readFolder(folder)
    else {
      pendingLinks = []
      for (const link of currentLinks) await followLink(link)
    }
  }
  return { files, leftOut }
}
