/*
 * Translates the layers of a model into ONNX operations. Images are [channels, height, width] in
 * ONNX and [height, width, channels] in the lab. All other tensors have the same layout in both.
 */

import {
  activate,
  createArithmetic,
  LabError,
  type Model,
  WHITENING_SIDE,
} from '../../../engine/index.ts'
import { ONNX_FLOAT_TYPE, type OnnxGraph } from './onnx-graph.ts'

type ModelNode = Model['nodes'][number]
type LayerWithOp<K> = Extract<ModelNode['layer'], { op: K }>

/** Added to masked attention scores. It is far below all scores that softmax receives. */
const MASKED_SCORE = -1e9

/**
 * Adds all layers to a graph, after its normalized input.
 * @param tensorValues the values of the model's tensors, by name
 * @returns the name of the logits
 */
export function writeOnnxLayers(
  graph: OnnxGraph,
  model: Model,
  tensorValues: Map<string, Float32Array>,
  input: string,
): string {
  const outputs: string[] = []
  for (const node of model.nodes) {
    const inputs = node.inputs.map((index) => outputs[index])
    outputs.push(
      node.layer.op === 'input' ? input : writeLayer(graph, node, inputs, model, tensorValues),
    )
  }
  return outputs[outputs.length - 1]
}

/** Adds the ONNX nodes of one layer, and returns the name of its output. */
function writeLayer(
  graph: OnnxGraph,
  node: ModelNode,
  inputs: string[],
  model: Model,
  tensorValues: Map<string, Float32Array>,
): string {
  const { layer, shape } = node
  const [x] = inputs
  const inputShape = model.nodes[node.inputs[0]].shape
  const addWeights = ({ name }: { name: string }, tensorShape: number[]) =>
    graph.addFloats(tensorValues.get(name) ?? [], tensorShape)
  /** Returns input i with its axes in the lab's order. */
  const toLabLayout = (i = 0) =>
    model.nodes[node.inputs[i]].shape.length === 3 ? toChannelsLast(graph, inputs[i]) : inputs[i]
  const toOnnxLayout = (y: string) =>
    shape.length === 3 ? graph.addNode('Transpose', [y], { perm: [0, 3, 1, 2] }) : y
  const reshape = (y: string, newShape: number[]) =>
    graph.addNode('Reshape', [y, graph.addIntegers([-1, ...newShape])])
  switch (layer.op) {
    case 'input':
      return x
    case 'resize': {
      const sizes = graph.addNode(
        'Concat',
        [graph.addNode('Shape', [x], { end: 2 }), graph.addIntegers([layer.side, layer.side])],
        { axis: 0 },
      )
      const resizedImages = graph.addNode('Resize', [x, '', '', sizes], { mode: 'cubic' })
      return graph.addNode('Add', [
        graph.addNode('Mul', [resizedImages, graph.addFloats(layer.factors, [3, 1, 1])]),
        graph.addFloats(layer.offsets, [3, 1, 1]),
      ])
    }
    case 'add-columns':
      throw new Error(`only the pretrained model has ${layer.op}`)
    case 'conv': {
      const [rows, columns, channels, outChannels] = layer.weight.shape
      const weight = tensorValues.get(layer.weight.name) ?? new Float32Array()
      const filters = graph.addNode(
        'Transpose',
        [graph.addFloats(weight, [rows, columns, channels, outChannels])],
        {
          perm: [3, 2, 0, 1],
        },
      )
      const convInputs = layer.bias
        ? [x, filters, addWeights(layer.bias, [outChannels])]
        : [x, filters]
      return graph.addNode('Conv', convInputs, {
        kernel_shape: layer.kernel,
        strides: layer.stride,
        pads: layer.pad,
        group: layer.groups,
      })
    }
    /** A frozen convolution that whitens the patches of the input image. */
    case 'whiten': {
      const [channels, outChannels] = [inputShape[2], shape[2]]
      const filters = graph.addNode(
        'Transpose',
        [addWeights(layer.filters, [WHITENING_SIDE, WHITENING_SIDE, channels, outChannels])],
        { perm: [3, 2, 0, 1] },
      )
      // Above and on the left, pixels are repeated, so that the image keeps its size.
      const edgePadded = graph.addNode('Pad', [x, graph.addIntegers([0, 0, 1, 1, 0, 0, 0, 0])], {
        mode: 'edge',
      })
      return graph.addNode('Conv', [edgePadded, filters], {
        kernel_shape: [WHITENING_SIDE, WHITENING_SIDE],
        strides: [1, 1],
      })
    }
    /**
     * Opset 17 has no GroupNormalization, so each group becomes a channel of an
     * InstanceNormalization.
     */
    case 'group-norm': {
      const [height, width, channels] = shape
      const grouped = graph.addNode('Reshape', [
        x,
        graph.addIntegers([-1, layer.groups, (height * width * channels) / layer.groups]),
      ])
      const [ones, zeros] = [1, 0].map((value) =>
        graph.addFloats(new Array(layer.groups).fill(value), [layer.groups]),
      )
      const normalizedGroups = graph.addNode('InstanceNormalization', [grouped, ones, zeros], {
        epsilon: layer.epsilon,
      })
      const ungrouped = graph.addNode('Reshape', [
        normalizedGroups,
        graph.addIntegers([-1, channels, height, width]),
      ])
      return graph.addNode('Add', [
        graph.addNode('Mul', [ungrouped, addWeights(layer.scale, [channels, 1, 1])]),
        addWeights(layer.bias, [channels, 1, 1]),
      ])
    }
    /** EvoNorm-S0 with hard-swish: hardswish(x) divided by the standard deviation of its group. */
    case 'evo-norm': {
      const [height, width, channels] = shape
      const grouped = graph.addNode('Reshape', [
        x,
        graph.addIntegers([-1, layer.groups, (height * width * channels) / layer.groups]),
      ])
      const centered = graph.addNode('Sub', [
        grouped,
        graph.addNode('ReduceMean', [grouped], { axes: [2] }),
      ])
      const variance = graph.addNode('ReduceMean', [graph.addNode('Mul', [centered, centered])], {
        axes: [2],
      })
      const deviation = graph.addNode('Sqrt', [
        graph.addNode('Add', [variance, graph.addFloats([layer.epsilon], [1])]),
      ])
      const ungrouped = graph.addNode('Reshape', [
        graph.addNode('Div', [graph.addNode('HardSwish', [grouped]), deviation]),
        graph.addIntegers([-1, channels, height, width]),
      ])
      return graph.addNode('Add', [
        graph.addNode('Mul', [ungrouped, addWeights(layer.scale, [channels, 1, 1])]),
        addWeights(layer.bias, [channels, 1, 1]),
      ])
    }
    case 'batch-norm': {
      const channelTensors = [layer.scale, layer.bias, layer.mean, layer.variance].map((part) =>
        addWeights(part, [part.size]),
      )
      const applyBatchNorm = (y: string) =>
        graph.addNode('BatchNormalization', [y, ...channelTensors], { epsilon: layer.epsilon })
      return shape.length === 3
        ? applyBatchNorm(x)
        : reshape(applyBatchNorm(reshape(x, [layer.scale.size])), shape)
    }
    case 'layer-norm': {
      const [scale, bias] = [layer.scale, layer.bias].map((part) => addWeights(part, [part.size]))
      return toOnnxLayout(
        graph.addNode('LayerNormalization', [toLabLayout(), scale, bias], {
          axis: -1,
          epsilon: layer.epsilon,
        }),
      )
    }
    case 'dropout':
      return x
    case 'relu':
      return graph.addNode('Relu', [x])
    case 'activation':
      return activate(createOnnxArithmetic(graph), layer, x)
    case 'pool':
      return writePool(graph, x, layer)
    case 'mean-pool':
      return graph.addNode('ReduceMean', [x], {
        axes: inputShape.length === 3 ? [2, 3] : [1],
        keepdims: 0,
      })
    case 'add':
      return graph.addNode('Add', inputs)
    case 'broadcast': {
      const { kind, parameter } = layer
      const operandShape = parameter?.shape ?? model.nodes[node.inputs[1]].shape
      const operand = parameter
        ? addWeights(parameter, operandShape)
        : reshape(toLabLayout(1), [...shape.slice(operandShape.length).fill(1), ...operandShape])
      return toOnnxLayout(graph.addNode(kind === 'add' ? 'Add' : 'Mul', [toLabLayout(), operand]))
    }
    case 'concat':
      return graph.addNode('Concat', inputs, { axis: shape.length === 3 ? 1 : -1 })
    case 'crop':
      return toOnnxLayout(writeCrop(graph, toLabLayout(), inputShape, shape, layer))
    case 'transpose':
      return toOnnxLayout(
        graph.addNode('Transpose', [toLabLayout()], {
          perm: [0, ...layer.order.map((axis) => axis + 1)],
        }),
      )
    case 'reshape':
      return toOnnxLayout(reshape(toLabLayout(), shape))
    case 'dense': {
      const product = graph.addNode('MatMul', [
        toLabLayout(),
        addWeights(layer.weight, layer.weight.shape),
      ])
      return toOnnxLayout(
        layer.bias
          ? graph.addNode('Add', [product, addWeights(layer.bias, layer.bias.shape)])
          : product,
      )
    }
    case 'gelu': {
      const erf = graph.addNode('Erf', [
        graph.addNode('Mul', [x, graph.addFloats([Math.SQRT1_2], [])]),
      ])
      return graph.addNode('Mul', [
        graph.addNode('Mul', [x, graph.addFloats([0.5], [])]),
        graph.addNode('Add', [erf, graph.addFloats([1], [])]),
      ])
    }
    case 'patches':
      return writePatches(graph, x, inputShape, layer)
    case 'embedding':
      throw new LabError(
        'model',
        `${model.name} learns text, and only models of images can be written as ONNX files`,
      )
    case 'tokens': {
      const [tokenCount, width] = shape
      // Zeros of the shape [batch, 1, width], to which the class token is added, repeat it for each
      // image.
      const zeros = graph.addNode('Mul', [
        graph.addNode('Gather', [x, graph.addIntegers([0])], { axis: 1 }),
        graph.addFloats([0], []),
      ])
      const classTokens = graph.addNode('Add', [zeros, addWeights(layer.classToken, [width])])
      return graph.addNode('Add', [
        graph.addNode('Concat', [classTokens, x], { axis: 1 }),
        addWeights(layer.position, [tokenCount, width]),
      ])
    }
    case 'attention':
      return writeAttention(
        graph,
        x,
        shape,
        layer,
        layer.temperature && addWeights(layer.temperature, [layer.heads, 1, 1]),
      )
    case 'first-token':
      return graph.addNode('Gather', [x, graph.addIntegers([0], [])], { axis: 1 })
    default:
      layer satisfies never
      throw new Error('unreachable')
  }
}

