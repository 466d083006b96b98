import type { Layer, Model, Node } from '../models/types.ts'

/** Layers that compute each token from that token alone. */
const tokenwise: Layer['op'][] = [
  'dense',
  'layer-norm',
  'gelu',
  'relu',
  'activation',
  'add',
  'add-columns',
]

/**
 * Returns a model with the same results that takes the first token as early as it can. A
 * transformer that ends with its class token then computes most of its last block for that token
 * alone.
 */
export function withEarlyFirstToken(model: Model): Model {
  const end = model.nodes.findIndex(({ layer }) => layer.op === 'first-token')
  if (end < 0) return model
  /** nodes of which only the first token is read */
  const narrow = new Set([end])
  for (let i = end - 1; i >= 0; i--)
    if (
      tokenwise.includes(model.nodes[i].layer.op) &&
      model.nodes.every(({ inputs }, user) => narrow.has(user) || !inputs.includes(i))
    )
      narrow.add(i)

  const nodes: Node[] = []
  const moved: number[] = []
  const add = (node: Node) => nodes.push(node) - 1
  function firstTokenOf(input: number): number {
    if (narrow.has(input)) return moved[input]
    const { name, shape } = model.nodes[input]
    return add({
      name: `${name}.first`,
      layer: { op: 'first-token' },
      inputs: [moved[input]],
      shape: shape.slice(1),
    })
  }
  for (const [i, node] of model.nodes.entries()) {
    if (i === end) moved[i] = firstTokenOf(node.inputs[0])
    else if (narrow.has(i))
      moved[i] = add({ ...node, inputs: node.inputs.map(firstTokenOf), shape: node.shape.slice(1) })
    else moved[i] = add({ ...node, inputs: node.inputs.map((input) => moved[input]) })
  }
  return { ...model, nodes }
}
