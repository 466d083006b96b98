import exp from '@stdlib/math-base-special-exp'
import {
  buildNormalizationTable,
  countImageBytes,
  LabError,
  type TrainedModel,
} from '../../../engine/index.ts'
import { openOnCpu } from './on-cpu.ts'

/** number of images that are computed at once */
const TOGETHER = 16

/**
 * Classifies images on the CPU. Resolves with a probability for each image and class, [count,
 * classes], or with the outputs of a regression. Works in a page, a worker and Node.
 * @param images as in `Examples`, in the model's shape
 * @throws LabError `model` if the model learns text
 * @example const [cat, dog] = await classify(trained, images)
 */
export async function classify(
  trained: TrainedModel,
  images: Uint8Array,
  loadBackbone?: () => Promise<Uint8Array>,
): Promise<Float32Array> {
  const { runner, at, dispose } = await openOnCpu(trained, loadBackbone)
  const { model } = runner
  try {
    if (model.positions > 1)
      throw new LabError(
        'model',
        `${model.name} learns text; only a model of images, such as cnn-tiny, can say what is in them`,
      )
    const table = buildNormalizationTable(trained)
    const each = countImageBytes(model.imageShape)
    const count = images.length / each
    const probabilities = new Float32Array(count * model.classes)
    for (let first = 0; first < count; first += TOGETHER) {
      const bytes = images.subarray(first * each, (first + TOGETHER) * each)
      const size = bytes.length / each
      const batch = {
        images: { bytes, crops: new Int8Array(size * 3), table },
        labels: new Uint8Array(size),
      }
      probabilities.set(await runner.logits(at, batch, 'evaluation'), first * model.classes)
    }
    if (model.extras.regression) return probabilities
    for (let image = 0; image < count; image++)
      softmax(probabilities.subarray(image * model.classes, (image + 1) * model.classes))
    return probabilities
  } finally {
    dispose()
  }
}

/** Replaces logits by probabilities, in place. */
function softmax(values: Float32Array): void {
  const most = Math.max(...values)
  const powers = Array.from(values, (value) => exp(value - most))
  const sum = powers.reduce((a, b) => a + b, 0)
  values.set(powers.map((power) => power / sum))
}
