import type { Layer, Model, Node } from '../models/types.ts'

/** Layers that compute each token from that token alone. */
const tokenwiseLayers: Layer['op'][] = [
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
export function hoistFirstToken(model: Model): Model {
  const firstTokenIndex = model.nodes.findIndex(({ layer }) => layer.op === 'first-token')
  if (firstTokenIndex < 0) return model
  /** nodes of which only the first token is read */
  const firstTokenNodes = new Set([firstTokenIndex])
  for (let i = firstTokenIndex - 1; i >= 0; i--)
    if (
      tokenwiseLayers.includes(model.nodes[i].layer.op) &&
      model.nodes.every(
        ({ inputs }, consumer) => firstTokenNodes.has(consumer) || !inputs.includes(i),
      )
    )
      firstTokenNodes.add(i)

  const nodes: Node[] = []
  // The index in `nodes` of each node of the original model.
  const newIndices: number[] = []
  const addNode = (node: Node) => nodes.push(node) - 1
  function takeFirstToken(input: number): number {
    if (firstTokenNodes.has(input)) return newIndices[input]
    const { name, shape } = model.nodes[input]
    return addNode({
      name: `${name}.first`,
      layer: { op: 'first-token' },
      inputs: [newIndices[input]],
      shape: shape.slice(1),
    })
  }
  for (const [i, node] of model.nodes.entries()) {
    if (i === firstTokenIndex) newIndices[i] = takeFirstToken(node.inputs[0])
    else if (firstTokenNodes.has(i))
      newIndices[i] = addNode({
        ...node,
        inputs: node.inputs.map(takeFirstToken),
        shape: node.shape.slice(1),
      })
    else newIndices[i] = addNode({ ...node, inputs: node.inputs.map((input) => newIndices[input]) })
  }
  return { ...model, nodes }
}
