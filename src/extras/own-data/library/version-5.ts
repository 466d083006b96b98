/*
 * How the library prepares a program's images with `defaults: 5`, to repeat the runs of release
 * 0.1.0 bit for bit.
 */

import { computeMean, type ImageShape } from '../../../engine/index.ts'
import type { Pixels } from '../pipeline/scale.ts'

/**
 * Cuts out the middle of a picture and scales it. Each pixel is the mean of those that it covers,
 * and what is transparent is white.
 */
export function scaledAsIn5(
  { width, height, data }: Pixels,
  [rows, columns, channels]: ImageShape,
): Uint8Array {
  const each = data.length / (width * height)
  const scale = Math.min(height / rows, width / columns)
  const span = (place: number, count: number, own: number) => {
    const start = Math.floor((own - scale * count) / 2 + place * scale)
    return [
      start,
      Math.min(
        own,
        Math.max(start + 1, Math.floor((own - scale * count) / 2 + (place + 1) * scale)),
      ),
    ]
  }
  const scaled = new Uint8Array(rows * columns * channels)
  for (let pixel = 0; pixel < rows * columns; pixel++) {
    const [[top, bottom], [left, right]] = [
      span(Math.floor(pixel / columns), rows, height),
      span(pixel % columns, columns, width),
    ]
    const sums = [0, 0, 0]
    for (let y = top; y < bottom; y++)
      for (let at = (y * width + left) * each; at < (y * width + right) * each; at += each) {
        const opacity = each === 4 ? data[at + 3] / 255 : 1
        for (let color = 0; color < 3; color++)
          sums[color] += opacity * data[at + color] + (1 - opacity) * 255
      }
    const means = sums.map((total) => total / ((bottom - top) * (right - left)))
    scaled.set((channels === 1 ? [computeMean(means)] : means).map(Math.round), pixel * channels)
  }
  return scaled
}
