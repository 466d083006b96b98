/* NumPy's .npz, a ZIP file of arrays: `x_train` and `y_train` as in Keras, or `train_images` and `train_labels` as in MedMNIST. */

import { openPieces } from '../../../../../cli/system/read-files.ts'
import { MAX_NPY_HEADER_BYTES, type NpyHeader, readNpyHeader } from '../../../../../cluster/index.ts'
import { named, shown, TextError, unpackZip, type ZippedFile } from '../../../../../engine/index.ts'
import { imagesInArray, labelsFor, type PackedImages, type Reader, type Reserve } from './reader.ts'

const IMAGES = /(?:^|_)(?:x|images?|data)(?=_|$)/i
const LABELS = /(?:^|_)(?:y|labels?|targets?)(?=_|$)/i
/** More arrays than this are no data set. */
const MAX_ARRAYS = 1_000

const numberTypes = new Map<string, new (buffer: ArrayBuffer, start: number) => ArrayLike<number> | BigInt64Array | BigUint64Array>(
  Object.entries({
    ...{ '|u1': Uint8Array, '|i1': Int8Array, '|b1': Int8Array, '<u2': Uint16Array, '<i2': Int16Array, '<u4': Uint32Array },
    ...{ '<i4': Int32Array, '<u8': BigUint64Array, '<i8': BigInt64Array, '<f4': Float32Array, '<f8': Float64Array },
  }),
)

export const readNpz: Reader = async (file, reserve) => {
  const arrays = new Map<string, ZippedFile>()
  for await (const entry of unpackZip(file, await openPieces(file)))
    if (arrays.set(entry.path.replace(/\.npy$/, ''), entry).size > MAX_ARRAYS) throw new TextError(`has more than ${MAX_ARRAYS} arrays`)
  const splitIn = (name: string, kind: RegExp) => name.replace(kind, '').replace(/^_/, '')
  const pairs = [...arrays].flatMap(([name, images]) => {
    const labels = [...arrays].find(([other]) => LABELS.test(other) && splitIn(other, LABELS) === splitIn(name, IMAGES))
    return IMAGES.test(name) && !LABELS.test(name) && labels ? [{ split: splitIn(name, IMAGES), images, labels: labels[1] }] : []
  })
  if (pairs.length === 0)
    throw new TextError(
      `has the arrays ${named([...arrays.keys()])}; allowed: x_train and y_train, train_images and train_labels, the same for test, or x and y`,
    )
  const unused = [...arrays].filter(([, entry]) => !pairs.some(({ images, labels }) => entry === images || entry === labels))
  const all: PackedImages[] = []
  for (const { split, images, labels } of pairs) {
    const [{ shape, isFortranOrder, values }, classes] = [await readArray(images, reserve), await readArray(labels, reserve)]
    const isChannelsFirst = ![1, 3, 4].includes(shape[3]) && [1, 3].includes(shape[1])
    const axes = shape.length === 3 ? 'NHW' : shape.length === 4 && isChannelsFirst ? 'NCHW' : 'NHWC'
    const { count, imageAt, notes } = imagesInArray({ name: images.path, shape, isFortranOrder, values: values as ArrayLike<number> }, axes)
    if (unused.length > 0) notes.push(`Left out the arrays ${named(unused.map(([name]) => name))}`)
    reserve({ images: count })
    all.push({ split: split || undefined, labels: labelsFor(count, labels.path, classes.values), imageAt, notes })
  }
  return all
}

/** Stops as soon as the header does not fit the length that the archive has promised. */
async function readArray({ path, size, readInPieces }: ZippedFile, reserve: Reserve): Promise<NpyHeader & { values: ArrayLike<unknown> }> {
  reserve({ bytes: size })
  const bytes = new Uint8Array(size)
  let filled = 0
  let header: NpyHeader | undefined
  await readInPieces((piece) => {
    if (filled + piece.length > size) throw new TextError(`is damaged: ${path} is longer than its ${size} bytes`)
    bytes.set(piece, filled)
    filled += piece.length
    if (filled >= Math.min(size, MAX_NPY_HEADER_BYTES)) header ??= checkedHeader(path, bytes)
  })
  header ??= checkedHeader(path, bytes)
  const { descr, shape, start } = header
  const Values = numberTypes.get(descr)
  if (Values) {
    const values = new Values(bytes.buffer, start)
    return {
      ...header,
      values: values instanceof BigInt64Array || values instanceof BigUint64Array ? Float64Array.from(values, Number) : values,
    }
  }
  // Names are UTF-32, and filled up with zeros.
  const [codes, width] = [new Uint32Array(bytes.buffer, start), Number(descr.slice(2))]
  const nameAt = (i: number) => String.fromCodePoint(...codes.subarray(i * width, (i + 1) * width)).replace(/\0+$/, '')
  return { ...header, values: Array.from({ length: shape[0] }, (_, i) => nameAt(i)) }
}

function checkedHeader(path: string, bytes: Uint8Array): NpyHeader {
  const header = readNpyHeader(bytes)
  if (!header) throw new TextError(`has ${path}, which is no array of NumPy`)
  const { descr, shape, start } = header
  const areNames = /^<U[1-9]\d{0,2}$/.test(descr) && shape.length === 1 && shape[0] <= 1_000_000
  if (!numberTypes.has(descr) && !areNames)
    throw new TextError(`has ${path} of the type ${shown(descr)}; allowed: little-endian integers, float32, float64, and strings as labels`)
  const expected = shape.reduce((a, b) => a * b, Number(descr.slice(2)) * (areNames ? 4 : 1))
  if (bytes.length - start !== expected)
    throw new TextError(`is damaged: ${path} has ${bytes.length - start} bytes, and its shape (${shape.join(', ')}) needs ${expected}`)
  return header
}
