/*
 * Builds a network that the user describes as a list of layers, in JSON. It is a setting of the
 * run, so every tab builds the same one. A layer takes the output of the previous one, or of the
 * earlier layer that `from` names.
 *
 *     [{ "op": "conv", "out": 16 }, { "op": "relu" }, { "op": "max-pool" }, { "op": "dense", "out": 64 }, { "op": "relu" }]
 */

// An exported page reads these layers too, and the full zod would be a fifth of its size.
import * as z from 'zod/mini'
import { LabError, quoteValue } from '../base/errors.ts'
import { describeAllowedNames } from '../text/near-names.ts'
import { ModelBuilder, type Wire } from './builder.ts'
import { addDefaultDense, addHead } from './rows.ts'
import type { DataShape, Model, ModelExtras } from './types.ts'

export const DEFAULT_LAYERS = '[{"op":"conv","out":8},{"op":"relu"},{"op":"max-pool","size":4}]'

const MAX_LAYERS = 100
/** A model of this size still fits into one message. */
const MAX_PARAMETERS = 8_000_000
/** The most activations that all layers may compute for one image. ResNet56 has 1.6 million. */
const MAX_ACTIVATIONS = 4_000_000

const commonFields = {
  name: z.optional(z.string().check(z.minLength(1), z.maxLength(40))),
  from: z.optional(z.string()),
}

const createIntegerSchema = (min: number, max: number) => z.int().check(z.gte(min), z.lte(max))

const layerSchema = z.discriminatedUnion('op', [
  z.strictObject({
    ...commonFields,
    op: z.literal('conv'),
    out: createIntegerSchema(1, 512),
    kernel: z._default(z.literal([1, 3, 5]), 3),
    stride: z._default(z.literal([1, 2]), 1),
  }),
  z.strictObject({ ...commonFields, op: z.literal('dense'), out: createIntegerSchema(1, 4_096) }),
  z.strictObject({ ...commonFields, op: z.literal('group-norm'), groups: z.int().check(z.gte(1)) }),
  z.strictObject({
    ...commonFields,
    op: z.literal('max-pool'),
    size: z._default(createIntegerSchema(2, 8), 2),
  }),
  z.strictObject({
    ...commonFields,
    op: z.literal('dropout'),
    rate: z.number().check(z.gt(0), z.lte(0.9)),
  }),
  z.strictObject({ ...commonFields, op: z.literal('add'), with: z.string() }),
  ...(['batch-norm', 'relu', 'gelu', 'mean-pool'] as const).map((op) =>
    z.strictObject({ ...commonFields, op: z.literal(op) }),
  ),
])

type OwnLayer = z.output<typeof layerSchema>

const opNames = layerSchema.def.options.flatMap(({ shape }): string[] => shape.op.def.values)

const createModelError = (message: string) => new LabError('model', message)

/** @throws LabError `model` that names the layer, counted from 1 */
function readLayers(json: string): OwnLayer[] {
  let list: unknown = null
  try {
    list = JSON.parse(json)
  } catch {
    // Invalid JSON is refused below, like any other value that is not a list.
  }
  if (!Array.isArray(list) || list.length > MAX_LAYERS)
    throw createModelError(
      `allowed: a list of up to ${MAX_LAYERS} layers in JSON, such as ${DEFAULT_LAYERS}`,
    )
  return list.map((layer, i) => {
    if (!opNames.includes(layer?.op))
      throw createModelError(
        `layer ${i + 1}: op is ${quoteValue(layer?.op)}; ${describeAllowedNames(layer?.op, opNames)}`,
      )
    const { data, error } = layerSchema.safeParse(layer, { reportInput: true })
    if (data) return data
    const [{ path, input, message }] = error.issues
    throw createModelError(
      `layer ${i + 1}: ${path.length > 0 ? `${path[0].toString()} is ${quoteValue(input)}; ` : ''}${message}`,
    )
  })
}

/**
 * Builds the user's layers, and adds the head that computes the logits.
 * @throws LabError `model`
 */
export function buildOwnLayers({ imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const builder = new ModelBuilder(imageShape, extras)
  const outputsByName = new Map<string, Wire>([['input', builder.input]])
  const labelsByUnusedOutput = new Map<Wire, string>()
  let lastOutput = builder.input
  for (const [i, layer] of readLayers(extras.layers ?? DEFAULT_LAYERS).entries()) {
    const label = `layer ${i + 1}`
    const resolveInput = (field: string, name: string | undefined) => {
      const wire = name === undefined ? lastOutput : outputsByName.get(name)
      if (wire === undefined)
        throw createModelError(
          `${label}: ${field} is ${quoteValue(name)}; ${describeAllowedNames(name, [...outputsByName.keys()])}`,
        )
      labelsByUnusedOutput.delete(wire)
      return wire
    }
    lastOutput = addLayer(builder, label, layer, resolveInput('from', layer.from), resolveInput)
    labelsByUnusedOutput.set(lastOutput, label)
    if (layer.name !== undefined && outputsByName.has(layer.name))
      throw createModelError(
        `${label}: name is ${quoteValue(layer.name)}; allowed: one that no earlier layer has`,
      )
    if (layer.name !== undefined) outputsByName.set(layer.name, lastOutput)
  }
  labelsByUnusedOutput.delete(lastOutput)
  for (const label of labelsByUnusedOutput.values())
    throw createModelError(`${label}: no layer takes what it computes`)
  addHead(builder, flattenIfNeeded(builder, 'head', lastOutput), classes, extras)
  const model = builder.build('own-layers')
  const activationCount = model.nodes.reduce(
    (total, { shape }) => total + shape.reduce((a, b) => a * b),
    0,
  )
  if (model.size > MAX_PARAMETERS || activationCount > MAX_ACTIVATIONS)
    throw createModelError(
      `these layers have ${model.size} parameters and compute ${activationCount} values; allowed: ${MAX_PARAMETERS} and ${MAX_ACTIVATIONS}`,
    )
  return model
}

const flattenIfNeeded = (builder: ModelBuilder, label: string, x: Wire) =>
  builder.shapeOf(x).length > 1 ? builder.flatten(`${label}.flatten`, x) : x

function addLayer(
  builder: ModelBuilder,
  label: string,
  layer: OwnLayer,
  x: Wire,
  resolveInput: (field: string, name: string) => Wire,
): Wire {
  switch (layer.op) {
    case 'conv':
      return builder.conv(label, x, {
        ...layer,
        pad: (layer.kernel - 1) / 2,
        bias: { kind: 'constant', value: 0 },
      })
    case 'dense':
      return addDefaultDense(builder, label, flattenIfNeeded(builder, label, x), layer.out)
    case 'group-norm':
      return builder.groupNorm(label, x, layer.groups)
    case 'batch-norm':
      return builder.batchNorm(label, x)
    case 'max-pool':
      return builder.maxPool(label, x, layer.size)
    case 'mean-pool':
      return builder.meanPool(label, x)
    case 'dropout':
      return builder.dropout(label, x, layer.rate)
    case 'add':
      return builder.add(label, x, resolveInput('with', layer.with))
    case 'relu':
    case 'gelu':
      return builder[layer.op](label, x)
    default:
      return layer satisfies never
  }
}
