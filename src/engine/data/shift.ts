/*
 * Simulates feature skew: each worker sees its images with another brightness, rotation, blur or
 * tint, while the labels are distributed as before (Li et al. 2022, section 4.2).
 */

import cosine from '@stdlib/math-base-special-cos'
import sine from '@stdlib/math-base-special-sin'
import type { ImageShape } from './dataset.ts'

export const shiftNames = ['none', 'brightness', 'rotation', 'blur', 'color'] as const
export type FeatureShift = (typeof shiftNames)[number]

/**
 * The darkest and the brightest worker differ from the original by this much, on a scale up to 255.
 */
const MAX_BRIGHTNESS_SHIFT = 90
/** The first and the last worker are tilted by this angle, in opposite directions. */
const MAX_ROTATION_RADIANS = Math.PI / 5
/** The radius in pixels of the last worker's box blur. */
const MAX_BLUR_RADIUS = 3
/** Each worker's images have a tint of this strength, on a scale up to 255. */
const TINT_STRENGTH = 70

/**
 * Returns the images as this worker sees them. The strength of the shift goes evenly from one
 * extreme at the first worker to the other extreme at the last.
 */
export function applyFeatureShift(
  images: Uint8Array,
  shape: ImageShape,
  shift: FeatureShift,
  { rank, workers }: { rank: number; workers: number },
): Uint8Array {
  const rankFraction = workers > 1 ? rank / (workers - 1) : 0
  switch (shift) {
    case 'none':
      return images
    case 'brightness':
      return images.map((value) =>
        clampToByte(value + MAX_BRIGHTNESS_SHIFT * (2 * rankFraction - 1)),
      )
    case 'rotation':
      return rotateImages(images, shape, MAX_ROTATION_RADIANS * (2 * rankFraction - 1))
    case 'blur':
      return blurImages(images, shape, Math.round(MAX_BLUR_RADIUS * rankFraction))
    case 'color': {
      const [, , channels] = shape
      // Tints are spaced evenly on the color wheel, so that with three workers, one is redder, one
      // greener and one bluer.
      const tint = Array.from(
        { length: channels },
        (_, channel) => TINT_STRENGTH * cosine(2 * Math.PI * (rank / workers - channel / channels)),
      )
      return images.map((value, i) => clampToByte(value + tint[i % channels]))
    }
    default:
      return shift satisfies never
  }
}

const clampToByte = (value: number) => Math.max(0, Math.min(255, Math.round(value)))

/** Rotates each image around its center. Pixels from outside the image repeat its edge. */
function rotateImages(images: Uint8Array, shape: ImageShape, angle: number): Uint8Array {
  const [height, width] = shape
  const cos = cosine(angle)
  const sin = sine(angle)
  const centerY = (height - 1) / 2
  const centerX = (width - 1) / 2
  return resampleImages(images, shape, (y, x) => [
    centerY + cos * (y - centerY) - sin * (x - centerX),
    centerX + sin * (y - centerY) + cos * (x - centerX),
  ])
}

/**
 * Resamples each image with nearest-neighbor interpolation. `toSource` maps an output pixel to its
 * place in the input.
 */
function resampleImages(
  images: Uint8Array,
  [height, width, channels]: ImageShape,
  toSource: (y: number, x: number) => [number, number],
): Uint8Array {
  const clampIndex = (value: number, size: number) =>
    Math.max(0, Math.min(size - 1, Math.round(value)))
  const sourceOffsets: number[] = []
  for (let y = 0; y < height; y++)
    for (let x = 0; x < width; x++) {
      const [sourceY, sourceX] = toSource(y, x)
      const pixel = clampIndex(sourceY, height) * width + clampIndex(sourceX, width)
      for (let channel = 0; channel < channels; channel++)
        sourceOffsets.push(pixel * channels + channel)
    }
  const imageBytes = sourceOffsets.length
  return images.map((_, i) => images[i - (i % imageBytes) + sourceOffsets[i % imageBytes]])
}

/** Applies a separable box blur, first along rows and then along columns. */
function blurImages(
  images: Uint8Array,
  [height, width, channels]: ImageShape,
  radius: number,
): Uint8Array {
  if (radius === 0) return images
  const blurredRows = blurLines(images, channels, width, radius)
  return blurLines(blurredRows, channels * width, height, radius)
}

/**
 * Blurs lines of `length` pixels that are `stride` bytes apart. It keeps a running sum, so a larger
 * radius takes no more time.
 */
function blurLines(images: Uint8Array, stride: number, length: number, radius: number): Uint8Array {
  const result = new Uint8Array(images.length)
  for (let blockStart = 0; blockStart < images.length; blockStart += stride * length)
    for (let lineStart = blockStart; lineStart < blockStart + stride; lineStart++) {
      const readPixel = (position: number) =>
        images[lineStart + stride * Math.max(0, Math.min(length - 1, position))]
      let sum = 0
      for (let position = -radius; position <= radius; position++) sum += readPixel(position)
      for (let position = 0; position < length; position++) {
        result[lineStart + stride * position] = Math.round(sum / (2 * radius + 1))
        sum += readPixel(position + radius + 1) - readPixel(position - radius)
      }
    }
  return result
}
