import cosine from '@stdlib/math-base-special-cos'
import sine from '@stdlib/math-base-special-sin'
import type { ImageShape } from './dataset.ts'

/**
 * How the images of each worker can look different: feature skew, where labels are distributed as
 * before (Li et al. 2022, section 4.2).
 */
export const shiftNames = ['none', 'brightness', 'rotation', 'blur', 'color'] as const
export type Shift = (typeof shiftNames)[number]

/**
 * The darkest and the brightest worker differ from the original by this much, on a scale up to 255.
 */
const BRIGHTNESS = 90
/** The first and the last worker are tilted by this angle, in opposite directions. */
const TILT = Math.PI / 5
/** The last worker sees the mean of a square with this many pixels on each side of its center. */
const BLUR = 3
/** Each worker's images have a tint of this strength, on a scale up to 255. */
const TINT = 70

/**
 * Returns the images as this worker sees them. From the first worker to the last, the difference
 * goes evenly from one extreme to the other.
 */
export function shifted(
  images: Uint8Array,
  shape: ImageShape,
  shift: Shift,
  { rank, workers }: { rank: number; workers: number },
): Uint8Array {
  const place = workers > 1 ? rank / (workers - 1) : 0
  switch (shift) {
    case 'none':
      return images
    case 'brightness':
      return images.map((value) => clamped(value + BRIGHTNESS * (2 * place - 1)))
    case 'rotation':
      return rotated(images, shape, TILT * (2 * place - 1))
    case 'blur':
      return blurred(images, shape, Math.round(BLUR * place))
    case 'color': {
      const channels = shape[2]
      // Tints lie evenly on the circle of colors, so that with three workers, one is redder, one
      // greener and one bluer.
      const tint = Array.from(
        { length: channels },
        (_, channel) => TINT * cosine(2 * Math.PI * (rank / workers - channel / channels)),
      )
      return images.map((value, i) => clamped(value + tint[i % channels]))
    }
    default:
      return shift satisfies never
  }
}

const clamped = (value: number) => Math.max(0, Math.min(255, Math.round(value)))

/** Turns each image around its center. What comes in from outside repeats the edge. */
function rotated(images: Uint8Array, shape: ImageShape, angle: number): Uint8Array {
  const [height, width] = shape
  const [cos, sin] = [cosine(angle), sine(angle)]
  const [middleY, middleX] = [(height - 1) / 2, (width - 1) / 2]
  return moved(images, shape, (y, x) => [
    middleY + cos * (y - middleY) - sin * (x - middleX),
    middleX + sin * (y - middleY) + cos * (x - middleX),
  ])
}

/** Takes each pixel from the nearest one to the place that `from` gives. */
function moved(
  images: Uint8Array,
  [height, width, channels]: ImageShape,
  from: (y: number, x: number) => [number, number],
): Uint8Array {
  const within = (value: number, size: number) => Math.max(0, Math.min(size - 1, Math.round(value)))
  const sources: number[] = []
  for (let y = 0; y < height; y++)
    for (let x = 0; x < width; x++) {
      const [sourceY, sourceX] = from(y, x)
      const pixel = within(sourceY, height) * width + within(sourceX, width)
      for (let channel = 0; channel < channels; channel++) sources.push(pixel * channels + channel)
    }
  const size = sources.length
  return images.map((_, i) => images[i - (i % size) + sources[i % size]])
}

/**
 * Replaces each pixel by the mean of a square around it, first along rows and then along columns.
 */
function blurred(
  images: Uint8Array,
  [height, width, channels]: ImageShape,
  radius: number,
): Uint8Array {
  if (radius === 0) return images
  return blurredAlong(
    blurredAlong(images, channels, width, radius),
    channels * width,
    height,
    radius,
  )
}

/**
 * Blurs lines of `length` pixels that are `stride` bytes apart. The sum moves along with the pixel,
 * so a larger radius takes no more time.
 */
function blurredAlong(
  from: Uint8Array,
  stride: number,
  length: number,
  radius: number,
): Uint8Array {
  const result = new Uint8Array(from.length)
  for (let block = 0; block < from.length; block += stride * length)
    for (let line = block; line < block + stride; line++) {
      const pixel = (at: number) => from[line + stride * Math.max(0, Math.min(length - 1, at))]
      let sum = 0
      for (let at = -radius; at <= radius; at++) sum += pixel(at)
      for (let at = 0; at < length; at++) {
        result[line + stride * at] = Math.round(sum / (2 * radius + 1))
        sum += pixel(at + radius + 1) - pixel(at - radius)
      }
    }
  return result
}
