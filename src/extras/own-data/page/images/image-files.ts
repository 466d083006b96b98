/*
 * Decodes the image files that the user drops on the page or chooses, and reports the unreadable
 * ones.
 */

import { addToLog } from '../../../../app/api/lab.ts'
import { decodeText, unpackZip } from '../../../../engine/index.ts'
import {
  describeLeftOutFiles,
  describeTruncatedFiles,
  HEIC_HEADER_BYTES,
  isHeic,
  isSystemFile,
  type LeftOutFile,
} from '../../images/image-folder.ts'
import { isPossibleLabelFile, type SideFile } from '../../images/image-labels.ts'
import { isMostlyMissing } from '../../images/own-images.ts'
import { describeCropping } from '../../pipeline/scale.ts'
import { captureImage } from './own-images.ts'

export interface DroppedImages {
  /** `path` begins with the name of the dropped folder, if there was one */
  pictures: { path: string; bytes: Uint8Array }[]
  leftOut: LeftOutFile[]
  /** files among the images that may hold their labels, such as train.csv */
  sideFiles: SideFile[]
  /** truncated JPEG files, which are read as far as they go */
  truncatedFiles: string[]
}

/**
 * The end marker of a JPEG file. Browsers display a file that lacks it, but make no bitmap of it.
 */
const END_OF_JPEG = Uint8Array.of(0xff, 0xd9)

/**
 * Up to this number of images, each is also kept at the higher resolution of the pretrained
 * backbone. With more, these copies would take too much memory: 29 KB each.
 */
export const MAX_HIGH_RESOLUTION_IMAGES = 1_000

type ScaleImage = (source: CanvasImageSource, width: number, height: number) => Uint8Array

/**
 * Replaces ZIP files by their contents.
 * @throws LabError `dataset` for a damaged archive
 */
export async function expandZipFiles(files: readonly File[]): Promise<File[]> {
  const expandedFiles: File[] = []
  // A single archive of another format is refused with advice. Among other files, it is just left
  // out.
  const archivePattern = files.length === 1 ? /\.(?:zip|tar|tgz|gz|7z|rar)$/i : /\.zip$/i
  for (const file of files) {
    if (!archivePattern.test(file.name)) expandedFiles.push(file)
    else
      for await (const { path, read } of unpackZip(file.name, file))
        expandedFiles.push(
          Object.assign(new File([await read()], path.split('/').at(-1) ?? path), { path }),
        )
  }
  return expandedFiles
}

/**
 * Reads image files of any size and format that the browser supports. It decodes one after the
 * other, and keeps only the small version that models use.
 */
export async function readDroppedImages(
  files: readonly File[],
  onProgress?: (doneCount: number) => void,
): Promise<DroppedImages & { notes: string[] }> {
  const result: DroppedImages = { pictures: [], leftOut: [], sideFiles: [], truncatedFiles: [] }
  const sizes: { width: number; height: number }[] = []
  const keepsHighResolution = files.length <= MAX_HIGH_RESOLUTION_IMAGES
  const scaleImage: ScaleImage = (source, width, height) => {
    sizes.push({ width, height })
    return captureImage(source, width, height, keepsHighResolution)
  }
  for (const [i, file] of files.entries()) {
    const path = getDroppedFilePath(file)
    if (isSystemFile(path)) result.leftOut.push({ file: path, reason: 'no image' })
    else if (isPossibleLabelFile(path))
      result.sideFiles.push({
        file: path,
        bytes: file.size,
        text: async () => decodeText(new Uint8Array(await file.arrayBuffer())),
      })
    else {
      try {
        result.pictures.push({
          path,
          bytes: await readImageFile(file, scaleImage, () => result.truncatedFiles.push(path)),
        })
      } catch (error) {
        result.leftOut.push({ file: path, reason: await diagnoseUnreadableFile(file, error) })
      }
    }
    onProgress?.(i + 1)
  }
  return { ...result, notes: describeCropping(sizes) }
}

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

export function logLeftOutFiles(
  leftOut: readonly LeftOutFile[],
  truncatedFiles: readonly string[] = [],
): void {
  const lines = [
    ...describeLeftOutFiles(leftOut),
    ...(truncatedFiles.length > 0 ? [describeTruncatedFiles(truncatedFiles)] : []),
  ]
  if (lines.length > 0) addToLog('warning', `${lines.join('. ')}.`)
}

/** Files from a dropped folder have a `path`, files from a folder input a `webkitRelativePath`. */
export const getDroppedFilePath = (file: File & { path?: string }) =>
  (file.webkitRelativePath || file.path || file.name).replace(/^\.?\/+/, '')
