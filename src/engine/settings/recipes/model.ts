/*
 * A model's recipe is its default hyperparameters. They replace the schema's defaults for every
 * setting that the user leaves out. The learning rate also depends on the optimizer's family.
 * Models that are not listed here train with the schema's defaults.
 *
 * The values were tuned on held-out training images of CIFAR-10; docs/guides/resnet-vit.md has the
 * trials. They are defaults, so changing one after a release begins a new version of the settings
 * (../migrate.ts).
 */

import {
  findAlgorithm,
  getEffectiveOptimizer,
  getTunedAlgorithmId,
} from '../../algorithms/index.ts'
import { getDataTraits } from '../../modalities/data-traits.ts'
import { getModality } from '../../modalities/index.ts'
import { isImported } from '../../models/imported.ts'
import type { ModelName } from '../../models/index.ts'
import { optimizers } from '../../optimizers/index.ts'
import type { OptimizerFamily } from '../../optimizers/types.ts'
import { findDifferentialPrivacy } from '../../protection/privacy.ts'
import { usesClientSampling } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import type { SettingsLayer } from '../layers.ts'
import type { SettingValues } from '../paths.ts'
import { CIFAR_TRAIN_IMAGES, isCifar, LOCAL_TEST_IMAGES } from './cifar.ts'
import type { StageInput, StageLayers } from './stage.ts'

type Recipe = Partial<RunConfig>

/**
 * `common` applies to every run, `onCifar` to runs on all of CIFAR, and the other keys by
 * optimizer.
 */
type ModelRecipe = { common: Recipe & { batchSize: number }; onCifar?: Recipe } & Record<
  OptimizerFamily,
  Recipe
>

/**
 * The settings for short runs on small images, from K. Jordan, "94% on CIFAR-10 in 3.29 Seconds on
 * a Single GPU" (arXiv 2404.00498).
 */
const shortRunSettings = {
  whitening: true,
  schedule: 'triangle',
  horizontalFlip: 'alternate',
  cropPadding: 2,
  paddingMode: 'reflection',
} as const

const resnetSettings = {
  ...shortRunSettings,
  identityInit: true,
  labelSmoothing: 0.1,
  batchSize: 16,
  weightDecay: 0.0005,
}

const resnetBnRecipe: ModelRecipe = {
  common: resnetSettings,
  momentum: { learningRate: 0.08, clipNorm: 2 },
  sgd: { learningRate: 0.3, clipNorm: 2 },
  adam: { learningRate: 0.004, weightDecay: 0.0001 },
  adamw: { learningRate: 0.004, weightDecay: 0.05 },
  muon: { learningRate: 0.015, weightDecay: 0.01, batchSize: 64, freezeBatchNorm: 0.3 },
  'muon-sgd': { learningRate: 0.1, batchSize: 64 },
}

const resnetGnRecipe: ModelRecipe = {
  common: resnetSettings,
  momentum: { learningRate: 0.012, clipNorm: 3, batchSize: 8 },
  sgd: { learningRate: 0.1, clipNorm: 3 },
  adam: { learningRate: 0.002, weightDecay: 0.0001 },
  adamw: { learningRate: 0.002, weightDecay: 0.05 },
  muon: { learningRate: 0.007, weightDecay: 0.01, batchSize: 64 },
  'muon-sgd': { learningRate: 0.05, clipNorm: 3, batchSize: 64 },
}

const vitRecipe: ModelRecipe = {
  common: {
    ...shortRunSettings,
    labelSmoothing: 0.1,
    batchSize: 16,
    weightDecay: 0.0001,
    preferInt16: true,
  },
  momentum: { learningRate: 0.05, clipNorm: 1 },
  sgd: { learningRate: 0.2, clipNorm: 1 },
  adam: { learningRate: 0.001 },
  adamw: { learningRate: 0.001, weightDecay: 0.05 },
  muon: { learningRate: 0.003, weightDecay: 0.01, batchSize: 64 },
  'muon-sgd': { learningRate: 0.05, clipNorm: 1, batchSize: 64 },
}

/**
 * The settings that make the CNNs of Jordan's paper train fast. The named recipe `fast` also
 * applies them to models that have no recipe.
 */
const fastCnnSettings = {
  ...shortRunSettings,
  identityInit: true,
  biasRate: 64,
  labelSmoothing: 0.2,
  weightDecay: 0.00133,
} as const

const fastRecipe: ModelRecipe = {
  common: { ...fastCnnSettings, batchSize: 64, preferInt16: true },
  momentum: { learningRate: 0.2 },
  sgd: { learningRate: 1 },
  adam: { learningRate: 0.003, weightDecay: 0.0001 },
  adamw: { learningRate: 0.003, weightDecay: 0.05 },
  muon: { learningRate: 0.01, weightDecay: 0.01 },
  'muon-sgd': { learningRate: 0.3 },
}

