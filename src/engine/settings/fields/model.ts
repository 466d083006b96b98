/*
 * The settings for a run's model and its initial weights, and functions that build the model from
 * them.
 */

import { z } from 'zod'
import { ownImageSizes } from '../../data/dataset.ts'
import { resolveInputFormat } from '../../data/input-format.ts'
import { getHeadOptions, parseTableLayout } from '../../data/layout.ts'
import { getModality } from '../../modalities/index.ts'
import type { DataChoice } from '../../modalities/modality.ts'
import { isPretrained, pickLoraSettings } from '../../models/dinov2.ts'
import { IMPORT_LIMITS, isImported } from '../../models/imported.ts'
import { buildModel, type ModelName, modelNames } from '../../models/index.ts'
import { DEFAULT_LAYERS } from '../../models/own-layers.ts'
import type { DataShape, Lora, Model, ModelExtras } from '../../models/types.ts'
import { weightStandardizations } from '../../models/weight-standardization.ts'
import type { datasetNames } from './data.ts'
import type { Setting } from './setting.ts'

const DEFAULT_MODEL = 'cnn-tiny'

/** Returns the models that can train on a run's data. The first is the default. */
export const listModelsForData = (run: DataChoice): readonly ModelName[] => getModality(run).models

export const canModelLearnFrom = (model: string, run: DataChoice): boolean =>
  listModelsForData(run).some((name) => name === model)

const startFromValues = ['cifar10', 'scratch', 'backbone'] as const

/** The models for which weights trained on CIFAR-10 are available. */
const modelsWithCifarWeights: readonly string[] = ['cnn']

interface CifarWeightsSettings {
  dataset: string
  model: string
  imageSize: number
  imageStatistics: string
  whitening: boolean
}

/**
 * Whether a run on the user's images has the model and the input format of the CIFAR-10 weights.
 */
export const canStartFromCifarWeights = ({
  dataset,
  model,
  imageSize,
  imageStatistics,
  whitening,
}: CifarWeightsSettings): boolean =>
  dataset === 'own' &&
  modelsWithCifarWeights.includes(model) &&
  imageSize === ownImageSizes[0] &&
  imageStatistics === 'cifar10' &&
  !whitening

/** Returns the options that modify a model's architecture, initialization or loss. */
function getModelExtras(run: {
  whitening: boolean
  identityInit: boolean
  weightStandardization: (typeof weightStandardizations)[number]
  biasRate: number
  labelSmoothing: number
  table?: string
  model?: string
  layers?: string
}): ModelExtras {
  return {
    ...(run.model === 'own-layers' && { layers: run.layers }),
    ...getHeadOptions(parseTableLayout(run.table)),
    ...(run.whitening && { whitening: true }),
    ...(run.identityInit && { identity: true }),
    ...(run.weightStandardization !== 'none' && {
      weightStandardization: run.weightStandardization,
    }),
    ...(run.biasRate !== 1 && { biasRate: run.biasRate }),
    ...(run.labelSmoothing > 0 &&
      !getHeadOptions(parseTableLayout(run.table)).regression && {
        labelSmoothing: run.labelSmoothing,
      }),
  }
}

/** The settings that determine a model's options and the shapes of its input and output. */
type ArchitectureSettings = Parameters<typeof getModelExtras>[0] & {
  dataset: (typeof datasetNames)[number]
  classNames: string[]
  imageSize: number
  startFrom?: (typeof startFromValues)[number]
}

export type ModelChoice = ArchitectureSettings & Lora & { model: ModelName }

/** Returns the data shape and the options from which a run's model is built. */
export function getModelBuildOptions(run: ModelChoice): { data: DataShape; extras: ModelExtras } {
  const { imageShape, classNames, mean, std } = resolveInputFormat(run)
  const pixelStatistics = (isPretrained(run.model) || isImported(run)) && { pixels: { mean, std } }
  const extras = {
    ...getModelExtras(run),
    ...(isPretrained(run.model) && { lora: pickLoraSettings(run) }),
    ...pixelStatistics,
  }
  return { data: { imageShape, classes: Math.max(2, classNames.length) }, extras }
}

/**
 * Builds a run's model without the settings `personal` and `frozen`, which keep some tensors from
 * being shared or trained.
 */
export function buildBaseModel(run: ModelChoice, data?: DataShape): Model {
  const buildOptions = getModelBuildOptions(run)
  return buildModel(run.model, data ?? buildOptions.data, buildOptions.extras)
}

export const modelSettings = {
  model: {
    schema: z.enum(modelNames).default(DEFAULT_MODEL),
    help: 'Network to train. ResNets, ViTs and the fast CNNs bring their recipe: values for the learning rate and other settings that you leave out. The small CNN takes 7 times the computing and 9 times the bytes of the tiny one, and learns a little more. Compared with the small CNN, ResNet20 takes 5 times the computing and 4 times the bytes, ViT 10 and 18 times, ResNet56 16 and 13 times. dinov2-small is a pretrained ViT, fine-tuned with LoRA: by far the most accurate. From scratch, fast-bn learns most from photos in little time. Five repeat published benchmarks: logistic regression (7,850 parameters for MNIST), cnn-niid of NIID-Bench (62,006 for CIFAR-10), cnn-dropout of pfl-research, FLUTE and FedML (1,626,442), cnn-leaf of LEAF (6,603,710 for FEMNIST) and cnn-fedavg of FedAvg (1,756,426). gpt-tiny and gpt-small learn to write, from text. For rows of numbers there are logistic and mlp, which has a hidden layer; mlp-ple, for tables, has two and a piecewise linear encoding of each feature. own-layers is a network that you describe. The path of an ONNX file trains your own PyTorch model',
    isBasic: true,
    isFreeInLeaderboard: true,
  },
  layers: {
    schema: z.string().max(IMPORT_LIMITS.characters).default(DEFAULT_LAYERS),
    help: 'The layers of the model own-layers, as a list in JSON: conv, dense, group-norm, batch-norm, relu, gelu, max-pool, mean-pool, dropout and add. For an ONNX file, the lab writes its graph here',
    isBasic: true,
    isFreeInLeaderboard: true,
  },
  whitening: {
    schema: z.boolean().default(false),
    help: 'Patch whitening: a first layer that decorrelates neighboring pixels. It is not trained: workers average the second moments of their pixels before they start, and no image is sent',
    label: 'Whiten images',
    isFreeInLeaderboard: true,
  },
  identityInit: {
    schema: z.boolean().default(false),
    help: 'Identity (Dirac) initialization: 3x3 convolutions begin by passing on their input, instead of mixing it at random',
    label: 'Identity initialization',
    isFreeInLeaderboard: true,
  },
  weightStandardization: {
    schema: z.enum(weightStandardizations).default('none'),
    help: 'center subtracts the mean from each filter of a convolution, and full also scales it to the norm 1. This helps most with GroupNorm. Exported models have the result as plain weights',
    offValue: 'none',
    isFreeInLeaderboard: true,
  },
  startFrom: {
    schema: z.enum(startFromValues).optional(),
    help: 'Start training on your own images from scratch, or from a model that learned CIFAR-10 and already knows shapes and colors. backbone, for any images: a frozen pretrained backbone (DINOv2) computes an embedding of each one, on which a small head is trained',
    group: 'Data',
    offValue: 'scratch',
  },
} satisfies Record<string, Setting>
