import type { ImageShape } from './dataset.ts'

/** How much a cubic overshoots, as in PyTorch, with which the backbone was trained. */
const A = -0.75

/** Keys, "Cubic convolution interpolation for digital image processing" (1981), equation 4. */
function cubic(distance: number): number {
  const d = Math.abs(distance)
  return d <= 1 ? ((A + 2) * d - (A + 3)) * d * d + 1 : ((d - 5) * d + 8) * d * A - 4 * A
}

/**
 * For each new place, the four old ones around it and their weights. Beyond the edge, the last one
 * repeats.
 */
export function tapsOf(from: number, to: number): { at: number; weight: number }[][] {
  return Array.from({ length: to }, (_, i) => {
    const center = ((i + 0.5) * from) / to - 0.5
    return [-1, 0, 1, 2].map((step) => {
      const at = Math.floor(center) + step
      return { at: Math.max(0, Math.min(from - 1, at)), weight: cubic(center - at) }
    })
  })
}

/**
 * Scales an image to a square of this side, with bicubic interpolation. It is not smoothed first,
 * so it should not be much larger.
 */
export function resized(
  image: ArrayLike<number>,
  [height, width, channels]: ImageShape,
  side: number,
): Float32Array {
  const [rows, columns] = [tapsOf(height, side), tapsOf(width, side)]
  const result = new Float32Array(side * side * channels)
  let out = 0
  for (const down of rows)
    for (const across of columns)
      for (let channel = 0; channel < channels; channel++) {
        let sum = 0
        for (const y of down)
          for (const x of across)
            sum += y.weight * x.weight * image[(y.at * width + x.at) * channels + channel]
        result[out++] = sum
      }
  return result
}
