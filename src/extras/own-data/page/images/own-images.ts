import { create } from 'zustand'
import { removeWithUndo, useLab } from '../../../../app/api/lab.ts'
import {
  backbone,
  countImageBytes,
  type Examples,
  findImportedInputShape,
  type ImageShape,
  MAX_IMAGE_SIZE,
  MIN_IMAGE_SIZE,
  ownImageSizes,
  type RunConfig,
  resolveOwnImageFormat,
} from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { type Pixels, toModelImage, toStoredImage } from '../../pipeline/scale.ts'
import type { ImageCounts, TaughtClass } from '../../room/taught-classes.ts'
import { sharper, withRowsOf } from './embeddings.ts'
import { pixelsOf } from './shrink.ts'

/** Width and height of the largest pictures from which a run can learn. */
export const largestPicture = ownImageSizes[1]

export const isUsualSize = (side: number): boolean => ownImageSizes.some((size) => size === side)

/** Whose a picture is, if its file has said so. */
export const ownerOf = new WeakMap<Uint8Array, string>()

/** One of this tab's own pictures, in the form that models use. */
export interface OwnPicture {
  id: number
  /** key of its class */
  key: string
  /** at one of the sizes from which a run can learn */
  bytes: Uint8Array
}

/**
 * Returns an image as this tab keeps it. The backbone sees more than that, so a sharper version
 * waits for it, unless there are too many.
 */
export function keptForm(
  source: CanvasImageSource,
  width: number,
  height: number,
  withSharper = true,
): Uint8Array {
  return keptPixels(pixelsOf(source, width, height), withSharper)
}

export function keptPixels(pixels: Pixels, withSharper: boolean): Uint8Array {
  // If the form asks for an unusual size, as an imported model does, images are kept in that.
  const { layers, pictureSize } = useLab.getState().draft
  const side = Math.min(
    MAX_IMAGE_SIZE,
    Number(pictureSize ?? findImportedInputShape(String(layers))?.[0]),
  )
  const isUnusual = Number.isInteger(side) && side >= MIN_IMAGE_SIZE && !isUsualSize(side)
  const kept = isUnusual ? toModelImage(pixels, [side, side, 3]) : toStoredImage(pixels)
  if (withSharper) sharper.set(kept, toModelImage(pixels, backbone.input.imageShape))
  return kept
}

/**
 * This tab's pictures, oldest first. Those of a removed class are kept in case the class returns.
 */
export const useOwnPictures = create<{ pictures: readonly OwnPicture[] }>()(() => ({
  pictures: [],
}))

let lastId = 0

/** @param added as `keptForm` returns them */
export const addPictures = (key: string, added: readonly Uint8Array[]): void =>
  restorePictures(added.map((bytes) => ({ key, bytes })))

export function restorePictures(added: readonly Omit<OwnPicture, 'id'>[]): void {
  const fresh = added.map(({ key, bytes }): OwnPicture => ({ id: ++lastId, key, bytes }))
  useOwnPictures.setState(({ pictures }) => ({ pictures: [...pictures, ...fresh] }))
}

/** Removes a picture, which the user can take back. @param told says so */
export const removePicture = (picture: OwnPicture, told: string): void =>
  removeWithUndo(useOwnPictures, 'pictures', picture, told)

export function countsOf(
  pictures: readonly OwnPicture[],
  classes: readonly TaughtClass[],
): ImageCounts {
  return classes.map(({ key }) => ({
    key,
    count: pictures.reduce((count, picture) => count + Number(picture.key === key), 0),
  }))
}

export function inShape(data: Uint8Array, shape: ImageShape): Uint8Array {
  const [width, height] = getStoredImageShape(data)
  return String(getStoredImageShape(data)) === String(shape)
    ? data
    : toModelImage({ width, height, data }, shape)
}

/** This tab's pictures of these classes, with their labels. */
export function picturesOf(classNames: readonly string[]): { bytes: Uint8Array; label: number }[] {
  const labels = new Map(
    useLab.getState().room.classes.map(({ key, name }) => [key, classNames.indexOf(name)]),
  )
  return useOwnPictures
    .getState()
    .pictures.map(({ key, bytes }) => ({ bytes, label: labels.get(key) ?? -1 }))
    .filter(({ label }) => label >= 0)
}

/** The images and labels from which this tab's worker learns in a run. */
export function ownPicturesFor(config: Pick<RunConfig, 'classNames' | 'pictureSize'>): Examples {
  const [pictures, { imageShape }] = [picturesOf(config.classNames), resolveOwnImageFormat(config)]
  const images = new Uint8Array(pictures.length * countImageBytes(imageShape))
  for (const [i, { bytes }] of pictures.entries())
    images.set(inShape(bytes, imageShape), i * countImageBytes(imageShape))
  return {
    images,
    labels: Uint8Array.from(pictures, ({ label }) => label),
    ...withRowsOf(pictures.map(({ bytes }) => bytes)),
  }
}
