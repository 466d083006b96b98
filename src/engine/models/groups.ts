/*
 * Parameter groups. Every tensor is shared (trained and sent), personal (trained and never sent) or
 * frozen (not trained).
 *
 *     const grouped = withGroups(model, { personal: 'head', frozen: 'stage1' })
 *
 * The parameter vector of such a model is [shared | personal | frozen], and its state likewise.
 * Frozen layers with large tensors are not in it, but in the model's `base`, of which a device has
 * one copy. Files always have the layout of the model without groups.
 */

import { LabError } from '../base/errors.ts'
import { sum } from '../base/sums.ts'
import { hasFixedTensors } from './imported.ts'
import type { Group, Layer, Model, Node, Parameter, StateSlot } from './types.ts'

/**
 * The settings that choose personal and frozen tensors. Each is `none`, or a comma-separated list
 * of presets and name patterns.
 */
export type GroupChoice = Record<Group, string> & { layers?: string }

export const hasFrozen = ({ frozen, layers }: GroupChoice): boolean =>
  frozen !== 'none' || hasFixedTensors(layers)

export const hasGroups = (choice: GroupChoice): boolean =>
  choice.personal !== 'none' || hasFrozen(choice)

/**
 * Lists the parameters of a layer, or of an operation of a plan. They are the fields that have an
 * `init`.
 */
export const listLayerParameters = (layer: object): Parameter[] =>
  Object.values(layer).filter((value) => value instanceof Object && 'init' in value)

export const isTrained = ({ group }: Parameter): boolean => group !== 'frozen'

/** Counts the values in a group, or the shared values if no group is given. */
export const sizeOfGroup = (tensors: readonly (Parameter | StateSlot)[], group?: Group): number =>
  sum(tensors.map((tensor) => (tensor.group === group ? tensor.size : 0)))

type Preset = (node: Node, isHead: boolean) => boolean
const head: Preset = (_, isHead) => isHead
const normalization: Preset = ({ layer }) => layer.op.endsWith('-norm')

/**
 * Named choices of layers. `fedper`, `fedbn` and `ffa-lora` are the methods that keep these layers
 * personal or frozen.
 */
const presets = new Map<string, Preset>(
  Object.entries({
    head,
    body: (_, isHead) => !isHead,
    normalization,
    fedper: head,
    fedbn: normalization,
    'ffa-lora': ({ name }) => name.endsWith('.lora_A'),
  } satisfies Record<string, Preset>),
)

/**
 * Matches a name against a pattern in which `*` stands for any text. It uses no regular expression,
 * because a malicious pattern in a shared link could make that backtrack for hours.
 */
function matchesPattern(name: string, pattern: string): boolean {
  const [first, ...parts] = pattern.split('*')
  const last = parts.pop()
  if (last === undefined) return name === first
  let position = first.length
  for (const part of parts) {
    position = name.indexOf(part, position)
    if (position < 0) return false
    position += part.length
  }
  return name.startsWith(first) && name.slice(position).endsWith(last)
}

/**
 * Returns the names of the tensors that presets and patterns choose.
 * @throws LabError `model` if one of them chooses none
 */
export function selectTensorNames(
  { name: title, nodes, parameters }: Model,
  choice: string,
): Set<string> {
  if (choice === 'none') return new Set()
  // The head is the last layer that has a parameter whose learning rate factor is not 0.
  const headNode = nodes.findLast(({ layer }) =>
    listLayerParameters(layer).some(({ rate }) => rate !== 0),
  )
  const selectByPattern = (pattern: string) => {
    const preset = presets.get(pattern)
    const selected = preset
      ? nodes
          .flatMap((node) =>
            preset(node, node === headNode) ? listLayerParameters(node.layer) : [],
          )
          .filter(isTrained)
      : parameters.filter(
          ({ name }) => matchesPattern(name, pattern) || matchesPattern(name, `${pattern}.*`),
        )
    if (selected.length > 0) return selected.map(({ name }) => name)
    throw new LabError(
      'model',
      `${JSON.stringify(pattern)} matches no trained tensor of ${title}; allowed: none, a preset (${[...presets.keys()].join(', ')}), or patterns with * over ${parameters.map(({ name }) => name).join(', ')}`,
    )
  }
  return new Set(choice.split(',').flatMap((pattern) => selectByPattern(pattern.trim())))
}

const groupedModels = new WeakMap<Model, Map<string, Model>>()

/**
 * Returns the model laid out by groups. Equal arguments give the same object, as with `buildModel`.
 * @throws LabError `model`
 */
