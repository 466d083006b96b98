/* The model of a run, with its parameter groups and the values of its frozen base. */

import {
  isPretrained,
  joinedWeights,
  LabError,
  type Model,
  type RunConfig,
  relaid,
  type Snapshot,
  sharedPart,
  withGroups,
} from '../../engine/index.ts'
import { crc32 } from '../../p2p/index.ts'
import type { LoadBackbone } from '../backbone/embeddings.ts'

export interface RunModel {
  model: Model
  /** its parameters at the beginning of the run */
  start: Float32Array
  /** Returns weights as files have them, from all parameters and state of `model`. */
  weightsOf(whole: Snapshot): Float32Array
}

/** Simulated workers have the same settings, and need the same model to share its plans and base. */
const known = new WeakMap<RunConfig, RunModel & { checksum: number }>()

/**
 * @param plain the model without groups, and `start` its first parameters
 * @throws LabError `model`
 */
export async function runModelOf(config: RunConfig, plain: Model, start: Float32Array, loadBackbone?: LoadBackbone): Promise<RunModel> {
  const grouped = withGroups(plain, config)
  if (grouped === plain && !plain.base)
    return { model: plain, start, weightsOf: ({ parameters, state }) => joinedWeights(parameters, state) }
  const checksum = crc32(new Uint8Array(start.buffer, start.byteOffset, start.byteLength))
  const before = known.get(config)
  if (before?.checksum === checksum) return before
  if (isPretrained(config.model) && !loadBackbone)
    throw new LabError('model', `model: got ${config.model}, whose weights are not available here`)
  const { base } = grouped
  const pretrained = plain.base?.size ?? 0
  const frozen = (base?.parameters ?? [])
    .map((tensor) => ({ ...tensor, offset: tensor.offset - pretrained }))
    .filter(({ offset }) => offset >= 0)
  const packed = pretrained > 0 ? await loadBackbone?.() : undefined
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
