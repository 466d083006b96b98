import { z } from 'zod'
import { LabError } from '../../base/errors.ts'
import { pictureSizes } from '../../data/dataset.ts'
import { imagesOf } from '../../data/images-of-run.ts'
import { headOf, readLayout } from '../../data/layout.ts'
import { type DataChoice, modalities, modalityOf } from '../../modalities/index.ts'
import {
  buildModel,
  type DataShape,
  isPretrained,
  type Lora,
  loraOf,
  type Model,
  type ModelExtras,
  type ModelName,
  modelNames,
} from '../../models/index.ts'
import { DEFAULT_LAYERS, ownLayers } from '../../models/own-layers.ts'
import type { datasetNames } from './data.ts'
import { type Issue, type Setting, unlessImages } from './setting.ts'

/* Which network a run trains, and from where it starts. */

const DEFAULT_MODEL = 'cnn-tiny'

/** The models that can learn from a run's data. The first is the usual one. */
export const modelsFor = (run: DataChoice): readonly ModelName[] => modalityOf(run).models

export const canLearn = (model: string, run: DataChoice): boolean => modelsFor(run).some((name) => name === model)

const startNames = ['cifar10', 'scratch', 'photos'] as const

/** Models that are also available trained on CIFAR-10. */
const trainedModels: readonly string[] = ['cnn']

interface StartChoice {
  dataset: string
  model: string
  pictureSize: number
  whitening: boolean
}

/** Whether there is a trained model to start from. */
export const hasTrainedStart = ({ dataset, model, pictureSize, whitening }: StartChoice): boolean =>
  dataset === 'own' && trainedModels.includes(model) && pictureSize === pictureSizes[0] && !whitening

function wrongForPhotos({ dataset, shift, whitening }: StartChoice & { shift: string }): string | Issue[] | null {
  const why = modalityOf({ dataset }).whyNot.backbone
  if (why) return `allowed with ${dataset}: scratch; ${why}`
  if (whitening) return [{ field: 'whitening', message: 'allowed with the pretrained backbone: false; its rows have no pixels to whiten' }]
  if (dataset !== 'own' || shift === 'none') return null
  return [{ field: 'shift', message: 'allowed with own images and the pretrained backbone: none; it sees them before they are divided' }]
}

/** What a run asks of its network beside the network's own layers. */
export function extrasOf(run: {
  whitening: boolean
  identityStart: boolean
  biasRate: number
  labelSmoothing: number
  table?: string
  model?: string
  layers?: string
}): ModelExtras {
  return {
    ...(run.model === 'own-layers' && { layers: run.layers }),
    ...headOf(readLayout(run.table)),
    ...(run.whitening && { whitening: true }),
    ...(run.identityStart && { identity: true }),
    ...(run.biasRate !== 1 && { biasRate: run.biasRate }),
    ...(run.labelSmoothing > 0 && !headOf(readLayout(run.table)).regression && { labelSmoothing: run.labelSmoothing }),
  }
}

/** What decides whether layers fit. */
type LayersChoice = Parameters<typeof extrasOf>[0] & {
  dataset: (typeof datasetNames)[number]
  classNames: string[]
  pictureSize: (typeof pictureSizes)[number]
  startFrom?: (typeof startNames)[number]
  privacy: { id: string }
}

export type ModelChoice = LayersChoice & Lora & { model: ModelName }

/** The model of a run, without its parameter groups. */
export function plainModelOf(run: ModelChoice, data?: DataShape): Model {
  const { imageShape, classNames, mean, std } = imagesOf(run)
  const extras = { ...extrasOf(run), ...(isPretrained(run.model) && { lora: loraOf(run), pixels: { mean, std } }) }
  return buildModel(run.model, data ?? { imageShape, classes: Math.max(2, classNames.length) }, extras)
}

