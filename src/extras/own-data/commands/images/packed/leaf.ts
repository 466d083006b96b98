/* LEAF's JSON (Caldas et al. 2018), as for FEMNIST: `user_data` has each user's gray, square images in `x`, as flat lists, and their labels in `y`. */

import { readTextFile } from '../../../../../cli/system/read-files.ts'
import { shortened, shown, TextError } from '../../../../../engine/index.ts'
import { imagesInArray, labelsFor, pixelFactor, type Reader } from './reader.ts'

/** V8 has no longer strings. */
const MAX_FILE_BYTES = 500_000_000

export const readLeaf: Reader = async (file, reserve) => {
  const { user_data: data } = JSON.parse(await readTextFile(file, MAX_FILE_BYTES))
  if (!(data instanceof Object)) throw new TextError('has no user_data; allowed: the JSON files of LEAF')
  const users = Object.entries<{ x?: unknown; y?: unknown } | null>(data).map(([user, own]) => {
    const [x, y] = [own?.x, own?.y]
    if (!Array.isArray(x) || !Array.isArray(y)) throw new TextError(`has no lists x and y for ${shortened(user)}`)
    reserve({ images: x.length })
    return { user, x, labels: labelsFor(x.length, `y of ${shortened(user)}`, y) }
  })
  const rows: number[][] = users.flatMap(({ x }) => x)
  if (rows.length === 0) return []
  const size = rows[0]?.length
  const side = Math.sqrt(size)
  const wrong = rows.findIndex((row) => !Array.isArray(row) || row.length !== size || !Number.isInteger(side))
  if (wrong >= 0)
    throw new TextError(`has ${shown(rows[wrong])} in x; allowed: gray, square images of one size, as flat lists of pixels like FEMNIST's`)
  const { factor, notes } = pixelFactor('x', rows)
  reserve({ bytes: rows.length * size })
  // As bytes, because the numbers of all files would not fit into memory.
  const values = new Uint8Array(rows.length * size)
  for (const [i, row] of rows.entries()) for (let k = 0; k < size; k++) values[i * size + k] = Math.round(factor * row[k])
  const { imageAt } = imagesInArray({ name: 'x', values, shape: [rows.length, side, side], isFortranOrder: false }, 'NHW')
  return [{ labels: users.flatMap(({ labels }) => labels), owners: users.flatMap(({ user, x }) => x.map(() => user)), imageAt, notes }]
}
