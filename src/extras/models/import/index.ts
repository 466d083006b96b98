/*
 * Imports a PyTorch image classifier from an ONNX file. Pages load this only when somebody brings
 * such a file.
 *
 *     const imported = await importOnnx(bytes, { name: 'model.onnx' })
 *     const { config } = resolve({ dataset: 'cifar10', ...imported.settings }, { found: imported.found })
 *     const workers = createWorkersFromModel(imported.startOf(config), config)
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
import { type ReadModel, type ReadOptions, readModel } from './read-model.ts'

export { MAX_ONNX_BYTES } from './read-model.ts'

export interface ImportOptions extends Omit<ReadOptions, 'normalization'> {
  /** `dataset`, `imagenet`, `none`, or MEAN/STD, each with commas between the channels */
  normalization?: string
}

export interface Imported {
  settings: { model: 'own-layers'; layers: string }
  /** for the resolver: that the run begins from a file, and from which */
  found: { parent: string }
  /** all tensors, in the order of the graph and in the lab's layout */
  values: Float32Array
  /**
   * What a run with these settings begins with. The head is fresh if it has another number of
   * classes.
   */
  startOf(config: RunConfig): TrainedModel
  notesFor(config: RunConfig): string[]
}

/** @throws LabError `model` that names the file */
export async function importOnnx(bytes: Uint8Array, options: ImportOptions): Promise<Imported> {
  return importedOf(
    await readModel(bytes, { ...options, normalization: normalizationOf(options.normalization) }),
  )
}

/** @throws LabError `model` */
export function normalizationOf(typed = 'dataset'): LayerGraph['normalization'] {
  if (Object.hasOwn(normalizations, typed)) return normalizations[typed]
  const statistics = parseImageStatistics(typed)
  if (statistics) return statistics
  throw new LabError(
    'model',
    `normalization: got ${quoteValue(typed)}; allowed: dataset, imagenet, none, or ${IMAGE_STATISTICS_SYNTAX}`,
  )
}

export function importedOf({ graph, values, notes }: ReadModel): Imported {
  return {
    settings: { model: 'own-layers', layers: JSON.stringify(graph) },
    found: {
      parent: JSON.stringify({
        from: { file: graph.file, sha256: hashWeights(values) },
      } satisfies Provenance),
    },
    values,
    startOf: (config) => buildImportedModel(config, values),
    notesFor: (config) => [aboutImages(config), ...aboutHead(graph, config), ...notes],
  }
}

function aboutImages(config: RunConfig): string {
  const { file, input, normalization } = readLayerGraph(config.layers)
  const data = resolveInputFormat(config)
  const { mean, std } = normalization === 'dataset' ? data : normalization
  const scaled =
    String(data.imageShape) === String(input)
      ? ''
      : `scaled from ${data.imageShape.join(' x ')} to ${input.join(' x ')}, and `
  const numbers = (list: readonly number[]) =>
    list.map((value) => Number(value.toFixed(4))).join(', ')
  return `Training begins from the weights in ${file}. Images are ${scaled}normalized with mean ${numbers(mean)} and std ${numbers(std)}${normalization === 'dataset' ? `, those of ${config.dataset === 'own' && !parseImageStatistics(config.imageStatistics) ? 'CIFAR-10' : 'the data set'}` : ''}.`
}

function aboutHead(graph: LayerGraph, config: RunConfig): string[] {
  const [head, { classNames }] = [findGraphHead(graph), resolveInputFormat(config)]
  if (head && countHeadClasses(head) !== classNames.length)
    return [
      `The model has ${countHeadClasses(head)} classes and the data ${classNames.length}, so its head starts fresh: ${head.tensors?.map(([name]) => name).join(' and ')}.`,
    ]
  return head?.out === 1
    ? [
        `The model’s single logit stands for the class ${quoteValue(classNames[1])}, and is trained with the binary cross-entropy.`,
      ]
    : []
}
