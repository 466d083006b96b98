/*
 * A network that somebody describes as a list of layers, in JSON. It is a setting of the run, so
 * every tab builds the same one.
 *
 *     [{ "op": "conv", "out": 16 }, { "op": "relu" }, { "op": "max-pool" }, { "op": "dense", "out": 64 }, { "op": "relu" }]
 */

import { z } from 'zod'
import { LabError, quoteValue } from '../base/errors.ts'
import { allowedNames } from '../text/near-names.ts'
import { ModelBuilder, type Wire } from './builder.ts'
import { denseAsUsual, withHead } from './rows.ts'
import type { DataShape, Model, ModelExtras } from './types.ts'

export const DEFAULT_LAYERS = '[{"op":"conv","out":8},{"op":"relu"},{"op":"max-pool","size":4}]'

const MAX_LAYERS = 100
/** A model of this size still fits into one message. */
const MAX_PARAMETERS = 8_000_000
/** Values that all layers compute for one image. ResNet56 has 1.6 million. */
const MAX_VALUES = 4_000_000

const named = { name: z.string().min(1).max(40).optional(), from: z.string().optional() }

const layerSchema = z.discriminatedUnion('op', [
  z.strictObject({
    ...named,
    op: z.literal('conv'),
    out: z.int().min(1).max(512),
    kernel: z.literal([1, 3, 5]).default(3),
    stride: z.literal([1, 2]).default(1),
  }),
  z.strictObject({ ...named, op: z.literal('dense'), out: z.int().min(1).max(4_096) }),
  z.strictObject({ ...named, op: z.literal('group-norm'), groups: z.int().min(1) }),
  z.strictObject({ ...named, op: z.literal('max-pool'), size: z.int().min(2).max(8).default(2) }),
  z.strictObject({ ...named, op: z.literal('dropout'), rate: z.number().gt(0).max(0.9) }),
  z.strictObject({ ...named, op: z.literal('add'), with: z.string() }),
  ...(['batch-norm', 'relu', 'gelu', 'mean-pool'] as const).map((op) =>
    z.strictObject({ ...named, op: z.literal(op) }),
  ),
])

type OwnLayer = z.output<typeof layerSchema>

const ops = layerSchema.options.map(({ shape }) => shape.op.value)

const refusal = (message: string) => new LabError('model', message)

/** @throws LabError `model` that names the layer, counted from 1 */
function readLayers(json: string): OwnLayer[] {
  let list: unknown = null
  try {
    list = JSON.parse(json)
  } catch {
    // It is refused like any other value that is no list.
  }
  if (!Array.isArray(list) || list.length > MAX_LAYERS)
    throw refusal(
      `allowed: a list of up to ${MAX_LAYERS} layers in JSON, such as ${DEFAULT_LAYERS}`,
    )
  return list.map((layer, i) => {
    if (!ops.includes(layer?.op))
      throw refusal(
        `layer ${i + 1}: op is ${quoteValue(layer?.op)}; ${allowedNames(layer?.op, ops)}`,
      )
    const { data, error } = layerSchema.safeParse(layer, { reportInput: true })
    if (data) return data
    const [{ path, input, message }] = error.issues
    throw refusal(
      `layer ${i + 1}: ${path.length > 0 ? `${path[0].toString()} is ${quoteValue(input)}; ` : ''}${message}`,
    )
  })
}

/** The last layer, which gives the classes, is added. @throws LabError `model` */
export function ownLayers({ imageShape, classes }: DataShape, extras: ModelExtras): Model {
  const g = new ModelBuilder(imageShape, extras)
  const wires = new Map<string, Wire>([['input', g.input]])
  const unused = new Map<Wire, string>()
  let last = g.input
  for (const [i, layer] of readLayers(extras.layers ?? DEFAULT_LAYERS).entries()) {
    const at = `layer ${i + 1}`
    const wireOf = (field: string, name: string | undefined) => {
      const wire = name === undefined ? last : wires.get(name)
      if (wire === undefined)
        throw refusal(
          `${at}: ${field} is ${quoteValue(name)}; ${allowedNames(name, [...wires.keys()])}`,
        )
      unused.delete(wire)
      return wire
    }
    last = added(g, at, layer, wireOf('from', layer.from), wireOf)
    unused.set(last, at)
    if (layer.name !== undefined && wires.has(layer.name))
      throw refusal(
        `${at}: name is ${quoteValue(layer.name)}; allowed: one that no earlier layer has`,
      )
    if (layer.name !== undefined) wires.set(layer.name, last)
  }
  unused.delete(last)
  for (const at of unused.values()) throw refusal(`${at}: no layer takes what it computes`)
  withHead(g, flat(g, 'head', last), classes, extras)
  const model = g.build('own-layers')
  const values = model.nodes.reduce((all, { shape }) => all + shape.reduce((a, b) => a * b), 0)
  if (model.size > MAX_PARAMETERS || values > MAX_VALUES)
    throw refusal(
      `these layers have ${model.size} parameters and compute ${values} values; allowed: ${MAX_PARAMETERS} and ${MAX_VALUES}`,
    )
  return model
}

const flat = (g: ModelBuilder, at: string, x: Wire) =>
  g.shapeOf(x).length > 1 ? g.flatten(`${at}.flatten`, x) : x

function added(
  g: ModelBuilder,
  at: string,
  layer: OwnLayer,
  x: Wire,
  wireOf: (field: string, name: string) => Wire,
): Wire {
  switch (layer.op) {
    case 'conv':
      return g.conv(at, x, {
        ...layer,
        pad: (layer.kernel - 1) / 2,
        bias: { kind: 'constant', value: 0 },
      })
    case 'dense':
      return denseAsUsual(g, at, flat(g, at, x), layer.out)
    case 'group-norm':
      return g.groupNorm(at, x, layer.groups)
    case 'batch-norm':
      return g.batchNorm(at, x)
    case 'max-pool':
      return g.maxPool(at, x, layer.size)
    case 'mean-pool':
      return g.meanPool(at, x)
    case 'dropout':
      return g.dropout(at, x, layer.rate)
    case 'add':
      return g.add(at, x, wireOf('with', layer.with))
    case 'relu':
    case 'gelu':
      return g[layer.op](at, x)
    default:
      return layer satisfies never
  }
}
