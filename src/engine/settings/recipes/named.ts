/*
 * The named recipes: presets that users choose with `recipe`. A setting that the user gives beside
 * one overrides it, and dependent settings adapt, so that another algorithm brings its own learning
 * rate. named-stages.ts applies them.
 */

import type { RunConfigInput } from '../fields/index.ts'

export interface NamedRecipe {
  title: string
  help: string
  /** The settings that apply to every run of this recipe. */
  choices: RunConfigInput
  /** Applies if the run's algorithm can compress its updates. */
  compression?: RunConfigInput
  /** The number of evaluations in a run, however long it is. */
  evaluationCount?: number
  /** Settings that apply if the run has the algorithm that `choices` names, with any model. */
  forOwnAlgorithm?: RunConfigInput
  /** Applies only if the run has both the model and the algorithm of `choices`. */
  tuning?: RunConfigInput
  /** Overrides parts of `tuning` in a run of at most one epoch. */
  shortRunTuning?: RunConfigInput
  /** Centered filters and what was tuned with them, for a longer run from scratch. */
  centeredTuning?: RunConfigInput
  /**
   * By algorithm id, the settings that apply if the run has the model that `choices` names, but
   * another algorithm.
   */
  tuningByAlgorithm?: Partial<Record<string, RunConfigInput>>
  /** Each of these settings is left out if it conflicts with the user's choices. */
  optionalSettings?: RunConfigInput
  /** Whether batch sizes, topology and learning rate adapt to the workers (workers.ts). */
  adaptsToWorkers?: true
  /** Whether the global batch size stays at its value for four workers, where `tuning` applies. */
  keepsGlobalBatch?: true
}

const sparseSignCompression = {
  compressUpdates: true,
  compressor: { id: 'chunk-top-k', ratio: 0.1, chunkSize: 4_096 },
  valueBits: 1,
  aggregation: 'server',
  compressDownlink: true,
} as const
const sparseSignTuning = { algorithm: { id: 'd-muon', beta: 0.9 }, learningRate: 0.025 } as const

/**
 * The signs of a gradient's largest entries go to a parameter server, and those of the mean come
 * back.
 */
export const slowNetworkSettings = { ...sparseSignTuning, ...sparseSignCompression }

const twoBitCompression = {
  compressUpdates: true,
  compressor: { id: 'identity' },
  valueBits: 2,
} as const
const fourBitCompression = { ...twoBitCompression, valueBits: 4 } as const
const nonIidCifarChoices = {
  dataset: 'cifar10',
  algorithm: { id: 'gt-muon' },
  alpha: 0.1,
} as const

const resnetRecipeBase = {
  compression: fourBitCompression,
  // Momentum SGD loses 7 to 10 points if BatchNorm freezes this early.
  forOwnAlgorithm: { freezeBatchNorm: 0.75 },
  tuning: { schedule: 'linear', learningRate: 0.015 },
  adaptsToWorkers: true,
} as const

const cifar10Resnet20 = {
  ...resnetRecipeBase,
  title: 'CIFAR-10: ResNet20',
  help: 'ResNet20 on non-IID CIFAR-10 (alpha 0.1), by GT-Muon with quantized gossip',
  choices: { ...nonIidCifarChoices, model: 'resnet20-bn', epochs: 7, preferInt16: true },
  // With so few images, half the batch for twice the steps is better, and BatchNorm needs half of
  // the steps to settle.
  shortRunTuning: { batchSize: 32, learningRate: 0.018, freezeBatchNorm: 0.5 },
  keepsGlobalBatch: true,
  // Under strong label skew, gossip every four steps lets the local models drift too far apart.
  tuningByAlgorithm: {
    'd-sum': { algorithm: { id: 'd-sum', localSteps: 2 } },
    'gt-dsum': { algorithm: { id: 'gt-dsum', localSteps: 2 } },
  },
  evaluationCount: 7,
  optionalSettings: { calibrationImages: 512, calibrateEvaluations: true },
} satisfies NamedRecipe

const cifar10Vit = {
  title: 'CIFAR-10: ViT',
  help: 'a ViT on the same shards',
  choices: { ...nonIidCifarChoices, model: 'vit', epochs: 4 },
  compression: fourBitCompression,
  // Bytes are sent for each step, so large batches save them.
  tuning: { batchSize: 192, learningRate: 0.012 },
  evaluationCount: 8,
  adaptsToWorkers: true,
} satisfies NamedRecipe

