/*
 * Translates the layers of a model into ONNX operations. Images are [channels, height, width]
 * there; all other tensors are the same as here.
 */

import {
  activate,
  createArithmetic,
  LabError,
  type Model,
  WHITENING_SIDE,
} from '../../../engine/index.ts'
import { FLOAT, type OnnxGraph } from './onnx-graph.ts'

type OnnxStep = Model['nodes'][number]
type LayerOf<K> = Extract<OnnxStep['layer'], { op: K }>

/** Far below all values that softmax receives. */
const NEVER = -1e9

/**
 * Adds all layers to a graph, behind its normalized input.
 * @param values of the model's tensors, by name
 * @returns the logits
 */
export function writeLayers(
  g: OnnxGraph,
  model: Model,
  values: Map<string, Float32Array>,
  input: string,
): string {
  const outputs: string[] = []
  for (const node of model.nodes) {
    const inputs = node.inputs.map((index) => outputs[index])
    outputs.push(node.layer.op === 'input' ? input : translated(g, node, inputs, model, values))
  }
  return outputs[outputs.length - 1]
}

function translated(
  g: OnnxGraph,
  node: OnnxStep,
  inputs: string[],
  model: Model,
  values: Map<string, Float32Array>,
): string {
  const { layer, shape } = node
  const [x] = inputs
  const from = model.nodes[node.inputs[0]].shape
  const constant = ({ name }: { name: string }, as: number[]) =>
    g.floats(values.get(name) ?? [], as)
  /** Returns an input with its axes in the order that they have here. */
  const asHere = (i = 0) =>
    model.nodes[node.inputs[i]].shape.length === 3 ? channelsLast(g, inputs[i]) : inputs[i]
  const asThere = (y: string) =>
    shape.length === 3 ? g.node('Transpose', [y], { perm: [0, 3, 1, 2] }) : y
  const reshaped = (y: string, to: number[]) => g.node('Reshape', [y, g.integers([-1, ...to])])
  switch (layer.op) {
    case 'input':
      return x
    case 'resize': {
      const sizes = g.node(
        'Concat',
        [g.node('Shape', [x], { end: 2 }), g.integers([layer.side, layer.side])],
        { axis: 0 },
      )
      const scaled = g.node('Resize', [x, '', '', sizes], { mode: 'cubic' })
      return g.node('Add', [
        g.node('Mul', [scaled, g.floats(layer.factors, [3, 1, 1])]),
        g.floats(layer.offsets, [3, 1, 1]),
      ])
    }
    case 'add-columns':
      throw new Error(`only the pretrained model has ${layer.op}`)
    case 'conv': {
      const [rows, columns, channels, out] = layer.weight.shape
      const weight = values.get(layer.weight.name) ?? new Float32Array()
      const filters = g.node('Transpose', [g.floats(weight, [rows, columns, channels, out])], {
        perm: [3, 2, 0, 1],
      })
      const given = layer.bias ? [x, filters, constant(layer.bias, [out])] : [x, filters]
      return g.node('Conv', given, {
        kernel_shape: layer.kernel,
        strides: layer.stride,
        pads: layer.pad,
        group: layer.groups,
      })
    }
    case 'whiten': {
      const [channels, out] = [from[2], shape[2]]
      const filters = g.node(
        'Transpose',
        [constant(layer.filters, [WHITENING_SIDE, WHITENING_SIDE, channels, out])],
        { perm: [3, 2, 0, 1] },
      )
      // Above and on the left, pixels are repeated, so that the image keeps its size.
      const repeated = g.node('Pad', [x, g.integers([0, 0, 1, 1, 0, 0, 0, 0])], { mode: 'edge' })
      return g.node('Conv', [repeated, filters], {
        kernel_shape: [WHITENING_SIDE, WHITENING_SIDE],
        strides: [1, 1],
      })
    }
    case 'group-norm': {
      const [height, width, channels] = shape
      const grouped = g.node('Reshape', [
        x,
        g.integers([-1, layer.groups, (height * width * channels) / layer.groups]),
      ])
      const [ones, zeros] = [1, 0].map((value) =>
        g.floats(new Array(layer.groups).fill(value), [layer.groups]),
      )
      const normal = g.node('InstanceNormalization', [grouped, ones, zeros], {
        epsilon: layer.epsilon,
      })
      const back = g.node('Reshape', [normal, g.integers([-1, channels, height, width])])
      return g.node('Add', [
        g.node('Mul', [back, constant(layer.scale, [channels, 1, 1])]),
        constant(layer.bias, [channels, 1, 1]),
      ])
    }
    case 'evo-norm': {
      const [height, width, channels] = shape
      const grouped = g.node('Reshape', [
        x,
        g.integers([-1, layer.groups, (height * width * channels) / layer.groups]),
      ])
      const centered = g.node('Sub', [grouped, g.node('ReduceMean', [grouped], { axes: [2] })])
      const variance = g.node('ReduceMean', [g.node('Mul', [centered, centered])], { axes: [2] })
      const deviation = g.node('Sqrt', [g.node('Add', [variance, g.floats([layer.epsilon], [1])])])
      const back = g.node('Reshape', [
        g.node('Div', [g.node('HardSwish', [grouped]), deviation]),
        g.integers([-1, channels, height, width]),
      ])
      return g.node('Add', [
        g.node('Mul', [back, constant(layer.scale, [channels, 1, 1])]),
        constant(layer.bias, [channels, 1, 1]),
      ])
    }
    case 'batch-norm': {
      const ofChannels = [layer.scale, layer.bias, layer.mean, layer.variance].map((part) =>
        constant(part, [part.size]),
      )
      const normalized = (y: string) =>
        g.node('BatchNormalization', [y, ...ofChannels], { epsilon: layer.epsilon })
      return shape.length === 3
        ? normalized(x)
        : reshaped(normalized(reshaped(x, [layer.scale.size])), shape)
    }
    case 'layer-norm': {
      const [scale, bias] = [layer.scale, layer.bias].map((part) => constant(part, [part.size]))
      return asThere(
        g.node('LayerNormalization', [asHere(), scale, bias], { axis: -1, epsilon: layer.epsilon }),
      )
    }
    case 'dropout':
      return x
    case 'relu':
      return g.node('Relu', [x])
    case 'activation':
      return activate(arithmeticIn(g), layer, x)
    case 'pool':
      return pool(g, x, layer)
    case 'mean-pool':
      return g.node('ReduceMean', [x], { axes: from.length === 3 ? [2, 3] : [1], keepdims: 0 })
    case 'add':
      return g.node('Add', inputs)
    case 'broadcast': {
      const { kind, parameter } = layer
      const other = parameter?.shape ?? model.nodes[node.inputs[1]].shape
      const b = parameter
        ? constant(parameter, other)
        : reshaped(asHere(1), [...shape.slice(other.length).fill(1), ...other])
      return asThere(g.node(kind === 'add' ? 'Add' : 'Mul', [asHere(), b]))
    }
    case 'concat':
      return g.node('Concat', inputs, { axis: shape.length === 3 ? 1 : -1 })
    case 'crop':
      return asThere(crop(g, asHere(), from, shape, layer))
    case 'transpose':
      return asThere(
        g.node('Transpose', [asHere()], { perm: [0, ...layer.order.map((axis) => axis + 1)] }),
      )
    case 'reshape':
      return asThere(reshaped(asHere(), shape))
    case 'dense': {
      const product = g.node('MatMul', [asHere(), constant(layer.weight, layer.weight.shape)])
      return asThere(
        layer.bias ? g.node('Add', [product, constant(layer.bias, layer.bias.shape)]) : product,
      )
    }
    case 'gelu': {
      const erf = g.node('Erf', [g.node('Mul', [x, g.floats([Math.SQRT1_2], [])])])
      return g.node('Mul', [
        g.node('Mul', [x, g.floats([0.5], [])]),
        g.node('Add', [erf, g.floats([1], [])]),
      ])
    }
    case 'patches':
      return patches(g, x, from, layer)
    case 'embedding':
      throw new LabError(
        'model',
        `${model.name} learns text, and only models of images can be written as ONNX files`,
      )
    case 'tokens': {
      const [count, width] = shape
      // Repeats the class token for each image.
      const zeros = g.node('Mul', [
        g.node('Gather', [x, g.integers([0])], { axis: 1 }),
        g.floats([0], []),
      ])
      const first = g.node('Add', [zeros, constant(layer.classToken, [width])])
      return g.node('Add', [
        g.node('Concat', [first, x], { axis: 1 }),
        constant(layer.position, [count, width]),
      ])
    }
    case 'attention':
      return attention(
        g,
        x,
        shape,
        layer,
        layer.temperature && constant(layer.temperature, [layer.heads, 1, 1]),
      )
    case 'first-token':
      return g.node('Gather', [x, g.integers([0], [])], { axis: 1 })
    default:
      layer satisfies never
      throw new Error('unreachable')
  }
}