const toChannelsLast = (graph: OnnxGraph, x: string) =>
  graph.addNode('Transpose', [x], { perm: [0, 2, 3, 1] })

const operators = { add: 'Add', sub: 'Sub', mul: 'Mul', div: 'Div', min: 'Min', max: 'Max' }

/**
 * Implements the engine's arithmetic interface, in which activation functions are defined, with
 * ONNX nodes.
 */
const createOnnxArithmetic = (graph: OnnxGraph) =>
  createArithmetic<string>(
    (name, ...operands) => {
      const inputs = operands.map((operand) =>
        typeof operand === 'number' ? graph.addFloats([operand], []) : operand,
      )
      // overRoot(a, b) is a / sqrt(b), and above(a, b) is 1 if a > b, or else 0.
      if (name === 'overRoot')
        return graph.addNode('Div', [inputs[0], graph.addNode('Sqrt', [inputs[1]])])
      return name === 'above'
        ? graph.addNode('Cast', [graph.addNode('Greater', inputs)], { to: ONNX_FLOAT_TYPE })
        : graph.addNode(operators[name], inputs)
    },
    (x) => graph.addNode('Exp', [x]),
  )

function writePool(
  graph: OnnxGraph,
  x: string,
  { kind, kernel, stride, pad, countsPadding }: LayerWithOp<'pool'>,
): string {
  // onnxruntime refuses padding as wide as the window. No window reaches that far, so less of it
  // gives the same result.
  const window = {
    kernel_shape: kernel,
    strides: stride,
    pads: pad.map((side, k) => Math.min(side, kernel[k % 2] - 1)),
  }
  return kind === 'max'
    ? graph.addNode('MaxPool', [x], window)
    : graph.addNode('AveragePool', [x], { ...window, count_include_pad: Number(countsPadding) })
}

