/*
 * Reads LEAF's JSON (Caldas et al. 2018), as for FEMNIST: `user_data` has each user's gray, square
 * images in `x`, as flat lists, and their labels in `y`.
 */

import { decodeText, quoteValue, TextError, truncateText } from '../../../../engine/index.ts'
import { inferPixelRange, measureExtent } from './pixel-range.ts'
import {
  type PackedImages,
  type PackedReader,
  readPackedBytes,
  toLabelNames,
  viewArrayAsImages,
} from './reader.ts'

/** V8 cannot hold a longer string. */
const MAX_FILE_BYTES = 500_000_000

export const readLeaf: PackedReader = async (file, reserveWithinLimits) => {
  if (file.content.size > MAX_FILE_BYTES)
    throw new TextError(`has ${file.content.size} bytes; allowed: ${MAX_FILE_BYTES}`)
  const { user_data: data } = JSON.parse(decodeText(await readPackedBytes(file)))
  if (!(data instanceof Object))
    throw new TextError('has no user_data; allowed: the JSON files of LEAF')
  const users = Object.entries<{ x?: unknown; y?: unknown } | null>(data).map(
    ([user, userData]) => {
      const [x, y] = [userData?.x, userData?.y]
      if (!Array.isArray(x) || !Array.isArray(y))
        throw new TextError(`has no lists x and y for ${truncateText(user)}`)
      reserveWithinLimits({ images: x.length })
      return { user, x, labels: toLabelNames(x.length, `y of ${truncateText(user)}`, y) }
    },
  )
  const flatImages: number[][] = users.flatMap(({ x }) => x)
  if (flatImages.length === 0) return []
  const pixelCount = flatImages[0]?.length
  const sideLength = Math.sqrt(pixelCount)
  const invalidIndex = flatImages.findIndex(
    (row) => !Array.isArray(row) || row.length !== pixelCount || !Number.isInteger(sideLength),
  )
  if (invalidIndex >= 0)
    throw new TextError(
      `has ${quoteValue(flatImages[invalidIndex])} in x; allowed: gray, square images of one size, as flat lists of pixels like FEMNIST's`,
    )
  reserveWithinLimits({ bytes: flatImages.length * pixelCount })
  const values = new Float64Array(flatImages.length * pixelCount)
  for (const [i, row] of flatImages.entries()) {
    const nonNumber = row.find((value) => typeof value !== 'number')
    if (nonNumber !== undefined)
      throw new TextError(`has the value ${nonNumber} in x; allowed: pixels, as finite numbers`)
    values.set(row, i * pixelCount)
  }
  const labels = users.flatMap(({ labels }) => labels)
  const owners = users.flatMap(({ user, x }) => x.map(() => user))
  return [
    {
      labels,
      owners,
      ...quantizeImages(values, [flatImages.length, sideLength, sideLength]),
      notes: [],
    },
  ]
}

/**
 * Quantizes the pixels of a file to bytes, within that file's own range, because the floats of all
 * files would not fit into memory.
 */
function quantizeImages(
  pixelValues: Float64Array,
  shape: number[],
): Pick<PackedImages, 'extent' | 'readImage'> {
  const valueExtent = measureExtent('x', pixelValues)
  const [low, high] = inferPixelRange([valueExtent]).range
  const toByte = (value: number) => (255 / (high - low)) * (value - low)
  const values = new Uint8ClampedArray(pixelValues.length)
  for (let i = 0; i < values.length; i++) values[i] = Math.round(toByte(pixelValues[i]))
  const { readImage } = viewArrayAsImages(
    { name: 'x', values, shape, isFortranOrder: false },
    'NHW',
  )
  return {
    extent: valueExtent,
    readImage: (position, [black, white]) => readImage(position, [toByte(black), toByte(white)]),
  }
}
