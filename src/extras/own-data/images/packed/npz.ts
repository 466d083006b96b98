/*
 * Reads NumPy's .npz, a ZIP file of arrays: `x_train` and `y_train` as in Keras, or `train_images`
 * and `train_labels` as in MedMNIST. `reserveMemory` counts memory against a limit before it is
 * allocated.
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
  type NumberArray,
  type PackedFile,
  type PackedImages,
  type PackedReader,
  type ReserveMemory,
  toLabelNames,
  viewArrayAsImages,
} from './reader.ts'

const IMAGES_NAME_PATTERN = /(?:^|_)(?:x|images?|data)(?=_|$)/i
const LABELS_NAME_PATTERN = /(?:^|_)(?:y|labels?|targets?)(?=_|$)/i
/** A file with more arrays is not a data set. */
const MAX_ARRAYS = 1_000

/**
 * The typed array for each NumPy type (`descr`). The type `|O` is a pickled object, and `<U` a
 * string.
 */
const TYPED_ARRAYS = new Map<
  string,
  new (
    buffer: ArrayBuffer,
    start: number,
  ) => ArrayLike<number> | BigInt64Array | BigUint64Array
>(
  Object.entries({
    '|u1': Uint8Array,
    '|i1': Int8Array,
    '|b1': Int8Array,
    '<u2': Uint16Array,
    '<i2': Int16Array,
    '<u4': Uint32Array,

    '<i4': Int32Array,
    '<u8': BigUint64Array,
    '<i8': BigInt64Array,
    '<f4': Float32Array,
    '<f8': Float64Array,
  }),
)

type NamedArray = Omit<NumberArray, 'values'> & { values: ArrayLike<unknown> }

export const readNpz: PackedReader = async (file, reserveMemory, ownersArrayName) => {
  const arrays = await listArrays(file, reserveMemory)
  const names = [...arrays.keys()]
  // The split is what remains of an array's name without its role: `train` for `x_train`.
  const extractSplit = (name: string, rolePattern: RegExp) =>
    name.replace(rolePattern, '').replace(/^_/, '')
  const arraysBySplit = names.flatMap((imagesName) => {
    const split = extractSplit(imagesName, IMAGES_NAME_PATTERN)
    const labelsName = names.find(
      (other) =>
        LABELS_NAME_PATTERN.test(other) && extractSplit(other, LABELS_NAME_PATTERN) === split,
    )
    const ownerArrayNames = listOwnerArrayNames(ownersArrayName, split)
    if (
      !IMAGES_NAME_PATTERN.test(imagesName) ||
      LABELS_NAME_PATTERN.test(imagesName) ||
      !labelsName
    )
      return []
    return [
      {
        split,
        images: imagesName,
        labels: labelsName,
        owners: ownerArrayNames.find((name) => arrays.has(name)) ?? ownerArrayNames.at(0),
      },
    ]
  })
  if (arraysBySplit.length === 0)
    throw new TextError(
      `has the arrays ${formatNameList(names)}; allowed: x_train and y_train, train_images and train_labels, the same for test, or x and y`,
    )
  const unusedNames = names.filter(
    (name) =>
      !arraysBySplit.some(({ images: imagesName, labels: labelsName, owners: ownersName }) =>
        [imagesName, labelsName, ownersName].includes(name),
      ),
  )
  const readArray = (name: string) =>
    arrays.get(name)?.() ??
    Promise.reject(new TextError(`has no array ${quoteValue(name)}, only ${formatNameList(names)}`))
  const imageSets: PackedImages[] = []
  for (const {
    split,
    images: imagesName,
    labels: labelsName,
    owners: ownersName,
  } of arraysBySplit) {
    const labelArray = await readArray(labelsName)
    reserveMemory({ images: labelArray.shape[0] })
    const { count, notes, ...pixels } = interpretImageArray(
      (await readArray(imagesName)) as NumberArray,
    )
    if (unusedNames.length > 0) notes.push(`Left out the arrays ${formatNameList(unusedNames)}`)
    const ownerNames =
      ownersName === undefined
        ? undefined
        : toLabelNames(count, ownersName, (await readArray(ownersName)).values)
    imageSets.push({
      split: split || undefined,
      labels: toLabelNames(count, labelArray.name, decodeOneHot(labelArray, count)),
      owners: ownerNames,
      ...pixels,
      notes,
    })
  }
  return imageSets
}

