import type { ImageShape } from '../../../../engine/index.ts'
import { type Pixels, toModelImage } from '../../pipeline/scale.ts'

/** Safari on iOS allows no larger canvas. */
const MAX_SIDE = 4_096

/** Decodes the central square of an image, which is all that the scaler looks at. */
export function readCentralSquare(
  source: CanvasImageSource,
  width: number,
  height: number,
): Pixels {
  const sourceSide = Math.min(width, height)
  const side = Math.min(sourceSide, MAX_SIDE)
  // The pixels are read back at once, so drawing on the GPU would only slow it down.
  const context = new OffscreenCanvas(side, side).getContext('2d', { willReadFrequently: true })
  if (!context) throw new Error('This browser cannot draw pictures: it has no canvas.')
  context.drawImage(
    source,
    (width - sourceSide) >> 1,
    (height - sourceSide) >> 1,
    sourceSide,
    sourceSide,
    0,
    0,
    side,
    side,
  )
  return context.getImageData(0, 0, side, side)
}

/** Returns an image as bytes, in the shape that a model needs. */
export const captureModelImage = (
  source: CanvasImageSource,
  width: number,
  height: number,
  shape: ImageShape,
): Uint8Array => toModelImage(readCentralSquare(source, width, height), shape)
