/*
 * Finds the input and the output of an ONNX graph: in which layout it takes its images, and which
 * of its outputs are the logits.
 */

import { formatNameList, type LayerGraph, quoteValue } from '../../../engine/index.ts'
import { createImportError, isIntegerType } from './constants.ts'
import type { OnnxFile, OnnxNode } from './onnx-file.ts'
import type { TrainingFacts } from './training-facts.ts'
import { createAxis, createImageView, regroupDimensions, type View } from './views.ts'

/**
 * Stands in for a dynamic batch size. It is a prime, which no other axis is likely to have as its
 * size.
 */
const PLACEHOLDER_BATCH_SIZE = 23
const MAX_IMAGE_SIDE = 1_024

export interface ModelInput {
  name: string
  image: LayerGraph['input']
  hasChannelsLast: boolean
  /** Maps the input's axes to the lab's channels-last memory; see views.ts. */
  view: View
}

/**
 * Finds the one input of the graph, and checks that it is a batch of images.
 * @throws LabError `model` whose message lacks its subject, the file's name
 */
export function findModelInput({ inputs, initializers, nodes }: OnnxFile): ModelInput {
  const recurrentNode = nodes.find(({ op }) => ['LSTM', 'GRU', 'RNN'].includes(op))
  if (recurrentNode)
    throw createImportError(
      `has a recurrent layer (${recurrentNode.op}); the lab imports only image classifiers without one`,
    )
  const initializerNames = new Set(initializers.map(({ name }) => name))
  const dataInputs = inputs.filter(({ name }) => !initializerNames.has(name))
  const [batchSize, ...sizes] = dataInputs[0]?.shape ?? []
  const hasChannelsLast = sizes.length === 3 && ![1, 3].includes(sizes[0])
  const [height, width, channels] = hasChannelsLast ? sizes : inferImageShape(sizes)
  const hasValidSides = [height, width].every(
    (side) => Number.isInteger(side) && side >= 1 && side <= MAX_IMAGE_SIDE,
  )
  if (
    dataInputs.length !== 1 ||
    batchSize < 0 ||
    sizes.length > 3 ||
    !hasValidSides ||
    (channels !== 1 && channels !== 3)
  )
    throw createImportError(
      `takes ${quoteValue(dataInputs.map(({ shape }) => shape))}; allowed: one batch of images with fixed sides of up to 1024, and 1 or 3 channels, first or last. Square ones may be flattened`,
    )
  // Wire 0 is the images, and an infinite stride marks the batch dimension (see views.ts).
  const [batchAxis, channelAxis, ...spatialAxes] = createImageView(
    0,
    createAxis(batchSize || PLACEHOLDER_BATCH_SIZE, Number.POSITIVE_INFINITY),
    [height, width, channels],
  ).axes
  const imageAxes = hasChannelsLast ? [...spatialAxes, channelAxis] : [channelAxis, ...spatialAxes]
  const axes = [batchAxis, ...regroupDimensions(imageAxes.flat(), sizes)]
  return {
    name: dataInputs[0].name,
    image: [height, width, channels],
    hasChannelsLast,
    view: { wire: 0, axes },
  }
}

/**
 * Returns [height, width, channels] for an input that is channels-first, gray or flat. No square
 * number is three times another, so a flat input has only one interpretation.
 */
function inferImageShape(sizes: number[]): number[] {
  if (sizes.length > 1) return [...sizes.slice(-2), sizes.at(-3) ?? 1]
  const channels = Number.isInteger(Math.sqrt(sizes[0])) ? 1 : 3
  return [Math.sqrt(sizes[0] / channels), Math.sqrt(sizes[0] / channels), channels]
}

/** Returns the nodes on which this output depends. Exporters also leave dead nodes in a graph. */
export function findNeededNodes(nodes: OnnxNode[], output: string): OnnxNode[] {
  const neededNames = new Set([output])
  const keptNodes = nodes.toReversed().filter((node) => {
    const isNeeded = node.outputs.some((name) => name !== '' && neededNames.has(name))
    if (isNeeded) for (const name of node.inputs) neededNames.add(name)
    return isNeeded
  })
  return keptNodes.reverse()
}

const MAX_OUTPUTS = 16

/**
 * Returns the name of the output that has the logits. That is the one which depends on all weights
 * that any output uses. Other outputs are intermediate features, or the legacy exporter's running
 * statistics.
 */
export function findLogitsOutput(
  { nodes, outputs, initializers }: OnnxFile,
  { advice }: TrainingFacts,
): string {
  const weightNames = new Set(
    initializers.flatMap(({ name, type, shape }) =>
      isIntegerType(type) || shape.length === 0 ? [] : [name],
    ),
  )
  const findUsedWeights = (output: string) => {
    const inputNames = findNeededNodes(nodes, output).flatMap(({ inputs }) => inputs)
    return new Set(inputNames.filter((name) => weightNames.has(name)))
  }
  const weightsByOutput = outputs.slice(0, MAX_OUTPUTS).map(findUsedWeights)
  const allUsedWeights = new Set(weightsByOutput.flatMap((names) => [...names]))
  const output = outputs[weightsByOutput.findIndex(({ size }) => size === allUsedWeights.size)]
  if (output === undefined)
    throw createImportError(
      `has the outputs ${formatNameList(outputs)} of several heads, and does not say which to train${advice}`,
    )
  return output
}
