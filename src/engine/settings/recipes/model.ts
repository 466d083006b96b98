/*
 * The recipe of a model: hyperparameters under which it learns, which take the place of the plain
 * defaults for every setting that a run leaves out. The learning rate also depends on the family of
 * the optimizer. Models that are not listed here learn with the plain defaults.
 *
 * The values were tuned on held-out training images of CIFAR-10; docs/guides/resnet-vit.md has the
 * trials. They are defaults, so changing one after a release begins a new version of the settings
 * (../versions).
 */

import { findAlgorithm, optimizerOf } from '../../algorithms/index.ts'
import { cifarFormats } from '../../data/sets/cifar-formats.ts'
import { modalityOf, userDataOf } from '../../modalities/index.ts'
import { isImported } from '../../models/imported.ts'
import type { ModelName } from '../../models/index.ts'
import { optimizers } from '../../optimizers/index.ts'
import type { OptimizerFamily } from '../../optimizers/types.ts'
import { differentialPrivacyOf } from '../../protection/privacy.ts'
import { hasClients } from '../fields/clients.ts'
import type { RunConfig } from '../fields/index.ts'
import type { Layer, Stage, StageInput } from '../layers.ts'

type Recipe = Partial<RunConfig>

type ModelRecipe = { all: Recipe & { batchSize: number }; onCifar?: Recipe } & Record<
  OptimizerFamily,
  Recipe
>

/**
 * For short runs on small images, from K. Jordan, "94% on CIFAR-10 in 3.29 Seconds on a Single GPU"
 * (arXiv 2404.00498).
 */
const shortRuns = {
  whitening: true,
  schedule: 'triangle',
  mirroring: 'alternate',
  cropBy: 2,
  cropFill: 'reflection',
} as const

const resnetParts = {
  ...shortRuns,
  identityStart: true,
  labelSmoothing: 0.1,
  batchSize: 16,
  weightDecay: 0.0005,
}

const resnetBn: ModelRecipe = {
  all: resnetParts,
  momentum: { learningRate: 0.08, clipNorm: 2 },
  sgd: { learningRate: 0.3, clipNorm: 2 },
  adam: { learningRate: 0.004, weightDecay: 0.0001 },
  adamw: { learningRate: 0.004, weightDecay: 0.05 },
  muon: { learningRate: 0.015, weightDecay: 0.01, batchSize: 64, freezeBatchNorm: 0.3 },
  'muon-sgd': { learningRate: 0.1, batchSize: 64 },
}

const resnetGn: ModelRecipe = {
  all: resnetParts,
  momentum: { learningRate: 0.012, clipNorm: 3, batchSize: 8 },
  sgd: { learningRate: 0.1, clipNorm: 3 },
  adam: { learningRate: 0.002, weightDecay: 0.0001 },
  adamw: { learningRate: 0.002, weightDecay: 0.05 },
  muon: { learningRate: 0.007, weightDecay: 0.01, batchSize: 64 },
  'muon-sgd': { learningRate: 0.05, clipNorm: 3, batchSize: 64 },
}

const vit: ModelRecipe = {
  all: { ...shortRuns, labelSmoothing: 0.1, batchSize: 16, weightDecay: 0.0001, preferInt16: true },
  momentum: { learningRate: 0.05, clipNorm: 1 },
  sgd: { learningRate: 0.2, clipNorm: 1 },
  adam: { learningRate: 0.001 },
  adamw: { learningRate: 0.001, weightDecay: 0.05 },
  muon: { learningRate: 0.003, weightDecay: 0.01, batchSize: 64 },
  'muon-sgd': { learningRate: 0.05, clipNorm: 1, batchSize: 64 },
}

/**
 * What makes the networks of Jordan's paper learn fast. The recipe `fast` gives it to models that
 * have none of their own.
 */
export const fastParts = {
  ...shortRuns,
  identityStart: true,
  biasRate: 64,
  labelSmoothing: 0.2,
  weightDecay: 0.00133,
} as const

