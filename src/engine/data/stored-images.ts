/*
 * The mini-batch that backends take. Its images usually stay bytes, together with the parameters of
 * their augmentation, and a backend turns them into the network's input.
 */

import { countImageBytes, type ImageFormat, type ImageShape } from './dataset.ts'
import { dequantizeFeature } from './rows.ts'

/**
 * Images as bytes, with the crop, flip and normalization that turn them into the network's input.
 */
export interface StoredImages {
  /** [count, height, width, channels] */
  bytes: Uint8Array
  /**
   * [count, 3]: for each image, the vertical and the horizontal shift of its crop, and flags. The
   * flag 1 flips it horizontally; `REFLECT_FLAG` pads it by reflection instead of with black.
   */
  crops: Int8Array
  /** The normalized value of each byte, [channels, 256]. */
  table: Float32Array
}

/** The flag of a crop for reflection padding. */
export const REFLECT_FLAG = 2

/** Reflects an index that is outside of [0, size) at the edge. */
const reflectIndex = (position: number, size: number): number =>
  Math.max(0, size - 1 - Math.abs(size - 1 - Math.abs(position)))

/**
 * Returns the normalized value of each byte: (byte / 255 - mean) / std for each channel, or the
 * dequantized value for feature vectors.
 */
export function buildNormalizationTable({
  kind,
  mean,
  std,
}: Pick<ImageFormat, 'kind' | 'mean' | 'std'>): Float32Array {
  // The kind `rows` has feature vectors instead of images, with one byte for each feature.
  if (kind === 'rows')
    return Float32Array.from({ length: 256 }, (_, byte) => dequantizeFeature(byte))
  return Float32Array.from({ length: mean.length * 256 }, (_, i) => {
    const channel = Math.floor(i / 256)
    const byte = i % 256
    return (byte / 255 - mean[channel]) / std[channel]
  })
}

/** Returns the images cropped, mirrored and normalized, [count, height, width, channels]. */
export function normalizeImages(
  { bytes, crops, table }: StoredImages,
  imageShape: ImageShape,
): Float32Array {
  const [height, width, channels] = imageShape
  const imageBytes = countImageBytes(imageShape)
  const output = new Float32Array(bytes.length)
  let outputIndex = 0
  for (let image = 0; image * imageBytes < bytes.length; image++) {
    const [dy, dx, flags] = crops.subarray(image * 3, image * 3 + 3)
    const isMirrored = flags % 2 === 1
    const reflects = flags >= REFLECT_FLAG
    for (let row = 0; row < height; row++) {
      const y = reflects ? reflectIndex(row + dy, height) : row + dy
      for (let column = 0; column < width; column++) {
        const unreflectedX = (isMirrored ? width - 1 - column : column) + dx
        const x = reflects ? reflectIndex(unreflectedX, width) : unreflectedX
        const isInside = y >= 0 && y < height && x >= 0 && x < width
        const pixelOffset = image * imageBytes + (y * width + x) * channels
        for (let channel = 0; channel < channels; channel++)
          output[outputIndex++] =
            table[channel * 256 + (isInside ? bytes[pixelOffset + channel] : 0)]
      }
    }
  }
  return output
}

export interface Batch {
  /**
   * The network's input, [count, height, width, channels] row-major and normalized, or stored
   * images that are still to be normalized.
   */
  images: Float32Array | StoredImages
  /** The class of each example, or for text the token after each token. */
  labels: Uint8Array
  /**
   * For regression: the standardized target of each example, which takes the place of its label.
   */
  targets?: Float32Array
  /**
   * Set on a batch of DP-SGD that no example has drawn. It holds a stand-in, which must not count.
   */
  isEmpty?: boolean
  /** The seed of each example's dropout masks. Needed to train a model with dropout. */
  seeds?: Uint32Array
  /**
   * Set if the gradient is computed with BatchNorm's running statistics, which are then not
   * updated.
   */
  mode?: FrozenMode
}

/**
 * How a gradient is computed with frozen BatchNorm statistics. Both modes give the same gradient,
 * apart from rounding. `folded` is faster: it folds BatchNorm into the convolution before it.
 */
export type FrozenMode = 'frozen' | 'folded'

/**
 * The numbers of views for test-time augmentation: the image alone, also its horizontal flip, or
 * also shifted copies of both.
 */
export const viewCounts = [1, 2, 6] as const

export type ViewCount = (typeof viewCounts)[number]
