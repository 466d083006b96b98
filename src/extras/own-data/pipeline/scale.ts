/*
 * Scales images to the input size of a model. Pages, commands and the library all use it, in
 * training and in prediction, so that they get the same bytes.
 */

import { type ImageShape, ownImageSizes, resizeBicubic } from '../../../engine/index.ts'
import { resizeStoredImage } from '../images/own-images.ts'

/** A decoded image, with 3 or 4 bytes for each pixel like ImageData. */
export interface Pixels {
  width: number
  height: number
  data: Uint8Array | Uint8ClampedArray
}

/**
 * Crops the central square and scales it: down by the mean over each pixel's area, and up by
 * bicubic interpolation. Transparent pixels become white, or black if the image would then vanish.
 */
export function cropAndScaleImage(pixels: Pixels, [side, , channels]: ImageShape): Uint8Array {
  const reducedSide = Math.min(side, pixels.width, pixels.height)
  const hasReducedSize = pixels.data.length === 3 * reducedSide * reducedSide
  if (hasReducedSize && reducedSide === side && channels === 3) return new Uint8Array(pixels.data)
  const reducedColors = hasReducedSize ? pixels.data : downscaleByArea(pixels, reducedSide)
  const colors =
    reducedSide < side
      ? resizeBicubic(reducedColors, [reducedSide, reducedSide, 3], side)
      : reducedColors
  const bytes = new Uint8Array(side * side * channels)
  for (let i = 0; i < bytes.length; i++) {
    // Gray is the luma of ITU-R BT.601.
    const value =
      channels === 1
        ? 0.299 * colors[3 * i] + 0.587 * colors[3 * i + 1] + 0.114 * colors[3 * i + 2]
        : colors[i]
    bytes[i] = Math.max(0, Math.min(255, Math.round(value)))
  }
  return bytes
}

/** An image whose colors all differ less than this from its background is as good as empty. */
const MIN_VISIBLE_CONTRAST = 32

/**
 * Returns the gray value behind the central square: white, unless the image shows only on black, as
 * white lines on a transparent background do.
 */
function chooseBackground({ width, height, data }: Pixels): 0 | 255 {
  if (data.length !== 4 * width * height) return 255
  const side = Math.min(width, height)
  const [left, top] = [(width - side) >> 1, (height - side) >> 1]
  let showsOnBlack = false
  for (let y = top; y < top + side; y++)
    for (let x = left; x < left + side; x++) {
      const offset = 4 * (y * width + x)
      const opacity = data[offset + 3] / 255
      const darkestColor = Math.min(data[offset], data[offset + 1], data[offset + 2])
      if (opacity * (255 - darkestColor) >= MIN_VISIBLE_CONTRAST) return 255
      showsOnBlack ||= opacity * darkestColor >= MIN_VISIBLE_CONTRAST
    }
  return showsOnBlack ? 0 : 255
}

function downscaleByArea(pixels: Pixels, side: number): Float64Array {
  const { width, height, data } = pixels
  const background = chooseBackground(pixels)
  const sourceSide = Math.min(width, height)
  const bytesPerPixel = data.length / (width * height)
  const [left, top] = [(width - sourceSide) >> 1, (height - sourceSide) >> 1]
  // Lengths are in units in which a source pixel measures `side` and a target pixel `sourceSide`,
  // so that all overlaps are integers and sums are exact. Source pixel i gives overlaps[i] to the
  // target pixel targetIndices[i], and the rest to the next one.
  const targetIndices = Int32Array.from({ length: sourceSide }, (_, i) =>
    Math.floor((i * side) / sourceSide),
  )
  const overlaps = targetIndices.map((targetIndex, i) =>
    Math.min(side, (targetIndex + 1) * sourceSide - i * side),
  )
  // Both arrays have a spare row or pixel at the end, which receives the empty rest of the last
  // source pixel.
  const sums = new Float64Array(3 * side * (side + 1))
  const rowSums = new Float64Array(3 * (side + 1))
  for (let y = 0; y < sourceSide; y++) {
    rowSums.fill(0)
    for (
      let x = 0, sourceOffset = ((top + y) * width + left) * bytesPerPixel;
      x < sourceSide;
      x++, sourceOffset += bytesPerPixel
    ) {
      const opacity = bytesPerPixel === 4 ? data[sourceOffset + 3] : 255
      for (let color = 0, targetOffset = 3 * targetIndices[x]; color < 3; color++, targetOffset++) {
        // Blends the color with the background. The value is 255 times too large, which the final division
        // undoes.
        const value = opacity * data[sourceOffset + color] + (255 - opacity) * background
        rowSums[targetOffset] += overlaps[x] * value
        rowSums[targetOffset + 3] += (side - overlaps[x]) * value
      }
    }
    for (let i = 0, targetOffset = 3 * side * targetIndices[y]; i < 3 * side; i++, targetOffset++) {
      sums[targetOffset] += overlaps[y] * rowSums[i]
      sums[targetOffset + 3 * side] += (side - overlaps[y]) * rowSums[i]
    }
  }
  for (let i = 0; i < sums.length; i++) sums[i] /= 255 * sourceSide * sourceSide
  return sums.subarray(0, 3 * side * side)
}

/**
 * Scales an image to the size at which a page stores it before a run's size is known.
 * `ownImageSizes` are the two side lengths offered for the user's images. The larger is used,
 * unless the image fits the smaller one.
 */
export function toStoredImage(pixels: Pixels): Uint8Array {
  const [smallSide, largeSide] = ownImageSizes
  const side = Math.min(pixels.width, pixels.height) > smallSide ? largeSide : smallSide
  return cropAndScaleImage(pixels, [side, side, 3])
}

/**
 * Scales an image to a model's input. The sizes of `ownImageSizes` go through `toStoredImage`, so
 * that commands and the library get the same bytes as a page.
 */
export function toModelImage(pixels: Pixels, shape: ImageShape): Uint8Array {
  const size = ownImageSizes.find((size) => String(shape) === `${size},${size},3`)
  return size ? resizeStoredImage(toStoredImage(pixels), size) : cropAndScaleImage(pixels, shape)
}

export function hasColor({ width, height, data }: Pixels): boolean {
  const bytesPerPixel = data.length / (width * height)
  for (let i = 0; i < data.length; i += bytesPerPixel)
    if (data[i] !== data[i + 1] || data[i] !== data[i + 2]) return true
  return false
}

/** Returns a note on how much center-cropping cuts off, if some image loses more than a tenth. */
export function describeCropping(sizes: readonly Pick<Pixels, 'width' | 'height'>[]): string[] {
  const lostShares = sizes
    .map(({ width, height }) => 1 - Math.min(width, height) / Math.max(width, height))
    .filter((share) => share > 0.1)
  if (lostShares.length === 0) return []
  const maxLostPercent = Math.round(100 * lostShares.reduce((a, b) => Math.max(a, b)))
  return [
    `Cropped ${lostShares.length} of ${sizes.length} images to the square in the middle, which cuts off up to ${maxLostPercent} %. If the edges matter, pad them to a square first.`,
  ]
}