export const namedRecipes = {
  usual: {
    title: 'None: the model’s own',
    help: 'only what data set, model and algorithm bring',
    choices: {},
  },
  demo: {
    ...resnetRecipeBase,
    title: 'Demo on built-in images',
    help: 'ResNet20 on built-in images, in about a minute and without a download',
    choices: {
      ...nonIidCifarChoices,
      dataset: 'shapes10',
      model: 'resnet20-bn',
      trainImages: 4_000,
      testImages: 250,
      steps: 48,
      batchSize: 16,
      preferInt16: true,
    },
    // Momentum SGD needs three times as many steps as Muon. docs/results/sweeps/demo.yaml has tuned
    // the learning rates.
    tuningByAlgorithm: {
      'd-sum': { steps: 144, learningRate: 0.32 },
      'gt-dsum': { steps: 144, learningRate: 0.16 },
      'pr-sgd-m': { steps: 144, learningRate: 0.16 },
      gmc: { steps: 144, learningRate: 0.16 },
      'gmc-plus': { steps: 144, learningRate: 0.64 },
    },
    evaluationCount: 2,
    optionalSettings: { calibrationImages: 128, calibrateEvaluations: true },
  },
  'cifar10-resnet20': {
    ...cifar10Resnet20,
    // CIFAR-100 gains nothing from these.
    centeredTuning: { algorithm: { id: 'gt-muon', beta: 0.9 }, weightStandardization: 'center' },
  },
  'cifar10-vit': cifar10Vit,
  'cifar10-lora': {
    title: 'CIFAR-10: LoRA on DINOv2',
    help: 'LoRA on a pretrained ViT, which is by far the most accurate',
    choices: {
      ...nonIidCifarChoices,
      model: 'dinov2-small',
      epochs: 0.5,
      // Each test image is evaluated twice, and takes half as long as a training image.
      testImages: 5_000,
      batchSize: 32,
      evaluateAveraged: 'always',
    },
    compression: twoBitCompression,
    evaluationCount: 3,
    adaptsToWorkers: true,
  },
  'cifar100-resnet20': {
    ...cifar10Resnet20,
    title: 'CIFAR-100: ResNet20',
    help: 'ResNet20 on non-IID CIFAR-100',
    choices: { ...cifar10Resnet20.choices, dataset: 'cifar100' },
    // docs/results/sweeps/start-page-cifar100.yaml has the trials of this recipe and the next.
    forOwnAlgorithm: { freezeBatchNorm: 0.3 },
    shortRunTuning: { ...cifar10Resnet20.shortRunTuning, learningRate: 0.011 },
  },
  'cifar100-vit': {
    ...cifar10Vit,
    title: 'CIFAR-100: ViT',
    help: 'a ViT on non-IID CIFAR-100',
    choices: { ...cifar10Vit.choices, dataset: 'cifar100' },
    // With the batches of the full run, the short one would have 26 steps for 100 classes.
    shortRunTuning: { batchSize: 64, learningRate: 0.014, schedule: 'linear' },
  },
  fast: {
    title: 'Fast CNN',
    help: 'most accuracy in about a minute, on images',
    choices: { model: 'fast-bn', trainImages: 50_000, steps: 160, batchSize: 64 },
    optionalSettings: { whitening: true },
  },
  // This is the leaderboard's first entry.
  'slow-network': {
    title: 'Few bytes',
    help: 'most accuracy for few bytes, by D-Muon with sparse 1-bit gradients',
    choices: {
      model: 'fast-narrow-bn',
      algorithm: { id: 'd-muon' },
      trainImages: 50_000,
      steps: 384,
      batchSize: 48,
      freezeBatchNorm: 0.65,
    },
    compression: sparseSignCompression,
    tuning: sparseSignTuning,
    optionalSettings: { calibrationImages: 512, whitening: true },
  },
  // With all of a data set, computing the embeddings would take an hour.
  'linear-probe': {
    title: 'Linear probe',
    help: 'a linear head on a pretrained backbone, which starting from the backbone also chooses',
    choices: { startFrom: 'backbone', model: 'logistic', trainImages: 800, testImages: 200 },
  },
} satisfies Record<string, NamedRecipe>

export type RecipeName = keyof typeof namedRecipes
export const recipeNames = Object.keys(namedRecipes) as RecipeName[]
