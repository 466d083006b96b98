/*
 * What a run's data brings along: its usual model, the sizes and classes of the user's own data,
 * and the recipes for text and tables.
 */

import { findAlgorithm, optimizerOf } from '../../algorithms/index.ts'
import { importedInputOf, MAX_IMAGE_SIZE, MIN_IMAGE_SIZE } from '../../data/own-format.ts'
import { modalities, usesBackbone } from '../../modalities/index.ts'
import { isText } from '../../modalities/text-runs.ts'
import { optimizers } from '../../optimizers/index.ts'
import { differentialPrivacyOf, hasSecureAggregation } from '../../protection/privacy.ts'
import { chosenOf } from '../chosen.ts'
import { MAX_WORKERS } from '../fields/communication.ts'
import { hasTrainedStart, modelsFor } from '../fields/model.ts'
import { stepsOf } from '../fields/training.ts'
import type { DataFacts, Layer, Stage, StageInput } from '../layers.ts'
import { isComplete, readsAsIn5 } from '../versions/versions.ts'
import { epochOf } from './epoch.ts'
import { mlpRecipe, privateRecipe, tableRecipe } from './tables.ts'

const layer = (values: object, optional?: string): Layer => ({
  origin: 'dataset',
  values: chosenOf(values),
  optional,
})

export const dataRecipe: Stage = (input) => {
  const { data, given, edition } = input
  const dataset = data ? modalities[data.modality].user.dataset : input.run.dataset
  const [model] = modelsFor({ ...input.run, dataset })
  const ofText = isText(dataset) && edition.followsChoices ? textRecipe(dataset, input) : []
  const usual = [model !== input.run.model && layer({ model }), ...ofText]
  if (!data) return usual
  const { ownerCount } = data
  const workers =
    'workers' in given || ownerCount === 0 || ownerCount > MAX_WORKERS
      ? input.run.workers
      : ownerCount
  if (data.modality === 'tabular') return [...usual, ...ofTables(data, workers, input)]
  const trainImages = epochOf(data.count, workers, input.run.batchSize, data.hasTestSet)
  const split = data.hasTestSet && { pipelineVersion: 7 }
  return [
    ...usual,
    layer({
      dataset,
      classNames: data.classNames,
      workers,
      trainImages,
      ...split,
      ...edition.ofOwnImages(input, workers),
    }),
  ]
}

/**
 * Own images have the size of an imported model, and their own statistics unless weights are made
 * for others. Epsilon would not cover a measurement.
 */
export const ownImages: Stage = ({ run, chosen, data, edition, frontEnd }) => {
  if (
    run.dataset !== 'own' ||
    !edition.keepsImageFormat ||
    frontEnd === 'internal' ||
    isComplete(chosen)
  )
    return []
  const [side] = importedInputOf(run.layers) ?? []
  const isTrained = usesBackbone(run) || (hasTrainedStart(run) && chosen.startFrom !== 'scratch')
  return [
    side !== undefined && {
      origin: 'model',
      values: { pictureSize: Math.max(MIN_IMAGE_SIZE, Math.min(side, MAX_IMAGE_SIZE)) },
    },
    // Commands of earlier releases that name no model must keep their results.
    run.model !== 'cnn-tiny' &&
      !isTrained &&
      !differentialPrivacyOf(run) &&
      !readsAsIn5(run) &&
      layer({ imageStatistics: data?.imageStatistics ?? 'auto' }),
  ]
}

function ofTables(
  data: DataFacts & { modality: 'tabular' },
  workers: number,
  { run, given, edition }: StageInput,
): ReturnType<Stage> {
  const { layout } = data
  const { privacy, ...recipe } = tableRecipe(layout, workers)
  const batchSize = 'batchSize' in given ? run.batchSize : Number(recipe.batchSize)
  const trainImages = layout.version
    ? epochOf(layout.rows, workers, batchSize)
    : Number(recipe.trainImages)
  const steps =
    Math.round(run.epochs * Math.floor(trainImages / workers / batchSize)) ||
    ('steps' in given ? run.steps : undefined)
  const isSecure =
    data.canMask &&
    privacy?.id === 'masks' &&
    !('privacy.id' in given || 'secureAggregation' in given)
  return [
    isSecure && layer({ secureAggregation: true }, UNMASKED),
    layer({
      ...recipe,
      ...(edition.replacesAlgorithm && 'algorithm.id' in given && { algorithm: undefined }),
      ...(run.model === 'mlp-ple' && mlpRecipe(layout, optimizers[run.optimizer.id].isAdaptive)),
      ...(differentialPrivacyOf(run) &&
        privateRecipe(layout, Math.min(data.minRows, layout.rows / workers), { steps, batchSize })),
      trainImages,
      partition: data.ownerCount > 0 ? 'owners' : undefined,
    }),
  ]
}

export const UNMASKED = 'Secure aggregation is off, so workers see what the others send'

const SPEAKERS = 43

/**
 * With these, a small model learns words within two minutes on two cores. With the defaults for
 * images, it would learn next to nothing.
 */
function textRecipe(dataset: string, { run, given }: StageInput): ReturnType<Stage> {
  // People bring less text than presidents, and a model soon knows that by heart.
  const size = dataset === 'speeches' ? { trainImages: 20_900, steps: 600 } : { steps: 300 }
  // Evaluations fall into rounds, where each worker's local model writes differently.
  const evaluations = {
    testImages: SPEAKERS,
    evaluateEvery: 60,
    evaluateBetweenRounds: false,
    evaluateAveraged: 'always',
  }
  // One bit for each weight, every ten steps, learns as much as whole numbers. Masks need these,
  // which DiLoCo sends.
  const exchange = hasSecureAggregation(run)
    ? { algorithm: 'diloco', localSteps: 25 }
    : { algorithm: 'sparse-loco', localSteps: 10, compressor: 'sign' }
  // Noise needs shards of the same size.
  const hasSpeakers =
    dataset === 'speeches' &&
    !differentialPrivacyOf(run) &&
    (run.clients || run.workers) <= SPEAKERS &&
    !('trainImages' in given)
  return [
    layer({ ...size, ...evaluations, batchSize: 16 }),
    hasSpeakers && layer({ partition: 'owners' }, 'The speeches are not divided by speaker'),
    (given['algorithm.id'] ?? exchange.algorithm) === exchange.algorithm &&
      layer(exchange, 'The usual algorithm and compressor for text are left out'),
  ]
}

/** Transformers need an adaptive optimizer, if the algorithm takes one. */
export const textOptimizer: Stage = ({ run, given, edition }) => {
  if (!isText(run.dataset) || !edition.followsChoices) return []
  const isOpen = findAlgorithm(run.algorithm)?.takesOptimizer && !('optimizer.id' in given)
  const values = {
    optimizer: { id: 'adamw', beta2: 0.99 },
    learningRate: 0.004,
    warmupSteps: Math.min(100, Math.floor(stepsOf(run) / 3)),
  }
  return [
    (isOpen || optimizers[optimizerOf(run).id].isAdaptive) &&
      layer(values, 'AdamW, the usual optimizer for text, is left out'),
  ]
}