/** Returns the names that the array with the owners of a split may have. */
function listOwnerArrayNames(name: string | undefined, split: string): string[] {
  if (name === undefined) return []
  return split ? [`${name}_${split}`, `${split}_${name}`] : [name]
}

/** Infers the order of the axes of an array of images, which may be flattened to one row each. */
function interpretImageArray(array: NumberArray) {
  const { shape, values, isFortranOrder, name } = array
  const [count, valuesPerImage] = shape
  const channels = [1, 3].find((channels) => Number.isInteger(Math.sqrt(valuesPerImage / channels)))
  if (shape.length !== 2 || !channels) {
    const isChannelsFirst =
      shape.length === 4 && ![1, 3, 4].includes(shape[3]) && [1, 3].includes(shape[1])
    const axesWithChannels = isChannelsFirst ? 'NCHW' : 'NHWC'
    return {
      ...viewArrayAsImages(array, shape.length === 3 ? 'NHW' : axesWithChannels),
      notes: [] as string[],
    }
  }
  // The images are flattened. Vertical neighbors are similar, and lie `side` values apart in CHW,
  // but `3 * side` apart in HWC. So the stride with the smaller differences shows the order.
  const side = Math.sqrt(valuesPerImage / channels)
  const getValue = (image: number, i: number) =>
    values[isFortranOrder ? image + i * count : image * valuesPerImage + i]
  const sumDifferences = (stride: number) => {
    let total = 0
    for (let n = 0; n < Math.min(count, 200); n++)
      for (let i = 0; i < valuesPerImage - 3 * side; i++)
        total += Math.abs(getValue(n, i) - getValue(n, i + stride))
    return total
  }
  let axisOrder = 'HW'
  if (channels > 1) axisOrder = sumDifferences(side) < sumDifferences(3 * side) ? 'CHW' : 'HWC'
  const axes = isFortranOrder ? [...axisOrder].reverse() : [...axisOrder]
  const sizes = axes.map((axis) => (axis === 'C' ? channels : side))
  const notes = [
    `The rows of ${name} are read as images of ${side} x ${side} pixels, in the order (${[...axisOrder].join(', ')})`,
  ]
  return {
    ...viewArrayAsImages({ ...array, shape: [count, ...sizes] }, `N${axes.join('')}`),
    notes,
  }
}

/** Returns the labels as they are, or their class indices if they are one-hot. */
function decodeOneHot(
  { name, shape: [rows, columns = 1], values, isFortranOrder }: NamedArray,
  count: number,
): ArrayLike<unknown> {
  if (columns === 1 || rows !== count) return values
  return Array.from({ length: rows }, (_, row) => {
    const rowValues = Array.from(
      { length: columns },
      (_, column) => values[isFortranOrder ? row + column * rows : row * columns + column],
    )
    if (rowValues.includes(1) && rowValues.filter(Boolean).length === 1) return rowValues.indexOf(1)
    throw new TextError(
      `has ${quoteValue(rowValues)} in row ${row} of ${name}; allowed: one class for each image, as a number or one-hot`,
    )
  })
}

/**
 * Returns a function for each array that reads it, by name. An archive from PFLlib holds a single
 * pickled dict of arrays.
 */
