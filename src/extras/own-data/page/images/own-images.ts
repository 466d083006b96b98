/*
 * The store of the images that the user has added in this tab. They are square RGB bytes, and never
 * leave the tab.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import { create } from 'zustand'
import type { ShownRoom } from '../../../../app/api/base.ts'
import { removeWithUndo, useLab } from '../../../../app/api/lab.ts'
import {
  countImageBytes,
  type Examples,
  findImportedInputShape,
  type ImageShape,
  keepsGivenTestSet,
  MAX_IMAGE_SIZE,
  MIN_IMAGE_SIZE,
  ownImageSizes,
  type RunConfig,
  resolveOwnImageFormat,
} from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { type Pixels, toModelImage } from '../../pipeline/scale.ts'
import { sampleForStatistics } from '../../pipeline/statistics.ts'
import { hidesClasses, type ImageCounts, type TaughtClass } from '../../room/taught-classes.ts'
import { type ScaledImage, type ScalingOptions, scaleForStore } from './decode-images.ts'
import { collectEmbeddings, highResolutionByImage } from './embeddings.ts'
import { markContinuedTests } from './learned-images.ts'
import { readCentralSquare } from './shrink.ts'

/** The side in pixels of the largest images from which a run can learn. */
export const MAX_STORED_IMAGE_SIDE = ownImageSizes[1]

export const isStandardImageSize = (side: number): boolean =>
  ownImageSizes.some((size) => size === side)

/** The owner (federated client) of each image, if its file named one. */
export const ownerByImage = new WeakMap<Uint8Array, string>()

/** The images that their folder or file has set aside for testing. They are never trained on. */
export const givenTestImages = new WeakSet<Uint8Array>()

/** One of this tab's images, in the form that models use. */
export interface OwnImage {
  id: number
  /** key of its class */
  key: string
  /** at one of the sizes from which a run can learn */
  bytes: Uint8Array
}

/**
 * Scales an image for the store. The backbone takes a higher resolution, so by default such a copy
 * is kept until the image is embedded.
 */
export function captureImage(
  source: CanvasImageSource,
  width: number,
  height: number,
  keepsHighResolution = true,
): Uint8Array {
  return capturePixels(readCentralSquare(source, width, height), keepsHighResolution)
}

export const capturePixels = (pixels: Pixels, keepsHighResolution: boolean): Uint8Array =>
  keepScaledImage(scaleForStore(pixels, getScalingOptions(keepsHighResolution)))

/**
 * If the settings form asks for a non-standard size, as for an imported model, images are stored in
 * that size.
 */
export function getScalingOptions(keepsHighResolution: boolean): ScalingOptions {
  const { layers, imageSize } = useLab.getState().draft
  const side = Math.min(
    MAX_IMAGE_SIZE,
    Number(imageSize ?? findImportedInputShape(String(layers))?.[0]),
  )
  const isCustomSize =
    Number.isInteger(side) && side >= MIN_IMAGE_SIZE && !isStandardImageSize(side)
  return { customSide: isCustomSize ? side : null, keepsHighResolution }
}

export function keepScaledImage({ bytes, highResolution }: ScaledImage): Uint8Array {
  if (highResolution) highResolutionByImage.set(bytes, highResolution)
  return bytes
}

/** This tab's images, oldest first. Those of a removed class are kept in case the class returns. */
export const useOwnImages = create<{ pictures: readonly OwnImage[] }>()(() => ({
  pictures: [],
}))

export const listOwnImageBytes = (): Uint8Array[] =>
  useOwnImages.getState().pictures.map(({ bytes }) => bytes)

let lastId = 0

/** Adds images to the class with this key. They must come from `captureImage`. */
export const addOwnImages = (key: string, addedImages: readonly Uint8Array[]): void =>
  restoreOwnImages(addedImages.map((bytes) => ({ key, bytes })))

const addIds = (images: readonly Omit<OwnImage, 'id'>[]) =>
  images.map(({ key, bytes }): OwnImage => ({ id: ++lastId, key, bytes }))

export const restoreOwnImages = (addedImages: readonly Omit<OwnImage, 'id'>[]): void =>
  useOwnImages.setState(({ pictures }) => ({ pictures: [...pictures, ...addIds(addedImages)] }))

