/*
 * Helpers for the user's images as the lab stores them: square, with a byte for red, green and
 * blue.
 */

import type { ImageShape } from '../../../engine/index.ts'

/** red, green and blue */
const CHANNELS = 3

/** All decoders show this gray where a JPEG file lacks its data. */
const MISSING_GRAY = 128

/** Returns whether more than half of an image from a truncated file is missing. */
export function isMostlyMissing(image: Uint8Array): boolean {
  const missingCount = image.reduce(
    (count, value) => count + Number(Math.abs(value - MISSING_GRAY) <= 1),
    0,
  )
  return 2 * missingCount > image.length
}

/** Returns the shape of a stored image, which follows from its number of bytes. */
export function getStoredImageShape(image: Uint8Array): ImageShape {
  const side = Math.sqrt(image.length / CHANNELS)
  return [side, side, CHANNELS]
}

/** Resizes a stored image by a whole factor: down by averaging pixels, and up by repeating them. */
export function resizeStoredImage(image: Uint8Array, size: number): Uint8Array {
  const [sourceSize] = getStoredImageShape(image)
  if (sourceSize === size) return image
  const resizedImage = new Uint8Array(size * size * CHANNELS)
  const blockSize = Math.max(1, sourceSize / size)
  const toSource = (coordinate: number) => Math.floor((coordinate * sourceSize) / size)
  for (let y = 0; y < size; y++)
    for (let x = 0; x < size; x++) {
      const corner = (toSource(y) * sourceSize + toSource(x)) * CHANNELS
      for (let channel = 0; channel < CHANNELS; channel++) {
        let sum = 0
        for (let dy = 0; dy < blockSize; dy++)
          for (let dx = 0; dx < blockSize; dx++)
            sum += image[corner + (dy * sourceSize + dx) * CHANNELS + channel]
        resizedImage[(y * size + x) * CHANNELS + channel] = Math.round(
          sum / (blockSize * blockSize),
        )
      }
    }
  return resizedImage
}
