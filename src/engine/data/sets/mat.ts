/*
 * Reads MATLAB files of level 5, and EMNIST from them: a struct `dataset` with the structs `train`
 * and `test`, each with the matrices `images`, `labels` and `writers`. A file is a sequence of data
 * elements, each with a tag that gives its type and length. The constants below are from "MAT-File
 * Format", the manual of MathWorks.
 */

import { LabError } from '../../base/errors.ts'
import { countImageBytes, type ImageRecords, type NamedBytes } from '../dataset.ts'
import { decompress } from '../decompress.ts'
import type { Split } from './file-format.ts'
import { type IdxFormat, toImageRecords } from './idx.ts'

const HEADER_BYTES = 128
const INT64_TYPE = 12
const MATRIX_TYPE = 14
const COMPRESSED_TYPE = 15
const STRUCT_CLASS = 2
/** The typed array for each numeric data type. */
const arrayByType = {
  1: Int8Array,
  2: Uint8Array,
  3: Int16Array,
  4: Uint16Array,
  5: Int32Array,
  6: Uint32Array,
  7: Float32Array,
  9: Float64Array,
} as const

type NumericArray = InstanceType<(typeof arrayByType)[keyof typeof arrayByType]>

interface DataElement {
  type: number
  bytes: Uint8Array
  /** The offset of the next element. */
  nextOffset: number
}

interface Matrix {
  /** The size of each dimension. */
  sizes: number[]
  /** The values in column-major order. Absent for structs. */
  numbers?: NumericArray
  fields: Map<string, Uint8Array>
}

export const isMatFile = (bytes: Uint8Array): boolean =>
  decodeText(bytes.subarray(0, 10)) === 'MATLAB 5.0'

/**
 * Yields the variables of a MATLAB file, and decompresses each in turn.
 * @throws LabError `dataset` if it is no such file, or damaged
 */
export async function* readMatVariables({
  name,
  bytes,
}: NamedBytes): AsyncGenerator<{ name: string; bytes: Uint8Array; read(): Matrix }> {
  if (decodeText(bytes.subarray(0, 10)) === 'MATLAB 7.3')
    throw new LabError(
      'dataset',
      `${name}: saved with -v7.3, which is HDF5; allowed: files saved with -v7 or older.`,
    )
  const isLittleEndian = decodeText(bytes.subarray(HEADER_BYTES - 2, HEADER_BYTES)) === 'IM'
  if (!isMatFile(bytes) || !isLittleEndian)
    throw new LabError('dataset', `${name}: no MATLAB file of level 5. Get it again.`)
  for (let offset = HEADER_BYTES; offset < bytes.length;) {
    const element = readElement(name, bytes, offset)
    offset = element.nextOffset
    const matrix =
      element.type === COMPRESSED_TYPE
        ? readElement(name, await inflate(name, element.bytes), 0)
        : element
    if (matrix.type !== MATRIX_TYPE) continue
    const flags = readElement(name, matrix.bytes, 0)
    const sizes = readElement(name, matrix.bytes, flags.nextOffset)
    const nameElement = readElement(name, matrix.bytes, sizes.nextOffset)
    yield {
      name: decodeText(nameElement.bytes),
      bytes: matrix.bytes,
      read: () => parseMatrix(name, matrix.bytes),
    }
  }
}

/**
 * Unpacks the variable `dataset` of a MATLAB file.
 * @throws LabError `dataset` if the file has none, or is damaged
 */
export async function unpackMat(file: NamedBytes): Promise<NamedBytes> {
  const { name } = file
  for await (const variable of readMatVariables(file))
    if (variable.name === 'dataset') return { name, bytes: variable.bytes }
  throw new LabError(
    'dataset',
    `${name}: has no variable "dataset", which the files of EMNIST have.`,
  )
}

const inflate = (name: string, bytes: Uint8Array) =>
  decompress(name, new Blob([bytes as Uint8Array<ArrayBuffer>]).stream(), { format: 'deflate' })

/**
 * Reads the images of a variable that `unpackMat` has returned.
 * @param acceptsAnyCount accepts any number of images above zero
 * @throws LabError `dataset` if something is missing or does not fit
 */
export function readMatRecords(
  dataset: IdxFormat,
  split: Split,
  { name, bytes }: NamedBytes,
  acceptsAnyCount: boolean,
): ImageRecords {
  const splitStruct = readField(name, parseMatrix(name, bytes), split)
  const [images, labels, writers] = ['images', 'labels', 'writers'].map((field) =>
    readField(name, splitStruct, field),
  )
  const [count, pixelsPerImage] = images.sizes
  const { numbers: pixels } = images
  if (
    !(pixels instanceof Uint8Array) ||
    !labels.numbers ||
    !writers.numbers ||
    pixelsPerImage !== countImageBytes(dataset.imageShape)
  )
    throw new LabError(
      'dataset',
      `${name}: has no images of ${dataset.title}, with labels and writers. Get the official file.`,
    )
  for (const [fieldName, { length }] of Object.entries({
    labels: labels.numbers,
    writers: writers.numbers,
  }))
    if (length !== count)
      throw new LabError(
        'dataset',
        `${name}: has ${count} images for ${split}, but ${length} ${fieldName}. Get it again.`,
      )
  const writerIds = writers.numbers
  return toImageRecords(
    dataset,
    split,
    {
      count,
      imagesFileName: name,
      labels: { name, values: Uint8Array.from(labels.numbers) },
      getPixels: createImageReader(pixels, count, pixelsPerImage),
      getOwner: (record) => writerIds[record],
    },
    acceptsAnyCount,
  )
}

