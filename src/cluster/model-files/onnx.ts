/* Writes a trained model as an ONNX file, which other programs can run: Python, phones, other websites. */

import {
  joinNames,
  LabError,
  type Model,
  modalities,
  modalityOfModel,
  modelOf,
  type TrainedModel,
  tensorsOf,
  usesBackbone,
  WHITENED,
} from '../../engine/index.ts'
import { OnnxGraph } from './onnx-graph.ts'
import { encodedCells, tableFile } from './onnx-table.ts'

type OnnxStep = Model['nodes'][number]
type Attention = Extract<OnnxStep['layer'], { op: 'attention' }>

/** Far below all values that softmax receives. */
const NEVER = -1e9

const whyNoOnnx = (trained: TrainedModel): string | null =>
  (usesBackbone(trained) ? modalities.embeddings : modalityOfModel(trained)).whyNot.onnx

/**
 * Writes a model as an ONNX file for onnxruntime and other programs. The input `pixels` is [pictures, channels, height, width], with red, green and
 * blue from 0 to 1. The output `probabilities` is [pictures, classes]. The metadata contains the names of the classes.
 * Models of tables have the input and output of onnx-table.ts.
 * @throws LabError `model` for a modality that has no such file
 */
export function writeOnnx(trained: TrainedModel): Uint8Array<ArrayBuffer> {
  const why = whyNoOnnx(trained)
  if (why) throw new LabError('model', `${why}; use the web page (--html)`)
  const { classNames, mean, std, layout } = trained
  const model = modelOf(trained)
  const [height, width, channels] = model.imageShape
  const g = new OnnxGraph(trained.model)
  const byChannel = (values: number[]) => g.floats(values, [channels, 1, 1])
  const outputs = [layout ? encodedCells(g, layout) : g.node('Div', [g.node('Sub', ['pixels', byChannel(mean)]), byChannel(std)])]
  const values = new Map(tensorsOf(model, trained.weights).map((tensor) => [tensor.name, tensor.values]))
  for (const node of model.nodes.slice(1))
    outputs.push(
      translated(
        g,
        node,
        node.inputs.map((input) => outputs[input]),
        model,
        values,
      ),
    )
  const metadata = { model: trained.model, classNames: joinNames(classNames, ',') }
  if (layout) return tableFile(g, outputs[outputs.length - 1], layout, metadata)
  g.node('Softmax', [outputs[outputs.length - 1]], { axis: -1 }, 'probabilities')
  return g.file({ name: 'pixels', shape: [channels, height, width] }, { name: 'probabilities', shape: [classNames.length] }, metadata)
}

