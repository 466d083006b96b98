/*
 * The list of all models, and the function that builds one by its name.
 */

import type { Matrix } from '../base/device.ts'
import { buildBenchmarkModel } from './benchmarks.ts'
import { cnn } from './cnn.ts'
import { dinov2 } from './dinov2.ts'
import { buildFastCnn } from './fast.ts'
import { gpt, isTextModel } from './gpt.ts'
import { buildImportedModel, isImported } from './imported.ts'
import { buildOwnLayers } from './own-layers.ts'
import { resnet } from './resnet.ts'
import { buildEncodingMlp, buildRowModel } from './rows.ts'
import type { DataShape, Group, Model, ModelExtras } from './types.ts'
import { vit } from './vit.ts'

export const modelNames = [
  'cnn-tiny',
  'cnn',
  'resnet20-gn',
  'resnet20-bn',
  'resnet20-evonorm',
  'resnet56-gn',
  'resnet56-bn',
  'vit',
  'vit-sl',
  'dinov2-small',
  'fast-gn',
  'fast-bn',
  'fast-wide-bn',
  'fast-narrow-bn',
  'logistic',
  'mlp',
  'mlp-ple',
  'own-layers',
  'cnn-niid',
  'cnn-dropout',
  'cnn-leaf',
  'cnn-fedavg',
  'gpt-tiny',
  'gpt-small',
] as const
export type ModelName = (typeof modelNames)[number]

/**
 * Builds the model of a user's own list of layers, or of an imported graph.
 * @throws LabError `model`
 */
export function buildUserModel(data: DataShape, extras: ModelExtras): Model {
  return isImported({ model: 'own-layers', ...extras })
    ? buildImportedModel(data, extras)
    : buildOwnLayers(data, extras)
}

const builders: Record<ModelName, (data: DataShape, extras: ModelExtras) => Model> = {
  'cnn-tiny': (data, extras) => cnn('cnn-tiny', [16, 16, 16], data, extras),
  cnn: (data, extras) => cnn('cnn', [32, 64, 64], data, extras),
  'fast-gn': (data, extras) => buildFastCnn('fast-gn', [32, 128, 128], 'group', data, extras),
  'fast-bn': (data, extras) => buildFastCnn('fast-bn', [32, 128, 128], 'batch', data, extras),
  'fast-narrow-bn': (data, extras) =>
    buildFastCnn('fast-narrow-bn', [32, 64, 64], 'batch', data, extras),
  'fast-wide-bn': (data, extras) =>
    buildFastCnn('fast-wide-bn', [64, 256, 256], 'batch', data, extras),
  /** The number is the count of residual blocks in each stage. */
  'resnet20-gn': (data, extras) => resnet('resnet20-gn', 3, 'group', data, extras),
  'resnet20-bn': (data, extras) => resnet('resnet20-bn', 3, 'batch', data, extras),
  'resnet20-evonorm': (data, extras) => resnet('resnet20-evonorm', 3, 'evo', data, extras),
  'resnet56-gn': (data, extras) => resnet('resnet56-gn', 9, 'group', data, extras),
  'resnet56-bn': (data, extras) => resnet('resnet56-bn', 9, 'batch', data, extras),
  // As in FLUTE (experiments/cv_lr_mnist) and FedML, but without the sigmoid that these apply
  // before the softmax, which limits the model's confidence.
  logistic: (data, extras) => buildRowModel('logistic', data, extras),
  mlp: (data, extras) => buildRowModel('mlp', data, extras),
  'mlp-ple': buildEncodingMlp,
  'own-layers': buildUserModel,
  'cnn-niid': (data, extras) => buildBenchmarkModel('cnn-niid', data, extras),
  'cnn-dropout': (data, extras) => buildBenchmarkModel('cnn-dropout', data, extras),
  'cnn-leaf': (data, extras) => buildBenchmarkModel('cnn-leaf', data, extras),
  'cnn-fedavg': (data, extras) => buildBenchmarkModel('cnn-fedavg', data, extras),
  /** The boolean turns on the paper's changes for small data sets. */
  vit: (data, extras) => vit('vit', false, data, extras),
  'vit-sl': (data, extras) => vit('vit-sl', true, data, extras),
  'dinov2-small': dinov2,
  // Models of text do not depend on the data: they always predict one of 256 bytes.
  'gpt-tiny': () => gpt('gpt-tiny'),
  'gpt-small': () => gpt('gpt-small'),
}

/**
 * The built-in models with BatchNorm. Whether a user's own layers have it is known only once they
 * are built.
 */
export const modelsWithBatchNorm: readonly ModelName[] = [
  'resnet20-bn',
  'resnet56-bn',
  'fast-bn',
  'fast-narrow-bn',
  'fast-wide-bn',
]

const builtModels = new Map<string, Model>()

/**
 * Returns the model of this name for such data. It is always the same object, so that workers in
 * one process can share what is compiled for it.
 */
export function buildModel(name: ModelName, data: DataShape, extras: ModelExtras = {}): Model {
  const key = isTextModel(name)
    ? name
    : `${name} ${data.imageShape} ${data.classes} ${JSON.stringify(extras)}`
  const model = builtModels.get(key) ?? builders[name](data, extras)
  builtModels.set(key, model)
  return model
}

/**
 * Lists the weights of a model's convolutions and dense layers, except the last layer, as matrices
 * [inputs, outputs]. It lists those of one `group` of parameters, and by default those that all
 * workers share.
 */
export function listInnerMatrices({ nodes }: Model, group?: Group): Matrix[] {
  const matrices = nodes
    .slice(
      0,
      nodes.findLastIndex(({ layer }) => 'weight' in layer),
    )
    .flatMap(({ layer }) => {
      if ((layer.op !== 'conv' && layer.op !== 'dense') || layer.weight.group !== group) return []
      const { offset, size, shape } = layer.weight
      const columns = shape[shape.length - 1]
      return [{ offset, rows: size / columns, columns }]
    })
  // Tied weights count once.
  return [...new Map(matrices.map((matrix) => [matrix.offset, matrix])).values()]
}
