import { open, readFile } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import type { Sharp } from 'sharp'
import { countImageBytes, type ImageShape } from '../../../../engine/index.ts'
import { HEIC_BYTES, isHeic, type LeftOut } from '../../images/image-folder.ts'
import { isMostlyMissing } from '../../images/own-images.ts'
import { smallPng } from '../../images/small-png.ts'
import { hasColor, imageFor, type Pixels } from '../../pipeline/scale.ts'

export interface DecodedPictures {
  /** bytes, [files, height, width, channels]; 0 for unreadable files */
  images: Uint8Array
  /** why files could not be read, by their position */
  unreadable: Map<number, LeftOut['why']>
  /** positions of JPEG files that lack their end, and are read as far as they go */
  cutOff: number[]
  /** of the images that were read, before they were cropped */
  sizes: Size[]
  /** how many have lost their colors */
  turnedGray: number
}

/**
 * The path of an image, or a function that takes one out of a file with many: decoded, as the bytes
 * of a file, or why there is none.
 */
export type Picture = string | (() => Promise<Pixels | Uint8Array | LeftOut['why']>)

type Size = Pick<Pixels, 'width' | 'height'>

/**
 * JPEG decoders round differently anyway, and are many times as fast at a part of the size. This is
 * four times what the backbone takes.
 */
const JPEG_SIDE = 392

/**
 * Reads pictures of any common format for a model: cuts out the middle and scales it to the model's
 * input shape.
 */
export async function readPictures(
  files: readonly Picture[],
  shape: ImageShape,
  onProgress?: (done: number) => void,
  /** scales with sharp, as `pipelineVersion` 5 does */
  isLegacy = false,
): Promise<DecodedPictures> {
  const size = countImageBytes(shape)
  const images = new Uint8Array(files.length * size)
  const unreadable: DecodedPictures['unreadable'] = new Map()
  const cutOff: number[] = []
  const sizes: Size[] = []
  let [done, turnedGray] = [0, 0]
  await onAllCores(files, async (file, i) => {
    const read = await readPicture(file, shape, isLegacy, ({ width, height }, pixels) => {
      sizes.push({ width, height })
      if (shape[2] === 1 && hasColor(pixels)) turnedGray++
    })
    if (typeof read === 'string') unreadable.set(i, read)
    else images.set(read.picture, i * size)
    if (typeof read !== 'string' && read.isCutOff) cutOff.push(i)
    onProgress?.(++done)
  })
  return { images, unreadable, sizes, turnedGray, cutOff: cutOff.sort((a, b) => a - b) }
}

/** Returns a picture in this shape, or why there is none. */
async function readPicture(
  picture: Picture,
  shape: ImageShape,
  isLegacy: boolean,
  onRead: (size: Size, pixels: Pixels) => void,
): Promise<{ picture: Uint8Array; isCutOff: boolean } | LeftOut['why']> {
  const file = typeof picture === 'string' ? picture : await picture()
  if (typeof picture !== 'string' && typeof file === 'string') return file as LeftOut['why']
  const taken = (pixels: Pixels) => {
    onRead(pixels, pixels)
    return { picture: imageFor(pixels, shape), isCutOff: false }
  }
  if (typeof file === 'object' && 'data' in file) return taken(file)
  const small = typeof file === 'object' && !isLegacy && smallPng(file)
  if (small) return taken(small)
  // Loaded here, because only runs with own pictures need it, and it may not be installed.
  const { default: sharp } = await import('sharp')
  const decoded = async (source: Sharp): Promise<Uint8Array> => {
    const { format, width, height } = await source.metadata()
    // Turns a photo upright, as its metadata says.
    source.rotate()
    if (isLegacy)
      source.resize(shape[1], shape[0], { fit: 'cover' }).flatten({ background: 'white' })
    else if (format === 'jpeg')
      source.resize(JPEG_SIDE, JPEG_SIDE, { fit: 'outside', withoutEnlargement: true })
    const { data, info } = await source
      .toColorspace('srgb')
      .raw()
      .toBuffer({ resolveWithObject: true })
    onRead({ width, height }, { ...info, data })
    return isLegacy ? data : imageFor({ ...info, data }, shape)
  }
  const scaled = (source: Sharp) => decoded(source).catch(() => null)
  const whole = await scaled(sharp(file))
  if (whole) return { picture: whole, isCutOff: false }
  const start = typeof file === 'string' ? await startOf(file) : file.subarray(0, HEIC_BYTES)
  if (isHeic(start)) return 'heic'
  const signature = String.fromCharCode(...start.subarray(0, 2))
  if (signature === 'BM') {
    const bitmap = await openBitmap(file).catch(() => null)
    const fromBitmap = bitmap && (await scaled(bitmap))
    return fromBitmap ? { picture: fromBitmap, isCutOff: false } : 'no image'
  }
  // Sharp refuses a JPEG file without its last bytes, which other programs show. Of other formats,
  // they show nothing.
  const part = signature === '\xff\xd8' ? await scaled(sharp(file, { failOn: 'none' })) : null
  if (!part) return 'no image'
  return isMostlyMissing(part) ? 'cut off' : { picture: part, isCutOff: true }
}

/** Opens a BMP file, which sharp cannot read. */
async function openBitmap(file: string | Uint8Array): Promise<Sharp> {
  const [{ default: sharp }, { decode }] = await Promise.all([import('sharp'), import('bmp-ts')])
  const { data, width, height } = decode(
    typeof file === 'string' ? await readFile(file) : Buffer.from(file),
    { toRGBA: true },
  )
  // Most files say nothing about transparency, which looks like a picture that is transparent
  // everywhere.
  let opacity = 0
  for (let i = 3; i < data.length; i += 4) opacity |= data[i]
  if (opacity === 0) for (let i = 3; i < data.length; i += 4) data[i] = 255
  return sharp(data, { raw: { width, height, channels: 4 } })
}

/** Says for each file whether it is an image, by its content. */
export async function areImages(files: readonly string[]): Promise<boolean[]> {
  if (files.length === 0) return []
  const { default: sharp } = await import('sharp')
  const are = new Array<boolean>(files.length)
  await onAllCores(files, async (file, i) => {
    are[i] = await sharp(file)
      .metadata()
      .then(
        () => true,
        () => false,
      )
  })
  return are
}

/** Works on one item per core at a time, because sharp uses one thread for each image. */
async function onAllCores<T>(
  items: readonly T[],
  work: (item: T, position: number) => Promise<void>,
): Promise<void> {
  const waiting = items.entries()
  const next = async () => {
    for (const [position, item] of waiting) await work(item, position)
  }
  await Promise.all(Array.from({ length: availableParallelism() }, next))
}

async function startOf(file: string): Promise<Uint8Array> {
  const handle = await open(file).catch(() => null)
  try {
    const { bytesRead, buffer } = (await handle?.read(
      new Uint8Array(HEIC_BYTES),
      0,
      HEIC_BYTES,
      0,
    )) ?? { bytesRead: 0 }
    return buffer?.subarray(0, bytesRead) ?? new Uint8Array()
  } catch {
    return new Uint8Array()
  } finally {
    await handle?.close()
  }
}
