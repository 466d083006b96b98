import exp from '@stdlib/math-base-special-exp'
import {
  buildNormalizationTable,
  countImageBytes,
  LabError,
  type TrainedModel,
} from '../../../engine/index.ts'
import { openModelOnCpu } from './on-cpu.ts'

const BATCH_SIZE = 16

/**
 * Classifies images on the CPU. Resolves with a probability for each image and class, [count,
 * classes], or with the outputs of a regression. Works in a page, a worker and Node.
 * @param images as in `Examples`, in the model's shape
 * @throws LabError `model` if the model learns text
 * @example const [cat, dog] = await classify(trained, images)
 */
export async function classify(
  trainedModel: TrainedModel,
  images: Uint8Array,
  loadBackbone?: () => Promise<Uint8Array>,
): Promise<Float32Array> {
  const { runner, parameters, dispose } = await openModelOnCpu(trainedModel, loadBackbone)
  const { model } = runner
  try {
    const isLanguageModel = model.positions > 1
    if (isLanguageModel)
      throw new LabError(
        'model',
        `${model.name} learns text; only a model of images, such as cnn-tiny, can say what is in them`,
      )
    const normalizationTable = buildNormalizationTable(trainedModel)
    const imageBytes = countImageBytes(model.imageShape)
    const count = images.length / imageBytes
    const probabilities = new Float32Array(count * model.classes)
    for (let batchStart = 0; batchStart < count; batchStart += BATCH_SIZE) {
      const bytes = images.subarray(batchStart * imageBytes, (batchStart + BATCH_SIZE) * imageBytes)
      const batchSize = bytes.length / imageBytes
      // Crops of all zeros leave the images as they are, and the labels are dummies.
      const batch = {
        images: { bytes, crops: new Int8Array(batchSize * 3), table: normalizationTable },
        labels: new Uint8Array(batchSize),
      }
      probabilities.set(
        await runner.logits(parameters, batch, 'evaluation'),
        batchStart * model.classes,
      )
    }
    if (model.extras.regression) return probabilities
    for (let image = 0; image < count; image++)
      applySoftmax(probabilities.subarray(image * model.classes, (image + 1) * model.classes))
    return probabilities
  } finally {
    dispose()
  }
}

/** Replaces logits by probabilities, in place. */
function applySoftmax(values: Float32Array): void {
  const maxLogit = Math.max(...values)
  const powers = Array.from(values, (value) => exp(value - maxLogit))
  const sum = powers.reduce((a, b) => a + b, 0)
  values.set(powers.map((power) => power / sum))
}
