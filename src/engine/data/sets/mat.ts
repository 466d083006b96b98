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
  next: number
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
  if (!isMatFile(bytes) || decodeText(bytes.subarray(126, 128)) !== 'IM')
    throw new LabError('dataset', `${name}: no MATLAB file of level 5. Get it again.`)
  for (let offset = HEADER_BYTES; offset < bytes.length; ) {
    const element = readElement(name, bytes, offset)
    offset = element.next
    const matrix =
      element.type === COMPRESSED_TYPE
        ? readElement(name, await inflate(name, element.bytes), 0)
        : element
    if (matrix.type !== MATRIX_TYPE) continue
    const flags = readElement(name, matrix.bytes, 0)
    const sizes = readElement(name, matrix.bytes, flags.next)
    const nameElement = readElement(name, matrix.bytes, sizes.next)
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
export async function unpackMat(fileName: NamedBytes): Promise<NamedBytes> {
  const { name } = fileName
  for await (const variable of readMatVariables(fileName))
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
 * @param partial accepts any number of images above zero
 * @throws LabError `dataset` if something is missing or does not fit
 */
export function readMatRecords(
  format: IdxFormat,
  split: Split,
  { name, bytes }: NamedBytes,
  partial: boolean,
): ImageRecords {
  const splitStruct = readField(name, parseMatrix(name, bytes), split)
  const [images, labels, writers] = ['images', 'labels', 'writers'].map((field) =>
    readField(name, splitStruct, field),
  )
  const [count, size] = images.sizes
  const { numbers: pixels } = images
  if (
    !(pixels instanceof Uint8Array) ||
    !labels.numbers ||
    !writers.numbers ||
    size !== countImageBytes(format.imageShape)
  )
    throw new LabError(
      'dataset',
      `${name}: has no images of ${format.title}, with labels and writers. Get the official file.`,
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
    format,
    split,
    {
      count,
      imagesFileName: name,
      labels: { name, classes: Uint8Array.from(labels.numbers) },
      getPixels: createImageReader(pixels, count, size),
      getOwner: (record) => writerIds[record],
    },
    partial,
  )
}

/**
 * The number of images that are transposed at once. Reading one alone would take a pixel from each
 * of 784 places in memory.
 */
const IMAGES_PER_BLOCK = 256

/**
 * Returns a reader of single images from a column-major matrix, which has the first pixel of all
 * images, then the second of all, and so on. It caches one transposed block of images.
 */
function createImageReader(
  pixels: Uint8Array,
  count: number,
  size: number,
): (image: number) => Uint8Array {
  const block = new Uint8Array(IMAGES_PER_BLOCK * size)
  let cachedStart = -1
  return (image) => {
    const start = image - (image % IMAGES_PER_BLOCK)
    if (start !== cachedStart) {
      const end = Math.min(start + IMAGES_PER_BLOCK, count)
      for (let pixel = 0; pixel < size; pixel++)
        for (let from = start, to = pixel; from < end; from++, to += size)
          block[to] = pixels[pixel * count + from]
      cachedStart = start
    }
    return block.subarray((image - start) * size, (image - start + 1) * size)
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
    offset = element.next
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
 * Reads a data element. In the small format, the upper half of the first word is the length, and up
 * to four bytes of data follow within the tag.
 */
function readElement(fileName: string, bytes: Uint8Array, offset: number): DataElement {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (offset + 8 <= bytes.length) {
    const firstWord = view.getUint32(offset, true)
    if (firstWord >>> 16 > 0)
      return {
        type: firstWord & 0xffff,
        bytes: bytes.subarray(offset + 4, offset + 4 + (firstWord >>> 16)),
        next: offset + 8,
      }
    const end = offset + 8 + view.getUint32(offset + 4, true)
    // All elements but compressed ones fill multiples of eight bytes.
    const next = firstWord === COMPRESSED_TYPE ? end : offset + Math.ceil((end - offset) / 8) * 8
    if (end <= bytes.length)
      return { type: firstWord, bytes: bytes.subarray(offset + 8, end), next }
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
  // Numbers must begin at a multiple of their size.
  return new ArrayType(bytes.slice().buffer)
}

const decodeText = (bytes: Uint8Array) => String.fromCharCode(...bytes).replace(/\0.*$/s, '')
