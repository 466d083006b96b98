/* The settings of the ways in which “Teach it together” trains. They need no page. */

import {
  countEpochExamples,
  type RunConfig,
  type RunConfigInput,
  tryResolveConfig,
} from '../../../../engine/index.ts'

const BATCH_SIZE = 16

/**
 * Returns the settings for training a small CNN from scratch. With three tabs that had 24 images
 * each, nearly all of one class, it recognized 115 of 126 new images of apples, bicycles and
 * sunflowers (CIFAR-100). One tab alone reached 83. Training takes seconds on one core.
 */
export const buildScratchSettings = (
  classNames: string[],
  workerCount: number,
  imageCount: number,
  imageSize: RunConfig['imageSize'] = 32,
): RunConfigInput => ({
  model: 'cnn-tiny',
  batchSize: BATCH_SIZE,
  steps: 200,
  dataset: 'own',
  classNames,
  imageSize,
  algorithm: { id: 'pr-sgd-m', localSteps: 5 },
  trainImages: countEpochExamples(imageCount, workerCount, BATCH_SIZE),
  schedule: 'cosine',
  evaluateEvery: 50,
  evaluateAveraged: 'always',
})

/**
 * Returns the settings for a linear probe on the backbone's embeddings. The images are large, for
 * tabs that still have to embed theirs when the run begins.
 */
export const buildLinearProbeSettings = (
  classNames: string[],
  workerCount: number,
  imageCount: number,
): RunConfigInput => ({
  ...buildScratchSettings(classNames, workerCount, imageCount, 64),
  startFrom: 'backbone',
  model: 'logistic',
})

const FINE_TUNING_EPOCHS = 3
const MIN_FINE_TUNING_STEPS = 40
/** Limits the examples of all epochs together. A core needs a tenth of a second for one. */
const MAX_FINE_TUNING_EXAMPLES = 6_000

/** Returns the settings for fine-tuning the backbone with LoRA adapters. */
export function buildFineTuningSettings(
  classNames: string[],
  workerCount: number,
  imageCount: number,
): RunConfigInput {
  const { schedule: _, ...baseSettings } = buildScratchSettings(
    classNames,
    workerCount,
    imageCount,
    64,
  )
  const steps = Math.max(
    MIN_FINE_TUNING_STEPS,
    Math.ceil(
      Math.min(FINE_TUNING_EPOCHS * imageCount, MAX_FINE_TUNING_EXAMPLES) /
        (workerCount * BATCH_SIZE),
    ),
  )
  return {
    ...baseSettings,
    model: 'dinov2-small',
    algorithm: { id: 'fedavg', localSteps: 1 },
    optimizer: { id: 'adam' },
    steps,
    evaluateEvery: 0,
  }
}

/** Returns the settings for an imported network. Its recipe adds the hyperparameters. */
export function buildImportedSettings(
  classNames: string[],
  workerCount: number,
  imageCount: number,
  layers: string,
): RunConfigInput {
  const network = { model: 'own-layers', layers } as const
  const { imageSize } = tryResolveConfig(
    { dataset: 'own', ...network },
    { frontEnd: 'form' },
  ).config
  return { ...buildScratchSettings(classNames, workerCount, imageCount, imageSize), ...network }
}

/**
 * Returns the settings of the solo run. No other tab hears of it, and the room's next run cancels
 * it. An epoch stays as long as it was for each worker in the room's run.
 */
export const toSoloConfig = (config: RunConfig): RunConfig => ({
  ...config,
  workers: 1,
  // One worker has nobody to mask against, or to attack.
  privacy: 'noiseMultiplier' in config.privacy ? { ...config.privacy, id: 'dp' } : { id: 'none' },
  attack: 'none',
  robustAggregation: 'none',
  trainImages: Math.max(10, Math.floor(config.trainImages / config.workers)),
  evaluateEvery: 0,
})
