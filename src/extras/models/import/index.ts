/*
 * Imports a PyTorch image classifier from an ONNX file. Pages load this only when somebody brings
 * such a file.
 *
 *     const imported = await importOnnx(bytes, { name: 'model.onnx' })
 *     const settings = { dataset: 'cifar10', ...imported.settings }
 *     const { config } = resolveConfig(settings, { detectedValues: imported.detectedValues })
 *     const workers = createWorkersFromModel(imported.buildInitialModel(config), config)
 */

import { buildImportedModel, hashWeights } from '../../../cluster/index.ts'
import {
  countHeadClasses,
  findGraphHead,
  IMAGE_STATISTICS_SYNTAX,
  LabError,
  type LayerGraph,
  normalizations,
  type Provenance,
  parseImageStatistics,
  quoteValue,
  type RunConfig,
  readLayerGraph,
  resolveInputFormat,
  type TrainedModel,
} from '../../../engine/index.ts'
import { type ParsedOnnxModel, parseOnnxModel, type ReadOptions } from './read-model.ts'

export { MAX_ONNX_BYTES } from './read-model.ts'

export interface ImportOptions extends Omit<ReadOptions, 'normalization'> {
  /** One of `dataset`, `imagenet` and `none`, or MEAN/STD with commas between the channels. */
  normalization?: string
}

export interface OnnxImport {
  /** The run's settings for this model. `layers` is its layer graph as JSON. */
  settings: { model: 'own-layers'; layers: string }
  /**
   * For the settings resolver: `parent` is JSON that names the file and the hash of the weights
   * from which the run begins.
   */
  detectedValues: { parent: string }
  /** All tensors, concatenated in the order of the graph and in the lab's memory layout. */
  values: Float32Array
  /**
   * Returns the model with which a run begins. Its head is initialized afresh if the data has
   * another number of classes.
   */
  buildInitialModel(config: RunConfig): TrainedModel
  /** Returns sentences for the user about how the model is adapted and trained. */
  listNotes(config: RunConfig): string[]
}

/** @throws LabError `model` that names the file */
export async function importOnnx(bytes: Uint8Array, options: ImportOptions): Promise<OnnxImport> {
  return toOnnxImport(
    await parseOnnxModel(bytes, {
      ...options,
      normalization: parseNormalization(options.normalization),
    }),
  )
}

/** @throws LabError `model` */
export function parseNormalization(text = 'dataset'): LayerGraph['normalization'] {
  if (Object.hasOwn(normalizations, text)) return normalizations[text]
  const statistics = parseImageStatistics(text)
  if (statistics) return statistics
  throw new LabError(
    'model',
    `normalization: got ${quoteValue(text)}; allowed: dataset, imagenet, none, or ${IMAGE_STATISTICS_SYNTAX}`,
  )
}

export function toOnnxImport({ graph, values, notes }: ParsedOnnxModel): OnnxImport {
  return {
    settings: { model: 'own-layers', layers: JSON.stringify(graph) },
    detectedValues: {
      parent: JSON.stringify({
        from: { file: graph.file, sha256: hashWeights(values) },
      } satisfies Provenance),
    },
    values,
    buildInitialModel: (config) => buildImportedModel(config, values),
    listNotes: (config) => [describeImages(config), ...describeHead(graph, config), ...notes],
  }
}

function describeImages(config: RunConfig): string {
  const { file, input, normalization } = readLayerGraph(config.layers)
  const inputFormat = resolveInputFormat(config)
  const { mean, std } = normalization === 'dataset' ? inputFormat : normalization
  const isSameShape = String(inputFormat.imageShape) === String(input)
  const scalingClause = isSameShape
    ? ''
    : `scaled from ${inputFormat.imageShape.join(' x ')} to ${input.join(' x ')}, and `
  let sourceClause = ''
  if (normalization === 'dataset') {
    const lacksStatistics =
      config.dataset === 'own' && !parseImageStatistics(config.imageStatistics)
    sourceClause = `, those of ${lacksStatistics ? 'CIFAR-10' : 'the data set'}`
  }
  const formatNumbers = (list: readonly number[]) =>
    list.map((value) => Number(value.toFixed(4))).join(', ')
  return `Training begins from the weights in ${file}. Images are ${scalingClause}normalized with mean ${formatNumbers(mean)} and std ${formatNumbers(std)}${sourceClause}.`
}

function describeHead(graph: LayerGraph, config: RunConfig): string[] {
  const head = findGraphHead(graph)
  const { classNames } = resolveInputFormat(config)
  if (head && countHeadClasses(head) !== classNames.length)
    return [
      `The model has ${countHeadClasses(head)} classes and the data ${classNames.length}, so its head starts fresh: ${head.tensors?.map(([name]) => name).join(' and ')}.`,
    ]
  // `out` is the head's number of outputs.
  return head?.out === 1
    ? [
        `The model’s single logit stands for the class ${quoteValue(classNames[1])}, and is trained with the binary cross-entropy.`,
      ]
    : []
}
