/*
 * Builds the model of a run. Its tensors may be divided into *groups*: shared ones, personal ones
 * that stay with each worker, and frozen ones. The model's *base* holds the frozen and pretrained
 * values.
 *
 * The initial weights follow from the run's seed, or are the lab's own CIFAR-10 model, or come from
 * a file that `config.parent` describes. A file's weights arrive in the worker's saved state. A
 * worker that joins later never gets them (`startIsUnknown`).
 */

import {
  buildBaseModel,
  copyToLayout,
  foldStandardization,
  getSharedInitialParameters,
  getSharedPart,
  hasFrozen,
  isPretrained,
  joinWeights,
  LabError,
  type Model,
  type RunConfig,
  type RunModel,
  readStartingSnapshot,
  type Snapshot,
  type WorkerData,
  withGroups,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import { loadCifar10Model } from '../model-files/cifar10-model.ts'
import type { RunWorkerOptions } from './types.ts'

/**
 * Simulated workers have the same settings, and need the same model object, so that it is compiled
 * and its base is loaded only once.
 */
const modelsByConfig = new WeakMap<RunConfig, RunModel & { checksum: number }>()

/** The model with which a worker's run has begun. */
export interface StartingModel extends RunModel {
  /** The shared tensors with which a worker without a saved state begins. */
  shared: Snapshot
  /**
   * The point from which evaluations measure how far a model has moved; undefined if it is unknown.
   */
  distanceOrigin: Float32Array | undefined
  checksum: number
}

/** @throws LabError `model` */
export async function loadStartingModel(
  {
    config,
    from: savedState,
    startIsUnknown,
  }: Pick<RunWorkerOptions, 'config' | 'from' | 'startIsUnknown'>,
  data: WorkerData,
): Promise<StartingModel> {
  if (startIsUnknown && hasFrozen(config))
    throw new LabError(
      'model',
      `frozen: got ${config.frozen === 'none' ? 'tensors that the imported model freezes' : config.frozen}, in a run that began from a file. Frozen tensors are never sent, so nobody can join it late`,
    )
  const ungroupedModel = buildBaseModel(config, data)
  const weightsFromFile = config.parent ? savedState?.start : undefined
  const allTensors: Snapshot =
    config.startFrom === 'cifar10'
      ? readStartingSnapshot(await loadCifar10Model(), config)
      : {
          parameters: weightsFromFile ?? getSharedInitialParameters(ungroupedModel, config.seed),
          state: null,
        }
  const initialParameters = savedState?.start ?? allTensors.parameters
  return {
    ...(await buildRunModel(config, ungroupedModel, initialParameters, data.loadWeights)),
    shared: extractSharedPart(config, ungroupedModel, allTensors),
    distanceOrigin: startIsUnknown
      ? undefined
      : extractSharedPart(config, ungroupedModel, { parameters: initialParameters, state: null })
          .parameters,
    // A run that began from a file needs no checksum: its settings have the hash of the weights. A
    // worker that joins later could not compute one either.
    checksum: config.parent ? 0 : crc32(new Uint8Array(allTensors.parameters.buffer)),
  }
}

/**
 * Divides a model's tensors into the run's groups.
 * @param initialParameters in the layout of `ungroupedModel`
 * @throws LabError `model`
 */
export async function buildRunModel(
  config: RunConfig,
  ungroupedModel: Model,
  initialParameters: Float32Array,
  loadWeights?: WorkerData['loadWeights'],
): Promise<RunModel> {
  const groupedModel = withGroups(ungroupedModel, config)
  // A file has no settings, so it gets the weights that the setting has produced.
  const toPlain = (parameters: Float32Array) =>
    config.weightStandardization === 'none'
      ? parameters
      : foldStandardization(groupedModel, parameters)
  if (groupedModel === ungroupedModel && !ungroupedModel.base)
    return {
      model: ungroupedModel,
      start: initialParameters,
      toFileWeights: ({ parameters, state }) => joinWeights(toPlain(parameters), state),
    }
  const checksum = crc32(
    new Uint8Array(
      initialParameters.buffer,
      initialParameters.byteOffset,
      initialParameters.byteLength,
    ),
  )
  const cachedModel = modelsByConfig.get(config)
  if (cachedModel?.checksum === checksum) return cachedModel
  if (isPretrained(config.model) && !loadWeights)
    throw new LabError('model', `model: got ${config.model}, whose weights are not available here`)
  // The base has the pretrained weights as downloaded, followed by this run's frozen tensors.
  const { base } = groupedModel
  const pretrainedSize = ungroupedModel.base?.size ?? 0
  const frozenTensors = (base?.parameters ?? [])
    .map((tensor) => ({ ...tensor, offset: tensor.offset - pretrainedSize }))
    .filter(({ offset }) => offset >= 0)
  const pretrainedWeights = pretrainedSize > 0 ? await loadWeights?.() : undefined
  const runModel: RunModel = {
    model: base
      ? {
          ...groupedModel,
          base: {
            ...base,
            packed: pretrainedWeights,
            runValues: copyToLayout(initialParameters, ungroupedModel.parameters, frozenTensors),
          },
        }
      : groupedModel,
    start: copyToLayout(initialParameters, ungroupedModel.parameters, groupedModel.parameters),
    toFileWeights: ({ parameters, state }) =>
      joinWeights(
        copyToLayout(
          toPlain(parameters),
          groupedModel.parameters,
          ungroupedModel.parameters,
          initialParameters.slice(),
        ),
        state && copyToLayout(state, groupedModel.state, ungroupedModel.state),
      ),
  }
  modelsByConfig.set(config, { ...runModel, checksum })
  return runModel
}

/** Returns the shared tensors of a snapshot that has the layout of the ungrouped model. */
export function extractSharedPart(
  config: RunConfig,
  ungroupedModel: Model,
  allTensors: Snapshot,
): Snapshot {
  const groupedModel = withGroups(ungroupedModel, config)
  if (groupedModel === ungroupedModel) return allTensors
  const { parameters, state } = getSharedPart(groupedModel)
  return {
    parameters: copyToLayout(allTensors.parameters, ungroupedModel.parameters, parameters),
    state:
      allTensors.state && state.length > 0
        ? copyToLayout(allTensors.state, ungroupedModel.state, state)
        : null,
  }
}