/** Translates a layer into ONNX operations. Images are [channels, height, width] in ONNX; rows of tokens are the same as here. */
function translated(g: OnnxGraph, node: OnnxStep, inputs: string[], model: Model, values: Map<string, Float32Array>): string {
  const { layer, shape } = node
  const [x] = inputs
  const from = model.nodes[node.inputs[0]].shape
  const constant = ({ name }: { name: string }, as: number[]) => g.floats(values.get(name) ?? [], as)
  switch (layer.op) {
    case 'input':
      return x
    case 'resize':
    case 'add-columns':
      throw new Error(`only the pretrained model has ${layer.op}`)
    case 'conv': {
      const [rows, columns, channels, out] = layer.weight.shape
      const weight = values.get(layer.weight.name) ?? new Float32Array()
      const filters = g.node('Transpose', [g.floats(weight, [rows, columns, channels, out])], { perm: [3, 2, 0, 1] })
      const { stride, pad } = layer
      const given = layer.bias ? [x, filters, constant(layer.bias, [out])] : [x, filters]
      return g.node('Conv', given, { kernel_shape: [rows, columns], strides: [stride, stride], pads: [pad, pad, pad, pad] })
    }
    case 'whiten': {
      const [channels, out] = [from[2], shape[2]]
      const filters = g.node('Transpose', [constant(layer.filters, [WHITENED, WHITENED, channels, out])], { perm: [3, 2, 0, 1] })
      // Above and on the left, pixels are repeated, so that the image keeps its size.
      const repeated = g.node('Pad', [x, g.integers([0, 0, 1, 1, 0, 0, 0, 0])], { mode: 'edge' })
      return g.node('Conv', [repeated, filters], { kernel_shape: [WHITENED, WHITENED], strides: [1, 1] })
    }
    case 'group-norm': {
      const [height, width, channels] = shape
      const grouped = g.node('Reshape', [x, g.integers([-1, layer.groups, (height * width * channels) / layer.groups])])
      const [ones, zeros] = [1, 0].map((value) => g.floats(new Array(layer.groups).fill(value), [layer.groups]))
      const normal = g.node('InstanceNormalization', [grouped, ones, zeros], { epsilon: layer.epsilon })
      const back = g.node('Reshape', [normal, g.integers([-1, channels, height, width])])
      return g.node('Add', [g.node('Mul', [back, constant(layer.scale, [channels, 1, 1])]), constant(layer.bias, [channels, 1, 1])])
    }
    case 'evo-norm': {
      const [height, width, channels] = shape
      const grouped = g.node('Reshape', [x, g.integers([-1, layer.groups, (height * width * channels) / layer.groups])])
      const centered = g.node('Sub', [grouped, g.node('ReduceMean', [grouped], { axes: [2] })])
      const variance = g.node('ReduceMean', [g.node('Mul', [centered, centered])], { axes: [2] })
      const deviation = g.node('Sqrt', [g.node('Add', [variance, g.floats([layer.epsilon], [1])])])
      const back = g.node('Reshape', [
        g.node('Div', [g.node('HardSwish', [grouped]), deviation]),
        g.integers([-1, channels, height, width]),
      ])
      return g.node('Add', [g.node('Mul', [back, constant(layer.scale, [channels, 1, 1])]), constant(layer.bias, [channels, 1, 1])])
    }
    case 'batch-norm': {
      const ofChannels = [layer.scale, layer.bias, layer.mean, layer.variance].map((part) => constant(part, [part.size]))
      return g.node('BatchNormalization', [x, ...ofChannels], { epsilon: layer.epsilon })
    }
    case 'layer-norm': {
      const [scale, bias] = [layer.scale, layer.bias].map((part) => constant(part, [part.size]))
      return g.node('LayerNormalization', [x, scale, bias], { axis: -1, epsilon: layer.epsilon })
    }
    case 'dropout':
      return x
    case 'relu':
      return g.node('Relu', [x])
    case 'max-pool':
      return g.node('MaxPool', [x], { kernel_shape: [layer.size, layer.size], strides: [layer.size, layer.size] })
    case 'mean-pool':
      return g.node('Flatten', [g.node('GlobalAveragePool', [x])], { axis: 1 })
    case 'add':
      return g.node('Add', inputs)
    case 'flatten':
      return g.node('Flatten', [from.length === 3 ? channelsLast(g, x) : x], { axis: 1 })
    case 'dense': {
      const product = g.node('MatMul', [x, constant(layer.weight, layer.weight.shape)])
      return layer.bias ? g.node('Add', [product, constant(layer.bias, layer.bias.shape)]) : product
    }
    case 'gelu': {
      const erf = g.node('Erf', [g.node('Mul', [x, g.floats([Math.SQRT1_2], [])])])
      return g.node('Mul', [g.node('Mul', [x, g.floats([0.5], [])]), g.node('Add', [erf, g.floats([1], [])])])
    }
    case 'patches':
      return patches(g, x, from, layer)
    case 'embedding':
      throw new LabError('model', `${model.name} learns text, and only models of images can be written as ONNX files`)
    case 'tokens': {
      const [count, width] = shape
      // Repeats the class token for each image.
      const zeros = g.node('Mul', [g.node('Gather', [x, g.integers([0])], { axis: 1 }), g.floats([0], [])])
      const first = g.node('Add', [zeros, constant(layer.classToken, [width])])
      return g.node('Add', [g.node('Concat', [first, x], { axis: 1 }), constant(layer.position, [count, width])])
    }
    case 'attention':
      return attention(g, x, shape, layer, layer.temperature && constant(layer.temperature, [layer.heads, 1, 1]))
    case 'first-token':
      return g.node('Gather', [x, g.integers([0], [])], { axis: 1 })
    default:
      layer satisfies never
      throw new Error('unreachable')
  }
}

const channelsLast = (g: OnnxGraph, x: string) => g.node('Transpose', [x], { perm: [0, 2, 3, 1] })

function patches(g: OnnxGraph, x: string, [height, width, channels]: number[], { size, shift }: { size: number; shift: number }): string {
  /** Moves the images down and right by this many pixels and fills in zeros. The other end is cut off by negative padding. */
  const moved = (down: number, right: number) => g.node('Pad', [x, g.integers([0, 0, down, right, 0, 0, -down, -right])])
  const corners = [1, -1].flatMap((down) => [1, -1].map((right) => moved(down * shift, right * shift)))
  const [stacked, depth] = shift > 0 ? [g.node('Concat', [x, ...corners], { axis: 1 }), 5 * channels] : [x, channels]
  const [rows, columns] = [height / size, width / size]
  const cut = g.node('Reshape', [channelsLast(g, stacked), g.integers([-1, rows, size, columns, size, depth])])
  const squares = g.node('Transpose', [cut], { perm: [0, 1, 3, 2, 4, 5] })
  return g.node('Reshape', [squares, g.integers([-1, rows * columns, size * size * depth])])
}

function attention(g: OnnxGraph, qkv: string, [count, width]: number[], { heads, mask }: Attention, temperature: string | null): string {
  const [q, k, v] = g.split(qkv, 3).map((part) => g.node('Reshape', [part, g.integers([-1, count, heads, width / heads])]))
  const byHead = (part: string, perm = [0, 2, 1, 3]) => g.node('Transpose', [part], { perm })
  const products = g.node('MatMul', [byHead(q), byHead(k, [0, 2, 3, 1])])
  let scores = g.node('Mul', [products, temperature ?? g.floats([1 / Math.sqrt(width / heads)], [])])
  if (mask === 'self') {
    const diagonal = Array.from({ length: count * count }, (_, i) => (i % (count + 1) === 0 ? NEVER : 0))
    scores = g.node('Add', [scores, g.floats(diagonal, [count, count])])
  }
  const seen = g.node('MatMul', [g.node('Softmax', [scores], { axis: -1 }), byHead(v)])
  return g.node('Reshape', [byHead(seen), g.integers([-1, count, width])])
}
