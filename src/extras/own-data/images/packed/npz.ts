/*
 * NumPy's .npz, a ZIP file of arrays: `x_train` and `y_train` as in Keras, or `train_images` and
 * `train_labels` as in MedMNIST.
 */

import { MAX_NPY_HEADER_BYTES, type NpyHeader, readNpyHeader } from '../../../../cluster/index.ts'
import {
  formatNameList,
  numpyArrayGlobals,
  parsePickledArray,
  quoteValue,
  readPickle,
  TextError,
  unpackZip,
  type ZippedFile,
} from '../../../../engine/index.ts'
import {
  imagesInArray,
  labelsFor,
  type NumberArray,
  type PackedFile,
  type PackedImages,
  type Reader,
  type Reserve,
} from './reader.ts'

const IMAGES = /(?:^|_)(?:x|images?|data)(?=_|$)/i
const LABELS = /(?:^|_)(?:y|labels?|targets?)(?=_|$)/i
/** More arrays than this are no data set. */
const MAX_ARRAYS = 1_000

const numberTypes = new Map<
  string,
  new (
    buffer: ArrayBuffer,
    start: number,
  ) => ArrayLike<number> | BigInt64Array | BigUint64Array
>(
  Object.entries({
    ...{
      '|u1': Uint8Array,
      '|i1': Int8Array,
      '|b1': Int8Array,
      '<u2': Uint16Array,
      '<i2': Int16Array,
      '<u4': Uint32Array,
    },
    ...{
      '<i4': Int32Array,
      '<u8': BigUint64Array,
      '<i8': BigInt64Array,
      '<f4': Float32Array,
      '<f8': Float64Array,
    },
  }),
)

type NamedArray = Omit<NumberArray, 'values'> & { values: ArrayLike<unknown> }

export const readNpz: Reader = async (file, reserve, ownersArray) => {
  const arrays = await arraysIn(file, reserve)
  const names = [...arrays.keys()]
  const splitIn = (name: string, kind: RegExp) => name.replace(kind, '').replace(/^_/, '')
  const parts = names.flatMap((images) => {
    const split = splitIn(images, IMAGES)
    const labels = names.find((other) => LABELS.test(other) && splitIn(other, LABELS) === split)
    const wanted =
      ownersArray === undefined
        ? []
        : split
          ? [`${ownersArray}_${split}`, `${split}_${ownersArray}`]
          : [ownersArray]
    if (!IMAGES.test(images) || LABELS.test(images) || !labels) return []
    return [
      { split, images, labels, owners: wanted.find((name) => arrays.has(name)) ?? wanted.at(0) },
    ]
  })
  if (parts.length === 0)
    throw new TextError(
      `has the arrays ${formatNameList(names)}; allowed: x_train and y_train, train_images and train_labels, the same for test, or x and y`,
    )
  const unused = names.filter(
    (name) => !parts.some(({ images, labels, owners }) => [images, labels, owners].includes(name)),
  )
  const read = (name: string) =>
    arrays.get(name)?.() ??
    Promise.reject(new TextError(`has no array ${quoteValue(name)}, only ${formatNameList(names)}`))
  const all: PackedImages[] = []
  for (const { split, images, labels, owners } of parts) {
    const classes = await read(labels)
    reserve({ images: classes.shape[0] })
    const { count, notes, ...pixels } = imagesIn((await read(images)) as NumberArray)
    if (unused.length > 0) notes.push(`Left out the arrays ${formatNameList(unused)}`)
    const whose =
      owners === undefined ? undefined : labelsFor(count, owners, (await read(owners)).values)
    all.push({
      split: split || undefined,
      labels: labelsFor(count, classes.name, classesIn(classes, count)),
      owners: whose,
      ...pixels,
      notes,
    })
  }
  return all
}

function imagesIn(array: NumberArray) {
  const { shape, values, isFortranOrder, name } = array
  const [count, size] = shape
  const channels = [1, 3].find((channels) => Number.isInteger(Math.sqrt(size / channels)))
  if (shape.length !== 2 || !channels) {
    const isChannelsFirst =
      shape.length === 4 && ![1, 3, 4].includes(shape[3]) && [1, 3].includes(shape[1])
    return {
      ...imagesInArray(array, shape.length === 3 ? 'NHW' : isChannelsFirst ? 'NCHW' : 'NHWC'),
      notes: [] as string[],
    }
  }
  // The pixel below is more like a pixel than the one three rows down, or than one a third of a row
  // along.
  const side = Math.sqrt(size / channels)
  const at = (image: number, i: number) =>
    values[isFortranOrder ? image + i * count : image * size + i]
  const roughness = (step: number) => {
    let total = 0
    for (let n = 0; n < Math.min(count, 200); n++)
      for (let i = 0; i < size - 3 * side; i++) total += Math.abs(at(n, i) - at(n, i + step))
    return total
  }
  const own = channels === 1 ? 'HW' : roughness(side) < roughness(3 * side) ? 'CHW' : 'HWC'
  const axes = isFortranOrder ? [...own].reverse() : [...own]
  const sizes = axes.map((axis) => (axis === 'C' ? channels : side))
  const notes = [
    `The rows of ${name} are read as images of ${side} x ${side} pixels, in the order (${[...own].join(', ')})`,
  ]
  return { ...imagesInArray({ ...array, shape: [count, ...sizes] }, `N${axes.join('')}`), notes }
}

