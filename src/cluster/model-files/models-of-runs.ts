/*
 * Converts between runs and trained models: describes the weights that a run has trained, and
 * builds the starting state of a run from a trained or an imported (ONNX) model.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'
import {
  buildBaseModel,
  computeProduct,
  copyToLayout,
  findContentSplit,
  findRemovalStep,
  findUserData,
  hasDpOnOwnData,
  hasGroups,
  IMPORT_LIMITS,
  type InputSettings,
  initialParameters,
  initialState,
  isPretrained,
  joinWeights,
  LabError,
  type Lora,
  listGraphTensors,
  listTensors,
  MODEL_VECTOR_NAME,
  type PrivacyBudget,
  type Provenance,
  parseProvenance,
  pickLoraSettings,
  quoteValue,
  type RunConfig,
  readLayerGraph,
  readStartingSnapshot,
  resolveInputFormat,
  sum,
  type TrainedModel,
  withGroups,
} from '../../engine/index.ts'
import { zeroPayload } from '../../p2p/index.ts'
import { countWorkers, readSavedWorker } from '../simulation/simulation.ts'
import type { SavedWorkers, SimulatedWorkerState } from '../simulation/types.ts'
import { buildRunModel, extractSharedPart } from '../worker/run-model.ts'

/**
 * Returns a run's weights together with the architecture and the input format that they belong to.
 */
export const toTrainedModel = (
  config: InputSettings &
    Pick<RunConfig, 'model'> &
    Partial<Pick<RunConfig, 'whitening' | 'layers'> & Lora>,
  weights: Float32Array,
): TrainedModel => ({
  model: config.model,
  ...(config.whitening && { whitening: true }),
  ...(config.model === 'own-layers' && { layers: config.layers }),
  ...(isPretrained(config.model) && pickLoraSettings(config)),
  weights,
  ...resolveInputFormat(config),
})

/**
 * Returns a run's trained model with its provenance: its data, the model from which it started, and
 * the privacy budget that it has spent.
 */
export function toModelWithProvenance(
  config: RunConfig,
  weights: Float32Array,
  privacyBudget?: Pick<PrivacyBudget, 'rho' | 'isPublic'> | null,
  dataProvenance?: Provenance,
): TrainedModel {
  const { dataset, heldOutImages, parent } = config
  const privacy = privacyBudget
    ? {
        rho: privacyBudget.rho,
        isPublic: privacyBudget.isPublic,
        neighbors: 'add-or-remove' as const,
      }
    : undefined
  return {
    ...toTrainedModel(config, weights),
    provenance: {
      dataset,
      heldOutImages,
      ...(findUserData(config) &&
        config.testSplit !== 'given' && { contentSplit: findContentSplit(config) }),
      // A fingerprint would reveal an example to whoever knows the others.
      ...(!hasDpOnOwnData(config) && dataProvenance),
      privacy,
      from: parseProvenance(parent)?.from,
    },
  }
}

/**
 * Returns the models of a checkpoint, as a file has them: that of its first worker, and the mean over
 * the workers. Personal tensors are the first worker's.
 */
export async function averageStates(
  config: RunConfig,
  workers: SavedWorkers,
): Promise<{ own: Float32Array; averaged: Float32Array }> {
  const first = (await readSavedWorker(workers, 0)) as SimulatedWorkerState
  // A worker that the settings have removed is saved too, with its old model.
  const count = countWorkers(config, workers) - Number(first.steps > findRemovalStep(config))
  const readShared = ({ algorithm, modelState }: SimulatedWorkerState) =>
    joinWeights(algorithm.vectors[MODEL_VECTOR_NAME], modelState)
  const mean = new Float32Array(readShared(first).length)
  for (let rank = 0; rank < count; rank++) {
    const shared = readShared((await readSavedWorker(workers, rank)) as SimulatedWorkerState)
    for (let i = 0; i < mean.length; i++) mean[i] += shared[i] / count
  }
  const baseModel = buildBaseModel(config)
  // A file has none of the pretrained weights.
  const { start, toFileWeights } = await buildRunModel(
    { ...config },
    baseModel,
    first.start ?? initialParameters(baseModel, config.seed),
    async () => new Uint8Array(),
  )
  const sharedSize = first.algorithm.vectors[MODEL_VECTOR_NAME].length
  const complete = (shared: Float32Array) => {
    const parameters = start.slice()
    parameters.set(shared.subarray(0, sharedSize))
    parameters.set(first.personal?.memory?.vectors[MODEL_VECTOR_NAME] ?? [], sharedSize)
    const state = (first.personal?.state ?? first.modelState)?.slice() ?? null
    state?.set(shared.subarray(sharedSize))
    return toFileWeights({ parameters, state })
  }
  return { own: complete(readShared(first)), averaged: complete(mean) }
}

