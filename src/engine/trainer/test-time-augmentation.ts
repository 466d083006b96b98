import { concatBytes } from '@noble/hashes/utils.js'
import exp from '@stdlib/math-base-special-exp'
import ln from '@stdlib/math-base-special-ln'
import type { EvaluationResult, ModelRunner } from '../backends/types.ts'
import type { Vector } from '../base/vector.ts'
import type { StoredImages, ViewCount } from '../data/stored-images.ts'

/**
 * How an image is shown: shifted down and to the right, whether mirrored (1) and over its own
 * reflection (2), and how much that counts.
 */
interface View {
  crop: readonly [down: number, right: number, flags: number]
  weight: number
}

/**
 * Several views of a small batch are computed at once, because each call sends the whole model to
 * the threads that help.
 */
const MAX_IMAGES_PER_CALL = 256

const centerView: View = { crop: [0, 0, 0], weight: 2 }
const shiftedViews: View[] = [
  { crop: [-1, -1, 2], weight: 1 },
  { crop: [1, 1, 2], weight: 1 },
]
const mirrorView = ({ crop: [down, right, flags], weight }: View): View => ({
  crop: [down, right, flags ^ 1],
  weight,
})

function listViews(count: ViewCount, canFlip: boolean): View[] {
  const views = count === 6 ? [centerView, ...shiftedViews] : [centerView]
  return count > 1 && canFlip ? [...views, ...views.map(mirrorView)] : views
}

/**
 * Evaluates a batch by what the network says of several views of each image, as Keller Jordan does
 * (arXiv 2404.00498).
 */
export async function evaluateViews(
  runner: ModelRunner,
  at: Vector,
  { images, labels }: { images: StoredImages; labels: Uint8Array },
  { count, canFlip }: { count: ViewCount; canFlip: boolean },
): Promise<EvaluationResult> {
  const { classes } = runner.model
  const views = listViews(count, canFlip)
  const totalWeight = views.reduce((sum, { weight }) => sum + weight, 0)
  const meanLogits = new Float32Array(labels.length * classes)
  const viewsPerCall = Math.max(1, Math.floor(MAX_IMAGES_PER_CALL / labels.length))
  for (let first = 0; first < views.length; first += viewsPerCall) {
    const viewsOfCall = views.slice(first, first + viewsPerCall)
    // A test image can be cropped itself, so the view comes on top.
    const crops = Int8Array.from(
      viewsOfCall.flatMap(({ crop }) =>
        Array.from(images.crops, (value, i) =>
          i % 3 === 2 ? value ^ crop[2] : value + crop[i % 3],
        ),
      ),
    )
    const repeatForViews = (bytes: Uint8Array) => concatBytes(...viewsOfCall.map(() => bytes))
    const logits = await runner.logits(
      at,
      {
        images: { ...images, bytes: repeatForViews(images.bytes), crops },
        labels: repeatForViews(labels),
      },
      'evaluation',
    )
    for (const [v, { weight }] of viewsOfCall.entries())
      for (let i = 0; i < meanLogits.length; i++)
        meanLogits[i] += (weight * logits[v * meanLogits.length + i]) / totalWeight
  }
  const result = {
    predictions: new Uint8Array(labels.length),
    probabilities: new Float32Array(labels.length),
    lossSum: 0,
  }
  for (const [i, label] of labels.entries()) {
    const logits = meanLogits.subarray(i * classes, (i + 1) * classes)
    const largest = Math.max(...logits)
    const sum = logits.reduce((total, value) => total + exp(value - largest), 0)
    result.predictions[i] = logits.indexOf(largest)
    result.probabilities[i] = 1 / sum
    result.lossSum += ln(sum) - (logits[label] - largest)
  }
  return result
}