export function withGroups(model: Model, choice: GroupChoice): Model {
  if (!hasGroups(choice)) return model
  const personal = selectTensorNames(model, choice.personal)
  const frozen = selectTensorNames(model, choice.frozen)
  for (const name of model.alwaysFrozen ?? []) frozen.add(name)
  const key = JSON.stringify([choice.personal, choice.frozen])
  const modelsByChoice = groupedModels.get(model) ?? new Map<string, Model>()
  const getGroup = (name: string): Group | undefined => {
    if (frozen.has(name)) return 'frozen'
    return personal.has(name) ? 'personal' : undefined
  }
  const grouped = modelsByChoice.get(key) ?? layOutByGroups(model, getGroup)
  groupedModels.set(model, modelsByChoice.set(key, grouped))
  return grouped
}

/** Layers whose kernels can pass a gradient on without computing one for their tensors. */
const OPS_WITH_OPTIONAL_GRADIENT: readonly Layer['op'][] = ['conv', 'dense', 'layer-norm']

/**
 * Lays a model out by groups. Running statistics are personal if the bias of their layer is.
 * Tensors that no layer uses are left out.
 */
export function layOutByGroups(
  model: Model,
  getGroup: (tensor: string) => Group | undefined,
): Model {
  const baseParameters: Parameter[] = []
  const parameters: Parameter[] = []
  const state: StateSlot[] = []
  let followsTrainedLayer = false
  const layers = structuredClone(model.nodes.map(({ layer }) => layer))
  const nodes = model.nodes.map((node, i): Node => {
    if (listLayerParameters(node.layer).some(({ isBase }) => isBase)) return node
    const layer = layers[i]
    const layerParameters = listLayerParameters(layer)
    for (const tensor of layerParameters) tensor.group = getGroup(tensor.name)
    followsTrainedLayer ||= layerParameters.some(isTrained)
    // A layer moves to the base if all its tensors are frozen and untied, and the backward pass can
    // do without their gradients. Kernels read the base as it is, so nothing in it is standardized.
    const canBeInBase =
      (OPS_WITH_OPTIONAL_GRADIENT.includes(layer.op) && !('standardization' in layer)) ||
      (layer.op === 'tokens' && !followsTrainedLayer)
    if (!canBeInBase || layerParameters.some((tensor) => isTrained(tensor) || tensor.isTied))
      parameters.push(...layerParameters.filter((tensor) => !parameters.includes(tensor)))
    else
      baseParameters.push(
        ...layerParameters.map((tensor) => Object.assign(tensor, { isBase: true })),
      )
    if (layer.op === 'whiten') state.push(layer.filters)
    if (layer.op === 'batch-norm')
      for (const slot of [layer.mean, layer.variance]) {
        if (layer.bias.group === 'personal') slot.group = 'personal'
        // With a momentum of 0, the statistics never change.
        if (layer.momentum === 0) slot.group = 'frozen'
        state.push(slot)
      }
    return { ...node, layer }
  })
  const baseSize = assignOffsets(baseParameters, model.base?.size)
  return {
    ...model,
    nodes,
    parameters,
    size: assignOffsets(parameters),
    state,
    stateSize: assignOffsets(state),
    ...(baseSize > 0 && {
      base: { parameters: [...(model.base?.parameters ?? []), ...baseParameters], size: baseSize },
    }),
  }
}

/** Sorts tensors by group, gives them their offsets, and returns where they end. */
function assignOffsets(tensors: (Parameter | StateSlot)[], start = 0): number {
  // Shared tensors have no `group`.
  const order = [undefined, 'personal', 'frozen']
  let end = start
  for (const tensor of tensors.sort((a, b) => order.indexOf(a.group) - order.indexOf(b.group))) {
    tensor.offset = end
    end += tensor.size
  }
  return end
}

type Layout = readonly Pick<Parameter, 'name' | 'offset' | 'size'>[]

/** Copies the tensors that two layouts have in common. */
export function copyToLayout(
  values: Float32Array,
  from: Layout,
  to: Layout,
  into: Float32Array = new Float32Array(sum(to.map(({ size }) => size))),
) {
  const offsets = new Map(to.map(({ name, offset }) => [name, offset]))
  for (const { name, offset, size } of from)
    if (offsets.has(name)) into.set(values.subarray(offset, offset + size), offsets.get(name))
  return into
}

/** Returns the model with only its shared tensors, which is what an algorithm sees. */
export function getSharedPart(model: Model): Model {
  const parameters = model.parameters.filter(({ group }) => !group)
  const state = model.state.filter(({ group }) => !group)
  return {
    ...model,
    parameters,
    size: sizeOfGroup(parameters),
    state,
    stateSize: sizeOfGroup(state),
  }
}