export const replaceOwnImages = (images: readonly Omit<OwnImage, 'id'>[]): void =>
  useOwnImages.setState({ pictures: addIds(images) })

/** Adds those of the images that this tab's class with this key does not have yet, and returns them. */
export function addNewImages(key: string, images: readonly Uint8Array[]): Uint8Array[] {
  const classImages = useOwnImages.getState().pictures.filter((image) => image.key === key)
  const computeHash = (bytes: Uint8Array) => bytesToHex(sha256(bytes))
  const knownHashes = new Set(classImages.map(({ bytes }) => computeHash(bytes)))
  const newImages = images.filter(
    (bytes) => knownHashes.size === 0 || !knownHashes.has(computeHash(bytes)),
  )
  addOwnImages(key, newImages)
  return newImages
}

/** Removes an image, and shows the message with an offer to undo that. */
export const removeOwnImage = (image: OwnImage, message: string): void =>
  removeWithUndo(useOwnImages, 'pictures', image, message)

export function countImagesByClass(
  ownImages: readonly OwnImage[],
  classes: readonly TaughtClass[],
): ImageCounts {
  return classes.map(({ key }) => ({
    key,
    count: ownImages.reduce((count, image) => count + Number(image.key === key), 0),
  }))
}

/** Returns this tab's number of images in each class, also if it hides them from the room. */
export function getOwnImageCounts({
  tabs,
  classes,
}: Pick<ShownRoom, 'tabs' | 'classes'>): ImageCounts {
  const publishedCounts = tabs.find(({ self }) => self)?.pictures ?? []
  return hidesClasses(publishedCounts)
    ? countImagesByClass(useOwnImages.getState().pictures, classes)
    : publishedCounts
}

export function reshapeStoredImage(data: Uint8Array, shape: ImageShape): Uint8Array {
  const [width, height] = getStoredImageShape(data)
  return String(getStoredImageShape(data)) === String(shape)
    ? data
    : toModelImage({ width, height, data }, shape)
}

/** Returns this tab's images of these classes, with their labels. */
export function listLabeledImages(
  classNames: readonly string[],
): { bytes: Uint8Array; label: number }[] {
  const labels = new Map(
    useLab.getState().room.classes.map(({ key, name }) => [key, classNames.indexOf(name)]),
  )
  return useOwnImages
    .getState()
    .pictures.map(({ key, bytes }) => ({ bytes, label: labels.get(key) ?? -1 }))
    .filter(({ label }) => label >= 0)
}

export const hasGivenTestImages = (classNames: readonly string[] = []): boolean =>
  listLabeledImages(classNames).some(({ bytes }) => givenTestImages.has(bytes))

/** Returns the images on which the statistics of this tab's training images are measured. */
export function sampleTrainingImages(classNames: readonly string[], shape: ImageShape) {
  const images = listLabeledImages(classNames).filter(({ bytes }) => !givenTestImages.has(bytes))
  return sampleForStatistics(images).map(({ bytes }) => reshapeStoredImage(bytes, shape))
}

/** Returns the examples from which this tab's worker learns in a run. */
export function buildOwnImageExamples(config: RunConfig): Examples {
  const ownImages = listLabeledImages(config.classNames)
  const { imageShape } = resolveOwnImageFormat(config)
  const images = new Uint8Array(ownImages.length * countImageBytes(imageShape))
  for (const [i, { bytes }] of ownImages.entries())
    images.set(reshapeStoredImage(bytes, imageShape), i * countImageBytes(imageShape))
  const storedImages = ownImages.map(({ bytes }) => bytes)
  const givenTests = Uint8Array.from(storedImages, (bytes) => Number(givenTestImages.has(bytes)))
  const labels = Uint8Array.from(ownImages, ({ label }) => label)
  const isTest =
    keepsGivenTestSet(config.testSplit) && givenTests.includes(1)
      ? givenTests
      : markContinuedTests(storedImages, { images, labels }, config)
  return {
    images,
    ...(isTest && { isTest }),
    labels,
    ...collectEmbeddings(storedImages),
  }
}
