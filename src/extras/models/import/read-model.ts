/*
 * From the bytes of an ONNX file to a checked graph with its weights. The result is plain data, so
 * a page computes it in a thread.
 */

import { countImportedWeights } from '../../../cluster/index.ts'
import {
  type Backend,
  backbone,
  buildModel,
  chooseBackend,
  computeProduct,
  countHeadClasses,
  findGraphHead,
  formatNameList,
  type GraphStep,
  IMPORT_LIMITS,
  LabError,
  type LayerGraph,
  listGraphTensors,
  type OriginalTensor,
  openBackend,
  quoteValue,
} from '../../../engine/index.ts'
import { permuted, UNNAMED } from '../export/state-dict.ts'
import { readerOf, unsupported } from './constants.ts'
import { inputOf, outputOf } from './ends.ts'
import { type OnnxFile, type OnnxTensor, readOnnxFile } from './onnx-file.ts'
import { factsOf, type TrainingFacts } from './training-facts.ts'
import { translate } from './translate.ts'
import { checkWitness } from './witness.ts'

export const MAX_ONNX_BYTES = 4 * IMPORT_LIMITS.parameters + 32_000_000

export interface ReadOptions {
  /** of the file, without its folder */
  name: string
  normalization: LayerGraph['normalization']
  /** Reads a file with external data. It gets only names without a folder. */
  readBeside?(name: string): Promise<Uint8Array>
  /** on which the witness is recomputed; default: `simd` */
  backend?: Backend
}

export interface ReadModel {
  graph: LayerGraph
  /** all tensors, in the order of the graph and in the lab's layout */
  values: Float32Array
  notes: string[]
}

/** @throws LabError `model` that names the file */
export const readModel = (bytes: Uint8Array, options: ReadOptions): Promise<ReadModel> =>
  checked(bytes, options).catch((error: unknown) => {
    throw error instanceof LabError
      ? new LabError('model', `${options.name} ${error.message}`)
      : error
  })

async function checked(
  bytes: Uint8Array,
  { name, normalization, readBeside, backend }: ReadOptions,
): Promise<ReadModel> {
  if (bytes.length > MAX_ONNX_BYTES)
    throw unsupported(`has ${bytes.length} bytes; allowed: ${MAX_ONNX_BYTES}`)
  const file = readOnnxFile(bytes)
  const [input, facts] = [inputOf(file), factsOf(file)]
  if (file.opset < 13)
    throw unsupported(`has opset ${file.opset}; allowed: 13 and newer${facts.advice}`)
  await addExternalData(file.initializers, readBeside)
  const { steps, made, notes } = translate(file, input, outputOf(file, facts), facts)
  const graph: LayerGraph = {
    file: name.slice(-200),
    normalization,
    input: input.image,
    steps,
    ...untrained(file, steps, facts),
  }
  const classes = checkTrainable(graph, facts)
  const sources = new Map([...file.initializers, ...made].map((tensor) => [tensor.name, tensor]))
  const valuesOf = (tensor: OriginalTensor) =>
    weightsIn(sources.get(tensor[0]) as OnnxTensor, tensor)
  const values = new Float32Array(countImportedWeights(JSON.stringify(graph)))
  let offset = 0
  for (const tensor of listGraphTensors(graph)) {
    values.set(valuesOf(tensor), offset)
    offset += computeProduct(tensor[1])
  }
  if (facts.witness) {
    const computer = backend ?? (await openBackend(await chooseBackend('simd')))
    const { logits, gradient } = await checkWitness(
      facts.witness,
      { ...input, graph, classes, valuesOf },
      computer,
    )
    notes.unshift(
      `${name} matches PyTorch ${facts.witness.torch}: the relative error is ${logits.toExponential(0)} in the logits, and ${gradient.toExponential(0)} in the worst gradient.`,
    )
  }
  return { graph, values, notes: [...facts.notesOn(steps), ...aboutUntrained(graph), ...notes] }
}

