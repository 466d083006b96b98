/*
 * Imports a PyTorch image classifier from an ONNX file. Pages load this only when somebody brings such a file.
 *
 *     const imported = await importOnnx(bytes, { name: 'model.onnx' })
 *     const { config } = resolve({ dataset: 'cifar10', ...imported.settings }, { found: imported.found })
 *     const workers = workersFrom(imported.startOf(config), config)
 */

import { countOfWeights, hashOfWeights, importedIn } from '../../../cluster/index.ts'
import {
  backbone,
  buildModel,
  headOfGraph,
  IMPORT_LIMITS,
  imagesOf,
  LabError,
  type LayerGraph,
  named,
  normalizations,
  type OriginalTensor,
  type Provenance,
  plainModelOf,
  productOf,
  type RunConfig,
  readLayerGraph,
  type Step,
  shown,
  type TrainedModel,
} from '../../../engine/index.ts'
import { permuted } from '../export/state-dict.ts'
import { FLOAT, unsupported } from './constants.ts'
import { type OnnxFile, type OnnxTensor, readOnnxFile } from './onnx-file.ts'
import { translate } from './translate.ts'

export const MAX_ONNX_BYTES = 4 * IMPORT_LIMITS.parameters + 32_000_000
const RIGHT_CALL = 'torch.onnx.export(model.train(), (x,), "model.onnx", optimize=False, external_data=False)'

export interface ImportOptions {
  /** of the file, without its folder */
  name: string
  /** `dataset`, `imagenet`, `none`, or MEAN/STD, each with commas between the channels */
  normalization?: string
  /** Reads a file with external data. It gets only names without a folder. */
  readBeside?(name: string): Promise<Uint8Array>
}

export interface Imported {
  settings: { model: 'own-layers'; layers: string }
  /** for the resolver: that the run begins from a file, and from which */
  found: { parent: string }
  /** all tensors, in the order of the graph and in the lab's layout */
  values: Float32Array
  /** What a run with these settings begins with. The head is fresh if it has another number of classes. */
  startOf(config: RunConfig): TrainedModel
  notesFor(config: RunConfig): string[]
}

/** @throws LabError `model` that names the file */
export async function importOnnx(bytes: Uint8Array, options: ImportOptions): Promise<Imported> {
  const normalization = normalizationOf(options.normalization)
  try {
    return await imported(bytes, { file: options.name.slice(-200), normalization }, options.readBeside)
  } catch (error) {
    throw error instanceof LabError ? new LabError('model', `${options.name} ${error.message}`) : error
  }
}

function normalizationOf(typed = 'dataset'): LayerGraph['normalization'] {
  if (Object.hasOwn(normalizations, typed)) return normalizations[typed]
  const lists = typed.split('/').map((list) => list.split(',').map((number) => (number.trim() === '' ? Number.NaN : Number(number))))
  const [mean, std] = lists
  const isList = (list: number[]) => [1, 3].includes(list.length) && list.every(Number.isFinite)
  if (lists.length === 2 && lists.every(isList) && std.every((one) => one > 0)) return { mean, std }
  throw new LabError(
    'model',
    `normalization: got ${shown(typed)}; allowed: dataset, imagenet, none, or MEAN/STD with one or three numbers each, such as 0.5/0.5`,
  )
}

async function imported(bytes: Uint8Array, about: Pick<LayerGraph, 'file' | 'normalization'>, readBeside: ImportOptions['readBeside']) {
  if (bytes.length > MAX_ONNX_BYTES) throw unsupported(`has ${bytes.length} bytes; allowed: ${MAX_ONNX_BYTES}`)
  const file = readOnnxFile(bytes)
  if (file.opset < 13) throw unsupported(`has opset ${file.opset}; allowed: 13 and newer. Export it with ${RIGHT_CALL}`)
  const listed = tensorsInSignature(file)
  refuseOptimized(file, listed)
  await addExternalData(file.initializers, readBeside)
  const { notes, ...translated } = translate(file)
  const graph: LayerGraph = { ...about, ...translated }
  const tensors = graph.steps.flatMap((step) => step.tensors ?? [])
  refuseUntrainable(file, graph, listed)
  const layers = JSON.stringify(graph)
  const { steps, characters } = IMPORT_LIMITS
  if (graph.steps.length > steps || layers.length > characters)
    throw unsupported(`has ${graph.steps.length} layers, which take ${layers.length} characters; allowed: ${steps} and ${characters}`)
  const head = headOfGraph(graph)
  if (!head || !('out' in head)) throw unsupported('has no Linear or Conv2d as its last layer with weights, which would give the classes')
  try {
    buildModel('own-layers', { imageShape: graph.input, classes: head.out }, { layers, pixels: backbone.input })
  } catch (error) {
    throw error instanceof LabError ? unsupported(`cannot be trained: ${error.message}`) : error
  }
  const initializers = new Map(file.initializers.map((tensor) => [tensor.name, tensor]))
  const values = new Float32Array(countOfWeights(layers))
  let offset = 0
  for (const tensor of tensors) {
    values.set(valuesOf(initializers.get(tensor[0]) as OnnxTensor, tensor), offset)
    offset += productOf(tensor[1])
  }
  return importedOf(graph, values, notes)
}

/** A function of its own, so that its result keeps nothing of the file in memory. */
function importedOf(graph: LayerGraph, values: Float32Array, notes: string[]): Imported {
  return {
    settings: { model: 'own-layers', layers: JSON.stringify(graph) },
    found: { parent: JSON.stringify({ from: { file: graph.file, sha256: hashOfWeights(values) } } satisfies Provenance) },
    values,
    startOf: (config) => importedIn(config, values),
    notesFor: (config) => [aboutImages(config), ...aboutHead(graph, config), ...notes],
  }
}

