import { yieldToMessages } from '../../../../engine/index.ts'
import type { FolderOfClasses, LeftOutFile } from '../../images/image-folder.ts'
import { isPackedImageFile, readPackedImages } from '../../images/packed/index.ts'
import { decodeSmallPng } from '../../images/small-png.ts'
import { describeCropping, type Pixels } from '../../pipeline/scale.ts'
import { type DroppedPictures, MAX_SHARPER, pathOf, readPicture } from './image-files.ts'
import { keptPixels, ownerOf } from './own-images.ts'
import { pixelsOf } from './shrink.ts'
import { teachTexts } from './texts.ts'

/** A page keeps all of its pictures in memory, and stores them for a reload. */
const limits = { images: 70_000, bytes: 1_000_000_000 }
/** Beside more images than these, such as the figures of a README, it is they that are meant. */
const MAX_OTHER_IMAGES = 4

/**
 * Reads the files with many images among those that were dropped; null if there are none.
 * @throws LabError `dataset`
 */
export async function readPackedFiles(
  files: readonly File[],
  onProgress: (done: number, total: number) => void,
) {
  const all = files.map((content) => ({ path: pathOf(content), content }))
  const are = await Promise.all(all.map(isPackedImageFile))
  const packed = all.filter((_, i) => are[i])
  if (
    packed.length === 0 ||
    all.filter(({ path }) => /\.(jpe?g|png|webp|gif|avif|bmp)$/i.test(path)).length >
      MAX_OTHER_IMAGES
  )
    return null
  const { parts, names, range, notes } = await readPackedImages(packed[0].path, packed, {
    limits,
    areFilesOwners: true,
  })
  const total = parts.reduce((count, { labels }) => count + labels.length, 0)
  const leftOut = all.flatMap(({ path }, i): LeftOutFile[] =>
    are[i] ? [] : [{ file: path, why: 'no image' }],
  )
  const classes = new Map<string | null, number[]>(names.map((name) => [name, []]))
  const pictures: DroppedPictures['pictures'] = []
  const sizes: { width: number; height: number }[] = []
  const kept = (pixels: Pixels, { width, height }: (typeof sizes)[0] = pixels) => {
    sizes.push({ width, height })
    return keptPixels(pixels, total <= MAX_SHARPER)
  }
  const decoded = (file: Uint8Array, small = decodeSmallPng(file)) =>
    small
      ? kept(small)
      : readPicture(new Blob([file.slice()]), (source, width, height) =>
          kept(pixelsOf(source, width, height), { width, height }),
        ).catch(() => null)
  for (const { file, labels, owners, readImage: imageAt } of parts)
    for (const [row, label] of labels.entries()) {
      const [path, image] = [
        `${file} row ${row}`,
        label === null ? null : await imageAt(row, range),
      ]
      const bytes = image && ('data' in image ? kept(image) : await decoded(image))
      if (bytes) classes.get(label)?.push(pictures.push({ path, bytes }) - 1)
      else leftOut.push({ file: path, why: label === null ? 'no label' : 'no image' })
      if (bytes && owners) ownerOf.set(bytes, owners[row])
      if (row % 200 > 0) continue
      onProgress(pictures.length, total)
      await yieldToMessages()
    }
  const folders: FolderOfClasses = {
    classes: names.map((name) => ({ name, folder: name, pictures: classes.get(name) ?? [] })),
    notes:
      new Set(parts.map(({ split }) => split)).size > 1
        ? [...notes, teachTexts.usedTogether]
        : notes,
    hasFolders: false,
    base: '',
    unclassifiedPositions: [],
    splits: [],
  }
  return { pictures, leftOut, beside: [], cutOff: [], folders, notes: describeCropping(sizes) }
}
