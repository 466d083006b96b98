/*
 * NumPy's format for one array:
 * https://numpy.org/doc/stable/reference/generated/numpy.lib.format.html
 */

export const NPY_MAGIC = [0x93, 0x4e, 0x55, 0x4d, 0x50, 0x59]
/** NumPy itself refuses longer headers. */
export const MAX_NPY_HEADER_BYTES = 10_012

export interface NpyHeader {
  /** the type of its values, such as `<f4` */
  descr: string
  shape: number[]
  /** whether the first index changes fastest */
  isFortranOrder: boolean
  /** the offset of the values */
  start: number
}

/** Reads the beginning of a file; null if it is no such file. */
export function readNpyHeader(file: Uint8Array): NpyHeader | null {
  if (!NPY_MAGIC.every((byte, i) => file[i] === byte)) return null
  // From version 2 on, the header's length has four bytes.
  const start =
    file[8] + 256 * file[9] + (file[6] === 1 ? 10 : 12 + 65_536 * (file[10] + 256 * file[11]))
  if (!(start <= MAX_NPY_HEADER_BYTES)) return null
  const text = new TextDecoder().decode(file.subarray(10, start))
  const [descr, sizes] = [/'descr': '([^']*)'/, /'shape': \(([^)]*)\)/].map(
    (pattern) => pattern.exec(text)?.[1],
  )
  if (descr === undefined || sizes === undefined) return null
  return {
    descr,
    shape: (sizes.match(/\d+/g) ?? []).map(Number),
    isFortranOrder: text.includes("'fortran_order': True"),
    start,
  }
}
