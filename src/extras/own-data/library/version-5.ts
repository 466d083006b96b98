/*
 * How the library prepares a program's images with `defaults: 5`, to repeat the runs of release
 * 0.1.0 bit for bit.
 */

import { computeMean, type ImageShape } from '../../../engine/index.ts'
import type { Pixels } from '../pipeline/scale.ts'

/**
 * Center-crops an image and scales it. Each pixel is the mean of those that it covers, and
 * transparent pixels become white.
 */
export function scaleImageAsInVersion5(
  { width, height, data }: Pixels,
  [rows, columns, channels]: ImageShape,
): Uint8Array {
  const bytesPerPixel = data.length / (width * height)
  const sourcePixelsPerPixel = Math.min(height / rows, width / columns)
  // Returns the range of source pixels that one target pixel covers along an axis.
  const findSourceRange = (index: number, targetSize: number, sourceSize: number) => {
    const cropMargin = (sourceSize - sourcePixelsPerPixel * targetSize) / 2
    const start = Math.floor(cropMargin + index * sourcePixelsPerPixel)
    const nextStart = Math.floor(cropMargin + (index + 1) * sourcePixelsPerPixel)
    return [start, Math.min(sourceSize, Math.max(start + 1, nextStart))]
  }
  const scaledImage = new Uint8Array(rows * columns * channels)
  for (let pixel = 0; pixel < rows * columns; pixel++) {
    const [top, bottom] = findSourceRange(Math.floor(pixel / columns), rows, height)
    const [left, right] = findSourceRange(pixel % columns, columns, width)
    const sums = [0, 0, 0]
    for (let y = top; y < bottom; y++)
      for (
        let offset = (y * width + left) * bytesPerPixel;
        offset < (y * width + right) * bytesPerPixel;
        offset += bytesPerPixel
      ) {
        const opacity = bytesPerPixel === 4 ? data[offset + 3] / 255 : 1
        for (let color = 0; color < 3; color++)
          sums[color] += opacity * data[offset + color] + (1 - opacity) * 255
      }
    const means = sums.map((total) => total / ((bottom - top) * (right - left)))
    scaledImage.set(
      (channels === 1 ? [computeMean(means)] : means).map(Math.round),
      pixel * channels,
    )
  }
  return scaledImage
}