const channelsLast = (g: OnnxGraph, x: string) => g.node('Transpose', [x], { perm: [0, 2, 3, 1] })

const operators = { add: 'Add', sub: 'Sub', mul: 'Mul', div: 'Div', min: 'Min', max: 'Max' }

const arithmeticIn = (g: OnnxGraph) =>
  createArithmetic<string>(
    (name, ...operands) => {
      const inputs = operands.map((operand) =>
        typeof operand === 'number' ? g.floats([operand], []) : operand,
      )
      if (name === 'overRoot') return g.node('Div', [inputs[0], g.node('Sqrt', [inputs[1]])])
      return name === 'above'
        ? g.node('Cast', [g.node('Greater', inputs)], { to: FLOAT })
        : g.node(operators[name], inputs)
    },
    (x) => g.node('Exp', [x]),
  )

function pool(
  g: OnnxGraph,
  x: string,
  { kind, kernel, stride, pad, countsPadding }: LayerOf<'pool'>,
): string {
  // onnxruntime refuses padding as wide as the window. No window reaches that far, so less of it
  // gives the same result.
  const window = {
    kernel_shape: kernel,
    strides: stride,
    pads: pad.map((side, k) => Math.min(side, kernel[k % 2] - 1)),
  }
  return kind === 'max'
    ? g.node('MaxPool', [x], window)
    : g.node('AveragePool', [x], { ...window, count_include_pad: Number(countsPadding) })
}