/** Empty lists are left out, so that most graphs are those of earlier releases. */
function untrained(
  { initializers }: OnnxFile,
  steps: GraphStep[],
  { original, aliases, isFrozen }: TrainingFacts,
) {
  const used = new Set(listGraphTensors({ steps }).map(([name]) => name))
  const frozen = steps.flatMap((step) => {
    // BatchNorm's last two tensors are its running statistics.
    const isInEval = step.op === 'batch-norm' && step.follow === 0
    return (step.tensors ?? []).flatMap(([name], i) =>
      (i < 2 ? isFrozen(name) : isInEval) ? [name] : [],
    )
  })
  const kept = initializers
    .filter(({ name }) => original.has(name) && !used.has(name))
    .map(({ name, shape }): OriginalTensor => [name, shape])
  return {
    ...(frozen.length > 0 && { frozen: [...new Set(frozen)] }),
    ...(kept.length > 0 && { kept }),
    ...(aliases.length > 0 && { aliases }),
  }
}

function aboutUntrained({ frozen = [], kept = [] }: LayerGraph): string[] {
  const names = [...frozen, ...kept.map(([name]) => name)].filter(
    (name) => !name.startsWith(UNNAMED),
  )
  return names.length > 0
    ? [
        `These tensors are frozen, buffers or unused, and keep their values: ${formatNameList(names)}.`,
      ]
    : []
}

/** @returns its number of classes */
function checkTrainable(graph: LayerGraph, { advice, knowsTies }: TrainingFacts): number {
  const layers = JSON.stringify(graph)
  const { steps, characters } = IMPORT_LIMITS
  if (graph.steps.length > steps || layers.length > characters)
    throw unsupported(
      `has ${graph.steps.length} layers, which take ${layers.length} characters; allowed: ${steps} and ${characters}`,
    )
  const layouts = new Map<string, string>()
  for (const [name, , order] of graph.steps.flatMap(({ tensors = [] }) => tensors)) {
    if (layouts.has(name) && !knowsTies)
      throw unsupported(
        `uses ${quoteValue(name)} in several layers, which its exporter may have merged${advice}`,
      )
    if ((layouts.get(name) ?? String(order)) !== String(order))
      throw unsupported(`uses ${quoteValue(name)} both as it is and transposed`)
    layouts.set(name, String(order))
  }
  const head = findGraphHead(graph)
  if (!head) throw unsupported('has no Linear or Conv2d, which would give the classes')
  try {
    return buildModel(
      'own-layers',
      { imageShape: graph.input, classes: countHeadClasses(head) },
      { layers, pixels: backbone.input },
    ).classes
  } catch (error) {
    throw error instanceof LabError ? unsupported(`cannot be trained: ${error.message}`) : error
  }
}

async function addExternalData(
  tensors: OnnxTensor[],
  readBeside: ReadOptions['readBeside'],
): Promise<void> {
  const files = new Map<string, Uint8Array>()
  let bytes = 0
  for (const tensor of tensors.filter(({ external }) => external.has('location'))) {
    const [name = '', offset = '0', length] = ['location', 'offset', 'length'].map((key) =>
      tensor.external.get(key),
    )
    if (!/^[^/\\:\0]+$/.test(name) || /^\.+$/.test(name))
      throw unsupported(`has its weights in ${quoteValue(name)}; allowed: a file beside it`)
    if (!readBeside)
      throw unsupported(
        `has its weights in ${quoteValue(name)}, which was not given. Export one file, with external_data=False`,
      )
    const data = files.get(name) ?? (await readBeside(name))
    bytes += files.has(name) ? 0 : data.length
    if (bytes > MAX_ONNX_BYTES)
      throw unsupported(`has more than ${MAX_ONNX_BYTES} bytes in other files`)
    files.set(name, data)
    if (!/^\d+$/.test(offset + (length ?? '')))
      throw unsupported(
        `is damaged: ${quoteValue(tensor.name)} has no place in ${quoteValue(name)}`,
      )
    tensor.raw = data.subarray(
      Number(offset),
      length === undefined ? undefined : Number(offset) + Number(length),
    )
  }
}

/** In the lab's layout. */
function weightsIn(tensor: OnnxTensor, [name, shape, order = []]: OriginalTensor): Float32Array {
  const [valueAt, values] = [readerOf(tensor), new Float32Array(computeProduct(shape))]
  for (let i = 0; i < values.length; i++) values[i] = valueAt(i)
  if (!values.every(Number.isFinite))
    throw unsupported(`has a weight in ${quoteValue(name)} that is no number`)
  return permuted(values, shape, order)
}
