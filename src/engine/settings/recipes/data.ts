/*
 * The recipe stages (stage.ts) that depend on a run's data: its default model, the sizes and
 * classes of the user's own data, and the defaults for text and tables. Each returns layers of
 * settings with a lower priority than the user's choices. `layerValues` holds what any layer has
 * set so far.
 */

import { findAlgorithm, getEffectiveOptimizer } from '../../algorithms/index.ts'
import { findImportedInputShape, MAX_IMAGE_SIZE, MIN_IMAGE_SIZE } from '../../data/own-format.ts'
import { getModality, modalities, usesBackbone } from '../../modalities/index.ts'
import { isText } from '../../modalities/text-runs.ts'
import { optimizers } from '../../optimizers/index.ts'
import { findDifferentialPrivacy, hasSecureAggregation } from '../../protection/privacy.ts'
import { roundDownCount } from '../../protection/public-size.ts'
import { MAX_WORKERS } from '../fields/communication.ts'
import { canStartFromCifarWeights, listModelsForData } from '../fields/model.ts'
import type { SettingsLayer } from '../layers.ts'
import { isCompleteConfig, parseChoices } from '../paths.ts'
import { countRunSteps } from '../run-length.ts'
import type { UserDataFacts } from '../types.ts'
import { countEpochExamples } from './epoch.ts'
import type { StageInput, StageLayers } from './stage.ts'
import { buildTableDpRecipe, buildTableMlpRecipe, buildTableRecipe } from './tables.ts'

export const NO_SECURE_AGGREGATION_NOTE =
  'Secure aggregation is off, so workers see what the others send'

/** The number of speakers in the built-in text data set `speeches`. */
const SPEAKER_COUNT = 43

/** @param omissionNote makes the layer optional, and is shown if a conflict leaves it out */
const createDatasetLayer = (values: object, omissionNote?: string): SettingsLayer => ({
  origin: 'dataset',
  values: parseChoices(values),
  omissionNote,
})

export function suggestForData(input: StageInput): StageLayers {
  const { run, data, layerValues } = input
  const dataset = data ? modalities[data.modality].userData.dataset : run.dataset
  const layers: StageLayers = []
  const [defaultModel] = listModelsForData({ ...run, dataset })
  if (defaultModel !== run.model) layers.push(createDatasetLayer({ model: defaultModel }))
  if (isText(dataset)) layers.push(...suggestForText(dataset, input))
  if (!data) return layers

  const hasWorkerPerOwner =
    !('workers' in layerValues) && data.ownerCount > 0 && data.ownerCount <= MAX_WORKERS
  const workers = hasWorkerPerOwner ? data.ownerCount : run.workers
  if (data.modality === 'tabular') return [...layers, ...suggestForTables(data, workers, input)]
  // The noise of DP-SGD is scaled by the size of an epoch, which must not give the exact count away.
  const count = findDifferentialPrivacy(run) ? roundDownCount(data.count) : data.count
  const userDataLayer = createDatasetLayer({
    dataset,
    classNames: data.classNames,
    workers,
    trainImages: countEpochExamples(count, workers, run.batchSize, data.hasTestSet),
  })
  return [...layers, userDataLayer]
}

/**
 * Scales the user's images to the input size of an imported model, and normalizes them with their
 * own statistics. Pretrained weights expect other statistics, and with differential privacy,
 * epsilon would not cover the measurement.
 */
export function suggestImageFormat(input: StageInput): StageLayers {
  const { run, choices, data, frontEnd } = input
  if (run.dataset !== 'own') return []
  if (frontEnd === 'internal' || isCompleteConfig(choices)) return []

  const layers: SettingsLayer[] = []
  const [inputSize] = findImportedInputShape(run.layers) ?? []
  if (inputSize !== undefined) {
    const imageSize = Math.max(MIN_IMAGE_SIZE, Math.min(inputSize, MAX_IMAGE_SIZE))
    layers.push({ origin: 'model', values: { imageSize } })
  }
  const isPretrained =
    usesBackbone(run) || (canStartFromCifarWeights(run) && choices.startFrom !== 'scratch')
  if (!isPretrained && !findDifferentialPrivacy(run))
    layers.push(createDatasetLayer({ imageStatistics: data?.imageStatistics ?? 'auto' }))
  return layers
}

/** A flip may change the class of a user's image, as with arrows or letters. */
export function suggestNoFlips({ run }: StageInput): StageLayers {
  const isAugmented = run.augment && !getModality(run).whyNot.pixelSettings
  if (run.dataset !== 'own' || !isAugmented) return []
  return [{ origin: 'dataset', above: 'model', values: { horizontalFlip: 'none' } }]
}

