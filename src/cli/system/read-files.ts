/*
 * Reads the files that users name: texts, ranges of large files, and trained models.
 */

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
 * @param maxBytes a larger file is refused before it is read
 * @throws TextError whose message continues a sentence that begins with the file's name, such as
 * `is empty`
 */
export async function readTextFile(
  file: string,
  maxBytes = Number.POSITIVE_INFINITY,
): Promise<string> {
  try {
    const { size } = await stat(file)
    if (size > maxBytes)
      throw new TextError(
        `has ${size.toLocaleString('en-US')} bytes; at most ${maxBytes.toLocaleString('en-US')} are read`,
      )
    return decodeText(await readFile(file))
  } catch (error) {
    throw error instanceof TextError
      ? error
      : new TextError(`cannot be read (${(error as Error).message})`)
  }
}

/** Node cannot read 2 GiB or more at once. */
const MAX_READ_BYTES = 2 ** 30

/**
 * Opens a file of any length to read ranges of it. Node's own `openAsBlob` reads the wrong ones
 * beyond 2 GiB (nodejs/node#52585). The file is opened anew for each range, because Windows could
 * not replace an open file when the next checkpoint is written.
 */
export async function openRangeReader(name: string): Promise<RangeReadable> {
  const { size } = await stat(name)
  const readRange = async (start: number, end: number) => {
    const file = await open(name)
    try {
      const buffer = new ArrayBuffer(Math.max(0, Math.min(end, size) - start))
      for (let filledBytes = 0; filledBytes < buffer.byteLength;) {
        const { bytesRead } = await file.read(new Uint8Array(buffer, filledBytes), {
          position: start + filledBytes,
          length: Math.min(buffer.byteLength - filledBytes, MAX_READ_BYTES),
        })
        if (bytesRead === 0) throw new Error(`${name} was cut off while it was read`)
        filledBytes += bytesRead
      }
      return buffer
    } finally {
      await file.close()
    }
  }
  return { size, slice: (start, end) => ({ arrayBuffer: () => readRange(start, end) }) }
}

/**
 * Reads the `model.safetensors` of a run.
 * @throws LabError `model` naming the file
 */
export async function readTrainedModelFile(file: string): Promise<TrainedModel> {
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