function crop(
  g: OnnxGraph,
  x: string,
  xShape: number[],
  shape: number[],
  { from, step }: LayerOf<'crop'>,
): string {
  const before = from.map((first) => Math.max(0, -first))
  const ends = from.map((first, k) => first + (shape[k] - 1) * step[k] + 1)
  const padded = g.node('Pad', [
    x,
    g.integers([0, ...before, 0, ...ends.map((end, k) => Math.max(0, end - xShape[k]))]),
  ])
  const [starts, stops] = [from, ends].map((places) =>
    g.integers(places.map((place, k) => place + before[k])),
  )
  return g.node('Slice', [
    padded,
    starts,
    stops,
    g.integers(from.map((_, k) => k + 1)),
    g.integers(step),
  ])
}

function patches(
  g: OnnxGraph,
  x: string,
  [height, width, channels]: number[],
  { size, shift }: { size: number; shift: number },
): string {
  /**
   * Moves the images down and right by this many pixels and fills in zeros. The other end is cut
   * off by negative padding.
   */
  const moved = (down: number, right: number) =>
    g.node('Pad', [x, g.integers([0, 0, down, right, 0, 0, -down, -right])])
  const corners = [1, -1].flatMap((down) =>
    [1, -1].map((right) => moved(down * shift, right * shift)),
  )
  const [stacked, depth] =
    shift > 0 ? [g.node('Concat', [x, ...corners], { axis: 1 }), 5 * channels] : [x, channels]
  const [rows, columns] = [height / size, width / size]
  const cut = g.node('Reshape', [
    channelsLast(g, stacked),
    g.integers([-1, rows, size, columns, size, depth]),
  ])
  const squares = g.node('Transpose', [cut], { perm: [0, 1, 3, 2, 4, 5] })
  return g.node('Reshape', [squares, g.integers([-1, rows * columns, size * size * depth])])
}

function attention(
  g: OnnxGraph,
  qkv: string,
  [count, width]: number[],
  { heads, mask }: LayerOf<'attention'>,
  temperature: string | null,
): string {
  const [q, k, v] = g
    .split(qkv, 3)
    .map((part) => g.node('Reshape', [part, g.integers([-1, count, heads, width / heads])]))
  const byHead = (part: string, perm = [0, 2, 1, 3]) => g.node('Transpose', [part], { perm })
  const products = g.node('MatMul', [byHead(q), byHead(k, [0, 2, 3, 1])])
  let scores = g.node('Mul', [
    products,
    temperature ?? g.floats([1 / Math.sqrt(width / heads)], []),
  ])
  if (mask === 'self') {
    const diagonal = Array.from({ length: count * count }, (_, i) =>
      i % (count + 1) === 0 ? NEVER : 0,
    )
    scores = g.node('Add', [scores, g.floats(diagonal, [count, count])])
  }
  const seen = g.node('MatMul', [g.node('Softmax', [scores], { axis: -1 }), byHead(v)])
  return g.node('Reshape', [byHead(seen), g.integers([-1, count, width])])
}
