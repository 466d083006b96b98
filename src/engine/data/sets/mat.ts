/*
 * EMNIST as a MATLAB file, which also says who wrote what: a structure `dataset` with the
 * structures `train` and `test`, each with the matrices `images`, `labels` and `writers`. The
 * numbers below are from "MAT-File Format", the manual of MathWorks, in its chapter on level 5.
 */

import { LabError } from '../../base/errors.ts'
import { imageBytes, type NamedBytes, type Records } from '../dataset.ts'
import { decompress } from '../decompress.ts'
import type { Split } from './file-format.ts'
import { type IdxFormat, recordsOfImages } from './idx.ts'

const HEADER_BYTES = 128
const INT64 = 12
const MATRIX = 14
const COMPRESSED = 15
const STRUCTURE = 2
/** Arrays for the types of numbers that files contain. */
const numberTypes = {
  1: Int8Array,
  2: Uint8Array,
  3: Int16Array,
  4: Uint16Array,
  5: Int32Array,
  6: Uint32Array,
  7: Float32Array,
  9: Float64Array,
} as const

type Numbers = InstanceType<(typeof numberTypes)[keyof typeof numberTypes]>

interface Element {
  type: number
  bytes: Uint8Array
  /** offset of the next element */
  next: number
}

interface Matrix {
  /** numbers of rows and columns */
  sizes: number[]
  /** column by column; absent for structures */
  numbers?: Numbers
  fields: Map<string, Uint8Array>
}

export const isMat = (bytes: Uint8Array): boolean => textOf(bytes.subarray(0, 10)) === 'MATLAB 5.0'

/**
 * Unpacks the variables of a MATLAB file, one after the other.
 * @throws LabError `dataset` if it is none, or damaged
 */
export async function* matVariables({
  name,
  bytes,
}: NamedBytes): AsyncGenerator<{ name: string; bytes: Uint8Array; read(): Matrix }> {
  if (textOf(bytes.subarray(0, 10)) === 'MATLAB 7.3')
    throw new LabError(
      'dataset',
      `${name}: saved with -v7.3, which is HDF5; allowed: files saved with -v7 or older.`,
    )
  if (!isMat(bytes) || textOf(bytes.subarray(126, 128)) !== 'IM')
    throw new LabError('dataset', `${name}: no MATLAB file of level 5. Get it again.`)
  for (let at = HEADER_BYTES; at < bytes.length; ) {
    const element = elementAt(name, bytes, at)
    at = element.next
    const matrix =
      element.type === COMPRESSED
        ? elementAt(name, await inflated(name, element.bytes), 0)
        : element
    if (matrix.type !== MATRIX) continue
    // Its name follows its flags and sizes.
    const own = elementAt(
      name,
      matrix.bytes,
      elementAt(name, matrix.bytes, elementAt(name, matrix.bytes, 0).next).next,
    )
    yield { name: textOf(own.bytes), bytes: matrix.bytes, read: () => matrixOf(name, matrix.bytes) }
  }
}

/**
 * Unpacks the variable `dataset` of a MATLAB file.
 * @throws LabError `dataset` if the file has none, or is damaged
 */
export async function unpackMat(file: NamedBytes): Promise<NamedBytes> {
  const { name } = file
  for await (const variable of matVariables(file))
    if (variable.name === 'dataset') return { name, bytes: variable.bytes }
  throw new LabError(
    'dataset',
    `${name}: has no variable "dataset", which the files of EMNIST have.`,
  )
}

const inflated = (name: string, bytes: Uint8Array) =>
  decompress(name, new Blob([bytes as Uint8Array<ArrayBuffer>]).stream(), { format: 'deflate' })

/**
 * Reads the images of a variable that `unpackMat` has returned.
 * @param partial accepts any number of images above zero
 * @throws LabError `dataset` if something is missing or does not fit
 */
