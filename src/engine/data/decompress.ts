/*
 * Decompresses gzip and zlib data with a limit on its size, and with errors that a user can act on.
 */

import { LabError } from '../base/errors.ts'
import type { NamedBytes } from './dataset.ts'

/**
 * The largest official file, the training images of EMNIST ByClass, has 547 MB, so anything much
 * larger is not one of them.
 */
export const MAX_UNPACKED_BYTES = 640 * 2 ** 20

interface DecompressOptions {
  /** `deflate` is the format of zlib, as in MATLAB files. */
  format?: 'gzip' | 'deflate'
  /** Called with the number of compressed bytes read so far. */
  onRead?: (readBytes: number) => void
  /** The expected length of the result. It is preallocated, so that a large file is not copied. */
  length?: number
}

/**
 * Decompresses a stream of bytes.
 * @param name the file's name in messages to the user
 * @throws LabError `dataset` if it is damaged, or larger than any official file
 */
export async function decompress(
  name: string,
  compressed: ReadableStream<Uint8Array<ArrayBuffer>>,
  { format = 'gzip', onRead, length: expectedBytes }: DecompressOptions = {},
): Promise<Uint8Array> {
  let readBytes = 0
  const byteCounter = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    transform(chunk, controller) {
      readBytes += chunk.length
      onRead?.(readBytes)
      controller.enqueue(chunk)
    },
  })
  try {
    return await readAllChunks(
      compressed.pipeThrough(byteCounter).pipeThrough(new DecompressionStream(format)),
      expectedBytes,
    )
  } catch (error) {
    if (error instanceof LabError || (error instanceof Error && error.name === 'AbortError'))
      throw error
    throw new LabError(
      'dataset',
      `${name}: damaged or cut short: it cannot be unpacked beyond byte ${readBytes}. Get it again.`,
      {
        cause: error,
      },
    )
  }
}

/**
 * Unpacks a file if it is compressed with gzip, as published IDX files are.
 * @throws LabError `dataset` if it is damaged
 */
export async function gunzipIfCompressed({ name, bytes }: NamedBytes): Promise<NamedBytes> {
  const hasGzipSignature = bytes[0] === 0x1f && bytes[1] === 0x8b
  if (!hasGzipSignature) return { name, bytes }
  // The last four bytes of a gzip file are the uncompressed length, in little-endian order.
  const expectedBytes =
    bytes.length < 4
      ? 0
      : new DataView(bytes.buffer, bytes.byteOffset).getUint32(bytes.length - 4, true)
  return {
    name,
    bytes: await decompress(name, new Blob([bytes as Uint8Array<ArrayBuffer>]).stream(), {
      length: expectedBytes,
    }),
  }
}

/**
 * Joins the chunks of a stream into one array. The array begins at the start of its buffer, because
 * the tar parser (nanotar) ignores an array's byte offset.
 */
async function readAllChunks(
  stream: ReadableStream<Uint8Array>,
  initialBytes = 2 ** 20,
): Promise<Uint8Array> {
  let buffer = new Uint8Array(Math.min(initialBytes, MAX_UNPACKED_BYTES))
  let totalBytes = 0
  const reader = stream.getReader()
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const end = totalBytes + chunk.value.length
    if (end > MAX_UNPACKED_BYTES)
      throw new LabError(
        'dataset',
        `the archive unpacks to more than ${MAX_UNPACKED_BYTES} bytes: not an official one.`,
      )
    if (end > buffer.length) {
      const grownBuffer = new Uint8Array(
        Math.min(Math.max(2 * buffer.length, end), MAX_UNPACKED_BYTES),
      )
      grownBuffer.set(buffer.subarray(0, totalBytes))
      buffer = grownBuffer
    }
    buffer.set(chunk.value, totalBytes)
    totalBytes = end
  }
  return totalBytes === buffer.length ? buffer : buffer.slice(0, totalBytes)
}