export const model = {
  model: {
    schema: z
      .enum(modelNames)
      .default(DEFAULT_MODEL)
      .describe(
        'Network to train. ResNets, ViTs and the fast CNNs bring their recipe: tuned values for the learning rate and other settings that you leave out. The small CNN takes 7 times the computing and 9 times the bytes of the tiny one, and learns a little more. Compared with the small CNN, ResNet20 takes 5 times the computing and 4 times the bytes, ViT 10 and 18 times, ResNet56 16 and 13 times. dinov2-small is a pretrained ViT, fine-tuned with LoRA: by far the most accurate. From scratch, fast-bn learns most from photos in little time. Five repeat published benchmarks: logistic regression (7,850 parameters for MNIST), cnn-niid of NIID-Bench (62,006 for CIFAR-10), cnn-dropout of pfl-research, FLUTE and FedML (1,626,442), cnn-leaf of LEAF (6,603,710 for FEMNIST) and cnn-fedavg of FedAvg (1,756,426). gpt-tiny and gpt-small learn to write, from text. For rows of numbers there are logistic and mlp, which has a hidden layer; mlp-ple, for tables, has two and a piecewise linear encoding of each feature. own-layers is a network that you describe',
      ),
    group: 'Training',
    isBasic: true,
    wrong: (run: { dataset: string; model: string; startFrom?: string }) => {
      const { title, models } = modalityOf(run)
      return canLearn(run.model, run)
        ? null
        : `allowed with ${title}: ${models.join(', ')}. ${run.model} learns from ${Object.values(modalities).find(({ models }) => models.some((name) => name === run.model))?.title}`
    },
  },
  layers: {
    schema: z
      .string()
      .max(10_000)
      .default(DEFAULT_LAYERS)
      .describe(
        'The layers of the model own-layers, as a list in JSON: conv, dense, group-norm, batch-norm, relu, gelu, max-pool, mean-pool, dropout and add',
      ),
    group: 'Training',
    isBasic: true,
    whyIdle: (chosen) => (chosen('model') === 'own-layers' ? null : 'only --model own-layers has layers that you describe'),
    wrong(run: LayersChoice): string | null {
      if (run.model !== 'own-layers') return run.layers === DEFAULT_LAYERS ? null : 'allowed only with the model own-layers'
      try {
        const { imageShape, classNames } = imagesOf(run)
        const { normalizes } = ownLayers({ imageShape, classes: Math.max(2, classNames.length) }, extrasOf(run))
        return normalizes && !['none', 'masks'].includes(run.privacy.id)
          ? 'allowed with differential privacy: no batch-norm, which mixes the images of a batch'
          : null
      } catch (error) {
        if (error instanceof LabError) return error.message
        throw error
      }
    },
  },
  whitening: {
    schema: z
      .boolean()
      .default(false)
      .describe(
        'Patch whitening: a first layer that decorrelates neighboring pixels. It is not trained: workers average the second moments of their pixels before they start, and no image is sent',
      ),
    group: 'Training',
    label: 'Whiten images',
    wrong: (run: StartChoice) =>
      run.whitening && isPretrained(run.model) ? `allowed with ${run.model}: false; it was trained without` : null,
    whyIdle: unlessImages,
    idleValues: ['false'],
  },
  identityStart: {
    schema: z
      .boolean()
      .default(false)
      .describe('Identity (Dirac) initialization: 3x3 convolutions begin by passing on their input, instead of mixing it at random'),
    group: 'Training',
    label: 'Identity initialization',
    whyIdle: unlessImages,
    idleValues: ['false'],
  },
  startFrom: {
    schema: z
      .enum(startNames)
      .optional()
      .describe(
        'Start training on your own images from scratch, or from a model that learned CIFAR-10 and already knows shapes and colors. backbone, for any images: a frozen pretrained backbone (DINOv2) computes an embedding of each one, on which a small head is trained',
      ),
    group: 'Data',
    whyIdle: (chosen) =>
      chosen('startFrom') === 'photos' ||
      hasTrainedStart({
        dataset: chosen('dataset'),
        model: chosen('model'),
        pictureSize: Number(chosen('pictureSize')),
        whitening: chosen('whitening') === 'true',
      })
        ? null
        : 'a trained model is there for own images only, with --model cnn, --image-size 32 and without --whitening; allowed: scratch, backbone',
    idleValues: ['scratch'],
    wrong: (run: StartChoice & { startFrom?: string; shift: string }) => {
      if (run.startFrom === 'photos') return wrongForPhotos(run)
      return run.startFrom !== 'cifar10' || hasTrainedStart(run)
        ? null
        : `allowed: scratch, backbone; cifar10 is for own images of ${pictureSizes[0]} x ${pictureSizes[0]} pixels with the model ${trainedModels.join(', ')}`
    },
  },
} satisfies Record<string, Setting>
