/* Reads the files that people name: texts, pieces of large files, and trained models. */

import { open, readFile, stat } from 'node:fs/promises'
import { readSafetensors } from '../../cluster/index.ts'
import {
  decodeText,
  LabError,
  type RangeReadable,
  TextError,
  type TrainedModel,
} from '../../engine/index.ts'

/**
 * Reads the text of a file that may have been saved by any editor or spreadsheet.
 * @param most bytes; a larger file is refused before it is read
 * @throws TextError whose message continues a sentence that begins with the file's name, such as
 * `is empty`
 */
export async function readTextFile(file: string, most = Number.POSITIVE_INFINITY): Promise<string> {
  try {
    const { size } = await stat(file)
    if (size > most)
      throw new TextError(
        `has ${size.toLocaleString('en-US')} bytes; at most ${most.toLocaleString('en-US')} are read`,
      )
    return decodeText(await readFile(file))
  } catch (error) {
    throw error instanceof TextError
      ? error
      : new TextError(`cannot be read (${(error as Error).message})`)
  }
}

/** Node cannot read 2 GiB or more at once. */
const MAX_AT_ONCE = 2 ** 30

/**
 * Opens a file of any length to read pieces of it. Node's own `openAsBlob` reads the wrong ones
 * beyond 2 GiB (nodejs/node#52585). The file is opened anew for each piece, because Windows could
 * not replace an open file when a run is saved again.
 */
export async function openPieces(name: string): Promise<RangeReadable> {
  const { size } = await stat(name)
  const read = async (start: number, end: number) => {
    const file = await open(name)
    try {
      const buffer = new ArrayBuffer(Math.max(0, Math.min(end, size) - start))
      for (let done = 0; done < buffer.byteLength; ) {
        const { bytesRead } = await file.read(new Uint8Array(buffer, done), {
          position: start + done,
          length: Math.min(buffer.byteLength - done, MAX_AT_ONCE),
        })
        if (bytesRead === 0) throw new Error(`${name} was cut off while it was read`)
        done += bytesRead
      }
      return buffer
    } finally {
      await file.close()
    }
  }
  return { size, slice: (start, end) => ({ arrayBuffer: () => read(start, end) }) }
}

/** Reads the `model.safetensors` of a run. @throws LabError `model` naming the file */
export async function readModel(file: string): Promise<TrainedModel> {
  const bytes = await readFile(file).catch((error: Error) => {
    throw new LabError(
      'model',
      `${file} cannot be read (${error.message}); expected the model.safetensors of a run`,
    )
  })
  try {
    return readSafetensors(bytes)
  } catch (error) {
    throw error instanceof LabError ? new LabError('model', `${file} ${error.message}`) : error
  }
}
