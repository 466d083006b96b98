/*
 * Remembers on which of this tab's images each model was trained or tested, so that a run that
 * continues from a model is never tested on what that model has learned. A model's file does not
 * say so, because it would then reveal who has taken part with which images.
 */

import { hashWeights } from '../../../../cluster/index.ts'
import {
  type Examples,
  findContentSplit,
  parseProvenance,
  type RunConfig,
  USER_DATA_TEST_SHARE,
} from '../../../../engine/index.ts'
import { drawByContent } from '../../pipeline/split.ts'

/** How each model has used an image, by the beginning of the hash of its weights. */
export type ImageUses = Record<string, 'train' | 'test'>

export const usesByImage = new WeakMap<Uint8Array, ImageUses>()

const toModelKey = (sha256: string) => sha256.slice(0, 16)
const getParentKey = (parent: RunConfig['parent']) =>
  toModelKey(parseProvenance(parent)?.from?.sha256 ?? '')

/** Returns a function that tells how the model from which a run continues has used an image. */
function getParentUse(parent: RunConfig['parent']) {
  const key = getParentKey(parent)
  return (image: Uint8Array): ImageUses[string] | undefined => usesByImage.get(image)?.[key]
}

/**
 * Marks the test images of a run that continues from a model: that model's own, and a share of the
 * images that are new to it. Returns null if it is not known to have used any of them.
 * @param images as they are stored
 * @param examples the same images, as the run reads them
 */
export function markContinuedTests(
  images: readonly Uint8Array[],
  examples: Examples,
  config: RunConfig,
): Uint8Array | null {
  const uses = images.map(getParentUse(config.parent))
  if (!uses.some(Boolean)) return null
  const draws = drawByContent(examples, findContentSplit(config)?.seed ?? config.seed)
  return Uint8Array.from(uses, (use, i) =>
    Number(use ? use === 'test' : draws[i] < USER_DATA_TEST_SHARE),
  )
}

/** Whether this browser has trained or tested the model with these weights on any of the images. */
export function hasUsedImages(weights: Float32Array, images: readonly Uint8Array[]): boolean {
  const key = toModelKey(hashWeights(weights))
  return images.some((image) => usesByImage.get(image)?.[key])
}

interface RunSplit {
  parent: RunConfig['parent']
  images: readonly Uint8Array[]
  getTestPositions(): ReadonlySet<number>
}

/** The split of the run that is under way; null if it does not learn from this tab's images. */
let currentSplit: RunSplit | null = null

export function noteRunSplit(split: RunSplit): void {
  currentSplit = split
}

/**
 * Notes how the run that has just ended has used the images.
 * @param weights those of the latest model; an earlier one if the run has failed before it had any
 * @param allImages all of this tab's, because the model keeps what its parent has learned from
 */
export function noteTrainedModel(
  weights: Float32Array | undefined,
  allImages: readonly Uint8Array[],
): void {
  if (!currentSplit) return
  const { parent, images, getTestPositions } = currentSplit
  currentSplit = null
  if (!weights || hasUsedImages(weights, allImages)) return
  const key = toModelKey(hashWeights(weights))
  if (key === getParentKey(parent)) return
  const testPositions = getTestPositions()
  const useInRun = new Map<Uint8Array, ImageUses[string]>(
    images.map((image, i) => [image, testPositions.has(i) ? 'test' : 'train']),
  )
  const parentUse = getParentUse(parent)
  for (const image of allImages) {
    const use = parentUse(image) === 'train' ? 'train' : (useInRun.get(image) ?? parentUse(image))
    if (use) usesByImage.set(image, { ...usesByImage.get(image), [key]: use })
  }
}