const fastBnRecipe: ModelRecipe = {
  ...fastRecipe,
  common: { ...fastRecipe.common, calibrationImages: 512 },
}

/**
 * The recipe of the pretrained ViT. Its run of a quarter of an epoch repeats no image, so it needs
 * no random crops.
 */
const pretrainedRecipe: ModelRecipe = {
  common: {
    schedule: 'triangle',
    batchSize: 16,
    cropPadding: 0,
    weightDecay: 0,
    clipNorm: 1,
    preferInt16: true,
  },
  onCifar: { epochs: 0.25, evaluateEvery: 64, ownModelTests: 100 },
  momentum: { learningRate: 0.12 },
  sgd: { learningRate: 0.5 },
  adam: { learningRate: 0.004 },
  adamw: { learningRate: 0.004 },
  muon: { learningRate: 0.004 },
  'muon-sgd': {},
}

const recipeByModel: Partial<Record<ModelName, ModelRecipe>> = {
  'resnet20-gn': resnetGnRecipe,
  'resnet20-bn': resnetBnRecipe,
  'resnet20-evonorm': resnetGnRecipe,
  'resnet56-gn': resnetGnRecipe,
  'resnet56-bn': resnetBnRecipe,
  vit: vitRecipe,
  'vit-sl': vitRecipe,
  'dinov2-small': pretrainedRecipe,
  'fast-gn': fastRecipe,
  'fast-bn': fastBnRecipe,
  'fast-wide-bn': fastBnRecipe,
  'fast-narrow-bn': fastBnRecipe,
}

/**
 * Returns the recipe of the built-in model that is most like an imported one, without the settings
 * that would change its layers or weights.
 * @param graphJson the imported model's graph
 */
function findImportedModelRecipe(graphJson: string): ModelRecipe {
  const hasOperation = (op: string) => graphJson.includes(`"op":"${op}"`)
  // `follow` is the momentum of a BatchNorm's running statistics, which is 0 if they are frozen.
  const hasTrainableBatchNorm = /"follow":(?!0[,}])/.test(graphJson)
  const resnetRecipe = hasTrainableBatchNorm ? resnetBnRecipe : resnetGnRecipe
  const similarRecipe = hasOperation('attention') ? vitRecipe : resnetRecipe
  return {
    ...similarRecipe,
    common: { ...similarRecipe.common, whitening: false, identityInit: false },
  }
}

/**
 * The CNNs of published benchmarks. With the default learning rate, Adam leaves them at or near
 * chance, so they get the rate of Adam's paper.
 */
const modelsWithoutNormalization: readonly unknown[] = [
  'cnn-niid',
  'cnn-dropout',
  'cnn-leaf',
  'cnn-fedavg',
] satisfies ModelName[]

/**
 * By model and algorithm, the learning rates that held-out trials on all of CIFAR-10 chose,
 * where they differ from the rate of the optimizer's family.
 */
const cifarLearningRates: Partial<Record<ModelName, Partial<Record<string, number>>>> = {
  'resnet20-bn': { gmc: 0.32, 'gmc-plus': 0.32, 'gt-muon': 0.03 },
  vit: { 'gt-dsum': 0.1, gmc: 0.2, 'gmc-plus': 0.2, 'qg-gutm': 0.4, 'gt-muon': 0.012 },
}

function getCifarTuning({ model, algorithm }: RunConfig): Recipe {
  const learningRate = cifarLearningRates[model]?.[getTunedAlgorithmId({ algorithm })]
  return {
    ...(model === 'resnet20-bn' && { freezeBatchNorm: 0.3, calibrationImages: 512 }),
    ...(learningRate && { learningRate }),
  }
}

export const modelsWithRecipe = Object.keys(recipeByModel) as ModelName[]

/**
 * The largest batch that a recipe suggests for a run on little data, where a larger one might not
 * fit into a shard. It equals the schema's default.
 */
const MAX_BATCH_OF_SMALL_SHARDS = 32
/**
 * Each worker trains on this many images between two evaluations, which then take about a tenth of
 * the time.
 */
const IMAGES_PER_EVALUATION = 1_600

/**
 * Returns up to three layers of settings: the length of a run on all of CIFAR, the model's
 * recipe, and the learning rate of an algorithm that needs another one than momentum SGD. A layer
 * is a set of values, whose `origin` decides its priority. In the input, `choices` are the user's
 * own values, `layerValues` those of the layers so far, and `run` the configuration that results
 * from these.
 */
