/* What a reader of a file with many images returns, and what all readers share. */

import { quoteValue, type RangeReadable, TextError } from '../../../../engine/index.ts'
import type { Pixels } from '../../pipeline/scale.ts'
import { type Extent, extentOf, type PixelRange } from './pixel-range.ts'

export interface PackedFile {
  /** within its data set, with / between names */
  path: string
  content: RangeReadable
}

export const bytesOf = async ({ content }: PackedFile, most = content.size) =>
  new Uint8Array(await content.slice(0, most).arrayBuffer())

/** Some images of a file, in their order. */
export interface PackedImages {
  /** the part of the data set, if the file's content names one */
  split?: string
  /** the class of each image; null if it has none */
  labels: (string | null)[]
  owners?: string[]
  /** of its pixels, if they are an array */
  extent?: Extent
  /**
   * Returns an image, decoded or as the bytes of a file; null if it is missing. It is asked for
   * them in ascending order.
   */
  imageAt(position: number, range: PixelRange): Pixels | Promise<Uint8Array | null>
  /** the order of the classes, if the file has one */
  classNames?: readonly string[]
  /** sentences that tell the user how the file was understood */
  notes: string[]
}

/**
 * Counts what a reader is about to hold in memory.
 * @throws TextError beyond the limits, which are for all files together
 */
export type Reserve = (amount: { images?: number; bytes?: number }) => void

/** @throws TextError whose message continues a sentence that begins with the file's name */
export type Reader = (
  file: PackedFile,
  reserve: Reserve,
  ownersColumn?: string,
) => Promise<PackedImages[]>

export const PACKED_LIMITS = { images: 1_000_000, bytes: 3_000_000_000 }

export function newReserve(limits: typeof PACKED_LIMITS): Reserve {
  const used = { images: 0, bytes: 0 }
  return ({ images = 0, bytes = 0 }) => {
    used.images += images
    used.bytes += bytes
    const over =
      used.images > limits.images
        ? `${used.images} images`
        : used.bytes > limits.bytes && `${used.bytes} bytes when unpacked`
    if (over)
      throw new TextError(
        `makes ${over}; allowed: ${limits.images} images and ${limits.bytes} bytes in all files together`,
      )
  }
}

/** An array of any number of dimensions. */
export interface NumberArray {
  name: string
  values: ArrayLike<number>
  shape: readonly number[]
  /** whether the first index changes fastest */
  isFortranOrder: boolean
}

/**
 * Returns the images in an array.
 * @param axes the meaning of each dimension, such as `NHWC`; without C, images are gray
 * @throws TextError
 */
export function imagesInArray({ name, values, shape, isFortranOrder }: NumberArray, axes: string) {
  const sizeOf = (axis: string) => shape[axes.indexOf(axis)] ?? 1
  const [count, height, width, channels] = [...'NHWC'].map(sizeOf)
  const product = (sizes: readonly number[]) => sizes.reduce((a, b) => a * b, 1)
  if (
    shape.length !== axes.length ||
    ![1, 3, 4].includes(channels) ||
    height * width === 0 ||
    product(shape) !== values.length
  )
    throw new TextError(
      `has ${name} of the shape (${shape.join(', ')}); allowed: images with 1, 3 or 4 channels, as (${[...axes].join(', ')})`,
    )
  const [ofImage, ofRow, ofColumn, ofChannel] = [...'NHWC'].map((axis) => {
    const at = axes.indexOf(axis)
    return sizeOf(axis) === 1
      ? 0
      : product(isFortranOrder ? shape.slice(0, at) : shape.slice(at + 1))
  })
  const each = Math.max(3, channels)
  const imageAt = (position: number, [black, white]: PixelRange): Pixels => {
    const factor = 255 / (white - black)
    const data = new Uint8ClampedArray(height * width * each)
    for (let y = 0, to = 0; y < height; y++)
      for (let x = 0; x < width; x++)
        for (let channel = 0; channel < each; channel++)
          data[to++] =
            factor *
            (values[position * ofImage + y * ofRow + x * ofColumn + channel * ofChannel] - black)
    return { width, height, data }
  }
  return { count, imageAt, extent: extentOf(name, values) }
}

/** @throws TextError unless there is a whole number or a name for each image */
export function labelsFor(count: number, name: string, values: ArrayLike<unknown>): string[] {
  if (values.length !== count)
    throw new TextError(
      `has ${values.length} values in ${name} for ${count} images; allowed: one class for each`,
    )
  return Array.from(values, (value) => {
    if (Number.isInteger(value) || typeof value === 'bigint' || typeof value === 'boolean')
      return String(value)
    if (typeof value === 'string' && value.trim() !== '') return value.trim()
    throw new TextError(
      `has the label ${quoteValue(value)} in ${name}; allowed: whole numbers or names`,
    )
  })
}
