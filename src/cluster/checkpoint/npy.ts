/*
 * Reads and writes .npy, NumPy's format for one array:
 * https://numpy.org/doc/stable/reference/generated/numpy.lib.format.html
 */

const NPY_MAGIC = [0x93, 0x4e, 0x55, 0x4d, 0x50, 0x59]
/** NumPy itself refuses longer headers. */
export const MAX_NPY_HEADER_BYTES = 10_012

export interface NpyHeader {
  /** The dtype, such as `<f4`. */
  descr: string
  shape: number[]
  /** Whether the first index changes fastest. */
  isFortranOrder: boolean
  /** The offset of the values in the file. */
  start: number
}

/** Parses the header of a file. Returns null if it is not a .npy file. */
export function readNpyHeader(file: Uint8Array): NpyHeader | null {
  if (!NPY_MAGIC.every((byte, i) => file[i] === byte)) return null
  // After the magic come the version (bytes 6 and 7), then the header's length from byte 8 on. The
  // length has two bytes in version 1, and four in later ones.
  const isVersion1 = file[6] === 1
  const lowLength = file[8] + 256 * file[9]
  const highLength = file[10] + 256 * file[11]
  const start = isVersion1 ? 10 + lowLength : 12 + lowLength + 65_536 * highLength
  // The start is NaN if the file is too short.
  if (Number.isNaN(start) || start > MAX_NPY_HEADER_BYTES) return null
  const headerText = new TextDecoder().decode(file.subarray(10, start))
  const descr = /'descr': '([^']*)'/.exec(headerText)?.[1]
  const shapeText = /'shape': \(([^)]*)\)/.exec(headerText)?.[1]
  if (descr === undefined || shapeText === undefined) return null
  return {
    descr,
    shape: (shapeText.match(/\d+/g) ?? []).map(Number),
    isFortranOrder: headerText.includes("'fortran_order': True"),
    start,
  }
}

/** Files are written in version 1.0. */
const MAGIC_AND_VERSION = [...NPY_MAGIC, 1, 0]
/** The values begin at a multiple of this offset. */
const ALIGNMENT = 64

const arrayTypeByDtype = {
  '<f4': Float32Array,
  '<f8': Float64Array,
  '<u4': Uint32Array,
  '<i4': Int32Array,
  '|u1': Uint8Array,
  '|i1': Int8Array,
} as const

export type SavedArray = InstanceType<(typeof arrayTypeByDtype)[keyof typeof arrayTypeByDtype]>

export const isSavedArray = (value: unknown): value is SavedArray =>
  Object.values(arrayTypeByDtype).some((type) => value instanceof type)

/** Returns the header of a one-dimensional array, after which its bytes follow in the file. */
export function buildNpyHeader(array: SavedArray): Uint8Array<ArrayBuffer> {
  const dtype = Object.entries(arrayTypeByDtype).find(([, type]) => array instanceof type)?.[0]
  const headerText = `{'descr': '${dtype}', 'fortran_order': False, 'shape': (${array.length},), }`
  // The text follows its 2-byte length, is padded with spaces, and ends with a line break.
  const textStart = MAGIC_AND_VERSION.length + 2
  const headerBytes = Math.ceil((textStart + headerText.length + 1) / ALIGNMENT) * ALIGNMENT
  const paddedHeaderText = `${headerText.padEnd(headerBytes - textStart - 1)}\n`
  return Uint8Array.from([
    ...MAGIC_AND_VERSION,
    paddedHeaderText.length & 255,
    paddedHeaderText.length >> 8,
    ...new TextEncoder().encode(paddedHeaderText),
  ])
}

/**
 * Returns a view of a one-dimensional array, or null if the file is invalid. The file must start at
 * the beginning of its buffer.
 */
export function readNpy(file: Uint8Array<ArrayBuffer>): SavedArray | null {
  const { descr, shape: [length] = [], start = 0 } = readNpyHeader(file) ?? {}
  const ArrayType = arrayTypeByDtype[descr as keyof typeof arrayTypeByDtype]
  if (!ArrayType || file.length !== start + length * ArrayType.BYTES_PER_ELEMENT) return null
  return new ArrayType(file.buffer, start, length)
}
