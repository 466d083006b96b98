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
const fusingNormalizations: Layer['op'][] = ['group-norm', 'batch-norm']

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
    consumerCounts[nodeIndex] === 1 &&
    fusingNormalizations.includes(model.nodes[nodeIndex].layer.op)

  const mergedAway = new Set<number>()
  const stepsByOutput = new Map<number, FusedStep>()
  model.nodes.forEach((node, output) => {
    const step = { node, inputs: node.inputs, residual: null, relu: false, output }
    // An addition is merged into a dense layer before it, unless a normalization can take it.
    if (node.layer.op === 'add' && !node.inputs.some(canFuseFollowers)) {
      const denseIndex = node.inputs.find(
        (input) => consumerCounts[input] === 1 && model.nodes[input].layer.op === 'dense',
      )
      if (denseIndex === undefined) return stepsByOutput.set(output, step)
      mergedAway.add(denseIndex)
      const residual = node.inputs[node.inputs[0] === denseIndex ? 1 : 0]
      return stepsByOutput.set(output, {
        ...step,
        node: model.nodes[denseIndex],
        inputs: model.nodes[denseIndex].inputs,
        residual,
      })
    }
    // A ReLU is merged into the normalization before it, with the residual addition between them if
    // there is one.
    const reluInputIndex = node.layer.op === 'relu' ? node.inputs[0] : null
    if (reluInputIndex === null) return stepsByOutput.set(output, step)
    const { layer, inputs } = model.nodes[reluInputIndex]
    const isResidualSum = layer.op === 'add' && consumerCounts[reluInputIndex] === 1
    const normIndexInSum = isResidualSum ? inputs.find(canFuseFollowers) : undefined
    const normIndex = canFuseFollowers(reluInputIndex) ? reluInputIndex : normIndexInSum
    if (normIndex === undefined) return stepsByOutput.set(output, step)
    const residual = normIndex === reluInputIndex ? null : inputs[inputs[0] === normIndex ? 1 : 0]
    mergedAway.add(normIndex).add(reluInputIndex)
    return stepsByOutput.set(output, {
      node: model.nodes[normIndex],
      inputs: model.nodes[normIndex].inputs,
      residual,
      relu: true,
      output,
    })
  })
  return [...stepsByOutput].filter(([output]) => !mergedAway.has(output)).map(([, step]) => step)
}

/**
 * Merges each BatchNorm into the convolution before it, if nothing else uses the convolution's
 * output, and no parameter of the two layers is frozen (`isBase`) or tied.
 */
export function foldBatchNorms(steps: FusedStep[]): FusedStep[] {
  const consumedNodeIndices = steps.flatMap(({ inputs, residual }) => [...inputs, residual])
  const mergedAway = new Set<FusedStep>()
  const foldedSteps = steps.map((step): FusedStep => {
    const norm = step.node.layer
    const [input] = step.inputs
    const hasOtherConsumer =
      consumedNodeIndices.indexOf(input) !== consumedNodeIndices.lastIndexOf(input)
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
