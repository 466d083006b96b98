import { parametersIn } from '../models/groups.ts'
import type { Layer, Model, Node } from '../models/types.ts'
import type { Fold } from './operations.ts'

/**
 * Layers that can add a residual and apply a ReLU while they write their result. Dense layers can
 * only add a residual.
 */
const absorbing: Layer['op'][] = ['group-norm', 'batch-norm']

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
export function fuse(model: Model): FusedStep[] {
  const users = model.nodes.map(() => 0)
  for (const { inputs } of model.nodes) for (const input of inputs) users[input]++
  const absorbs = (at: number) => users[at] === 1 && absorbing.includes(model.nodes[at].layer.op)

  const merged = new Set<number>()
  const steps = new Map<number, FusedStep>()
  model.nodes.forEach((node, output) => {
    const step = { node, inputs: node.inputs, residual: null, relu: false, output }
    if (node.layer.op === 'add' && !node.inputs.some(absorbs)) {
      const dense = node.inputs.find(
        (input) => users[input] === 1 && model.nodes[input].layer.op === 'dense',
      )
      if (dense === undefined) return steps.set(output, step)
      merged.add(dense)
      const residual = node.inputs[node.inputs[0] === dense ? 1 : 0]
      return steps.set(output, {
        ...step,
        node: model.nodes[dense],
        inputs: model.nodes[dense].inputs,
        residual,
      })
    }
    const sum = node.layer.op === 'relu' ? node.inputs[0] : null
    if (sum === null) return steps.set(output, step)
    const { layer, inputs } = model.nodes[sum]
    const norm = absorbs(sum)
      ? sum
      : layer.op === 'add' && users[sum] === 1
        ? inputs.find(absorbs)
        : undefined
    if (norm === undefined) return steps.set(output, step)
    const residual = norm === sum ? null : inputs[inputs[0] === norm ? 1 : 0]
    merged.add(norm).add(sum)
    return steps.set(output, {
      node: model.nodes[norm],
      inputs: model.nodes[norm].inputs,
      residual,
      relu: true,
      output,
    })
  })
  return [...steps].filter(([output]) => !merged.has(output)).map(([, step]) => step)
}

/**
 * Merges each BatchNorm into the convolution before it, if that is trained and nothing else uses
 * its value.
 */
export function folded(steps: FusedStep[]): FusedStep[] {
  const used = steps.flatMap(({ inputs, residual }) => [...inputs, residual])
  const merged = new Set<FusedStep>()
  const all = steps.map((step): FusedStep => {
    const [norm, [input]] = [step.node.layer, step.inputs]
    if (norm.op !== 'batch-norm' || used.indexOf(input) !== used.lastIndexOf(input)) return step
    const before = steps.find(({ output }) => output === input)
    const conv = before?.node.layer
    if (
      !before ||
      conv?.op !== 'conv' ||
      [conv, norm].flatMap(parametersIn).some(({ isBase, isTied }) => isBase || isTied)
    )
      return step
    merged.add(before)
    const { scale, bias, mean, variance, epsilon } = norm
    const layer = {
      ...conv,
      weight: { ...conv.weight, isFolded: true },
      bias: { ...bias, isFolded: true },
    }
    const fold = { filter: conv.weight, shift: conv.bias, scale, bias, mean, variance, epsilon }
    return { ...step, node: { ...before.node, layer }, inputs: before.inputs, fold }
  })
  return all.filter((step) => !merged.has(step))
}
