/*
 * The recipe of a model: hyperparameters under which it learns, which take the place of the plain defaults for every setting that a run leaves
 * out. The learning rate also depends on the family of the optimizer. Models that are not listed here learn with the plain defaults.
 *
 *     modelRecipe((path) => ({ model: 'vit', dataset: 'cifar10' })[path])   // { batchSize: 16, learningRate: …, epochs: 1, … }
 *
 * The values were tuned on held-out training images of CIFAR-10; docs/guides/resnet-vit.md has the trials. They are defaults, so changing one after a
 * release begins a new version of the settings (versions.ts).
 */

import { findAlgorithm } from '../algorithms/index.ts'
import { cifarFormats } from '../data/sets/cifar-formats.ts'
import { userDataOf } from '../modalities/index.ts'
import type { ModelName } from '../models/index.ts'
import { readNumber } from '../text/typed-number.ts'
import { DEFAULT_ALGORITHM } from './fields/communication.ts'
import { modelsFor } from './fields/model.ts'
import type { RunConfig } from './index.ts'

/** Every setting that a recipe may give a value. */
export const recipeFields = [
  'trainImages',
  'testImages',
  'whitening',
  'identityStart',
  'epochs',
  'batchSize',
  'learningRate',
  'schedule',
  'labelSmoothing',
  'biasRate',
  'freezeBatchNorm',
  'calibrationImages',
  'clipNorm',
  'weightDecay',
  'cropBy',
  'cropFill',
  'mirroring',
  'evaluateEvery',
  'ownModelTests',
  'preferInt16',
] as const satisfies readonly (keyof RunConfig)[]

export type Recipe = Partial<Pick<RunConfig, (typeof recipeFields)[number]>>

/** What somebody has set at a path such as `algorithm.id`: unchecked, perhaps as text, and undefined if it is left out. */
export type Given = (path: string) => unknown

/** Optimizers that need the same learning rate. A momentum of 0.9 makes steps up to ten times as long as those of plain SGD. */
export const optimizerFamilies = ['momentum', 'sgd', 'adam', 'adamw', 'muon', 'muon-sgd'] as const
export type OptimizerFamily = (typeof optimizerFamilies)[number]

type ModelRecipe = { all: Recipe & { batchSize: number }; onCifar?: Recipe } & Record<OptimizerFamily, Recipe>

/** For short runs on small images, from K. Jordan, "94% on CIFAR-10 in 3.29 Seconds on a Single GPU" (arXiv 2404.00498). */
const shortRuns = { whitening: true, schedule: 'triangle', mirroring: 'alternate', cropBy: 2, cropFill: 'reflection' } as const

const resnetParts = { ...shortRuns, identityStart: true, labelSmoothing: 0.1, batchSize: 16, weightDecay: 0.0005 }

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

/** What makes the networks of Jordan's paper learn fast. `--recipe fast` gives it to any model. */
export const fastParts = { ...shortRuns, identityStart: true, biasRate: 64, labelSmoothing: 0.2, weightDecay: 0.00133 } as const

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
  all: { schedule: 'triangle', batchSize: 16, cropBy: 0, weightDecay: 0, clipNorm: 1, preferInt16: true },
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

/** The CNNs of published benchmarks. With the plain learning rate, Adam leaves them at or near chance, so they get the one of its paper. */
const withoutNormalization: readonly unknown[] = ['cnn-niid', 'cnn-dropout', 'cnn-leaf', 'cnn-fedavg'] satisfies ModelName[]

export const modelsWithRecipe = Object.keys(recipes) as ModelName[]

const CIFAR_IMAGES = 50_000
/** The plain default. A batch must fit into a shard, so a larger one could refuse a run on little data. */
const MAX_BATCH_OF_SMALL_SHARDS = 32
/** Each worker learns from this many images between two evaluations, which then take about a tenth of the time. */
const IMAGES_PER_EVALUATION = 1_600

