/* The model of a run, with its parameter groups and the values of its frozen base. */

import {
  commonParameters,
  hasFrozen,
  isPretrained,
  joinedWeights,
  LabError,
  type Model,
  plainModelOf,
  type RunConfig,
  type RunModel,
  relaid,
  type Snapshot,
  sharedPart,
  startingFrom,
  type WorkerData,
  withGroups,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import { cifar10Model } from '../model-files/cifar10-model.ts'
import type { RunWorkerOptions } from './run-worker.ts'

/** Simulated workers have the same settings, and need the same model to share its plans and base. */
const known = new WeakMap<RunConfig, RunModel & { checksum: number }>()

/** The model with which a worker's run has begun. */
export interface RunStart extends RunModel {
  /** what workers share of it */
  shared: Snapshot
  /** its shared tensors, if this worker knows them */
  sharedStart: Float32Array | undefined
  checksum: number
}

/** @throws LabError `model` */
export async function startOf(
  { config, from, startIsUnknown }: Pick<RunWorkerOptions, 'config' | 'from' | 'startIsUnknown'>,
  data: WorkerData,
): Promise<RunStart> {
  if (startIsUnknown && hasFrozen(config))
    throw new LabError(
      'model',
      `frozen: got ${config.frozen === 'none' ? 'tensors that the imported model freezes' : config.frozen}, in a run that began from a file. Frozen tensors are never sent, so nobody can join it late`,
    )
  const plain = plainModelOf(config, data)
  const whole: Snapshot =
    config.startFrom === 'cifar10'
      ? startingFrom(await cifar10Model(), config)
      : { parameters: (config.parent && from?.start) || commonParameters(plain, config.seed), state: null }
  const first = from?.start ?? whole.parameters
  return {
    ...(await runModelOf(config, plain, first, data.loadWeights)),
    shared: sharedOf(config, plain, whole),
    sharedStart: startIsUnknown ? undefined : sharedOf(config, plain, { parameters: first, state: null }).parameters,
    // The settings of a run that began from a file have the hash of its weights, which a latecomer does not get.
    checksum: config.parent ? 0 : crc32(new Uint8Array(whole.parameters.buffer)),
  }
}

/**
 * @param plain the model without groups, and `start` its first parameters
 * @throws LabError `model`
 */
export async function runModelOf(
  config: RunConfig,
  plain: Model,
  start: Float32Array,
  loadWeights?: WorkerData['loadWeights'],
): Promise<RunModel> {
  const grouped = withGroups(plain, config)
  if (grouped === plain && !plain.base)
    return { model: plain, start, weightsOf: ({ parameters, state }) => joinedWeights(parameters, state) }
  const checksum = crc32(new Uint8Array(start.buffer, start.byteOffset, start.byteLength))
  const before = known.get(config)
  if (before?.checksum === checksum) return before
  if (isPretrained(config.model) && !loadWeights)
    throw new LabError('model', `model: got ${config.model}, whose weights are not available here`)
  const { base } = grouped
  const pretrained = plain.base?.size ?? 0
  const frozen = (base?.parameters ?? [])
    .map((tensor) => ({ ...tensor, offset: tensor.offset - pretrained }))
    .filter(({ offset }) => offset >= 0)
  const packed = pretrained > 0 ? await loadWeights?.() : undefined
  const made: RunModel = {
    model: base ? { ...grouped, base: { ...base, packed, own: relaid(start, plain.parameters, frozen) } } : grouped,
    start: relaid(start, plain.parameters, grouped.parameters),
    weightsOf: ({ parameters, state }) =>
      joinedWeights(
        relaid(parameters, grouped.parameters, plain.parameters, start.slice()),
        state && relaid(state, grouped.state, plain.state),
      ),
  }
  known.set(config, { ...made, checksum })
  return made
}

/** Returns what workers share of a model without groups. */
export function sharedOf(config: RunConfig, plain: Model, whole: Snapshot): Snapshot {
  const grouped = withGroups(plain, config)
  if (grouped === plain) return whole
  const { parameters, state } = sharedPart(grouped)
  return {
    parameters: relaid(whole.parameters, plain.parameters, parameters),
    state: whole.state && state.length > 0 ? relaid(whole.state, plain.state, state) : null,
  }
}
