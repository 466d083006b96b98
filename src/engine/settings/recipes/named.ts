/*
 * Recipes that people choose by name. Whatever is given beside one wins, and the rest follows:
 * another algorithm brings its own learning rate.
 */

import { findAlgorithm } from '../../algorithms/index.ts'
import { chosenOf, writtenName } from '../chosen.ts'
import type { RunConfig, RunConfigInput } from '../fields/index.ts'
import { stepsOf } from '../fields/training.ts'
import type { Layer, Stage, StageInput } from '../layers.ts'

export interface NamedRecipe {
  title: string
  help: string
  /** what it chooses for every run */
  choices: RunConfigInput
  /** for algorithms whose updates can be compressed */
  compression?: RunConfigInput
  /** how often a run is evaluated, however long it is */
  evaluations?: number
  /** for its own algorithm, with any model */
  forAlgorithm?: RunConfigInput
  /** what was tuned for its own model and algorithm, and holds only for these */
  tuned?: RunConfigInput
  /** takes the place of parts of `tuned` in a run of at most one epoch */
  tunedShort?: RunConfigInput
  /** what was tuned for its own model with other algorithms, by their ids */
  tunedForOthers?: Partial<Record<string, RunConfigInput>>
  /** Each of these gives way if it does not go with the user's choices. */
  extras?: RunConfigInput
  /** whether the rules of workers.ts apply */
  followsWorkers?: true
  /** whether the global batch size stays at its four-worker value, where `tuned` holds */
  keepsGlobalBatch?: true
}

const signsToAServer = {
  compressUpdates: true,
  compressor: { id: 'chunk-top-k', ratio: 0.1, chunkSize: 4_096 },
  valueBits: 1,
  aggregation: 'server',
  compressDownlink: true,
} as const
const onSigns = { algorithm: { id: 'd-muon', beta: 0.9 }, learningRate: 0.025 } as const

/** The signs of a gradient's largest entries go to a server, and those of the mean come back. */
export const forSlowNetworks = { ...onSigns, ...signsToAServer }

const twoBits = { compressUpdates: true, compressor: { id: 'identity' }, valueBits: 2 } as const
const fourBits = { ...twoBits, valueBits: 4 } as const
const mainJob = {
  dataset: 'cifar10',
  algorithm: { id: 'gt-muon' },
  alpha: 0.1,
  evaluateBetweenRounds: true,
} as const

const resnetJob = {
  compression: fourBits,
  // Momentum SGD loses 7 to 10 points if BatchNorm freezes this early.
  forAlgorithm: { freezeBatchNorm: 0.75 },
  tuned: { schedule: 'linear', learningRate: 0.015 },
  followsWorkers: true,
} as const

export const namedRecipes = {
  usual: {
    title: 'None: the model’s own',
    help: 'only what data set, model and algorithm bring',
    choices: {},
  },
  demo: {
    ...resnetJob,
    title: 'Demo on built-in images',
    help: 'the main job in about a minute, on built-in images, without a download',
    choices: {
      ...mainJob,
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
    tunedForOthers: {
      'd-sum': { steps: 144, learningRate: 0.32 },
      'gt-dsum': { steps: 144, learningRate: 0.16 },
      'pr-sgd-m': { steps: 144, learningRate: 0.16 },
      gmc: { steps: 144, learningRate: 0.16 },
      'gmc-plus': { steps: 144, learningRate: 0.64 },
    },
    evaluations: 2,
    extras: { calibrationImages: 128, calibrateEvaluations: true },
  },
  'cifar10-resnet20': {
    ...resnetJob,
    title: 'CIFAR-10: ResNet20',
    help: 'ResNet20 on non-IID CIFAR-10 (alpha 0.1), by GT-Muon with quantized gossip',
    choices: { ...mainJob, model: 'resnet20-bn', epochs: 7, preferInt16: true },
    // So few images are worth more as twice the steps, and BatchNorm needs half of them to settle.
    tunedShort: { batchSize: 32, learningRate: 0.018, freezeBatchNorm: 0.5 },
    keepsGlobalBatch: true,
    // Under strong skew, gossip every four steps lets the models drift too far.
    tunedForOthers: {
      'd-sum': { algorithm: { id: 'd-sum', localSteps: 2 } },
      'gt-dsum': { algorithm: { id: 'gt-dsum', localSteps: 2 } },
    },
    evaluations: 7,
    extras: { calibrationImages: 512, calibrateEvaluations: true },
  },
  'cifar10-vit': {
    title: 'CIFAR-10: ViT',
    help: 'a ViT on the same shards',
    choices: { ...mainJob, model: 'vit', epochs: 4 },
    compression: fourBits,
    // Bytes are sent for each step, so large batches save them.
    tuned: { batchSize: 192, learningRate: 0.012 },
    evaluations: 8,
    followsWorkers: true,
  },
  'cifar10-lora': {
    title: 'CIFAR-10: LoRA on DINOv2',
    help: 'LoRA on a pretrained ViT, which is by far the most accurate',
    choices: {
      ...mainJob,
      model: 'dinov2-small',
      epochs: 0.5,
      // Each is tested twice, and takes half as long as a training image.
      testImages: 5_000,
      batchSize: 32,
      evaluateAveraged: 'always',
    },
    compression: twoBits,
    evaluations: 3,
    followsWorkers: true,
  },
  fast: {
    title: 'Fast CNN',
    help: 'most accuracy in about a minute, on images',
    choices: { model: 'fast-bn', trainImages: 50_000, steps: 160, batchSize: 64 },
    extras: { whitening: true },
  },
  // The leaderboard's first entry.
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
    compression: signsToAServer,
    tuned: onSigns,
    extras: { calibrationImages: 512, whitening: true },
  },
  // Other sizes would keep the backbone busy for a quarter of an hour.
  photos: {
    title: 'Linear probe',
    help: 'a linear head on a pretrained backbone, which starting from the backbone also chooses',
    choices: { startFrom: 'photos', model: 'logistic', trainImages: 800, testImages: 200 },
  },
} satisfies Record<string, NamedRecipe>

