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
import { ownDatasetsFolder, shownCommand } from '../system/paths.ts'

/**
 * Opens a prepared data set in a folder. Images are read when they are needed.
 * @param root folder of data sets, usually `public/datasets`; those that are part of the lab are
 * elsewhere in its npm package
 * @throws LabError `dataset` if it is missing or damaged
 */
export async function openFileDataset(root: string, name: string): Promise<Dataset> {
  const folder = path.join(name === speeches.name ? ownDatasetsFolder : root, name)
  const place = path.join(folder, 'manifest.json')
  const json = await readFile(place, 'utf8').catch((error: unknown) => {
    throw new LabError(
      'dataset',
      `the data set "${name}" is not prepared; run: ${shownCommand} datasets ${name}`,
      { cause: error },
    )
  })
  const manifest = parseManifest(json, place, name)
  const dataset = openPreparedDataset(manifest, async ({ name, bytes }, start, count) =>
    readStretch(path.join(folder, name), start, count, bytes),
  )
  return { ...dataset, isOnDisk: !manifest.blocks }
}

/**
 * Reads synchronously, because a client needs many short stretches, and each asynchronous call
 * would go through Node's thread pool.
 */
function readStretch(
  file: string,
  start: number,
  count: number,
  expectedBytes: number,
): Uint8Array {
  let handle: number
  try {
    handle = openSync(file, 'r')
  } catch (cause) {
    throw new LabError('dataset', `${file}: cannot be read; prepare the data set again.`, { cause })
  }
  try {
    const { size } = fstatSync(handle)
    if (size !== expectedBytes)
      throw new LabError(
        'dataset',
        `${file}: ${size} bytes, expected ${expectedBytes}; prepare the data set again.`,
      )
    const bytes = new Uint8Array(count)
    for (let done = 0; done < count; ) {
      const bytesRead = readSync(handle, bytes, done, count - done, start + done)
      if (bytesRead === 0)
        throw new LabError(
          'dataset',
          `${file}: ends at byte ${start + done}, expected ${expectedBytes} bytes; prepare the data set again.`,
        )
      done += bytesRead
    }
    return bytes
  } finally {
    closeSync(handle)
  }
}

/** Opens a prepared data set; null if it is missing or damaged. */
export const findFileDataset = (root: string, name: string): Promise<Dataset | null> =>
  openFileDataset(root, name).catch(() => null)
