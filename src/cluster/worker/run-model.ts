/*
 * The model of a run, whose tensors may be divided into *groups*: shared ones, personal ones that
 * stay with each worker, and frozen ones. The *base* holds the frozen and pretrained values.
 */

import {
  commonParameters,
  hasFrozen,
  isPretrained,
  joinWeights,
  LabError,
  type Model,
  plainModelOf,
  type RunConfig,
  type RunModel,
  readStartingSnapshot,
  relaid,
  type Snapshot,
  sharedPart,
  type WorkerData,
  withGroups,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import { cifar10Model } from '../model-files/cifar10-model.ts'
import type { RunWorkerOptions } from './types.ts'

/**
 * Simulated workers have the same settings, and need the same model to share its plans and base.
 */
const modelsByConfig = new WeakMap<RunConfig, RunModel & { checksum: number }>()

/** The model with which a worker's run has begun. */
export interface StartingModel extends RunModel {
  /** what workers share of it */
  shared: Snapshot
  /** its shared tensors, if this worker knows them */
  sharedStart: Float32Array | undefined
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
  const ungrouped = plainModelOf(config, data)
  const whole: Snapshot =
    config.startFrom === 'cifar10'
      ? readStartingSnapshot(await cifar10Model(), config)
      : {
          parameters: (config.parent && from?.start) || commonParameters(ungrouped, config.seed),
          state: null,
        }
  const initialParameters = from?.start ?? whole.parameters
  return {
    ...(await buildRunModel(config, ungrouped, initialParameters, data.loadWeights)),
    shared: extractSharedPart(config, ungrouped, whole),
    sharedStart: startIsUnknown
      ? undefined
      : extractSharedPart(config, ungrouped, { parameters: initialParameters, state: null })
          .parameters,
    // The settings of a run that began from a file have the hash of its weights, which a latecomer
    // does not get.
    checksum: config.parent ? 0 : crc32(new Uint8Array(whole.parameters.buffer)),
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
      weightsOf: ({ parameters, state }) => joinWeights(parameters, state),
    }
  const checksum = crc32(new Uint8Array(start.buffer, start.byteOffset, start.byteLength))
  const cached = modelsByConfig.get(config)
  if (cached?.checksum === checksum) return cached
  if (isPretrained(config.model) && !loadWeights)
    throw new LabError('model', `model: got ${config.model}, whose weights are not available here`)
  const { base } = grouped
  const pretrained = ungrouped.base?.size ?? 0
  const frozen = (base?.parameters ?? [])
    .map((tensor) => ({ ...tensor, offset: tensor.offset - pretrained }))
    .filter(({ offset }) => offset >= 0)
  const packed = pretrained > 0 ? await loadWeights?.() : undefined
  const runModel: RunModel = {
    model: base
      ? { ...grouped, base: { ...base, packed, own: relaid(start, ungrouped.parameters, frozen) } }
      : grouped,
    start: relaid(start, ungrouped.parameters, grouped.parameters),
    weightsOf: ({ parameters, state }) =>
      joinWeights(
        relaid(parameters, grouped.parameters, ungrouped.parameters, start.slice()),
        state && relaid(state, grouped.state, ungrouped.state),
      ),
  }
  modelsByConfig.set(config, { ...runModel, checksum })
  return runModel
}

/** Returns what workers share of a model without groups. */
export function extractSharedPart(config: RunConfig, ungrouped: Model, whole: Snapshot): Snapshot {
  const grouped = withGroups(ungrouped, config)
  if (grouped === ungrouped) return whole
  const { parameters, state } = sharedPart(grouped)
  return {
    parameters: relaid(whole.parameters, ungrouped.parameters, parameters),
    state: whole.state && state.length > 0 ? relaid(whole.state, ungrouped.state, state) : null,
  }
}