async function listArrays(
  { path, content }: PackedFile,
  reserveMemory: ReserveMemory,
): Promise<Map<string, () => Promise<NamedArray>>> {
  const entries: ZippedFile[] = []
  for await (const entry of unpackZip(path, content))
    if (entries.push(entry) > MAX_ARRAYS) throw new TextError(`has more than ${MAX_ARRAYS} arrays`)
  const onlyEntry = entries.length === 1 ? await readNpy(entries[0], reserveMemory) : null
  if (onlyEntry?.descr !== '|O')
    return new Map(
      entries.map((entry) => [
        entry.path.replace(/\.npy$/, ''),
        async () => decodeArray(entry.path, await readNpy(entry, reserveMemory)),
      ]),
    )
  const [dict] = [
    parsePickledArray(readPickle({ name: path, bytes: onlyEntry.bytes }, numpyArrayGlobals))
      ?.content,
  ].flat()
  if (!(dict instanceof Map))
    throw new TextError(`has Python objects in ${entries[0].path}; allowed: a dict of arrays`)
  const readArray = async (name: string) => {
    const array = parsePickledArray(dict.get(name))
    if (!array?.bytes) throw new TextError(`has ${quoteValue(name)}, which is no array of NumPy`)
    // The bytes are copied, because a typed array must be aligned in memory.
    return decodeArray(name, {
      ...array,
      descr: `${array.byteOrder}${array.type}`,
      isFortranOrder: array.isFortran,
      bytes: array.bytes.slice(),
    })
  }
  return new Map([...dict.keys()].map((name) => [name, () => readArray(name)]))
}

type Npy = Omit<NpyHeader, 'start'> & { bytes: Uint8Array<ArrayBuffer> }

/**
 * Unpacks one .npy file. Fails early if its header contradicts the size that the archive declares.
 */
async function readNpy(
  { path, size, readInChunks }: ZippedFile,
  reserveMemory: ReserveMemory,
): Promise<Npy> {
  reserveMemory({ bytes: size })
  const bytes = new Uint8Array(size)
  const parseHeader = (): Npy => {
    const header = readNpyHeader(bytes)
    if (!header) throw new TextError(`has ${path}, which is no array of NumPy`)
    const npy = { ...header, bytes: bytes.subarray(header.start) }
    if (header.descr !== '|O') checkType(path, npy)
    return npy
  }
  let filledBytes = 0
  let npy: Npy | undefined
  await readInChunks((chunk) => {
    if (filledBytes + chunk.length > size)
      throw new TextError(`is damaged: ${path} is longer than its ${size} bytes`)
    bytes.set(chunk, filledBytes)
    filledBytes += chunk.length
    if (filledBytes >= Math.min(size, MAX_NPY_HEADER_BYTES)) npy ??= parseHeader()
  })
  return npy ?? parseHeader()
}

function decodeArray(name: string, npy: Npy): NamedArray {
  checkType(name, npy)
  const { descr, shape, isFortranOrder, bytes } = npy
  const TypedArrayClass = TYPED_ARRAYS.get(descr)
  if (TypedArrayClass) {
    const numbers = new TypedArrayClass(bytes.buffer, bytes.byteOffset)
    return {
      name,
      shape,
      isFortranOrder,
      values:
        numbers instanceof BigInt64Array || numbers instanceof BigUint64Array
          ? Float64Array.from(numbers, Number)
          : numbers,
    }
  }
  // Strings are UTF-32, and padded with zeros.
  const [codePoints, charactersPerString] = [
    new Uint32Array(bytes.buffer, bytes.byteOffset),
    Number(descr.slice(2)),
  ]
  const readString = (i: number) =>
    String.fromCodePoint(
      ...codePoints.subarray(i * charactersPerString, (i + 1) * charactersPerString),
    ).replace(/\0+$/, '')
  return {
    name,
    shape,
    isFortranOrder,
    values: Array.from({ length: shape[0] }, (_, i) => readString(i)),
  }
}

function checkType(name: string, { descr, shape, bytes }: Npy): void {
  const areStrings = /^<U[1-9]\d{0,2}$/.test(descr) && shape.length === 1 && shape[0] <= 1_000_000
  if (!TYPED_ARRAYS.has(descr) && !areStrings)
    throw new TextError(
      `has ${name} of the type ${quoteValue(descr)}; allowed: little-endian integers, float32, float64, and strings as labels`,
    )
  // The number in `descr` is the bytes of a value, or the characters of a string, of 4 bytes each.
  const expectedBytes = shape.reduce((a, b) => a * b, Number(descr.slice(2)) * (areStrings ? 4 : 1))
  if (bytes.length !== expectedBytes)
    throw new TextError(
      `is damaged: ${name} has ${bytes.length} bytes, and its shape (${shape.join(', ')}) needs ${expectedBytes}`,
    )
}
