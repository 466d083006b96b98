import { create } from 'zustand'
import { removeWithUndo } from '../../../../app/lab/page-actions.ts'
import { useLab } from '../../../../app/lab/store.ts'
import { backbone, type Examples, imageBytes, ownFormatOf, pictureSizes, type RunConfig } from '../../../../engine/index.ts'
import { atSize } from '../../images/own-images.ts'
import { imageFor, keptImage } from '../../pipeline/scale.ts'
import type { PictureCounts, TaughtClass } from '../../room/taught-classes.ts'
import { sharper, withRowsOf } from './embeddings.ts'
import { pixelsOf } from './shrink.ts'

/** Width and height of the largest pictures from which a run can learn. */
export const largestPicture = pictureSizes[1]

/** One of this tab's own pictures, in the form that models use. */
export interface OwnPicture {
  id: number
  /** key of its class */
  key: string
  /** at one of the sizes from which a run can learn */
  bytes: Uint8Array
}

/** Returns an image as this tab keeps it. The backbone sees more than that, so a sharper version waits for it, unless there are too many. */
export function keptForm(source: CanvasImageSource, width: number, height: number, withSharper = true): Uint8Array {
  const pixels = pixelsOf(source, width, height)
  const kept = keptImage(pixels)
  if (withSharper) sharper.set(kept, imageFor(pixels, backbone.input.imageShape))
  return kept
}

/** This tab's pictures, oldest first. Those of a removed class are kept in case the class returns. */
export const useOwnPictures = create<{ pictures: readonly OwnPicture[] }>()(() => ({ pictures: [] }))

let lastId = 0

/** @param added as `keptForm` returns them */
export function addPictures(key: string, added: readonly Uint8Array[]): void {
  const fresh = added.map((bytes): OwnPicture => ({ id: ++lastId, key, bytes }))
  useOwnPictures.setState(({ pictures }) => ({ pictures: [...pictures, ...fresh] }))
}

/** Removes a picture, which the user can take back. @param told says so */
export const removePicture = (picture: OwnPicture, told: string): void => removeWithUndo(useOwnPictures, 'pictures', picture, told)

export function countsOf(pictures: readonly OwnPicture[], classes: readonly TaughtClass[]): PictureCounts {
  return classes.map(({ key }) => ({ key, count: pictures.reduce((count, picture) => count + Number(picture.key === key), 0) }))
}

/** The images and labels from which this tab's worker learns in a run with these classes. */
export function ownPicturesFor({ classNames, pictureSize }: Pick<RunConfig, 'classNames' | 'pictureSize'>): Examples {
  const { classes } = useLab.getState().room
  const labels = new Map(classes.map(({ key, name }) => [key, classNames.indexOf(name)]))
  const pictures = useOwnPictures.getState().pictures.filter(({ key }) => (labels.get(key) ?? -1) >= 0)
  const each = imageBytes(ownFormatOf(pictureSize).imageShape)
  const images = new Uint8Array(pictures.length * each)
  pictures.forEach(({ bytes }, i) => images.set(atSize(bytes, pictureSize), i * each))
  return { images, labels: Uint8Array.from(pictures, ({ key }) => labels.get(key) ?? 0), ...withRowsOf(pictures.map(({ bytes }) => bytes)) }
}