export function suggestForModel(input: StageInput): StageLayers {
  const { run, choices } = input
  const modelRecipe = findModelRecipe(run, choices)
  if (!modelRecipe) return suggestWithoutModelRecipe(input)
  // A run with fewer images, or with client sampling, keeps the default length.
  const isWholeCifar =
    isCifar(run) && run.trainImages === CIFAR_TRAIN_IMAGES && !usesClientSampling(run)
  const cifarTuning = isWholeCifar ? getCifarTuning(run) : {}
  const recipe = { ...modelRecipe.common, ...modelRecipe[getOptimizerFamily(run)], ...cifarTuning }
  // A named recipe also brings its model's recipe, which then overrides a configuration file.
  const hasNamedRecipe = (choices.recipe ?? 'usual') !== 'usual'
  const overriddenOrigin = hasNamedRecipe ? 'file' : undefined

  const layers: SettingsLayer[] = []
  if (isWholeCifar) {
    const values = getCifarRunLength(input, modelRecipe.onCifar ?? {}, recipe.batchSize)
    layers.push({ origin: 'dataset', values })
  }
  layers.push({
    origin: 'model',
    above: overriddenOrigin,
    values: keepApplicableSettings(run, recipe, isWholeCifar),
  })
  const algorithmRecipe = findAlgorithm(run.algorithm.id)?.recipe
  if (algorithmRecipe) {
    const scaledRate = recipe.learningRate && algorithmRecipe.rateFactor * recipe.learningRate
    const learningRate = cifarTuning.learningRate ?? scaledRate
    const values = { learningRate, schedule: algorithmRecipe.schedule }
    layers.push({ origin: 'algorithm', above: overriddenOrigin, values })
  }
  return layers
}

export const hasModelRecipe = (run: RunConfig, choices: SettingValues): boolean =>
  findModelRecipe(run, choices) !== undefined

function findModelRecipe(run: RunConfig, choices: SettingValues): ModelRecipe | undefined {
  if (isImported(run)) return findImportedModelRecipe(run.layers)
  if (recipeByModel[run.model]) return recipeByModel[run.model]
  const unsupportedReasons = getModality(run).whyNot
  const learnsFromPixels = !unsupportedReasons.pixelSettings
  return choices.recipe === 'fast' && learnsFromPixels ? fastRecipe : undefined
}

/** Overrides the schema's defaults only where the optimizer or algorithm would not learn with them. */
function suggestWithoutModelRecipe({ run, data }: StageInput): SettingsLayer[] {
  const usesAdam = ['adam', 'adamw'].includes(getOptimizerFamily(run))
  if (modelsWithoutNormalization.includes(run.model) && usesAdam)
    return [{ origin: 'model', values: { learningRate: 0.001 } }]
  const algorithmRecipe = findAlgorithm(run.algorithm.id)?.recipe
  // The learning rate for tables follows from their columns (tables.ts).
  if (!algorithmRecipe || data?.modality === 'tabular') return []
  return [{ origin: 'algorithm', values: { ...algorithmRecipe.plain } }]
}

/** Returns the settings of a recipe that apply to this run. The others keep their defaults. */
function keepApplicableSettings(
  run: RunConfig,
  recipe: ModelRecipe['common'],
  isWholeCifar: boolean,
): Recipe {
  const {
    batchSize,
    whitening,
    biasRate,
    cropPadding,
    paddingMode,
    horizontalFlip,
    calibrationImages,
    preferInt16,
    ...unconditionalSettings
  } = recipe
  const communicates = findAlgorithm(run.algorithm.id)?.partners !== 'nobody'
  return {
    ...unconditionalSettings,
    batchSize: isWholeCifar ? batchSize : Math.min(batchSize, MAX_BATCH_OF_SMALL_SHARDS),
    // For whitening, workers share the moments of their pixels, which neither secure aggregation
    // nor differential privacy covers.
    ...(!getDataTraits(run).isPrivate && run.privacy.id === 'none' && { whitening }),
    // BatchNorm calibration needs an exchange among all workers, which pays off only in longer runs.
    ...(isWholeCifar && !findDifferentialPrivacy(run) && communicates && { calibrationImages }),
    ...(!optimizers[getEffectiveOptimizer(run).id].isAdaptive && { biasRate }),
    ...(run.backend === 'auto' && { preferInt16 }),
    ...(run.augment && { cropPadding, paddingMode, horizontalFlip }),
  }
}

/** Returns the length and the evaluations of a run on all of CIFAR, unless it has another length. */
function getCifarRunLength(
  { layerValues }: StageInput,
  modelOverrides: Recipe,
  batchSize: number,
): Recipe {
  const {
    epochs = 1,
    evaluateEvery = IMAGES_PER_EVALUATION / batchSize,
    ownModelTests = LOCAL_TEST_IMAGES,
  } = modelOverrides
  return 'steps' in layerValues || layerValues.megabytes
    ? { ownModelTests }
    : { ownModelTests, epochs, evaluateEvery }
}

/** Returns the family of the run's optimizer. SGD counts as `momentum` if the algorithm adds that. */
function getOptimizerFamily(run: RunConfig): OptimizerFamily {
  const { family } = optimizers[getEffectiveOptimizer(run).id]
  return family === 'sgd' && !findAlgorithm(run.algorithm.id)?.lacksMomentum ? 'momentum' : family
}
