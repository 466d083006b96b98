import { create } from 'zustand'
import type { PictureCounts, TaughtClass } from '../../../cluster/index.ts'
import { atSize, imageBytes, type LabeledImages, ownFormatOf, pictureSizes, type RunConfig, shapeOf } from '../../../engine/index.ts'
import { removeWithUndo } from '../page-actions.ts'
import { useLab } from '../store.ts'
import { sharper, withRowsOf } from './photo-rows.ts'
import { shrunk } from './shrink.ts'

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

/** The backbone sees more than the models that learn from pixels. Halving this size gives theirs. */
const SHARPER = 2 * largestPicture

/** Returns the middle of a picture at the largest size that is of use. A picture with fewer pixels gets a smaller size, because it has nothing more to show. */
export function keptForm(source: CanvasImageSource, width: number, height: number, largest = SHARPER): Uint8Array {
  const size = [...pictureSizes, SHARPER].findLast((size) => Math.min(width, height, largest) >= size) ?? pictureSizes[0]
  return shrunk(source, width, height, [size, size, 3])
}

/** This tab's pictures, oldest first. Those of a removed class are kept in case the class returns. */
export const useOwnPictures = create<{ pictures: readonly OwnPicture[] }>()(() => ({ pictures: [] }))

let lastId = 0

/** @param added as `keptForm` returns them */
export function addPictures(key: string, added: readonly Uint8Array[]): void {
  const fresh = added.map((whole): OwnPicture => {
    const bytes = shapeOf(whole)[0] > largestPicture ? atSize(whole, largestPicture) : whole
    if (bytes !== whole) sharper.set(bytes, whole)
    return { id: ++lastId, key, bytes }
  })
  useOwnPictures.setState(({ pictures }) => ({ pictures: [...pictures, ...fresh] }))
}

/** Removes a picture, which the user can take back. @param told says so */
export const removePicture = (picture: OwnPicture, told: string): void => removeWithUndo(useOwnPictures, 'pictures', picture, told)

export function countsOf(pictures: readonly OwnPicture[], classes: readonly TaughtClass[]): PictureCounts {
  return classes.map(({ key }) => ({ key, count: pictures.reduce((count, picture) => count + Number(picture.key === key), 0) }))
}

/** The images and labels from which this tab's worker learns in a run with these classes. */
export function ownPicturesFor({ classNames, pictureSize }: Pick<RunConfig, 'classNames' | 'pictureSize'>): LabeledImages {
  const { classes } = useLab.getState().room
  const labels = new Map(classes.map(({ key, name }) => [key, classNames.indexOf(name)]))
  const pictures = useOwnPictures.getState().pictures.filter(({ key }) => (labels.get(key) ?? -1) >= 0)
  const each = imageBytes(ownFormatOf(pictureSize).imageShape)
  const images = new Uint8Array(pictures.length * each)
  pictures.forEach(({ bytes }, i) => images.set(atSize(bytes, pictureSize), i * each))
  return { images, labels: Uint8Array.from(pictures, ({ key }) => labels.get(key) ?? 0), ...withRowsOf(pictures.map(({ bytes }) => bytes)) }
}
