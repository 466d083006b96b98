import { type ImageFormat, type ImageShape, imageBytes } from './dataset.ts'
import { rowValue } from './rows.ts'

/**
 * Images as they are stored, and how to turn them into the network's input: by cropping with black
 * borders, mirroring and normalizing.
 */
export interface StoredImages {
  /** [count, height, width, channels] */
  bytes: Uint8Array
  /**
   * For each image, the row and column of its crop's corner, and the sum of 1 if it is mirrored and
   * 2 if the crop reflects the image beyond its edge instead of being black there; [count, 3]
   */
  crops: Int8Array
  /** the normalized value of each byte, [channels, 256] */
  table: Float32Array
}

/** in the last number of a crop: what is beyond the edge is a reflection */
export const REFLECTED = 2

/** Returns the position inside that is as far from the edge as this one is outside. */
const reflected = (position: number, size: number): number =>
  Math.max(0, size - 1 - Math.abs(size - 1 - Math.abs(position)))

/** Returns the table of a data set: (byte / 255 - mean) / std for each channel. */
export function byteTable({
  kind,
  mean,
  std,
}: Pick<ImageFormat, 'kind' | 'mean' | 'std'>): Float32Array {
  if (kind === 'rows') return Float32Array.from({ length: 256 }, (_, byte) => rowValue(byte))
  return Float32Array.from(
    { length: mean.length * 256 },
    (_, i) => ((i & 255) / 255 - mean[i >> 8]) / std[i >> 8],
  )
}

/** Returns the images cropped, mirrored and normalized, [count, height, width, channels]. */
export function normalize(
  { bytes, crops, table }: StoredImages,
  imageShape: ImageShape,
): Float32Array {
  const [height, width, channels] = imageShape
  const size = imageBytes(imageShape)
  const into = new Float32Array(bytes.length)
  let out = 0
  for (let image = 0; image * size < bytes.length; image++) {
    const [dy, dx, flags] = crops.subarray(image * 3, image * 3 + 3)
    const [isMirrored, reflects] = [flags % 2 === 1, flags >= REFLECTED]
    for (let row = 0; row < height; row++) {
      const y = reflects ? reflected(row + dy, height) : row + dy
      for (let column = 0; column < width; column++) {
        const straight = (isMirrored ? width - 1 - column : column) + dx
        const x = reflects ? reflected(straight, width) : straight
        const inside = y >= 0 && y < height && x >= 0 && x < width
        const at = image * size + (y * width + x) * channels
        for (let channel = 0; channel < channels; channel++)
          into[out++] = table[channel * 256 + (inside ? bytes[at + channel] : 0)]
      }
    }
  }
  return into
}

export interface Batch {
  /**
   * the network's input, [count, height, width, channels] row-major and normalized, or stored
   * images that are still to be normalized
   */
  images: Float32Array | StoredImages
  /** the class of each image, or for text the token after each token */
  labels: Uint8Array
  /** for regression: the standardized target of each example, which takes the place of its label */
  targets?: Float32Array
  /**
   * a random number for each image, from which dropout chooses; needed to train a model that has it
   */
  seeds?: Uint32Array
  /** set if a gradient is taken with BatchNorm's running statistics, which then stay as they are */
  mode?: FrozenMode
}

/**
 * Both give the same gradient, apart from rounding. `folded` is faster: it makes BatchNorm a part
 * of the convolution before it.
 */
export type FrozenMode = 'frozen' | 'folded'

/**
 * Test-time augmentation: how often the network can see each test image: as it is, with its mirror
 * image, or both of them shifted too.
 */
export const viewCounts = [1, 2, 6] as const

export type ViewCount = (typeof viewCounts)[number]
