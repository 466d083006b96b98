/*
 * Test-time augmentation: a model is tested on several *views* of each image (shifted and
 * mirrored), and their logits are averaged.
 */

import { concatBytes } from '@noble/hashes/utils.js'
import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import type { EvaluationResult, ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import type { StoredImages, ViewCount } from '../data/stored-images.ts'

/** A shift in pixels with flags, and the view's weight in the average. */
interface View {
  crop: readonly [down: number, right: number, flags: number]
  weight: number
}

/**
 * Several views of a small batch are computed in one call, because each call sends the whole model
 * to the helper threads.
 */
const MAX_IMAGES_PER_CALL = 256

/** The flags of a crop: the image is mirrored, and the border is filled with its reflection. */
const MIRROR_FLAG = 1
const REFLECT_FLAG = 2
/** A crop is stored as three numbers, of which the last has the flags. */
const CROP_LENGTH = 3
const FLAGS_INDEX = 2

const centerView: View = { crop: [0, 0, 0], weight: 2 }
const shiftedViews: View[] = [
  { crop: [-1, -1, REFLECT_FLAG], weight: 1 },
  { crop: [1, 1, REFLECT_FLAG], weight: 1 },
]
const mirrorView = ({ crop: [down, right, flags], weight }: View): View => ({
  crop: [down, right, flags ^ MIRROR_FLAG],
  weight,
})

/**
 * Six views are the center and two shifts, each also mirrored. Two views are the center and its
 * mirror image.
 */
function listViews(count: ViewCount, canFlip: boolean): View[] {
  const views = count === 6 ? [centerView, ...shiftedViews] : [centerView]
  return count > 1 && canFlip ? [...views, ...views.map(mirrorView)] : views
}

/**
 * Evaluates a batch by the weighted mean logits of several views of each image, as Keller Jordan
 * does (arXiv 2404.00498).
 */
export async function evaluateViews(
  runner: ModelRunner,
  parameters: Vector,
  { images, labels }: { images: StoredImages; labels: Uint8Array },
  { count, canFlip }: { count: ViewCount; canFlip: boolean },
): Promise<EvaluationResult> {
  const { classes: classCount } = runner.model
  const views = listViews(count, canFlip)
  const totalWeight = views.reduce((sum, { weight }) => sum + weight, 0)
  const meanLogits = new Float32Array(labels.length * classCount)
  const viewsPerCall = Math.max(1, Math.floor(MAX_IMAGES_PER_CALL / labels.length))
  for (let firstViewIndex = 0; firstViewIndex < views.length; firstViewIndex += viewsPerCall) {
    const viewsOfCall = views.slice(firstViewIndex, firstViewIndex + viewsPerCall)
    // A test image may already have a crop, so the shifts are added and the flags toggled.
    const crops = Int8Array.from(
      viewsOfCall.flatMap(({ crop }) =>
        Array.from(images.crops, (value, i) =>
          i % CROP_LENGTH === FLAGS_INDEX
            ? value ^ crop[FLAGS_INDEX]
            : value + crop[i % CROP_LENGTH],
        ),
      ),
    )
    const repeatForViews = (bytes: Uint8Array) => concatBytes(...viewsOfCall.map(() => bytes))
    const logits = await runner.logits(
      parameters,
      {
        images: { ...images, bytes: repeatForViews(images.bytes), crops },
        labels: repeatForViews(labels),
      },
      'evaluation',
    )
    for (const [viewIndex, { weight }] of viewsOfCall.entries())
      for (let i = 0; i < meanLogits.length; i++)
        meanLogits[i] += (weight * logits[viewIndex * meanLogits.length + i]) / totalWeight
  }
  const result = {
    predictions: new Uint8Array(labels.length),
    probabilities: new Float32Array(labels.length),
    lossSum: 0,
  }
  for (const [i, label] of labels.entries()) {
    const logits = meanLogits.subarray(i * classCount, (i + 1) * classCount)
    const maxLogit = Math.max(...logits)
    const expSum = logits.reduce((total, value) => total + exp(value - maxLogit), 0)
    result.predictions[i] = logits.indexOf(maxLogit)
    result.probabilities[i] = 1 / expSum
    result.lossSum += ln(expSum) - (logits[label] - maxLogit)
  }
  return result
}