/**
 * Writes a strided slice. The input is first padded with zeros where the slice reaches beyond it.
 */
function writeCrop(
  graph: OnnxGraph,
  x: string,
  xShape: number[],
  shape: number[],
  { from: startIndices, step }: LayerWithOp<'crop'>,
): string {
  const leadingPadding = startIndices.map((first) => Math.max(0, -first))
  const ends = startIndices.map((first, k) => first + (shape[k] - 1) * step[k] + 1)
  const padded = graph.addNode('Pad', [
    x,
    graph.addIntegers([
      0,
      ...leadingPadding,
      0,
      ...ends.map((end, k) => Math.max(0, end - xShape[k])),
    ]),
  ])
  const [paddedStarts, paddedEnds] = [startIndices, ends].map((indices) =>
    graph.addIntegers(indices.map((index, k) => index + leadingPadding[k])),
  )
  return graph.addNode('Slice', [
    padded,
    paddedStarts,
    paddedEnds,
    graph.addIntegers(startIndices.map((_, k) => k + 1)),
    graph.addIntegers(step),
  ])
}

/**
 * Cuts images into a ViT's flattened patches. With `shift`, four diagonally shifted copies are
 * first stacked onto the channels (shifted patch tokenization).
 */
function writePatches(
  graph: OnnxGraph,
  x: string,
  [height, width, channels]: number[],
  { size, shift }: { size: number; shift: number },
): string {
  /**
   * Moves the images down and right by this many pixels and fills in zeros. The other end is cut
   * off by negative padding.
   */
  const shiftImages = (down: number, right: number) =>
    graph.addNode('Pad', [x, graph.addIntegers([0, 0, down, right, 0, 0, -down, -right])])
  const shiftedCopies = [1, -1].flatMap((down) =>
    [1, -1].map((right) => shiftImages(down * shift, right * shift)),
  )
  const [stackedImages, stackedChannels] =
    shift > 0
      ? [graph.addNode('Concat', [x, ...shiftedCopies], { axis: 1 }), 5 * channels]
      : [x, channels]
  const [rows, columns] = [height / size, width / size]
  const patchGrid = graph.addNode('Reshape', [
    toChannelsLast(graph, stackedImages),
    graph.addIntegers([-1, rows, size, columns, size, stackedChannels]),
  ])
  const patchMajorGrid = graph.addNode('Transpose', [patchGrid], { perm: [0, 1, 3, 2, 4, 5] })
  return graph.addNode('Reshape', [
    patchMajorGrid,
    graph.addIntegers([-1, rows * columns, size * size * stackedChannels]),
  ])
}

