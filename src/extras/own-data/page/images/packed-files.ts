/*
 * Imports dropped "packed" files into the page. These hold many images each: .npz, Parquet, .mat or
 * LEAF's JSON.
 */

import { yieldToMessages } from '../../../../engine/index.ts'
import type { FolderOfClasses, LeftOutFile } from '../../images/image-folder.ts'
import { isPackedImageFile, readPackedImages } from '../../images/packed/index.ts'
import { decodeSmallPng } from '../../images/small-png.ts'
import { describeCropping, type Pixels } from '../../pipeline/scale.ts'
import { readImageFile } from './decode-images.ts'
import {
  type DroppedImages,
  getDroppedFilePath,
  MAX_HIGH_RESOLUTION_IMAGES,
} from './image-files.ts'
import { capturePixels, ownerByImage } from './own-images.ts'
import { readCentralSquare } from './shrink.ts'

/**
 * The limits are low, because a page keeps all its images in memory, and stores them for a reload.
 */
const PAGE_LIMITS = { images: 70_000, bytes: 1_000_000_000 }
/**
 * A few plain images, such as the figures of a README, are ignored. With more, they are the data
 * set.
 */
const MAX_OTHER_IMAGES = 4

/**
 * Reads the packed files among the dropped ones. Returns null if there are none.
 * @throws LabError `dataset`
 */
export async function readPackedFiles(
  files: readonly File[],
  onProgress: (doneCount: number, totalImageCount: number) => void,
) {
  const allFiles = files.map((content) => ({ path: getDroppedFilePath(content), content }))
  const isPacked = await Promise.all(allFiles.map(isPackedImageFile))
  const packedFiles = allFiles.filter((_, i) => isPacked[i])
  const plainImages = allFiles.filter(({ path }) => /\.(jpe?g|png|webp|gif|avif|bmp)$/i.test(path))
  if (packedFiles.length === 0 || plainImages.length > MAX_OTHER_IMAGES) return null
  const {
    parts,
    names: classNames,
    range: pixelRange,
    notes,
  } = await readPackedImages(packedFiles[0].path, packedFiles, {
    limits: PAGE_LIMITS,
    areFilesOwners: true,
  })
  const totalImageCount = parts.reduce((count, { labels }) => count + labels.length, 0)
  const leftOut = allFiles.flatMap(({ path }, i): LeftOutFile[] =>
    isPacked[i] ? [] : [{ file: path, reason: 'no image' }],
  )
  // A position is an index into `pictures`.
  const positionsByClass = new Map<string | null, number[]>(classNames.map((name) => [name, []]))
  const listedSplits = new Map<number, string>()
  const pictures: DroppedImages['pictures'] = []
  const originalSizes: { width: number; height: number }[] = []
  const storePixels = (pixels: Pixels, { width, height }: (typeof originalSizes)[0] = pixels) => {
    originalSizes.push({ width, height })
    return capturePixels(pixels, totalImageCount <= MAX_HIGH_RESOLUTION_IMAGES)
  }
  const decodeAndStore = (file: Uint8Array, smallPngPixels = decodeSmallPng(file)) =>
    smallPngPixels
      ? storePixels(smallPngPixels)
      : readImageFile(new Blob([file.slice()]), (source, width, height) =>
          storePixels(readCentralSquare(source, width, height), { width, height }),
        ).catch(() => null)
  for (const { file, labels, owners, split, readImage } of parts)
    for (const [row, label] of labels.entries()) {
      const path = `${file} row ${row}`
      const image = label === null ? null : await readImage(row, pixelRange)
      // An image is either raw pixels, which have `data`, or the bytes of an image file.
      const bytes = image && ('data' in image ? storePixels(image) : await decodeAndStore(image))
      if (bytes && positionsByClass.has(label)) {
        positionsByClass.get(label)?.push(pictures.length)
        if (split) listedSplits.set(pictures.length, split)
        pictures.push({ path, bytes })
      }
      if (!bytes) leftOut.push({ file: path, reason: label === null ? 'no label' : 'no image' })
      if (bytes && owners) ownerByImage.set(bytes, owners[row])
      // Every 200 images, the page gets time to show the progress.
      if (row % 200 > 0) continue
      onProgress(pictures.length, totalImageCount)
      await yieldToMessages()
    }
  const folders: FolderOfClasses = {
    classes: classNames.map((name) => ({
      name,
      folder: name,
      positions: positionsByClass.get(name) ?? [],
    })),
    notes,
    listedSplits,
    hasFolders: false,
    base: '',
    unclassifiedPositions: [],
    splits: [],
  }
  return {
    pictures,
    leftOut,
    sideFiles: [],
    truncatedFiles: [],
    folders,
    notes: describeCropping(originalSizes),
  }
}
