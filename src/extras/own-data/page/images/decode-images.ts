/* Decodes and scales image files in a browser. It needs no document, so a thread can do it. */

import { backbone } from '../../../../engine/index.ts'
import { HEIC_HEADER_BYTES, isHeic, type LeftOutFile } from '../../images/image-folder.ts'
import { isMostlyMissing } from '../../images/own-images.ts'
import { type Pixels, toModelImage, toStoredImage } from '../../pipeline/scale.ts'
import { readCentralSquare } from './shrink.ts'

export interface ScalingOptions {
  /** the side in pixels, if images are not stored in a standard size */
  customSide: number | null
  /** whether to make a copy at the resolution of the pretrained backbone */
  keepsHighResolution: boolean
}

export interface ScaledImage {
  bytes: Uint8Array
  highResolution: Uint8Array | null
}

export const scaleForStore = (
  pixels: Pixels,
  { customSide: side, keepsHighResolution }: ScalingOptions,
): ScaledImage => ({
  bytes: side ? toModelImage(pixels, [side, side, 3]) : toStoredImage(pixels),
  highResolution: keepsHighResolution ? toModelImage(pixels, backbone.input.imageShape) : null,
})

type DecodedFile = ScaledImage & { width: number; height: number; isTruncated: boolean }

/** Returns for each file its image, or the reason why it cannot be read. */
export const decodeImages = (files: readonly Blob[], options: ScalingOptions) =>
  Promise.all(
    files.map((file) =>
      decodeFile(file, options).catch((error) => diagnoseUnreadableFile(file, error)),
    ),
  )

async function decodeFile(file: Blob, options: ScalingOptions): Promise<DecodedFile> {
  let details = { highResolution: null as Uint8Array | null, width: 0, height: 0 }
  let isTruncated = false
  const scaleImage: ScaleImage = (source, width, height) => {
    const { bytes, highResolution } = scaleForStore(
      readCentralSquare(source, width, height),
      options,
    )
    details = { highResolution, width, height }
    return bytes
  }
  const bytes = await readImageFile(file, scaleImage, () => (isTruncated = true))
  return { bytes, ...details, isTruncated }
}

/**
 * The end marker of a JPEG file. Browsers display a file that lacks it, but make no bitmap of it.
 */
const END_OF_JPEG = Uint8Array.of(0xff, 0xd9)

type ScaleImage = (source: CanvasImageSource, width: number, height: number) => Uint8Array

/**
 * Decodes an image file, and scales it down.
 * @param onTruncated called if the file is a truncated JPEG that is usable. If most of it is
 * missing, this function rejects
 */
export async function readImageFile(
  file: Blob,
  scaleImage: ScaleImage,
  onTruncated?: () => void,
): Promise<Uint8Array> {
  let isTruncated = false
  const bitmap = await createImageBitmap(file).catch((error) => {
    isTruncated = true
    if (file.type !== 'image/jpeg' && !/\.jpe?g$/i.test((file as File).name ?? '')) throw error
    return createImageBitmap(new Blob([file, END_OF_JPEG]))
  })
  try {
    const image = scaleImage(bitmap, bitmap.width, bitmap.height)
    if (isTruncated && isMostlyMissing(image))
      throw new TruncatedImageError('most of the picture is missing')
    if (isTruncated) onTruncated?.()
    return image
  } finally {
    bitmap.close()
  }
}

class TruncatedImageError extends Error {}

/**
 * Returns why a file could not be read. HEIC has its own reason, because only Safari can read it.
 */
export async function diagnoseUnreadableFile(
  file: Blob,
  error: unknown,
): Promise<LeftOutFile['reason']> {
  if (error instanceof TruncatedImageError) return 'cut off'
  const headerBytes = await file
    .slice(0, HEIC_HEADER_BYTES)
    .arrayBuffer()
    .catch(() => new ArrayBuffer())
  return isHeic(new Uint8Array(headerBytes)) ? 'heic' : 'no image'
}
