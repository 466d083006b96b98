import type { Matrix } from '../base/orthogonal.ts'
import { benchmarkModel } from './benchmarks.ts'
import { cnn } from './cnn.ts'
import { dinov2 } from './dinov2.ts'
import { fast } from './fast.ts'
import { gpt, isTextModel } from './gpt.ts'
import { importedModel, isImported } from './imported.ts'
import { ownLayers } from './own-layers.ts'
import { resnet } from './resnet.ts'
import { encodingMlp, rowModel } from './rows.ts'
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

/** Layers that somebody has listed, or a graph that was imported. @throws LabError `model` */
export function layersOfUser(data: DataShape, extras: ModelExtras): Model {
  return (isImported({ model: 'own-layers', ...extras }) ? importedModel : ownLayers)(data, extras)
}

const builders: Record<ModelName, (data: DataShape, extras: ModelExtras) => Model> = {
  'cnn-tiny': (data, extras) => cnn('cnn-tiny', [16, 16, 16], data, extras),
  cnn: (data, extras) => cnn('cnn', [32, 64, 64], data, extras),
  'fast-gn': (data, extras) => fast('fast-gn', [32, 128, 128], 'group', data, extras),
  'fast-bn': (data, extras) => fast('fast-bn', [32, 128, 128], 'batch', data, extras),
  'fast-narrow-bn': (data, extras) => fast('fast-narrow-bn', [32, 64, 64], 'batch', data, extras),
  'fast-wide-bn': (data, extras) => fast('fast-wide-bn', [64, 256, 256], 'batch', data, extras),
  'resnet20-gn': (data, extras) => resnet('resnet20-gn', 3, 'group', data, extras),
  'resnet20-bn': (data, extras) => resnet('resnet20-bn', 3, 'batch', data, extras),
  'resnet20-evonorm': (data, extras) => resnet('resnet20-evonorm', 3, 'evo', data, extras),
  'resnet56-gn': (data, extras) => resnet('resnet56-gn', 9, 'group', data, extras),
  'resnet56-bn': (data, extras) => resnet('resnet56-bn', 9, 'batch', data, extras),
  // As in FLUTE (experiments/cv_lr_mnist) and FedML. These send its outputs through a sigmoid
  // before the softmax, which keeps them from being sure.
  logistic: (data, extras) => rowModel('logistic', data, extras),
  mlp: (data, extras) => rowModel('mlp', data, extras),
  'mlp-ple': encodingMlp,
  'own-layers': layersOfUser,
  'cnn-niid': (data, extras) => benchmarkModel('cnn-niid', data, extras),
  'cnn-dropout': (data, extras) => benchmarkModel('cnn-dropout', data, extras),
  'cnn-leaf': (data, extras) => benchmarkModel('cnn-leaf', data, extras),
  'cnn-fedavg': (data, extras) => benchmarkModel('cnn-fedavg', data, extras),
  vit: (data, extras) => vit('vit', false, data, extras),
  'vit-sl': (data, extras) => vit('vit-sl', true, data, extras),
  'dinov2-small': dinov2,
  // For text, the number of classes is that of the authors, and all text has the same bytes.
  'gpt-tiny': () => gpt('gpt-tiny'),
  'gpt-small': () => gpt('gpt-small'),
}

/** Own layers may have BatchNorm too, which only building them shows. */
export const modelsWithBatchNorm: readonly ModelName[] = [
  'resnet20-bn',
  'resnet56-bn',
  'fast-bn',
  'fast-narrow-bn',
  'fast-wide-bn',
]

const built = new Map<string, Model>()

/**
 * Returns the model of this name for such data. It is always the same object, so that workers in
 * one process can share what is compiled for it.
 */
export function buildModel(name: ModelName, data: DataShape, extras: ModelExtras = {}): Model {
  const key = isTextModel(name)
    ? name
    : `${name} ${data.imageShape} ${data.classes} ${JSON.stringify(extras)}`
  const model = built.get(key) ?? builders[name](data, extras)
  built.set(key, model)
  return model
}

/**
 * The weights inside a model as matrices [inputs, outputs]: those of convolutions and dense layers,
 * without the last layer's. By default the shared ones.
 */
export function innerMatrices({ nodes }: Model, group?: Group): Matrix[] {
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