/** What the default exporter lists as the model's own tensors, and whether each is a parameter. Files of the legacy exporter have no such list. */
function tensorsInSignature({ signature }: OnnxFile): Map<string, boolean> {
  const found = [...signature.matchAll(/(PARAMETER|BUFFER|CONSTANT_TENSOR) target='([^'\n]{1,200})'/g)]
  return new Map(found.filter(([, , name]) => !name.endsWith('num_batches_tracked')).map(([, kind, name]) => [name, kind === 'PARAMETER']))
}

/** An optimized graph computes the same in an evaluation, but is another model to train, and its weights would not fit the original. */
function refuseOptimized({ initializers }: OnnxFile, listed: ReadonlyMap<string, boolean>): void {
  const names = new Set(initializers.map(({ name }) => name))
  const missing = [...listed].flatMap(([name, isParameter]) => (isParameter && !names.has(name) ? [name] : []))
  const renamed = [...names].filter((name) => name.startsWith('onnx::'))
  const what =
    missing.length > 0
      ? `lacks the parameters ${named(missing)}: the exporter has folded BatchNorm or merged tensors, or they are tied or unused`
      : `has ${named(renamed)} in place of parameters: the exporter has folded BatchNorm or changed weights`
  if (missing.length + renamed.length > 0) throw unsupported(`${what}. Export it with ${RIGHT_CALL}`)
}

/** Every tensor of a step is trained, and is written back under its one name. */
function refuseUntrainable({ initializers }: OnnxFile, { steps }: LayerGraph, listed: ReadonlyMap<string, boolean>): void {
  const used = new Set<string>()
  for (const { tensors = [] } of steps)
    for (const [i, [name]] of tensors.entries()) {
      if (used.has(name))
        throw unsupported(
          `uses ${shown(name)} in several layers. Tied weights cannot be trained; if the exporter has merged them, use ${RIGHT_CALL}`,
        )
      if (i < 2 && listed.size > 0 && !listed.get(name))
        throw unsupported(
          `computes with ${shown(name)}, which is no parameter; of buffers, only BatchNorm’s running statistics are allowed`,
        )
      used.add(name)
    }
  const isWeight = ({ name, type, shape }: OnnxTensor) => (listed.size > 0 ? listed.get(name) : type === FLOAT && shape.length > 0)
  const unused = initializers.filter((tensor) => isWeight(tensor) && !used.has(tensor.name)).map(({ name }) => name)
  if (unused.length > 0)
    throw unsupported(`has parameters that its first output would not train, such as those of an auxiliary head: ${named(unused)}`)
}

async function addExternalData(tensors: OnnxTensor[], readBeside: ImportOptions['readBeside']): Promise<void> {
  const files = new Map<string, Uint8Array>()
  let bytes = 0
  for (const tensor of tensors.filter(({ external }) => external.has('location'))) {
    const [name = '', offset = '0', length] = ['location', 'offset', 'length'].map((key) => tensor.external.get(key))
    if (!/^[^/\\:\0]+$/.test(name) || /^\.+$/.test(name)) throw unsupported(`has its weights in ${shown(name)}; allowed: a file beside it`)
    if (!readBeside) throw unsupported(`has its weights in ${shown(name)}, which was not given. Export one file, with ${RIGHT_CALL}`)
    const data = files.get(name) ?? (await readBeside(name))
    bytes += files.has(name) ? 0 : data.length
    if (bytes > MAX_ONNX_BYTES) throw unsupported(`has more than ${MAX_ONNX_BYTES} bytes in other files`)
    files.set(name, data)
    if (!/^\d+$/.test(offset + (length ?? ''))) throw unsupported(`is damaged: ${shown(tensor.name)} has no place in ${shown(name)}`)
    tensor.raw = data.subarray(Number(offset), length === undefined ? undefined : Number(offset) + Number(length))
  }
}

/** In the lab's layout. */
function valuesOf({ raw, listed }: OnnxTensor, [name, shape, order]: OriginalTensor): Float32Array {
  if ((raw ? raw.length / 4 : listed.length) !== productOf(shape))
    throw unsupported(`is damaged: ${shown(name)} has no ${shape.join(' x ')} values`)
  const values = raw ? new Float32Array(new Uint8Array(raw).buffer) : Float32Array.from(listed)
  if (!values.every(Number.isFinite)) throw unsupported(`has a weight in ${shown(name)} that is no number`)
  return order ? permuted(values, shape, order) : values
}

function aboutImages(config: RunConfig): string {
  const { file, input, normalization } = readLayerGraph(config.layers)
  const data = imagesOf(config)
  const { mean, std } = normalization === 'dataset' ? data : normalization
  const scaled = String(data.imageShape) === String(input) ? '' : `scaled from ${data.imageShape.join(' x ')} to ${input.join(' x ')}, and `
  const numbers = (list: readonly number[]) => list.map((value) => Number(value.toFixed(4))).join(', ')
  return `Training begins from the weights in ${file}. Images are ${scaled}normalized with mean ${numbers(mean)} and std ${numbers(std)}${normalization === 'dataset' ? ', those of the data set' : ''}.`
}

function aboutHead(graph: LayerGraph, config: RunConfig): string[] {
  const { out: outputs, tensors = [] } = headOfGraph(graph) as Extract<Step, { out: number }>
  const { classes } = plainModelOf(config)
  const names = tensors.map(([name]) => name).join(' and ')
  return outputs === classes ? [] : [`The model has ${outputs} classes and the data ${classes}, so its head starts fresh: ${names}.`]
}