/**
 * The number of images that are transposed at once. Transposing one image at a time would be slow,
 * because its 784 pixels are far apart in memory.
 */
const IMAGES_PER_BLOCK = 256

/**
 * Returns a reader of single images from a column-major matrix, which has the first pixel of all
 * images, then the second of all, and so on. It caches one transposed block of images.
 */
function createImageReader(
  pixels: Uint8Array,
  count: number,
  pixelsPerImage: number,
): (image: number) => Uint8Array {
  const block = new Uint8Array(IMAGES_PER_BLOCK * pixelsPerImage)
  let cachedStart = -1
  return (image) => {
    const start = image - (image % IMAGES_PER_BLOCK)
    if (start !== cachedStart) {
      const end = Math.min(start + IMAGES_PER_BLOCK, count)
      for (let pixel = 0; pixel < pixelsPerImage; pixel++)
        for (
          let sourceImage = start, blockOffset = pixel;
          sourceImage < end;
          sourceImage++, blockOffset += pixelsPerImage
        )
          block[blockOffset] = pixels[pixel * count + sourceImage]
      cachedStart = start
    }
    return block.subarray((image - start) * pixelsPerImage, (image - start + 1) * pixelsPerImage)
  }
}

function readField(fileName: string, { fields }: Matrix, name: string): Matrix {
  const field = fields.get(name)
  if (!field)
    throw new LabError(
      'dataset',
      `${fileName}: has no "${name}" where the files of EMNIST have it.`,
    )
  return parseMatrix(fileName, field)
}

/** Reads a matrix. For a struct, it has the bytes of the fields, each again a matrix. */
function parseMatrix(fileName: string, bytes: Uint8Array): Matrix {
  let offset = 0
  const readNextElement = () => {
    const element = readElement(fileName, bytes, offset)
    offset = element.nextOffset
    return element
  }
  const flags = readNextElement()
  const sizes = readNextElement()
  readNextElement() // skips the name
  const matrix = {
    sizes: [...decodeNumbers(fileName, sizes)],
    fields: new Map<string, Uint8Array>(),
  }
  if (flags.bytes[0] !== STRUCT_CLASS)
    return offset < bytes.length
      ? { ...matrix, numbers: decodeNumbers(fileName, readNextElement()) }
      : matrix
  const [nameLength] = decodeNumbers(fileName, readNextElement())
  const names = readNextElement().bytes
  for (let i = 0; i < names.length; i += nameLength)
    matrix.fields.set(decodeText(names.subarray(i, i + nameLength)), readNextElement().bytes)
  return matrix
}

/**
 * Reads a data element. Its tag has two little-endian words of four bytes: the type and the length.
 * In the small format, the first word has both (the length in its upper half), and the second word
 * holds the data.
 */
function readElement(fileName: string, bytes: Uint8Array, offset: number): DataElement {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (offset + 8 <= bytes.length) {
    const firstWord = view.getUint32(offset, true)
    const smallFormatLength = firstWord >>> 16
    if (smallFormatLength > 0)
      return {
        type: firstWord & 0xffff,
        bytes: bytes.subarray(offset + 4, offset + 4 + smallFormatLength),
        nextOffset: offset + 8,
      }
    const end = offset + 8 + view.getUint32(offset + 4, true)
    // All elements but compressed ones fill multiples of eight bytes.
    const next = firstWord === COMPRESSED_TYPE ? end : offset + Math.ceil((end - offset) / 8) * 8
    if (end <= bytes.length)
      return { type: firstWord, bytes: bytes.subarray(offset + 8, end), nextOffset: next }
  }
  throw new LabError('dataset', `${fileName}: cut short, or damaged. Get it again.`)
}

function decodeNumbers(fileName: string, { type, bytes }: DataElement): NumericArray {
  if (type === INT64_TYPE) return Float64Array.from(new BigInt64Array(bytes.slice().buffer), Number)
  const ArrayType = arrayByType[type as keyof typeof arrayByType]
  if (!ArrayType)
    throw new LabError(
      'dataset',
      `${fileName}: has data of type ${type} where numbers are expected.`,
    )
  if (ArrayType === Uint8Array) return bytes as Uint8Array<ArrayBuffer>
  // The bytes are copied, because a typed array must be aligned to the size of its elements.
  return new ArrayType(bytes.slice().buffer)
}

const decodeText = (bytes: Uint8Array) => String.fromCharCode(...bytes).replace(/\0.*$/s, '')