function writeAttention(
  graph: OnnxGraph,
  qkv: string,
  [tokenCount, width]: number[],
  { heads, mask }: LayerWithOp<'attention'>,
  temperature: string | null,
): string {
  const [q, k, v] = graph
    .addSplit(qkv, 3)
    .map((part) =>
      graph.addNode('Reshape', [part, graph.addIntegers([-1, tokenCount, heads, width / heads])]),
    )
  const transposeHeads = (part: string, perm = [0, 2, 1, 3]) =>
    graph.addNode('Transpose', [part], { perm })
  const products = graph.addNode('MatMul', [transposeHeads(q), transposeHeads(k, [0, 2, 3, 1])])
  let scores = graph.addNode('Mul', [
    products,
    temperature ?? graph.addFloats([1 / Math.sqrt(width / heads)], []),
  ])
  // No token may attend to itself.
  if (mask === 'self') {
    const diagonal = Array.from({ length: tokenCount * tokenCount }, (_, i) =>
      i % (tokenCount + 1) === 0 ? MASKED_SCORE : 0,
    )
    scores = graph.addNode('Add', [scores, graph.addFloats(diagonal, [tokenCount, tokenCount])])
  }
  const attendedValues = graph.addNode('MatMul', [
    graph.addNode('Softmax', [scores], { axis: -1 }),
    transposeHeads(v),
  ])
  return graph.addNode('Reshape', [
    transposeHeads(attendedValues),
    graph.addIntegers([-1, tokenCount, width]),
  ])
}