const fast: ModelRecipe = {
  all: { ...fastParts, batchSize: 64, preferInt16: true },
  momentum: { learningRate: 0.2 },
  sgd: { learningRate: 1 },
  adam: { learningRate: 0.003, weightDecay: 0.0001 },
  adamw: { learningRate: 0.003, weightDecay: 0.05 },
  muon: { learningRate: 0.01, weightDecay: 0.01 },
  'muon-sgd': { learningRate: 0.3 },
}

const fastBn: ModelRecipe = { ...fast, all: { ...fast.all, calibrationImages: 512 } }

/** A quarter of an epoch repeats no image, so nothing is gained by cropping. */
const pretrained: ModelRecipe = {
  all: {
    schedule: 'triangle',
    batchSize: 16,
    cropBy: 0,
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

const recipes: Partial<Record<ModelName, ModelRecipe>> = {
  'resnet20-gn': resnetGn,
  'resnet20-bn': resnetBn,
  'resnet20-evonorm': resnetGn,
  'resnet56-gn': resnetGn,
  'resnet56-bn': resnetBn,
  vit,
  'vit-sl': vit,
  'dinov2-small': pretrained,
  'fast-gn': fast,
  'fast-bn': fastBn,
  'fast-wide-bn': fastBn,
  'fast-narrow-bn': fastBn,
}

/**
 * An imported model gets the rates of the built-in one that is most like it, without the parts that
 * would change its layers or weights.
 */
function recipeOfGraph(layers: string): ModelRecipe {
  const has = (op: string) => layers.includes(`"op":"${op}"`)
  const hasLearningNorm = /"follow":(?!0[,}])/.test(layers)
  const like = has('attention') ? vit : hasLearningNorm ? resnetBn : resnetGn
  return { ...like, all: { ...like.all, whitening: false, identityStart: false } }
}

/**
 * The CNNs of published benchmarks. With the plain learning rate, Adam leaves them at or near
 * chance, so they get the one of its paper.
 */
const withoutNormalization: readonly unknown[] = [
  'cnn-niid',
  'cnn-dropout',
  'cnn-leaf',
  'cnn-fedavg',
] satisfies ModelName[]

/**
 * What held-out trials with all of CIFAR-10 have chosen in version 7, where it is not the rate of
 * the algorithm's family.
 */
const ratesOnCifar: Partial<Record<ModelName, Partial<Record<string, number>>>> = {
  'resnet20-bn': { gmc: 0.32, 'gmc-plus': 0.32, 'gt-muon': 0.03 },
  vit: { 'gt-dsum': 0.1, gmc: 0.2, 'gmc-plus': 0.2, 'qg-gutm': 0.4, 'gt-muon': 0.012 },
}

function tunedOnCifar({ model, algorithm }: RunConfig): Recipe {
  const learningRate = ratesOnCifar[model]?.[algorithm.id]
  return {
    ...(model === 'resnet20-bn' && { freezeBatchNorm: 0.3, calibrationImages: 512 }),
    ...(learningRate && { learningRate }),
  }
}

export const modelsWithRecipe = Object.keys(recipes) as ModelName[]

const CIFAR_IMAGES = 50_000
/**
 * The plain default. A batch must fit into a shard, so a larger one could refuse a run on little
 * data.
 */
const MAX_BATCH_OF_SMALL_SHARDS = 32
/**
 * Each worker learns from this many images between two evaluations, which then take about a tenth
 * of the time.
 */
const IMAGES_PER_EVALUATION = 1_600

/**
 * The layers of CIFAR's size and length, of the model, and of algorithms that need other learning
 * rates than momentum SGD.
 */
export const modelRecipe: Stage = (input) => {
  const { run, given, chosen, edition } = input
  if (!edition.hasModelRecipes(chosen)) return []
  const table = tableOf(input)
  if (!table) return withoutTable(input)
  // Whoever chooses fewer images, or clients, keeps the plain size and length.
  const isWholeCifar =
    run.dataset in cifarFormats &&
    (given.trainImages ?? CIFAR_IMAGES) === CIFAR_IMAGES &&
    !hasClients(run)
  const tuned = isWholeCifar && edition.isTunedByAlgorithm ? tunedOnCifar(run) : {}
  const recipe = { ...table.all, ...table[familyOf(run)], ...tuned }
  const own = findAlgorithm(run.algorithm.id)?.recipe
  const learningRate =
    tuned.learningRate ?? (own && recipe.learningRate && own.rateFactor * recipe.learningRate)
  // A named recipe brings its model's along, also over a file.
  const above = (chosen.recipe ?? 'usual') === 'usual' ? undefined : 'file'
  return [
    isWholeCifar && {
      origin: 'dataset',
      values: onAllOfCifar(input, table.onCifar ?? {}, recipe.batchSize),
    },
    { origin: 'model', above, values: usableIn(run, recipe, isWholeCifar) },
    own && { origin: 'algorithm', above, values: { learningRate, schedule: own.schedule } },
  ]
}

function tableOf({ run, chosen }: StageInput): ModelRecipe | undefined {
  if (isImported(run)) return recipeOfGraph(run.layers)
  return (
    recipes[run.model] ??
    (chosen.recipe === 'fast' && !modalityOf(run).whyNot.pixelSettings ? fast : undefined)
  )
}

/**
 * A model without a recipe keeps the plain defaults, except where its optimizer or algorithm would
 * not learn with them.
 */
function withoutTable({ run, edition, data }: StageInput): Layer[] {
  if (withoutNormalization.includes(run.model) && ['adam', 'adamw'].includes(familyOf(run)))
    return [{ origin: 'model', values: { learningRate: 0.001 } }]
  const own = findAlgorithm(run.algorithm.id)?.recipe
  // The rates of tables follow from their columns.
  if (!own || data?.modality === 'tabular') return []
  return [
    { origin: 'algorithm', values: { ...own.plain, ...edition.plainRecipes[run.algorithm.id] } },
  ]
}

/** The parts of a recipe that this run has a use for. The others keep their plain defaults. */
function usableIn(run: RunConfig, recipe: ModelRecipe['all'], isWholeCifar: boolean): Recipe {
  const {
    batchSize,
    whitening,
    biasRate,
    cropBy,
    cropFill,
    mirroring,
    calibrationImages,
    preferInt16,
    ...always
  } = recipe
  const communicates = findAlgorithm(run.algorithm.id)?.partners !== 'nobody'
  return {
    ...always,
    batchSize: isWholeCifar ? batchSize : Math.min(batchSize, MAX_BATCH_OF_SMALL_SHARDS),
    // Workers share moments of their pixels to whiten them, which neither secure aggregation nor
    // noise covers.
    ...(!userDataOf(run) && run.privacy.id === 'none' && { whitening }),
    // It takes a round of everybody, and is worth its time only in a run of some length.
    ...(isWholeCifar && !differentialPrivacyOf(run) && communicates && { calibrationImages }),
    ...(!optimizers[optimizerOf(run).id].isAdaptive && { biasRate }),
    ...(run.backend === 'auto' && { preferInt16 }),
    ...(run.augment && { cropBy, cropFill, mirroring }),
  }
}

/** The size of such a run, and unless steps are given its length. */
function onAllOfCifar(
  { given, chosen, edition }: StageInput,
  ofModel: Recipe,
  batchSize: number,
): Recipe {
  const {
    epochs = 1,
    evaluateEvery = IMAGES_PER_EVALUATION / batchSize,
    ownModelTests = 250,
  } = ofModel
  const size = { trainImages: CIFAR_IMAGES, testImages: 1_000, ownModelTests }
  if ('steps' in given) return size
  return {
    ...size,
    epochs,
    evaluateEvery,
    ...(edition.followsChoices && !('evaluateEvery' in chosen) && { evaluateBetweenRounds: true }),
  }
}

export function familyOf(run: RunConfig): OptimizerFamily {
  const { family } = optimizers[optimizerOf(run).id]
  return family === 'sgd' && !findAlgorithm(run.algorithm.id)?.lacksMomentum ? 'momentum' : family
}
