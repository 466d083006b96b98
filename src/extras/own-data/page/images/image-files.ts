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
import { keptForm } from './own-images.ts'

export interface DroppedPictures {
  /** `path` begins with the name of the dropped folder, if there was one */
  pictures: { path: string; bytes: Uint8Array }[]
  leftOut: LeftOutFile[]
  /** tables and lists among the pictures that may say their classes */
  beside: SideFile[]
  /** JPEG files that lack their end, and are read as far as they go */
  cutOff: string[]
}

/**
 * The mark at the end of a JPEG file. Browsers show a file that lacks it, but make no bitmap of it.
 */
const END_OF_JPEG = Uint8Array.of(0xff, 0xd9)

/** Of more pictures, the versions for the backbone would take too much memory: 29 KB each. */
export const MAX_SHARPER = 1_000

type Shrink = (source: CanvasImageSource, width: number, height: number) => Uint8Array

/** Replaces ZIP files by what is in them. @throws LabError `dataset` for a damaged one */
export async function withoutZips(files: readonly File[]): Promise<File[]> {
  const all: File[] = []
  // Other archives are refused with advice, unless there are pictures beside them.
  const archive = files.length === 1 ? /\.(?:zip|tar|tgz|gz|7z|rar)$/i : /\.zip$/i
  for (const file of files) {
    if (!archive.test(file.name)) all.push(file)
    else
      for await (const { path, read } of unpackZip(file.name, file))
        all.push(Object.assign(new File([await read()], path.split('/').at(-1) ?? path), { path }))
  }
  return all
}

/**
 * Reads picture files of any size and format that the browser supports. It reads one after the
 * other and keeps only the small version that models use.
 */
export async function readPictures(
  files: readonly File[],
  onProgress?: (done: number) => void,
): Promise<DroppedPictures & { notes: string[] }> {
  const read: DroppedPictures = { pictures: [], leftOut: [], beside: [], cutOff: [] }
  const sizes: { width: number; height: number }[] = []
  const shrink: Shrink = (source, width, height) => {
    sizes.push({ width, height })
    return keptForm(source, width, height, files.length <= MAX_SHARPER)
  }
  for (const [i, file] of files.entries()) {
    const path = pathOf(file)
    if (isSystemFile(path)) read.leftOut.push({ file: path, why: 'no image' })
    else if (isPossibleLabelFile(path))
      read.beside.push({
        file: path,
        text: async () => decodeText(new Uint8Array(await file.arrayBuffer())),
      })
    else {
      try {
        read.pictures.push({
          path,
          bytes: await readPicture(file, shrink, () => read.cutOff.push(path)),
        })
      } catch (error) {
        read.leftOut.push({ file: path, why: await whyUnreadable(file, error) })
      }
    }
    onProgress?.(i + 1)
  }
  return { ...read, notes: describeCropping(sizes) }
}

/**
 * @param shrink makes a small version, as `keptForm` does
 * @param onCutOff called if the file lacks its end. If most of the picture is missing, it cannot be
 * read
 */
export async function readPicture(
  file: Blob,
  shrink: Shrink,
  onCutOff?: () => void,
): Promise<Uint8Array> {
  let isCutOff = false
  const bitmap = await createImageBitmap(file).catch((error) => {
    isCutOff = true
    if (file.type !== 'image/jpeg' && !/\.jpe?g$/i.test((file as File).name ?? '')) throw error
    return createImageBitmap(new Blob([file, END_OF_JPEG]))
  })
  try {
    const picture = shrink(bitmap, bitmap.width, bitmap.height)
    if (isCutOff && isMostlyMissing(picture))
      throw new PictureCutOff('most of the picture is missing')
    if (isCutOff) onCutOff?.()
    return picture
  } finally {
    bitmap.close()
  }
}

class PictureCutOff extends Error {}

/**
 * Safari can read HEIC photos, but other browsers cannot, so they get an explanation of their own.
 */
export async function whyUnreadable(file: Blob, error: unknown): Promise<LeftOutFile['why']> {
  if (error instanceof PictureCutOff) return 'cut off'
  const start = await file
    .slice(0, HEIC_HEADER_BYTES)
    .arrayBuffer()
    .catch(() => new ArrayBuffer())
  return isHeic(new Uint8Array(start)) ? 'heic' : 'no image'
}

export function tellLeftOut(leftOut: readonly LeftOutFile[], cutOff: readonly string[] = []): void {
  const lines = [
    ...describeLeftOutFiles(leftOut),
    ...(cutOff.length > 0 ? [describeTruncatedFiles(cutOff)] : []),
  ]
  if (lines.length > 0) addToLog('warning', `${lines.join('. ')}.`)
}

/** Files from a dropped folder have a `path`, files from a folder input a `webkitRelativePath`. */
export const pathOf = (file: File & { path?: string }) =>
  (file.webkitRelativePath || file.path || file.name).replace(/^\.?\/+/, '')