function suggestForTables(
  data: UserDataFacts & { modality: 'tabular' },
  workers: number,
  { run, layerValues, targetEpsilon }: StageInput,
): StageLayers {
  const { layout } = data
  const { privacy, ...tableRecipe } = buildTableRecipe(layout, workers)
  const batchSize = 'batchSize' in layerValues ? run.batchSize : Number(tableRecipe.batchSize)
  const trainImages = countEpochExamples(layout.rows, workers, batchSize)
  const stepsFromEpochs = Math.round(run.epochs * Math.floor(trainImages / workers / batchSize))
  const chosenSteps = stepsFromEpochs || ('steps' in layerValues ? run.steps : undefined)
  const hasChosenPrivacy = 'privacy.id' in layerValues || 'secureAggregation' in layerValues
  // Secure aggregation works with pairwise masks, which need Web Crypto (`canMask`).
  const usesSecureAggregation =
    data.canMask && privacy?.id === 'secure-aggregation' && !hasChosenPrivacy
  return [
    usesSecureAggregation &&
      createDatasetLayer({ secureAggregation: true }, NO_SECURE_AGGREGATION_NOTE),
    createDatasetLayer({
      ...tableRecipe,
      ...(run.model === 'mlp-ple' &&
        buildTableMlpRecipe(layout, optimizers[run.optimizer.id].isAdaptive)),
      ...(findDifferentialPrivacy(run) &&
        buildTableDpRecipe(layout, {
          steps: chosenSteps,
          trainImages,
          workers,
          batchSize,
          targetEpsilon,
        })),
      trainImages,
      partition: data.ownerCount > 0 ? 'owners' : undefined,
    }),
  ]
}

/**
 * Returns settings with which a small language model learns words within two minutes on two cores.
 * With the defaults for images, it would learn next to nothing.
 */
function suggestForText(dataset: string, { run, layerValues }: StageInput): StageLayers {
  // Users bring less text than `speeches` has, and a model soon overfits it.
  const runLength = dataset === 'speeches' ? { trainImages: 20_900, steps: 600 } : { steps: 300 }
  // Evaluations may fall inside rounds, where each worker's local model generates different text.
  const evaluationSettings = {
    testImages: SPEAKER_COUNT,
    evaluateEvery: 60,
    evaluateBetweenRounds: false,
    evaluateAveraged: 'always',
  }
  // Sending one bit per weight every ten steps learns as much as sending uncompressed values.
  // Secure aggregation needs uncompressed values, which DiLoCo sends.
  const algorithmSettings = hasSecureAggregation(run)
    ? { algorithm: 'diloco', localSteps: 25 }
    : { algorithm: 'sparse-loco', localSteps: 10, compressor: 'sign' }
  const { algorithm } = algorithmSettings
  const keepsAlgorithm = (layerValues['algorithm.id'] ?? algorithm) === algorithm
  // Differential privacy needs shards of the same size, which speakers do not have.
  const partitionsBySpeaker =
    dataset === 'speeches' &&
    !findDifferentialPrivacy(run) &&
    (run.clients || run.workers) <= SPEAKER_COUNT &&
    !('trainImages' in layerValues)
  return [
    createDatasetLayer({ ...runLength, ...evaluationSettings, batchSize: 16 }),
    partitionsBySpeaker &&
      createDatasetLayer({ partition: 'owners' }, 'The speeches are not divided by speaker'),
    keepsAlgorithm &&
      createDatasetLayer(
        algorithmSettings,
        'The usual algorithm and compressor for text are left out',
      ),
  ]
}

/** Suggests AdamW with its learning rate and warm-up, because transformers need an adaptive optimizer. */
export function suggestTextOptimizer({ run, layerValues }: StageInput): StageLayers {
  if (!isText(run.dataset)) return []
  const canChooseOptimizer =
    findAlgorithm(run.algorithm)?.takesOptimizer && !('optimizer.id' in layerValues)
  if (!canChooseOptimizer && !optimizers[getEffectiveOptimizer(run).id].isAdaptive) return []
  const values = {
    optimizer: { id: 'adamw', beta2: 0.99 },
    learningRate: 0.004,
    warmupSteps: Math.min(100, Math.floor(countRunSteps(run) / 3)),
  }
  return [createDatasetLayer(values, 'AdamW, the usual optimizer for text, is left out')]
}