export type RecipeName = keyof typeof namedRecipes
export const recipeNames = Object.keys(namedRecipes) as RecipeName[]

export function recipeIn({ chosen, file, edition }: StageInput): Partial<NamedRecipe> {
  const isProbe =
    chosen.startFrom === 'photos' &&
    edition.backboneHasRecipe &&
    file?.config.startFrom !== 'photos'
  const name = recipeNames.find((known) => known === (chosen.recipe ?? (isProbe && 'photos')))
  return name ? (edition.namedRecipes[name] ?? namedRecipes[name]) : {}
}

/** Whether a run has the model and the algorithm for which its recipe was tuned. */
export const isTunedFor = ({ choices }: Partial<NamedRecipe>, run: RunConfig): boolean =>
  run.algorithm.id === choices?.algorithm?.id && run.model === choices?.model

export const isShortRun = ({ run, chosen }: StageInput): boolean =>
  run.epochs > 0 && run.epochs <= 1 && !('steps' in chosen)

export const namedChoices: Stage = (input) => {
  const { choices } = recipeIn(input)
  // The user's own data takes the place of the recipe's.
  const own = input.data && { dataset: undefined, trainImages: undefined }
  return [choices && { origin: 'recipe', values: chosenOf({ ...choices, ...own }) }]
}

/** This comes after the stages that decide how long the run is. */
export const namedEvaluations: Stage = (input) => {
  const { evaluations } = recipeIn(input)
  if (evaluations === undefined) return []
  // Whoever says when to evaluate gets exactly that.
  const isQuick =
    input.edition.evaluatesQuickly &&
    !('evaluateEvery' in input.chosen || 'evaluateAveraged' in input.chosen)
  return [
    {
      origin: 'recipe',
      values: {
        evaluateEvery: Math.ceil(stepsOf(input.run) / evaluations),
        ...(isQuick && { quickEvaluations: true }),
      },
    },
  ]
}

export const namedTuning: Stage = (input) => {
  const { run, chosen } = input
  const recipe = recipeIn(input)
  const { choices, compression, forAlgorithm, tuned, tunedShort, extras = {} } = recipe
  const part = (values: object, optional?: string): Layer => ({
    origin: 'recipe',
    values: chosenOf(values),
    optional,
  })
  const isDense =
    chosen.valueBits === 32 &&
    (chosen['compressor.id'] ?? compression?.compressor?.id) === 'identity'
  const tunedForOther = run.model === choices?.model && recipe.tunedForOthers?.[run.algorithm.id]
  const hasItsAlgorithm = run.algorithm.id === choices?.algorithm?.id
  return [
    choices?.dataset === run.dataset && part({ testImages: choices.testImages ?? 10_000 }),
    forAlgorithm && hasItsAlgorithm && part(forAlgorithm),
    tuned && isTunedFor(recipe, run) && part(tuned),
    tunedShort && isShortRun(input) && isTunedFor(recipe, run) && part(tunedShort),
    tunedForOther && part(tunedForOther),
    ...Object.entries(extras).map(([name, value]) =>
      part({ [name]: value }, `The recipe’s ${(input.nameOf ?? writtenName)(name)} is left out`),
    ),
    compression &&
      findAlgorithm(run.algorithm)?.compressible &&
      !isDense &&
      part(compression, 'The recipe’s compression is left out'),
  ]
}
