/*
 * The model of a run, whose tensors may be divided into *groups*: shared ones, personal ones that
 * stay with each worker, and frozen ones. The *base* holds the frozen and pretrained values.
 *
 * A run's initial weights follow from its seed, or are the lab's own CIFAR-10 model (`startFrom`).
 * Or they come from a file, which `config.parent` describes. The saved state `from` then has them
 * in `start`, and a worker that joins later never gets them (`startIsUnknown`).
 */

import {
  buildBaseModel,
  copyToLayout,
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
  { config, from, startIsUnknown }: Pick<RunWorkerOptions, 'config' | 'from' | 'startIsUnknown'>,
  data: WorkerData,
): Promise<StartingModel> {
  if (startIsUnknown && hasFrozen(config))
    throw new LabError(
      'model',
      `frozen: got ${config.frozen === 'none' ? 'tensors that the imported model freezes' : config.frozen}, in a run that began from a file. Frozen tensors are never sent, so nobody can join it late`,
    )
  const ungrouped = buildBaseModel(config, data)
  const allTensors: Snapshot =
    config.startFrom === 'cifar10'
      ? readStartingSnapshot(await loadCifar10Model(), config)
      : {
          parameters:
            (config.parent && from?.start) || getSharedInitialParameters(ungrouped, config.seed),
          state: null,
        }
  const initialParameters = from?.start ?? allTensors.parameters
  return {
    ...(await buildRunModel(config, ungrouped, initialParameters, data.loadWeights)),
    shared: extractSharedPart(config, ungrouped, allTensors),
    distanceOrigin: startIsUnknown
      ? undefined
      : extractSharedPart(config, ungrouped, { parameters: initialParameters, state: null })
          .parameters,
    // The settings of a run that began from a file have the hash of its weights, which a latecomer
    // does not get.
    checksum: config.parent ? 0 : crc32(new Uint8Array(allTensors.parameters.buffer)),
  }
}

/**
 * @param ungrouped the model without groups, and `start` its first parameters
 * @throws LabError `model`
 */
export async function buildRunModel(
  config: RunConfig,
  ungrouped: Model,
  start: Float32Array,
  loadWeights?: WorkerData['loadWeights'],
): Promise<RunModel> {
  const grouped = withGroups(ungrouped, config)
  if (grouped === ungrouped && !ungrouped.base)
    return {
      model: ungrouped,
      start,
      toFileWeights: ({ parameters, state }) => joinWeights(parameters, state),
    }
  const checksum = crc32(new Uint8Array(start.buffer, start.byteOffset, start.byteLength))
  const cached = modelsByConfig.get(config)
  if (cached?.checksum === checksum) return cached
  if (isPretrained(config.model) && !loadWeights)
    throw new LabError('model', `model: got ${config.model}, whose weights are not available here`)
  // The base has the pretrained weights as downloaded (`packed`), then this run's frozen tensors
  // (`own`).
  const { base } = grouped
  const pretrainedSize = ungrouped.base?.size ?? 0
  const frozen = (base?.parameters ?? [])
    .map((tensor) => ({ ...tensor, offset: tensor.offset - pretrainedSize }))
    .filter(({ offset }) => offset >= 0)
  const packed = pretrainedSize > 0 ? await loadWeights?.() : undefined
  const runModel: RunModel = {
    model: base
      ? {
          ...grouped,
          base: { ...base, packed, own: copyToLayout(start, ungrouped.parameters, frozen) },
        }
      : grouped,
    start: copyToLayout(start, ungrouped.parameters, grouped.parameters),
    toFileWeights: ({ parameters, state }) =>
      joinWeights(
        copyToLayout(parameters, grouped.parameters, ungrouped.parameters, start.slice()),
        state && copyToLayout(state, grouped.state, ungrouped.state),
      ),
  }
  modelsByConfig.set(config, { ...runModel, checksum })
  return runModel
}

/** Returns what workers share of a model without groups. */
export function extractSharedPart(
  config: RunConfig,
  ungrouped: Model,
  allTensors: Snapshot,
): Snapshot {
  const grouped = withGroups(ungrouped, config)
  if (grouped === ungrouped) return allTensors
  const { parameters, state } = getSharedPart(grouped)
  return {
    parameters: copyToLayout(allTensors.parameters, ungrouped.parameters, parameters),
    state:
      allTensors.state && state.length > 0
        ? copyToLayout(allTensors.state, ungrouped.state, state)
        : null,
  }
}
