/*
 * Bicubic resizing of images, as PyTorch does it, for the input of the pretrained backbone.
 */

import type { ImageShape } from './dataset.ts'

/** The parameter of the cubic kernel in PyTorch, with which the backbone was trained. */
const A = -0.75

/** Keys, "Cubic convolution interpolation for digital image processing" (1981), equation 4. */
function cubicKernel(distance: number): number {
  const d = Math.abs(distance)
  return d <= 1 ? ((A + 2) * d - (A + 3)) * d * d + 1 : ((d - 5) * d + 8) * d * A - 4 * A
}

/**
 * Returns the filter taps along one axis: for each output pixel, the four nearest input pixels and
 * their weights. Beyond the edge, the last pixel repeats.
 */
export function computeBicubicTaps(
  inputSize: number,
  outputSize: number,
): { inputIndex: number; weight: number }[][] {
  return Array.from({ length: outputSize }, (_, i) => {
    const center = ((i + 0.5) * inputSize) / outputSize - 0.5
    return [-1, 0, 1, 2].map((offset) => {
      const tapPosition = Math.floor(center) + offset
      return {
        inputIndex: Math.max(0, Math.min(inputSize - 1, tapPosition)),
        weight: cubicKernel(center - tapPosition),
      }
    })
  })
}

/**
 * Resizes an image to a square of this side. There is no antialiasing, so the image should not be
 * much larger than the result.
 */
export function resizeBicubic(
  image: ArrayLike<number>,
  [height, width, channels]: ImageShape,
  side: number,
): Float32Array {
  const tapsByRow = computeBicubicTaps(height, side)
  const tapsByColumn = computeBicubicTaps(width, side)
  const result = new Float32Array(side * side * channels)
  let outputIndex = 0
  for (const rowTaps of tapsByRow)
    for (const columnTaps of tapsByColumn)
      for (let channel = 0; channel < channels; channel++) {
        let sum = 0
        for (const rowTap of rowTaps)
          for (const columnTap of columnTaps)
            sum +=
              rowTap.weight *
              columnTap.weight *
              image[(rowTap.inputIndex * width + columnTap.inputIndex) * channels + channel]
        result[outputIndex++] = sum
      }
  return result
}
