/*
 * LEAF's JSON (Caldas et al. 2018), as for FEMNIST: `user_data` has each user's gray, square images
 * in `x`, as flat lists, and their labels in `y`.
 */

import { decodeText, quoteValue, TextError, truncateText } from '../../../../engine/index.ts'
import { extentOf, rangeOf } from './pixel-range.ts'
import { bytesOf, imagesInArray, labelsFor, type PackedImages, type Reader } from './reader.ts'

/** V8 has no longer strings. */
const MAX_FILE_BYTES = 500_000_000

export const readLeaf: Reader = async (file, reserve) => {
  if (file.content.size > MAX_FILE_BYTES)
    throw new TextError(`has ${file.content.size} bytes; allowed: ${MAX_FILE_BYTES}`)
  const { user_data: data } = JSON.parse(decodeText(await bytesOf(file)))
  if (!(data instanceof Object))
    throw new TextError('has no user_data; allowed: the JSON files of LEAF')
  const users = Object.entries<{ x?: unknown; y?: unknown } | null>(data).map(([user, own]) => {
    const [x, y] = [own?.x, own?.y]
    if (!Array.isArray(x) || !Array.isArray(y))
      throw new TextError(`has no lists x and y for ${truncateText(user)}`)
    reserve({ images: x.length })
    return { user, x, labels: labelsFor(x.length, `y of ${truncateText(user)}`, y) }
  })
  const rows: number[][] = users.flatMap(({ x }) => x)
  if (rows.length === 0) return []
  const size = rows[0]?.length
  const side = Math.sqrt(size)
  const wrong = rows.findIndex(
    (row) => !Array.isArray(row) || row.length !== size || !Number.isInteger(side),
  )
  if (wrong >= 0)
    throw new TextError(
      `has ${quoteValue(rows[wrong])} in x; allowed: gray, square images of one size, as flat lists of pixels like FEMNIST's`,
    )
  reserve({ bytes: rows.length * size })
  const values = new Float64Array(rows.length * size)
  for (const [i, row] of rows.entries()) {
    const other = row.find((value) => typeof value !== 'number')
    if (other !== undefined)
      throw new TextError(`has the value ${other} in x; allowed: pixels, as finite numbers`)
    values.set(row, i * size)
  }
  const [labels, owners] = [
    users.flatMap(({ labels }) => labels),
    users.flatMap(({ user, x }) => x.map(() => user)),
  ]
  return [{ labels, owners, ...asBytes(values, [rows.length, side, side]), notes: [] }]
}

/**
 * The numbers of all files would not fit into memory, so each file is kept as bytes of its own
 * range.
 */
function asBytes(numbers: Float64Array, shape: number[]): Pick<PackedImages, 'extent' | 'imageAt'> {
  const extent = extentOf('x', numbers)
  const [low, high] = rangeOf([extent]).range
  const byteOf = (value: number) => (255 / (high - low)) * (value - low)
  const values = new Uint8ClampedArray(numbers.length)
  for (let i = 0; i < values.length; i++) values[i] = Math.round(byteOf(numbers[i]))
  const { imageAt } = imagesInArray({ name: 'x', values, shape, isFortranOrder: false }, 'NHW')
  return {
    extent,
    imageAt: (position, [black, white]) => imageAt(position, [byteOf(black), byteOf(white)]),
  }
}
