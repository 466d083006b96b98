/*
 * Operator fusion on a model's graph: merges a normalization with the residual addition and the
 * ReLU after it, and folds frozen BatchNorm into its convolution.
 */

import { listLayerParameters } from '../models/groups.ts'
import type { Layer, Model, Node } from '../models/types.ts'
import type { Fold } from './operations.ts'

/**
 * Layers that can add a residual and apply a ReLU while they write their result. Dense layers can
 * only add a residual.
 */
const fusingLayers: Layer['op'][] = ['group-norm', 'batch-norm']

/**
 * A step of the graph: one node, or a normalization merged with the addition and ReLU that follow
 * it, or a dense layer merged with an addition.
 */
export interface FusedStep {
  node: Node
  /** indices of the input nodes, as in the model */
  inputs: number[]
  /** index of the node whose value is added before the ReLU */
  residual: number | null
  relu: boolean
  /** index of the node whose value the step computes */
  output: number
  /** for a convolution: the BatchNorm that has become a part of it */
  fold?: Fold
}

/**
 * Returns the model's nodes in forward order. Each normalization and dense layer is merged with the
 * nodes that follow it, if nothing else uses its value.
 */
export function fuseLayers(model: Model): FusedStep[] {
  const consumerCounts = model.nodes.map(() => 0)
  for (const { inputs } of model.nodes) for (const input of inputs) consumerCounts[input]++
  const canFuseFollowers = (nodeIndex: number) =>
    consumerCounts[nodeIndex] === 1 && fusingLayers.includes(model.nodes[nodeIndex].layer.op)

  const mergedAway = new Set<number>()
  const steps = new Map<number, FusedStep>()
  model.nodes.forEach((node, output) => {
    const step = { node, inputs: node.inputs, residual: null, relu: false, output }
    // An addition is merged into a dense layer before it, unless a normalization can take it.
    if (node.layer.op === 'add' && !node.inputs.some(canFuseFollowers)) {
      const dense = node.inputs.find(
        (input) => consumerCounts[input] === 1 && model.nodes[input].layer.op === 'dense',
      )
      if (dense === undefined) return steps.set(output, step)
      mergedAway.add(dense)
      const residual = node.inputs[node.inputs[0] === dense ? 1 : 0]
      return steps.set(output, {
        ...step,
        node: model.nodes[dense],
        inputs: model.nodes[dense].inputs,
        residual,
      })
    }
    // A ReLU is merged into the normalization before it, with the residual addition between them if
    // there is one.
    const reluInput = node.layer.op === 'relu' ? node.inputs[0] : null
    if (reluInput === null) return steps.set(output, step)
    const { layer, inputs } = model.nodes[reluInput]
    const isResidualSum = layer.op === 'add' && consumerCounts[reluInput] === 1
    const normInSum = isResidualSum ? inputs.find(canFuseFollowers) : undefined
    const norm = canFuseFollowers(reluInput) ? reluInput : normInSum
    if (norm === undefined) return steps.set(output, step)
    const residual = norm === reluInput ? null : inputs[inputs[0] === norm ? 1 : 0]
    mergedAway.add(norm).add(reluInput)
    return steps.set(output, {
      node: model.nodes[norm],
      inputs: model.nodes[norm].inputs,
      residual,
      relu: true,
      output,
    })
  })
  return [...steps].filter(([output]) => !mergedAway.has(output)).map(([, step]) => step)
}

/**
 * Merges each BatchNorm into the convolution before it, if that is trained and nothing else uses
 * its value.
 */
export function foldBatchNorms(steps: FusedStep[]): FusedStep[] {
  const usedValues = steps.flatMap(({ inputs, residual }) => [...inputs, residual])
  const mergedAway = new Set<FusedStep>()
  const foldedSteps = steps.map((step): FusedStep => {
    const norm = step.node.layer
    const [input] = step.inputs
    const hasOtherConsumer = usedValues.indexOf(input) !== usedValues.lastIndexOf(input)
    if (norm.op !== 'batch-norm' || hasOtherConsumer) return step
    const convStep = steps.find(({ output }) => output === input)
    const conv = convStep?.node.layer
    if (
      !convStep ||
      conv?.op !== 'conv' ||
      [conv, norm].flatMap(listLayerParameters).some(({ isBase, isTied }) => isBase || isTied)
    )
      return step
    mergedAway.add(convStep)
    const { scale, bias, mean, variance, epsilon } = norm
    const layer = {
      ...conv,
      weight: { ...conv.weight, isFolded: true },
      bias: { ...bias, isFolded: true },
    }
    const fold = { filter: conv.weight, shift: conv.bias, scale, bias, mean, variance, epsilon }
    return { ...step, node: { ...convStep.node, layer }, inputs: convStep.inputs, fold }
  })
  return foldedSteps.filter((step) => !mergedAway.has(step))
}