/** Labels may be one-hot. */
function classesIn(
  { name, shape: [rows, columns = 1], values, isFortranOrder }: NamedArray,
  count: number,
): ArrayLike<unknown> {
  if (columns === 1 || rows !== count) return values
  return Array.from({ length: rows }, (_, row) => {
    const own = Array.from(
      { length: columns },
      (_, column) => values[isFortranOrder ? row + column * rows : row * columns + column],
    )
    if (own.includes(1) && own.filter(Boolean).length === 1) return own.indexOf(1)
    throw new TextError(
      `has ${quoteValue(own)} in row ${row} of ${name}; allowed: one class for each image, as a number or one-hot`,
    )
  })
}

/** The functions that read each array. PFLlib saves one pickled dict of them. */
async function arraysIn(
  { path, content }: PackedFile,
  reserve: Reserve,
): Promise<Map<string, () => Promise<NamedArray>>> {
  const entries: ZippedFile[] = []
  for await (const entry of unpackZip(path, content))
    if (entries.push(entry) > MAX_ARRAYS) throw new TextError(`has more than ${MAX_ARRAYS} arrays`)
  const only = entries.length === 1 ? await readNpy(entries[0], reserve) : null
  if (only?.descr !== '|O')
    return new Map(
      entries.map((entry) => [
        entry.path.replace(/\.npy$/, ''),
        async () => arrayOf(entry.path, await readNpy(entry, reserve)),
      ]),
    )
  const [dict] = [
    parsePickledArray(readPickle({ name: path, bytes: only.bytes }, numpyArrayGlobals))?.content,
  ].flat()
  if (!(dict instanceof Map))
    throw new TextError(`has Python objects in ${entries[0].path}; allowed: a dict of arrays`)
  const read = async (name: string) => {
    const array = parsePickledArray(dict.get(name))
    if (!array?.bytes) throw new TextError(`has ${quoteValue(name)}, which is no array of NumPy`)
    // A copy, because numbers must be aligned in memory.
    return arrayOf(name, {
      ...array,
      descr: `${array.byteOrder}${array.type}`,
      isFortranOrder: array.isFortran,
      bytes: array.bytes.slice(),
    })
  }
  return new Map([...dict.keys()].map((name) => [name, () => read(name)]))
}

type Npy = Omit<NpyHeader, 'start'> & { bytes: Uint8Array<ArrayBuffer> }

/** Stops as soon as the header does not fit the length that the archive has promised. */
async function readNpy(
  { path, size, readInChunks: readInPieces }: ZippedFile,
  reserve: Reserve,
): Promise<Npy> {
  reserve({ bytes: size })
  const bytes = new Uint8Array(size)
  const checked = (): Npy => {
    const header = readNpyHeader(bytes)
    if (!header) throw new TextError(`has ${path}, which is no array of NumPy`)
    const npy = { ...header, bytes: bytes.subarray(header.start) }
    if (header.descr !== '|O') checkType(path, npy)
    return npy
  }
  let filled = 0
  let npy: Npy | undefined
  await readInPieces((piece) => {
    if (filled + piece.length > size)
      throw new TextError(`is damaged: ${path} is longer than its ${size} bytes`)
    bytes.set(piece, filled)
    filled += piece.length
    if (filled >= Math.min(size, MAX_NPY_HEADER_BYTES)) npy ??= checked()
  })
  return npy ?? checked()
}

function arrayOf(name: string, npy: Npy): NamedArray {
  checkType(name, npy)
  const { descr, shape, isFortranOrder, bytes } = npy
  const Values = numberTypes.get(descr)
  if (Values) {
    const own = new Values(bytes.buffer, bytes.byteOffset)
    return {
      name,
      shape,
      isFortranOrder,
      values:
        own instanceof BigInt64Array || own instanceof BigUint64Array
          ? Float64Array.from(own, Number)
          : own,
    }
  }
  // Names are UTF-32, and filled up with zeros.
  const [codes, width] = [new Uint32Array(bytes.buffer, bytes.byteOffset), Number(descr.slice(2))]
  const nameAt = (i: number) =>
    String.fromCodePoint(...codes.subarray(i * width, (i + 1) * width)).replace(/\0+$/, '')
  return {
    name,
    shape,
    isFortranOrder,
    values: Array.from({ length: shape[0] }, (_, i) => nameAt(i)),
  }
}

function checkType(name: string, { descr, shape, bytes }: Npy): void {
  const areNames = /^<U[1-9]\d{0,2}$/.test(descr) && shape.length === 1 && shape[0] <= 1_000_000
  if (!numberTypes.has(descr) && !areNames)
    throw new TextError(
      `has ${name} of the type ${quoteValue(descr)}; allowed: little-endian integers, float32, float64, and strings as labels`,
    )
  const expected = shape.reduce((a, b) => a * b, Number(descr.slice(2)) * (areNames ? 4 : 1))
  if (bytes.length !== expected)
    throw new TextError(
      `is damaged: ${name} has ${bytes.length} bytes, and its shape (${shape.join(', ')}) needs ${expected}`,
    )
}