export const hashWeights = ({ buffer, byteOffset, byteLength }: Float32Array): string =>
  bytesToHex(sha256(new Uint8Array(buffer, byteOffset, byteLength)))

const listImportedTensors = (layers: string) => listGraphTensors(readLayerGraph(layers))

/**
 * Returns the number of values in the file of an imported model. The graph may come from another
 * tab, so the number is capped at twice the limit for parameters, which leaves room for BatchNorm's
 * statistics.
 */
export const countImportedWeights = (layers: string): number =>
  Math.min(
    2 * IMPORT_LIMITS.parameters,
    sum(listImportedTensors(layers).map(([, shape]) => computeProduct(shape))),
  )

/**
 * Returns the model from which a run with an imported graph starts. Its head is initialized anew if
 * it has another number of classes.
 * @param values the imported tensors, concatenated in the order of the graph
 */
export function buildImportedModel(config: RunConfig, values: Float32Array): TrainedModel {
  const model = buildBaseModel(config)
  const isComplete = values.length === model.size + model.stateSize
  const weights = isComplete
    ? new Float32Array(values.length)
    : joinWeights(initialParameters(model, config.seed), initialState(model))
  const targetsByName = new Map(
    listTensors(model, weights).map(({ name, values }) => [name, values]),
  )
  let tensorEnd = 0
  for (const [name, shape] of listImportedTensors(config.layers)) {
    const size = computeProduct(shape)
    tensorEnd += size
    const target = targetsByName.get(name)
    if (target?.length === size) target.set(values.subarray(tensorEnd - size, tensorEnd))
  }
  return toTrainedModel(config, weights)
}

/**
 * Returns the setting `parent` of a run that starts from this model. The hash is that of its
 * weights.
 */
export function formatParentSetting({ provenance, weights }: TrainedModel, file = ''): string {
  // The end of the file's name is kept, so that the setting stays short.
  const from = { file: file.slice(-200), sha256: hashWeights(weights) }
  return JSON.stringify({ ...provenance, from } satisfies Provenance)
}

/**
 * Returns the workers of a run that starts from a trained model, as if they had been saved before
 * the first step. If the classes differ, the last layer is new.
 * @throws LabError `model` if the run trains another kind of model
 */
export function createWorkersFromModel(
  trainedModel: TrainedModel,
  config: RunConfig,
): SimulatedWorkerState[] {
  checkSameArchitecture(trainedModel, config)
  return buildStartingStates(trainedModel, config)
}

function checkSameArchitecture(trainedModel: TrainedModel, config: RunConfig): void {
  if (trainedModel.model !== config.model)
    throw new LabError(
      'model',
      `model: got ${config.model}, but the file has the model ${trainedModel.model}; a run can only go on from its own kind`,
    )
  if ((trainedModel.whitening ?? false) !== config.whitening)
    throw new LabError(
      'model',
      `whitening: got ${config.whitening}, but the model in the file ${trainedModel.whitening ? 'whitens its images' : 'does not whiten images'}; a run can only go on from its own kind`,
    )
  if (trainedModel.layers !== undefined && trainedModel.layers !== config.layers)
    throw new LabError(
      'model',
      `layers: got ${quoteValue(config.layers)}; allowed: those of the file, ${trainedModel.layers}`,
    )
  for (const [name, value] of Object.entries(
    isPretrained(config.model) ? pickLoraSettings(trainedModel) : {},
  ))
    if (value !== config[name as keyof Lora])
      throw new LabError(
        'model',
        `${name}: got ${quoteValue(config[name as keyof Lora])}; allowed: that of the file, ${value}`,
      )
}

function buildStartingStates(
  trainedModel: TrainedModel,
  config: RunConfig,
): SimulatedWorkerState[] {
  const baseModel = buildBaseModel(config)
  const snapshot = readStartingSnapshot(trainedModel, config)
  const { parameters, state } = extractSharedPart(config, baseModel, snapshot)
  // Personal tensors are groups of tensors that a worker never sends. With them, a worker also
  // keeps the model's whole state, in the layout of those groups.
  const personal = {
    state:
      snapshot.state &&
      copyToLayout(snapshot.state, baseModel.state, withGroups(baseModel, config).state),
  }
  return Array.from({ length: config.workers }, () => ({
    steps: 0,
    algorithm: { vectors: { [MODEL_VECTOR_NAME]: parameters }, values: {} },
    start: snapshot.parameters,
    ...(hasGroups(config) && { personal }),
    modelState: state,
    evaluated: null,
    batches: null,
    totals: {
      seconds: 0,
      otherMs: 0,
      sent: { payload: 0, framing: 0, control: 0, byKind: zeroPayload() },
      serverScalars: { up: 0, down: 0 },
      waitedForMs: {},
    },
  }))
}
