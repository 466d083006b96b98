import type { ImageShape } from '../../../engine/index.ts'

/** red, green and blue */
const CHANNELS = 3

/** All decoders show this gray where a JPEG file lacks its data. */
const MISSING_GRAY = 128

/** Whether more than half of a picture is missing, if its file is known to be cut off. */
export function isMostlyMissing(picture: Uint8Array): boolean {
  const missing = picture.reduce(
    (count, value) => count + Number(Math.abs(value - MISSING_GRAY) <= 1),
    0,
  )
  return 2 * missing > picture.length
}

/** Returns the shape of an own picture, which its number of bytes tells. */
export function shapeOf(picture: Uint8Array): ImageShape {
  const side = Math.sqrt(picture.length / CHANNELS)
  return [side, side, CHANNELS]
}

/**
 * Returns a picture of any of the sizes in this one: pixels are averaged, or repeated if the
 * picture is smaller.
 */
export function atSize(picture: Uint8Array, size: number): Uint8Array {
  const [own] = shapeOf(picture)
  if (own === size) return picture
  const scaled = new Uint8Array(size * size * CHANNELS)
  const each = Math.max(1, own / size)
  const placeOf = (at: number) => Math.floor((at * own) / size)
  for (let y = 0; y < size; y++)
    for (let x = 0; x < size; x++)
      for (let channel = 0; channel < CHANNELS; channel++) {
        let sum = 0
        for (let dy = 0; dy < each; dy++)
          for (let dx = 0; dx < each; dx++)
            sum += picture[((placeOf(y) + dy) * own + placeOf(x) + dx) * CHANNELS + channel]
        scaled[(y * size + x) * CHANNELS + channel] = Math.round(sum / (each * each))
      }
  return scaled
}