/** Returns the recipe for a run, also for the settings that it gives itself. It is empty if neither model nor algorithm has one. */
export function modelRecipe(given: Given): Recipe {
  const dataset = given('dataset')
  const model = given('model') ?? modelsFor({ dataset, startFrom: given('startFrom') })[0]
  const known = modelsWithRecipe.find((name) => name === model)
  const table = known && recipes[known]
  const family = familyOf(given)
  const { recipe: own, partners } = findAlgorithm(String(given('algorithm.id'))) ?? {}
  if (!table) return withoutNormalization.includes(model) && family.startsWith('adam') ? { learningRate: 0.001 } : { ...own?.plain }
  const { batchSize, whitening, biasRate, cropBy, cropFill, mirroring, calibrationImages, preferInt16, ...always } = {
    ...table.all,
    ...table[family],
  }
  // Workers share moments of their pixels to whiten them, which neither secure aggregation nor noise covers.
  const mayWhiten = !userDataOf({ dataset }) && (given('privacy.id') ?? 'none') === 'none'
  const recipe: Recipe = {
    ...always,
    ...(own && always.learningRate && { learningRate: own.rateFactor * always.learningRate, schedule: own.schedule ?? always.schedule }),
    ...(isWholeCifar(given) ? onCifar(given, batchSize, table.onCifar) : { batchSize: Math.min(batchSize, MAX_BATCH_OF_SMALL_SHARDS) }),
    ...(mayWhiten && { whitening }),
    // It takes a round of everybody, and is worth its time only in a run of some length.
    ...(isWholeCifar(given) && !String(given('privacy.id')).includes('noise') && partners !== 'nobody' && { calibrationImages }),
    // A setting that the run has no use for keeps its plain default.
    ...(['momentum', 'sgd', 'muon-sgd'].includes(family) && { biasRate }),
    ...((given('backend') ?? 'auto') === 'auto' && { preferInt16 }),
    ...(String(given('augment')) !== 'false' && { cropBy, cropFill, mirroring }),
  }
  return Object.fromEntries(Object.entries(recipe).filter(([, value]) => value !== undefined))
}

function familyOf(given: Given): OptimizerFamily {
  const algorithm = findAlgorithm(String(given('algorithm.id') ?? DEFAULT_ALGORITHM))
  const optimizer = algorithm?.takesOptimizer ? given('optimizer.id') : algorithm?.ownOptimizer?.({}).id
  const own = optimizerFamilies.find((family) => family === optimizer)
  if (own && own !== 'sgd') return own
  // A typed rule may have a momentum, and the smaller rate is the safe one.
  const hasMomentum = Object.keys(algorithm?.hyperparameters.shape ?? {}).some((name) => /beta$|^rule$/i.test(name))
  return hasMomentum ? 'momentum' : 'sgd'
}

/** Whether a run has all training images of CIFAR. Whoever chooses fewer of them, or clients, keeps the plain size and length. */
function isWholeCifar(given: Given): boolean {
  const is = (path: string, value: number) => readNumber(String(given(path) ?? value), { integer: true }).value === value
  return Object.hasOwn(cifarFormats, String(given('dataset'))) && is('trainImages', CIFAR_IMAGES) && is('clients', 0)
}

function onCifar(given: Given, batchSize: number, own: Recipe = {}): Recipe {
  const { epochs = 1, evaluateEvery = IMAGES_PER_EVALUATION / batchSize, ownModelTests = 250 } = own
  const length = given('steps') === undefined && { epochs, evaluateEvery }
  return { trainImages: CIFAR_IMAGES, testImages: 1_000, ownModelTests, batchSize, ...length }
}

/** The part of the recipe that settings leave out. They are nested as in `RunConfig`, and may not have been checked yet. */
export function leftToRecipe(settings: unknown): Recipe {
  const given: Given = (path) => path.split('.').reduce((value, name) => (value as Record<string, unknown> | null)?.[name], settings)
  return Object.fromEntries(Object.entries(modelRecipe(given)).filter(([name]) => given(name) === undefined))
}
