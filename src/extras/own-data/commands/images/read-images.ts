/*
 * Decodes image files in Node, with sharp and on all cores, and scales them to a model's input.
 */

import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import type { Sharp } from 'sharp'
import { countImageBytes, type ImageShape } from '../../../../engine/index.ts'
import { HEIC_HEADER_BYTES, isHeic, type LeftOutFile } from '../../images/image-folder.ts'
import { isMostlyMissing } from '../../images/own-images.ts'
import { decodeSmallPng } from '../../images/small-png.ts'
import { hasColor, type Pixels, toModelImage } from '../../pipeline/scale.ts'

export interface DecodedImages {
  /** bytes, [files, height, width, channels]; 0 for unreadable files */
  images: Uint8Array
  /** why files could not be read, by their position */
  unreadable: Map<number, LeftOutFile['reason']>
  /** positions of JPEG files that lack their end, and are read as far as they go */
  truncatedPositions: number[]
  /** the sizes of the decoded images, before they were cropped */
  sizes: Size[]
  /** the number of color images that were converted to gray */
  grayedCount: number
}

/**
 * The path of an image file, or a function that extracts an image from a file with many. It returns
 * pixels, the bytes of an image file, or the reason why there is none.
 */
export type ImageSource = string | (() => Promise<Pixels | Uint8Array | LeftOutFile['reason']>)

type Size = Pick<Pixels, 'width' | 'height'>

/**
 * JPEG files are decoded with this side length in pixels, which is many times faster, and still
 * four times what the pretrained backbone takes. Exact pixels are not needed, because JPEG decoders
 * round differently anyway.
 */
const REDUCED_JPEG_SIDE = 392
/** Other formats keep their exact pixels up to this side length, which limits the memory. */
const MAX_EXACT_SIDE = 4_096

/**
 * Reads images of any common format, center-crops them, and scales them to a model's input shape.
 */
export async function decodeImageFiles(
  files: readonly ImageSource[],
  shape: ImageShape,
  onProgress?: (doneCount: number) => void,
): Promise<DecodedImages> {
  const bytesPerImage = countImageBytes(shape)
  const images = new Uint8Array(files.length * bytesPerImage)
  const unreadable: DecodedImages['unreadable'] = new Map()
  const truncatedPositions: number[] = []
  const sizes: Size[] = []
  let doneCount = 0
  let grayedCount = 0
  await runOnAllCores(files, async (file, i) => {
    const result = await decodeImage(file, shape, (pixels) => {
      sizes.push({ width: pixels.width, height: pixels.height })
      const [, , channels] = shape
      if (channels === 1 && hasColor(pixels)) grayedCount++
    })
    if (typeof result === 'string') unreadable.set(i, result)
    else images.set(result.image, i * bytesPerImage)
    if (typeof result !== 'string' && result.isCutOff) truncatedPositions.push(i)
    onProgress?.(++doneCount)
  })
  return {
    images,
    unreadable,
    sizes,
    grayedCount,
    truncatedPositions: truncatedPositions.sort((a, b) => a - b),
  }
}

/** Returns an image in this shape, or the reason why it cannot be read. */
async function decodeImage(
  imageSource: ImageSource,
  shape: ImageShape,
  onRead: (pixels: Pixels) => void,
): Promise<{ image: Uint8Array; isCutOff: boolean } | LeftOutFile['reason']> {
  const file = typeof imageSource === 'string' ? readImageBytes(imageSource) : await imageSource()
  if (typeof file === 'string') return file
  const acceptPixels = (pixels: Pixels) => {
    onRead(pixels)
    return toModelImage(pixels, shape)
  }
  if ('data' in file) return { image: acceptPixels(file), isCutOff: false }
  const smallPngPixels = decodeSmallPng(file)
  if (smallPngPixels) return { image: acceptPixels(smallPngPixels), isCutOff: false }
  if (file.length === 0) return 'no image'
  const signature = String.fromCharCode(...file.subarray(0, 2))
  const isJpeg = signature === '\xff\xd8'
  // sharp is loaded here, because only runs with own images need it, and it may not be installed.
  const { default: sharp } = await import('sharp')
  const decodeWithSharp = async (sharpImage: Sharp): Promise<Uint8Array> => {
    // Applies the EXIF orientation.
    sharpImage.rotate()
    const side = isJpeg ? REDUCED_JPEG_SIDE : MAX_EXACT_SIDE
    sharpImage.resize(side, side, { fit: 'outside', withoutEnlargement: true })
    const { data, info } = await sharpImage
      .toColorspace('srgb')
      .raw()
      .toBuffer({ resolveWithObject: true })
    return acceptPixels({ ...info, data })
  }
  const tryDecode = (sharpImage: Sharp) => decodeWithSharp(sharpImage).catch(() => null)
  const result = await decodeWithSharp(sharp(file)).catch((error: Error) => error)
  if (!(result instanceof Error)) return { image: result, isCutOff: false }
  if (result.message.includes('exceeds pixel limit')) return 'too large'
  if (isHeic(file.subarray(0, HEIC_HEADER_BYTES))) return 'heic'
  // BMP files begin with these two letters.
  if (signature === 'BM') {
    const bitmap = await openBitmap(file).catch(() => null)
    const bitmapImage = bitmap && (await tryDecode(bitmap))
    return bitmapImage ? { image: bitmapImage, isCutOff: false } : 'no image'
  }
  // By default sharp refuses a truncated JPEG file, which other programs display. Truncated files
  // of other formats are not displayed by them either.
  const partialImage = isJpeg ? await tryDecode(sharp(file, { failOn: 'none' })) : null
  if (!partialImage) return 'no image'
  return isMostlyMissing(partialImage) ? 'cut off' : { image: partialImage, isCutOff: true }
}

/** Reads without waiting, because a small file takes less time than four turns in Node's threads. */
function readImageBytes(file: string): Uint8Array | 'no image' {
  try {
    return readFileSync(file)
  } catch {
    return 'no image'
  }
}

/** Opens a BMP file, which sharp cannot read. */
async function openBitmap(file: Uint8Array): Promise<Sharp> {
  const [{ default: sharp }, { decode }] = await Promise.all([import('sharp'), import('bmp-ts')])
  const { data, width, height } = decode(Buffer.from(file), { toRGBA: true })
  // Most BMP files have no alpha channel, and are decoded as fully transparent.
  let alphaBits = 0
  for (let i = 3; i < data.length; i += 4) alphaBits |= data[i]
  if (alphaBits === 0) for (let i = 3; i < data.length; i += 4) data[i] = 255
  return sharp(data, { raw: { width, height, channels: 4 } })
}

/** Returns for each file whether it is an image, judging by its content. */
export async function detectImageFiles(files: readonly string[]): Promise<boolean[]> {
  if (files.length === 0) return []
  const { default: sharp } = await import('sharp')
  const isImage = new Array<boolean>(files.length)
  await runOnAllCores(files, async (file, i) => {
    isImage[i] = await sharp(file)
      .metadata()
      .then(
        () => true,
        () => false,
      )
  })
  return isImage
}

/** sharp uses one thread for each image. With two images a core, none waits for this thread. */
async function runOnAllCores<T>(
  items: readonly T[],
  work: (item: T, position: number) => Promise<void>,
): Promise<void> {
  const queue = items.entries()
  const drainQueue = async () => {
    for (const [position, item] of queue) await work(item, position)
  }
  await Promise.all(Array.from({ length: 2 * availableParallelism() }, drainQueue))
}
