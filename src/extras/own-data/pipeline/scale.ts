/* The one image scaler, for pages, commands and the library, in training and in prediction. */

import { type ImageShape, ownImageSizes, resizeBicubic } from '../../../engine/index.ts'
import { atSize } from '../images/own-images.ts'

/** A decoded image, with 3 or 4 bytes for each pixel like ImageData. */
export interface Pixels {
  width: number
  height: number
  data: Uint8Array | Uint8ClampedArray
}

/**
 * Cuts out the central square and scales it: down by the mean over each pixel's area, and up by
 * bicubic interpolation. What is transparent is white.
 */
export function scaledImage(pixels: Pixels, [side, , channels]: ImageShape): Uint8Array {
  const reduced = Math.min(side, pixels.width, pixels.height)
  const means =
    pixels.data.length === 3 * reduced * reduced ? pixels.data : areaMeans(pixels, reduced)
  const colors = reduced < side ? resizeBicubic(means, [reduced, reduced, 3], side) : means
  const valueAt = (i: number) =>
    channels === 1
      ? 0.299 * colors[3 * i] + 0.587 * colors[3 * i + 1] + 0.114 * colors[3 * i + 2]
      : colors[i]
  return new Uint8Array(side * side * channels).map((_, i) =>
    Math.max(0, Math.min(255, Math.round(valueAt(i)))),
  )
}

function areaMeans({ width, height, data }: Pixels, side: number): Float64Array {
  const [own, each] = [Math.min(width, height), data.length / (width * height)]
  const [left, top] = [(width - own) >> 1, (height - own) >> 1]
  // In units of which an old pixel has `side` and a new one `own`, all overlaps are whole numbers,
  // so sums are exact.
  const places = Int32Array.from({ length: own }, (_, i) => Math.floor((i * side) / own))
  const shares = places.map((place, i) => Math.min(side, (place + 1) * own - i * side))
  const [sums, line] = [new Float64Array(3 * side * (side + 1)), new Float64Array(3 * (side + 1))]
  for (let y = 0; y < own; y++) {
    line.fill(0)
    for (let x = 0, at = ((top + y) * width + left) * each; x < own; x++, at += each) {
      const opacity = each === 4 ? data[at + 3] : 255
      for (let color = 0, to = 3 * places[x]; color < 3; color++, to++) {
        const value = opacity * data[at + color] + (255 - opacity) * 255
        line[to] += shares[x] * value
        line[to + 3] += (side - shares[x]) * value
      }
    }
    for (let i = 0, to = 3 * side * places[y]; i < 3 * side; i++, to++) {
      sums[to] += shares[y] * line[i]
      sums[to + 3 * side] += (side - shares[y]) * line[i]
    }
  }
  return sums.subarray(0, 3 * side * side).map((total) => total / (255 * own * own))
}

/**
 * The form in which a page keeps an image before it knows the size of a run: the larger size,
 * unless the image has nothing more to show.
 */
export function keptImage(pixels: Pixels): Uint8Array {
  const side = ownImageSizes[Math.min(pixels.width, pixels.height) > ownImageSizes[0] ? 1 : 0]
  return scaledImage(pixels, [side, side, 3])
}

/**
 * An image as a model takes it. The sizes of user data go by way of `keptImage`, so that all front
 * ends get the bytes of a page.
 */
export function imageFor(pixels: Pixels, shape: ImageShape): Uint8Array {
  const size = ownImageSizes.find((size) => String(shape) === `${size},${size},3`)
  return size ? atSize(keptImage(pixels), size) : scaledImage(pixels, shape)
}

export function hasColor({ width, height, data }: Pixels): boolean {
  const each = data.length / (width * height)
  for (let i = 0; i < data.length; i += each)
    if (data[i] !== data[i + 1] || data[i] !== data[i + 2]) return true
  return false
}

/** Says how much the central squares leave out, if that is more than a sliver. */
export function cropNotes(sizes: readonly Pick<Pixels, 'width' | 'height'>[]): string[] {
  const lost = sizes
    .map(({ width, height }) => 1 - Math.min(width, height) / Math.max(width, height))
    .filter((share) => share > 0.1)
  if (lost.length === 0) return []
  const most = Math.round(100 * lost.reduce((a, b) => Math.max(a, b)))
  return [
    `Cropped ${lost.length} of ${sizes.length} images to the square in the middle, which cuts off up to ${most} %. If the edges matter, pad them to a square first.`,
  ]
}
