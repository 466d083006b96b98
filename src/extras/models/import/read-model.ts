/*
 * Turns the bytes of an ONNX file into a checked layer graph with its weights. The result is plain
 * data, so a page can compute it in a thread. A file may carry a witness: logits and gradients from
 * PyTorch, which the imported graph has to reproduce (witness.ts).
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
import { permuteAxes, SYNTHETIC_TENSOR_PREFIX } from '../export/state-dict.ts'
import { createElementReader, createImportError } from './constants.ts'
import { findLogitsOutput, findModelInput } from './input-output.ts'
import { type OnnxFile, type OnnxTensor, readOnnxFile } from './onnx-file.ts'
import { findTrainingFacts, type TrainingFacts } from './training-facts.ts'
import { translateOnnxGraph } from './translate.ts'
import { checkWitness } from './witness.ts'

/** 4 bytes for each parameter, and room for the graph. */
export const MAX_ONNX_BYTES = 4 * IMPORT_LIMITS.parameters + 32_000_000

export interface ReadOptions {
  /** The file's name, without its folder. */
  name: string
  normalization: LayerGraph['normalization']
  /** Reads a file with external data. It gets only names without a folder. */
  readExternalFile?(name: string): Promise<Uint8Array>
  /** The backend that recomputes the witness. The default is `simd`. */
  backend?: Backend
}

export interface ParsedOnnxModel {
  graph: LayerGraph
  /** All tensors, concatenated in the order of the graph and in the lab's memory layout. */
  values: Float32Array
  notes: string[]
}

/** @throws LabError `model` that names the file */
export const parseOnnxModel = (bytes: Uint8Array, options: ReadOptions): Promise<ParsedOnnxModel> =>
  parseAndCheckModel(bytes, options).catch((error: unknown) => {
    throw error instanceof LabError
      ? new LabError('model', `${options.name} ${error.message}`)
      : error
  })

async function parseAndCheckModel(
  bytes: Uint8Array,
  { name, normalization, readExternalFile, backend }: ReadOptions,
): Promise<ParsedOnnxModel> {
  if (bytes.length > MAX_ONNX_BYTES)
    throw createImportError(`has ${bytes.length} bytes; allowed: ${MAX_ONNX_BYTES}`)
  const file = readOnnxFile(bytes)
  if (file.producer === 'tabswarm' && file.hasClassNames)
    throw createImportError(
      'is the lab’s export for other programs, and cannot be trained. Take the .safetensors file of its run instead',
    )
  const input = findModelInput(file)
  const trainingFacts = findTrainingFacts(file)
  if (file.opset < 13)
    throw createImportError(`has opset ${file.opset}; allowed: 13 and newer${trainingFacts.advice}`)
  await addExternalData(file.initializers, readExternalFile)
  const { steps, createdTensors, notes } = translateOnnxGraph(
    file,
    input,
    findLogitsOutput(file, trainingFacts),
    trainingFacts,
  )
  const graph: LayerGraph = {
    file: name.slice(-200),
    normalization,
    input: input.image,
    steps,
    ...findUntrainedTensors(file, steps, trainingFacts),
  }
  const classCount = checkTrainable(graph, trainingFacts)
  const tensorsByName = new Map(
    [...file.initializers, ...createdTensors].map((tensor) => [tensor.name, tensor]),
  )
  const readWeights = (tensor: OriginalTensor) => {
    const [tensorName] = tensor
    return readPermutedWeights(tensorsByName.get(tensorName) as OnnxTensor, tensor)
  }
  const values = new Float32Array(countImportedWeights(JSON.stringify(graph)))
  let offset = 0
  for (const tensor of listGraphTensors(graph)) {
    values.set(readWeights(tensor), offset)
    const [, shape] = tensor
    offset += computeProduct(shape)
  }
  if (trainingFacts.witness) {
    const witnessBackend = backend ?? (await openBackend(await chooseBackend('simd')))
    const { logits: logitsError, gradient: gradientError } = await checkWitness(
      trainingFacts.witness,
      { ...input, graph, classes: classCount, readWeights },
      witnessBackend,
    )
    notes.unshift(
      `${name} matches PyTorch ${trainingFacts.witness.torch}: the relative error is ${logitsError.toExponential(0)} in the logits, and ${gradientError.toExponential(0)} in the worst gradient.`,
    )
  }
  return {
    graph,
    values,
    notes: [...trainingFacts.listNotes(steps), ...describeUntrainedTensors(graph), ...notes],
  }
}

/**
 * Returns the graph's lists of frozen tensors, of unused ones (`kept`) and of aliases. Empty lists
 * are left out, so that most graphs equal those that earlier releases have stored.
 */