export function matRecords(
  format: IdxFormat,
  split: Split,
  { name, bytes }: NamedBytes,
  partial: boolean,
): Records {
  const part = fieldOf(name, matrixOf(name, bytes), split)
  const [images, labels, writers] = ['images', 'labels', 'writers'].map((field) =>
    fieldOf(name, part, field),
  )
  const [count, size] = images.sizes
  const { numbers: pixels } = images
  if (
    !(pixels instanceof Uint8Array) ||
    !labels.numbers ||
    !writers.numbers ||
    size !== imageBytes(format.imageShape)
  )
    throw new LabError(
      'dataset',
      `${name}: has no images of ${format.title}, with labels and writers. Get the official file.`,
    )
  for (const [what, { length }] of Object.entries({
    labels: labels.numbers,
    writers: writers.numbers,
  }))
    if (length !== count)
      throw new LabError(
        'dataset',
        `${name}: has ${count} images for ${split}, but ${length} ${what}. Get it again.`,
      )
  const people = writers.numbers
  return recordsOfImages(
    format,
    split,
    {
      count,
      images: name,
      labels: { name, classes: Uint8Array.from(labels.numbers) },
      pixelsOf: imagesInRows(pixels, count, size),
      ownerOf: (record) => people[record],
    },
    partial,
  )
}

/**
 * Images that are brought into rows at once. Reading one alone would take a pixel from each of 784
 * places in memory.
 */
const AT_ONCE = 256

/**
 * Returns a function for the pixels of an image, from a matrix that has the first pixel of all
 * images, then the second of all, and so on.
 */
function imagesInRows(
  pixels: Uint8Array,
  count: number,
  size: number,
): (image: number) => Uint8Array {
  const rows = new Uint8Array(AT_ONCE * size)
  let first = -1
  return (image) => {
    const start = image - (image % AT_ONCE)
    if (start !== first) {
      const end = Math.min(start + AT_ONCE, count)
      for (let pixel = 0; pixel < size; pixel++)
        for (let from = start, to = pixel; from < end; from++, to += size)
          rows[to] = pixels[pixel * count + from]
      first = start
    }
    return rows.subarray((image - start) * size, (image - start + 1) * size)
  }
}

function fieldOf(file: string, { fields }: Matrix, name: string): Matrix {
  const field = fields.get(name)
  if (!field)
    throw new LabError('dataset', `${file}: has no "${name}" where the files of EMNIST have it.`)
  return matrixOf(file, field)
}

/** Reads a matrix. That of a structure has its fields, each again a matrix. */
function matrixOf(file: string, bytes: Uint8Array): Matrix {
  let at = 0
  const next = () => {
    const element = elementAt(file, bytes, at)
    at = element.next
    return element
  }
  const [flags, sizes] = [next(), next(), next()]
  const matrix = { sizes: [...numbersOf(file, sizes)], fields: new Map<string, Uint8Array>() }
  if (flags.bytes[0] !== STRUCTURE)
    return at < bytes.length ? { ...matrix, numbers: numbersOf(file, next()) } : matrix
  const [nameLength] = numbersOf(file, next())
  const names = next().bytes
  for (let i = 0; i < names.length; i += nameLength)
    matrix.fields.set(textOf(names.subarray(i, i + nameLength)), next().bytes)
  return matrix
}

/**
 * Reads an element. Up to four bytes can stand within its tag, which then has the length in its
 * upper half.
 */
function elementAt(file: string, bytes: Uint8Array, at: number): Element {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (at + 8 <= bytes.length) {
    const first = view.getUint32(at, true)
    if (first >>> 16 > 0)
      return {
        type: first & 0xffff,
        bytes: bytes.subarray(at + 4, at + 4 + (first >>> 16)),
        next: at + 8,
      }
    const end = at + 8 + view.getUint32(at + 4, true)
    // All elements but compressed ones fill multiples of eight bytes.
    const next = first === COMPRESSED ? end : at + Math.ceil((end - at) / 8) * 8
    if (end <= bytes.length) return { type: first, bytes: bytes.subarray(at + 8, end), next }
  }
  throw new LabError('dataset', `${file}: cut short, or damaged. Get it again.`)
}

function numbersOf(file: string, { type, bytes }: Element): Numbers {
  if (type === INT64) return Float64Array.from(new BigInt64Array(bytes.slice().buffer), Number)
  const kind = numberTypes[type as keyof typeof numberTypes]
  if (!kind)
    throw new LabError('dataset', `${file}: has data of type ${type} where numbers are expected.`)
  if (kind === Uint8Array) return bytes as Uint8Array<ArrayBuffer>
  // Numbers must begin at a multiple of their size.
  return new kind(bytes.slice().buffer)
}

const textOf = (bytes: Uint8Array) => String.fromCharCode(...bytes).replace(/\0.*$/s, '')
