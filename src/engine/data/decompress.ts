import { LabError } from '../base/errors.ts'
import type { NamedBytes } from './dataset.ts'

/**
 * The largest official file, the training images of EMNIST ByClass, has 547 MB, so anything much
 * larger is not one of them.
 */
export const MAX_UNPACKED_BYTES = 640 * 2 ** 20

interface Packed {
  /** deflate is the format of zlib, as in MATLAB files */
  format?: 'gzip' | 'deflate'
  /** called with the number of compressed bytes read so far */
  onRead?: (readBytes: number) => void
  /** how long the result will probably be, so that large files are in memory only once */
  length?: number
}

/**
 * Unpacks a stream of bytes.
 * @param name how to name it to the user
 * @throws LabError `dataset` if it is damaged, or larger than any official file
 */
export async function decompress(
  name: string,
  compressed: ReadableStream<Uint8Array<ArrayBuffer>>,
  { format = 'gzip', onRead, length }: Packed = {},
): Promise<Uint8Array> {
  let readBytes = 0
  const counted = new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
    transform(chunk, controller) {
      readBytes += chunk.length
      onRead?.(readBytes)
      controller.enqueue(chunk)
    },
  })
  try {
    return await collect(
      compressed.pipeThrough(counted).pipeThrough(new DecompressionStream(format)),
      length,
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
export async function unpackFile({ name, bytes }: NamedBytes): Promise<NamedBytes> {
  const isCompressed = bytes[0] === 0x1f && bytes[1] === 0x8b
  if (!isCompressed) return { name, bytes }
  // gzip ends with the length of what it has packed.
  const length =
    bytes.length < 4
      ? 0
      : new DataView(bytes.buffer, bytes.byteOffset).getUint32(bytes.length - 4, true)
  return {
    name,
    bytes: await decompress(name, new Blob([bytes as Uint8Array<ArrayBuffer>]).stream(), {
      length,
    }),
  }
}

/**
 * Joins the chunks of a stream into one array, which begins at the start of its buffer, because
 * nanotar reads from there.
 */
async function collect(stream: ReadableStream<Uint8Array>, length = 2 ** 20): Promise<Uint8Array> {
  let joined = new Uint8Array(Math.min(length, MAX_UNPACKED_BYTES))
  let total = 0
  const reader = stream.getReader()
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const end = total + read.value.length
    if (end > MAX_UNPACKED_BYTES)
      throw new LabError(
        'dataset',
        `the archive unpacks to more than ${MAX_UNPACKED_BYTES} bytes: not an official one.`,
      )
    if (end > joined.length) {
      const longer = new Uint8Array(Math.min(Math.max(2 * joined.length, end), MAX_UNPACKED_BYTES))
      longer.set(joined.subarray(0, total))
      joined = longer
    }
    joined.set(read.value, total)
    total = end
  }
  return total === joined.length ? joined : joined.slice(0, total)
}
