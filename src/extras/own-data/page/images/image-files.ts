/*
 * Decodes the image files that the user drops on the page or chooses, and reports the unreadable
 * ones.
 */

import { addToLog } from '../../../../app/api/lab.ts'
import { decodeText, unpackZip } from '../../../../engine/index.ts'
import {
  describeLeftOutFiles,
  describeTruncatedFiles,
  isSystemFile,
  type LeftOutFile,
} from '../../images/image-folder.ts'
import { isPossibleLabelFile, type SideFile } from '../../images/image-labels.ts'
import { describeCropping } from '../../pipeline/scale.ts'
import { inThread } from '../threads.ts'
import { getScalingOptions, keepScaledImage } from './own-images.ts'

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
 * Up to this number of images, each is also kept at the higher resolution of the pretrained
 * backbone. With more, these copies would take too much memory: 29 KB each.
 */
export const MAX_HIGH_RESOLUTION_IMAGES = 1_000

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
 * The thread decodes this many files at once. Of a photo, it holds 50 MB for a moment, so files that
 * are larger together than `MAX_BATCH_BYTES` make a batch smaller.
 */
const MAX_BATCH_FILES = 64
const MAX_BATCH_BYTES = 500_000

function* splitIntoBatches(files: readonly File[]): Generator<File[]> {
  let batch: File[] = []
  let batchBytes = 0
  for (const file of files) {
    batch.push(file)
    batchBytes += file.size
    if (batch.length < MAX_BATCH_FILES && batchBytes < MAX_BATCH_BYTES) continue
    yield batch
    batch = []
    batchBytes = 0
  }
  if (batch.length > 0) yield batch
}

/**
 * Reads image files of any size and format that the browser supports. A thread decodes them, and
 * returns only the small versions that models use.
 */
export async function readDroppedImages(
  files: readonly File[],
  onProgress?: (doneCount: number) => void,
): Promise<DroppedImages & { notes: string[] }> {
  const result: DroppedImages = { pictures: [], leftOut: [], sideFiles: [], truncatedFiles: [] }
  const imageFiles: File[] = []
  for (const file of files) {
    const path = getDroppedFilePath(file)
    const text = async () => decodeText(new Uint8Array(await file.arrayBuffer()))
    if (isSystemFile(path)) result.leftOut.push({ file: path, reason: 'no image' })
    else if (isPossibleLabelFile(path))
      result.sideFiles.push({ file: path, bytes: file.size, text })
    else imageFiles.push(file)
  }
  const sizes: { width: number; height: number }[] = []
  const options = getScalingOptions(files.length <= MAX_HIGH_RESOLUTION_IMAGES)
  let doneCount = files.length - imageFiles.length
  await inThread(async (jobs) => {
    for (const batch of splitIntoBatches(imageFiles)) {
      for (const [i, image] of (await jobs.decodeImages(batch, options)).entries()) {
        const path = getDroppedFilePath(batch[i])
        if (typeof image === 'string') {
          result.leftOut.push({ file: path, reason: image })
          continue
        }
        result.pictures.push({ path, bytes: keepScaledImage(image) })
        sizes.push({ width: image.width, height: image.height })
        if (image.isTruncated) result.truncatedFiles.push(path)
      }
      doneCount += batch.length
      onProgress?.(doneCount)
    }
  })
  return { ...result, notes: describeCropping(sizes) }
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