function findUntrainedTensors(
  { initializers }: OnnxFile,
  steps: GraphStep[],
  { stateDictNames, aliases, isFrozen }: TrainingFacts,
) {
  const usedNames = new Set(listGraphTensors({ steps }).map(([name]) => name))
  const frozenNames = steps.flatMap((step) => {
    // BatchNorm's last two tensors are its running statistics.
    // They are frozen if its momentum (`follow`) is 0.
    const areStatisticsFrozen = step.op === 'batch-norm' && step.follow === 0
    const names = (step.tensors ?? []).map(([name]) => name)
    return names.filter((name, i) => (i < 2 ? isFrozen(name) : areStatisticsFrozen))
  })
  const unusedTensors = initializers
    .filter(({ name }) => stateDictNames.has(name) && !usedNames.has(name))
    .map(({ name, shape }): OriginalTensor => [name, shape])
  return {
    ...(frozenNames.length > 0 && { frozen: [...new Set(frozenNames)] }),
    ...(unusedTensors.length > 0 && { kept: unusedTensors }),
    ...(aliases.length > 0 && { aliases }),
  }
}

function describeUntrainedTensors({
  frozen: frozenNames = [],
  kept: unusedTensors = [],
}: LayerGraph): string[] {
  const names = [...frozenNames, ...unusedTensors.map(([name]) => name)].filter(
    (name) => !name.startsWith(SYNTHETIC_TENSOR_PREFIX),
  )
  return names.length > 0
    ? [
        `These tensors are frozen, buffers or unused, and keep their values: ${formatNameList(names)}.`,
      ]
    : []
}

/** Checks that the lab can build and train the graph, and returns its number of classes. */
function checkTrainable(graph: LayerGraph, { advice, areTiesKnown }: TrainingFacts): number {
  const graphJson = JSON.stringify(graph)
  const { steps: maxLayers, characters: maxCharacters } = IMPORT_LIMITS
  if (graph.steps.length > maxLayers || graphJson.length > maxCharacters)
    throw createImportError(
      `has ${graph.steps.length} layers, which take ${graphJson.length} characters; allowed: ${maxLayers} and ${maxCharacters}`,
    )
  const axisOrderByTensor = new Map<string, string>()
  for (const [name, , axisOrder] of graph.steps.flatMap(({ tensors = [] }) => tensors)) {
    // A tensor may be used twice only if the file says which weights are tied on purpose.
    if (axisOrderByTensor.has(name) && !areTiesKnown)
      throw createImportError(
        `uses ${quoteValue(name)} in several layers, which its exporter may have merged${advice}`,
      )
    if ((axisOrderByTensor.get(name) ?? String(axisOrder)) !== String(axisOrder))
      throw createImportError(`uses ${quoteValue(name)} both as it is and transposed`)
    axisOrderByTensor.set(name, String(axisOrder))
  }
  const head = findGraphHead(graph)
  if (!head) throw createImportError('has no Linear or Conv2d, which would give the classes')
  try {
    return buildModel(
      'own-layers',
      { imageShape: graph.input, classes: countHeadClasses(head) },
      { layers: graphJson, pixels: backbone.input },
    ).classes
  } catch (error) {
    throw error instanceof LabError
      ? createImportError(`cannot be trained: ${error.message}`)
      : error
  }
}

/** Fills in the `raw` bytes of tensors that ONNX stores in other files. */
async function addExternalData(
  tensors: OnnxTensor[],
  readExternalFile: ReadOptions['readExternalFile'],
): Promise<void> {
  const files = new Map<string, Uint8Array>()
  let externalBytes = 0
  for (const tensor of tensors.filter(({ external }) => external.has('location'))) {
    const [name = '', offset = '0', length] = ['location', 'offset', 'length'].map((key) =>
      tensor.external.get(key),
    )
    const isPlainFileName = /^[^/\\:\0]+$/.test(name) && !/^\.+$/.test(name)
    if (!isPlainFileName)
      throw createImportError(`has its weights in ${quoteValue(name)}; allowed: a file beside it`)
    if (!readExternalFile)
      throw createImportError(
        `has its weights in ${quoteValue(name)}, which was not given. Export one file, with external_data=False`,
      )
    const data = files.get(name) ?? (await readExternalFile(name))
    externalBytes += files.has(name) ? 0 : data.length
    if (externalBytes > MAX_ONNX_BYTES)
      throw createImportError(`has more than ${MAX_ONNX_BYTES} bytes in other files`)
    files.set(name, data)
    if (!/^\d+$/.test(offset + (length ?? '')))
      throw createImportError(
        `is damaged: ${quoteValue(tensor.name)} has no place in ${quoteValue(name)}`,
      )
    tensor.raw = data.subarray(
      Number(offset),
      length === undefined ? undefined : Number(offset) + Number(length),
    )
  }
}

/** Reads a tensor's values, and permutes them into the lab's memory layout. */
function readPermutedWeights(
  tensor: OnnxTensor,
  [name, shape, axisOrder = []]: OriginalTensor,
): Float32Array {
  const valueAt = createElementReader(tensor)
  const values = new Float32Array(computeProduct(shape))
  for (let i = 0; i < values.length; i++) values[i] = valueAt(i)
  if (!values.every(Number.isFinite))
    throw createImportError(`has a weight in ${quoteValue(name)} that is no number`)
  return permuteAxes(values, shape, axisOrder)
}
