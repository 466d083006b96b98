/*
 * The recipe stages (stage.ts) that give a run on CIFAR all its training and test images, whatever
 * the model is. A run that wants fewer names their number.
 */

import { cifarFormats } from '../../data/sets/cifar-formats.ts'
import { countImagesPerStep } from '../fields/clients.ts'
import { hasQuickEvaluations } from '../rounds.ts'
import { countRunSteps } from '../run-length.ts'
import type { StageInput, StageLayers } from './stage.ts'

export const CIFAR_TRAIN_IMAGES = 50_000
const CIFAR_TEST_IMAGES = 10_000
/** The test images of the evaluations before the last, and the smallest sample for the last. */
const SAMPLE_IMAGES = 1_000
/** The test images of each local model, unless its share of the test set is larger. */
export const LOCAL_TEST_IMAGES = 250
/**
 * With this many training images for each test image, the last evaluation adds at most a quarter to
 * a run. Testing an image takes about 0.3 times as long as training on it, and it is tested with
 * the averaged and with one local model. With quick evaluations, only a fifth get the second test.
 */
const MIN_TRAINED_PER_TEST_IMAGE = { full: 2.5, quick: 1.5 }

export const isCifar = ({ dataset }: { dataset?: unknown }): boolean =>
  Object.hasOwn(cifarFormats, String(dataset))

export const suggestCifarTrainingSet = ({ run }: StageInput): StageLayers => [
  isCifar(run) && { origin: 'dataset', values: { trainImages: CIFAR_TRAIN_IMAGES } },
]

/**
 * Tests the final model on all test images, or on a sample if the run is too short for that, and
 * the earlier models on a sample. This stage must follow those that set the run's length.
 */
export function suggestCifarTestSet({ run, layerValues }: StageInput): StageLayers {
  if (!isCifar(run) || 'testImages' in layerValues) return []
  const trainedImages = countRunSteps(run) * run.workers * countImagesPerStep(run, 0)
  const minTrained = MIN_TRAINED_PER_TEST_IMAGE[hasQuickEvaluations(run) ? 'quick' : 'full']
  const affordableSamples = Math.floor(trainedImages / minTrained / SAMPLE_IMAGES)
  const testImages = Math.min(CIFAR_TEST_IMAGES, Math.max(1, affordableSamples) * SAMPLE_IMAGES)
  // A validation set has the size that its user has chosen, in every evaluation.
  if (run.heldOutImages > 0) return [{ origin: 'dataset', values: { testImages } }]
  const needsInterimSample =
    testImages > SAMPLE_IMAGES && run.evaluateEvery > 0 && !hasQuickEvaluations(run)
  const values = {
    testImages,
    ...(!('ownModelTests' in layerValues) && { ownModelTests: LOCAL_TEST_IMAGES }),
    ...(needsInterimSample && { interimTestImages: SAMPLE_IMAGES }),
  }
  return [{ origin: 'dataset', values }]
}
