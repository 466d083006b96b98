/*
 * Opens a data set that has been converted to the lab's format, from a folder on this machine.
 */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import {
  type Dataset,
  LabError,
  openPreparedDataset,
  parseManifest,
  speeches,
} from '../../engine/index.ts'
import { bundledDatasetsFolder, terminalCommand } from '../system/paths.ts'

/**
 * Opens a prepared data set. Images are read when they are needed.
 * @param root the folder of data sets, usually `public/datasets`. `speeches` ships with the lab,
 * and is read from the bundled folder instead
 * @throws LabError `dataset` if it is missing or damaged
 */
export async function openFileDataset(root: string, name: string): Promise<Dataset> {
  const folder = path.join(name === speeches.name ? bundledDatasetsFolder : root, name)
  const manifestPath = path.join(folder, 'manifest.json')
  const json = await readFile(manifestPath, 'utf8').catch((error: unknown) => {
    throw new LabError(
      'dataset',
      `the data set "${name}" is not prepared; run: ${terminalCommand} datasets ${name}`,
      { cause: error },
    )
  })
  const manifest = parseManifest(json, manifestPath, name)
  const dataset = openPreparedDataset(manifest, async ({ name, bytes }, start, byteCount) =>
    readByteRange(path.join(folder, name), start, byteCount, bytes),
  )
  // `isOnDisk` promises random access that is about as fast as from memory. Files that are stored
  // in compressed `blocks` do not give that.
  return { ...dataset, isOnDisk: !manifest.blocks }
}

/**
 * Reads synchronously, because a simulated client needs many short ranges, and each asynchronous
 * call would go through Node's thread pool.
 */
function readByteRange(
  file: string,
  start: number,
  byteCount: number,
  expectedFileBytes: number,
): Uint8Array {
  let handle: number
  try {
    handle = openSync(file, 'r')
  } catch (cause) {
    throw new LabError('dataset', `${file}: cannot be read; prepare the data set again.`, { cause })
  }
  try {
    const { size } = fstatSync(handle)
    if (size !== expectedFileBytes)
      throw new LabError(
        'dataset',
        `${file}: ${size} bytes, expected ${expectedFileBytes}; prepare the data set again.`,
      )
    const bytes = new Uint8Array(byteCount)
    for (let filledBytes = 0; filledBytes < byteCount;) {
      const bytesRead = readSync(
        handle,
        bytes,
        filledBytes,
        byteCount - filledBytes,
        start + filledBytes,
      )
      if (bytesRead === 0)
        throw new LabError(
          'dataset',
          `${file}: ends at byte ${start + filledBytes}, expected ${expectedFileBytes} bytes; prepare the data set again.`,
        )
      filledBytes += bytesRead
    }
    return bytes
  } finally {
    closeSync(handle)
  }
}

/** Opens a prepared data set; null if it is missing or damaged. */
export const findFileDataset = (root: string, name: string): Promise<Dataset | null> =>
  openFileDataset(root, name).catch(() => null)
