/*
 * The interface and shared helpers of the readers of "packed" files, which hold many images each
 * (.npz, Parquet, .mat, LEAF's JSON).
 */

import { quoteValue, type RangeReadable, TextError } from '../../../../engine/index.ts'
import type { Pixels } from '../../pipeline/scale.ts'
import { type Extent, measureExtent, type PixelRange } from './pixel-range.ts'

export interface PackedFile {
  /** the path within its data set, with / between names */
  path: string
  content: RangeReadable
}

export const readPackedBytes = async ({ content }: PackedFile, maxBytes = content.size) =>
  new Uint8Array(await content.slice(0, maxBytes).arrayBuffer())

/** Some images of a file, in their order. */
export interface PackedImages {
  /** the split, such as train, if the file's content names one */
  split?: string
  /** the class of each image; null if it has none */
  labels: (string | null)[]
  /** the owner (federated client) of each image */
  owners?: string[]
  /** the range of the pixel values, if the images are an array */
  extent?: Extent
  /**
   * Returns an image, decoded or as the bytes of an image file, or null if it is missing. Callers
   * must ask in ascending order.
   */
  readImage(position: number, range: PixelRange): Pixels | Promise<Uint8Array | null>
  /** the names of the classes in the file's own order, if it defines one */
  classNames?: readonly string[]
  /** sentences that tell the user how the file was understood */
  notes: string[]
}

/**
 * Counts what a reader is about to hold in memory.
 * @throws TextError beyond the limits, which are for all files together
 */
export type ReserveMemory = (amount: { images?: number; bytes?: number }) => void

/** @throws TextError whose message continues a sentence that begins with the file's name */
export type PackedReader = (
  file: PackedFile,
  reserve: ReserveMemory,
  ownersColumn?: string,
) => Promise<PackedImages[]>

export const PACKED_LIMITS = { images: 1_000_000, bytes: 3_000_000_000 }

export function createMemoryBudget(limits: typeof PACKED_LIMITS): ReserveMemory {
  const usage = { images: 0, bytes: 0 }
  return ({ images = 0, bytes = 0 }) => {
    usage.images += images
    usage.bytes += bytes
    let excess: string | undefined
    if (usage.images > limits.images) excess = `${usage.images} images`
    else if (usage.bytes > limits.bytes) excess = `${usage.bytes} bytes when unpacked`
    if (excess)
      throw new TextError(
        `makes ${excess}; allowed: ${limits.images} images and ${limits.bytes} bytes in all files together`,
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
export function viewArrayAsImages(
  { name, values, shape, isFortranOrder }: NumberArray,
  axes: string,
) {
  const getAxisSize = (axis: string) => shape[axes.indexOf(axis)] ?? 1
  const [imageCount, height, width, channels] = [...'NHWC'].map(getAxisSize)
  const computeProduct = (sizes: readonly number[]) => sizes.reduce((a, b) => a * b, 1)
  if (
    shape.length !== axes.length ||
    ![1, 3, 4].includes(channels) ||
    height * width === 0 ||
    computeProduct(shape) !== values.length
  )
    throw new TextError(
      `has ${name} of the shape (${shape.join(', ')}); allowed: images with 1, 3 or 4 channels, as (${[...axes].join(', ')})`,
    )
  const [imageStride, rowStride, columnStride, channelStride] = [...'NHWC'].map((axis) => {
    const axisIndex = axes.indexOf(axis)
    return getAxisSize(axis) === 1
      ? 0
      : computeProduct(isFortranOrder ? shape.slice(0, axisIndex) : shape.slice(axisIndex + 1))
  })
  const outputChannels = Math.max(3, channels)
  const readImage = (position: number, [black, white]: PixelRange): Pixels => {
    const toByteScale = 255 / (white - black)
    const data = new Uint8ClampedArray(height * width * outputChannels)
    for (let y = 0, outputIndex = 0; y < height; y++)
      for (let x = 0; x < width; x++)
        for (let channel = 0; channel < outputChannels; channel++)
          data[outputIndex++] =
            toByteScale *
            (values[
              position * imageStride + y * rowStride + x * columnStride + channel * channelStride
            ] -
              black)
    return { width, height, data }
  }
  return { count: imageCount, readImage, extent: measureExtent(name, values) }
}

/** @throws TextError unless there is a whole number or a name for each image */
export function toLabelNames(
  imageCount: number,
  name: string,
  values: ArrayLike<unknown>,
): string[] {
  if (values.length !== imageCount)
    throw new TextError(
      `has ${values.length} values in ${name} for ${imageCount} images; allowed: one class for each`,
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
