/*
 * The two ends of an ONNX graph: in which layout it takes its images, and which of its outputs are
 * the logits.
 */

import { formatNameList, type LayerGraph, quoteValue } from '../../../engine/index.ts'
import { isWholeType, unsupported } from './constants.ts'
import type { OnnxFile, OnnxNode } from './onnx-file.ts'
import type { TrainingFacts } from './training-facts.ts'
import { axisOf, imageView, regrouped, type View } from './views.ts'

/** Stands in for a batch of any size. It is a prime that no layer is likely to have. */
const SOME_BATCH = 23

export interface ModelInput {
  name: string
  image: LayerGraph['input']
  hasChannelsLast: boolean
  view: View
}

/** @throws LabError `model` whose message continues a sentence that begins with the file's name */
export function inputOf({ inputs, initializers, nodes }: OnnxFile): ModelInput {
  const recurrent = nodes.find(({ op }) => ['LSTM', 'GRU', 'RNN'].includes(op))
  if (recurrent)
    throw unsupported(
      `has a recurrent layer (${recurrent.op}); the lab imports only image classifiers without one`,
    )
  const stored = new Set(initializers.map(({ name }) => name))
  const free = inputs.filter(({ name }) => !stored.has(name))
  const [batch, ...sizes] = free[0]?.shape ?? []
  const hasChannelsLast = sizes.length === 3 && ![1, 3].includes(sizes[0])
  const [height, width, channels] = hasChannelsLast ? sizes : imageOf(sizes)
  const hasSides = [height, width].every(
    (side) => Number.isInteger(side) && side >= 1 && side <= 1_024,
  )
  if (
    free.length !== 1 ||
    batch < 0 ||
    sizes.length > 3 ||
    !hasSides ||
    (channels !== 1 && channels !== 3)
  )
    throw unsupported(
      `takes ${quoteValue(free.map(({ shape }) => shape))}; allowed: one batch of images with fixed sides of up to 1024, and 1 or 3 channels, first or last. Square ones may be flattened`,
    )
  const [ofBatch, colors, ...sides] = imageView(
    0,
    axisOf(batch || SOME_BATCH, Number.POSITIVE_INFINITY),
    [height, width, channels],
  ).axes
  const axes = [
    ofBatch,
    ...regrouped((hasChannelsLast ? [...sides, colors] : [colors, ...sides]).flat(), sizes),
  ]
  return {
    name: free[0].name,
    image: [height, width, channels],
    hasChannelsLast,
    view: { wire: 0, axes },
  }
}

/** No square is three times another, so a flat image has only one reading. */
function imageOf(sizes: number[]): number[] {
  if (sizes.length > 1) return [...sizes.slice(-2), sizes.at(-3) ?? 1]
  const channels = Number.isInteger(Math.sqrt(sizes[0])) ? 1 : 3
  return [Math.sqrt(sizes[0] / channels), Math.sqrt(sizes[0] / channels), channels]
}

/** Exporters leave nodes whose results nobody takes. */
export function neededNodes(nodes: OnnxNode[], output: string): OnnxNode[] {
  const needed = new Set([output])
  const kept = nodes.toReversed().filter((node) => {
    const isNeeded = node.outputs.some((name) => name !== '' && needed.has(name))
    if (isNeeded) for (const name of node.inputs) needed.add(name)
    return isNeeded
  })
  return kept.reverse()
}

const MAX_OUTPUTS = 16

/**
 * The logits depend on every parameter on which any output does. Other outputs are features, or the
 * legacy exporter's running statistics.
 */
export function outputOf(
  { nodes, outputs, initializers }: OnnxFile,
  { advice }: TrainingFacts,
): string {
  const weights = new Set(
    initializers.flatMap(({ name, type, shape }) =>
      isWholeType(type) || shape.length === 0 ? [] : [name],
    ),
  )
  const used = outputs
    .slice(0, MAX_OUTPUTS)
    .map(
      (output) =>
        new Set(
          neededNodes(nodes, output).flatMap(({ inputs }) =>
            inputs.filter((name) => weights.has(name)),
          ),
        ),
    )
  const all = new Set(used.flatMap((names) => [...names]))
  const output = outputs[used.findIndex(({ size }) => size === all.size)]
  if (output === undefined)
    throw unsupported(
      `has the outputs ${formatNameList(outputs)} of several heads, and does not say which to train${advice}`,
    )
  return output
}
