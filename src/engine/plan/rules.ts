/*
 * How each layer of a model becomes operations of a plan: those that compute its output, and those
 * that compute its gradients. A region is the memory of one tensor. `writer.contribute` adds to the
 * gradient of a value; the `addend` that it passes is the sum so far.
 */

import { isTrained, listLayerParameters } from '../models/groups.ts'
import type { Layer, SlidingWindow } from '../models/types.ts'
import { type Box, createCropBox, createTransposeBox, reverseBox } from './boxes.ts'
import type {
  ConvShape,
  Fold,
  Norm,
  NormGradient,
  Operation,
  Region,
  WindowShape,
} from './operations.ts'
import type { PlanWriter } from './writer.ts'

/** A layer with its inputs and shapes in the plan. */
export interface PlacedLayer<L extends Layer = Layer> {
  layer: L
  name: string
  inputs: Region[]
  /** shape of the first input for one image */
  inputShape: number[]
  /** shape of the output for one image */
  shape: number[]
  /**
   * If an addition is fused into this normalization or dense layer: the tensor that is added to its
   * result.
   */
  residual: Region | null
  /** Whether a ReLU is fused into this layer, after the residual. */
  relu: boolean
  /**
   * The BatchNorm that is folded into a convolution, which then takes over its residual and its
   * ReLU.
   */
  fold?: Fold
}

/** A layer whose forward operations are written: its output, and how to write its backward pass. */
export interface WrittenLayer {
  output: Region
  /** Writes the operations for the gradients of the parameters and inputs. */
  backward(dOutput: Region): void
}

/** Writes the forward operations of a layer. */
type Rule<L extends Layer> = (writer: PlanWriter, placedLayer: PlacedLayer<L>) => WrittenLayer

type LayerOf<K extends Layer['op']> = Extract<Layer, { op: K }>

/** The rule for each type of layer. */
const layerRules: { [K in Layer['op']]: Rule<LayerOf<K>> } = {
  input(writer, { shape: imageShape }) {
    const [height, width, channels] = imageShape
    const x = writer.createBatchRegion('images', multiplySizes(imageShape))
    if (writer.purpose !== 'image-gradient') writer.markConstant(x)
    writer.emit({ op: 'images', shape: { batch: writer.batch, height, width, channels }, x })
    return { output: x, backward() {} }
  },

  conv: (writer, placedLayer) =>
    writeConvolution(writer, placedLayer, {
      ...getWindowShape(writer, placedLayer),
      outChannels: placedLayer.shape[2],
      groups: placedLayer.layer.groups,
    }),

  dense(writer, placedLayer) {
    const [channels, outChannels] = placedLayer.layer.weight.shape
    return writeConvolution(
      writer,
      placedLayer,
      shapeAsConvolution(placedLayer.inputs[0].size / channels, channels, outChannels),
    )
  },

  whiten(
    writer,
    { layer: { filters }, name, inputs: [x], inputShape: [height, width, channels], shape },
  ) {
    // Only images are whitened, by filters that are not trained. So there is no gradient to
    // compute.
    const y = writer.markConstant(writer.createBatchRegion(name, multiplySizes(shape)))
    writer.emit({
      op: 'whiten',
      shape: { batch: writer.batch, height, width, channels },
      filters,
      x,
      y,
    })
    return { output: y, backward() {} }
  },

  'group-norm': writeGroupNorm,
  'evo-norm': writeGroupNorm,

  'batch-norm'(writer, placedLayer) {
    const { layer, name } = placedLayer
    const norm = describeNorm(
      writer,
      placedLayer,
      writer.createRegion(`${name} statistics`, 2 * layer.scale.size),
    )
    const from = writer.mode === 'training' && layer.momentum > 0 ? 'batch' : 'running'
    const batchNorm = {
      op: 'batch-norm',
      mean: layer.mean,
      variance: layer.variance,
      ...norm,
    } as const
    // Calibration first measures the batch's statistics, and then normalizes with the running ones.
    if (writer.purpose === 'calibration') writer.emit({ ...batchNorm, from: 'batch', update: 0 })
    const update = writer.purpose === 'gradient' && from === 'batch' ? layer.momentum : 0
    writer.emit({ ...batchNorm, from, update })
    return {
      output: norm.y,
      backward: createNormBackward(writer, norm, (gradient) => ({
        op: 'batch-norm-gradient',
        from,
        ...gradient,
      })),
    }
  },

  'layer-norm'(writer, { layer: { epsilon, scale, bias }, name, inputs: [x] }) {
    const columns = scale.size
    const rows = x.size / columns
    const y = writer.createRegion(name, x.size)
    const norm = {
      rows,
      columns,
      epsilon,
      scale,
      bias,
      x,
      y,
      statistics: writer.createRegion(`${name} statistics`, 2 * rows),
    }
    writer.emit({ op: 'layer-norm', ...norm })
    return {
      output: y,
      backward(dy) {
        // Scale and bias need their gradients even if the input needs none.
        const dx = writer.createRegion(`d ${x.name}`, x.size)
        writer.emit({ op: 'layer-norm-gradient', ...norm, dy, addend: writer.getGradient(x), dx })
        writer.contribute(x, () => dx)
      },
    }
  },

  gelu(writer, { name, inputs: [x] }) {
    const y = writer.createRegion(name, x.size)
    writer.emit({ op: 'gelu', x, y })
    return {
      output: y,
      backward(dy) {
        writer.contributeOperation(x, (dx) => ({ op: 'gelu-gradient', x, dy, dx }))
      },
    }
  },

  patches(
    writer,
    { layer: { size, shift }, name, inputs: [x], inputShape: [height, width, channels], shape },
  ) {
    // Only images are cut into patches, and they need no gradient.
    const y = writer.markConstant(writer.createBatchRegion(name, multiplySizes(shape)))
    writer.emit({
      op: 'patches',
      shape: { batch: writer.batch, height, width, channels, size },
      shift,
      x,
      y,
    })
    return { output: y, backward() {} }
  },

  embedding(writer, { layer: { token, position }, name, inputs: [x], shape: [rows, columns] }) {
    const shape = { batch: writer.batch, rows, columns }
    const y = writer.createBatchRegion(name, rows * columns)
    writer.emit({ op: 'embedding', shape, token, position, x, y })
    return {
      output: y,
      // Token ids have no gradient.
      backward: (dy) => writer.emit({ op: 'embedding-gradient', shape, token, position, x, dy }),
    }
  },

  tokens(
    writer,
    {
      layer: { classToken, position },
      name,
      inputs: [x],
      inputShape: [rows, columns],
      shape: outputShape,
    },
  ) {
    const shape = { batch: writer.batch, rows, columns }
    const y = writer.createBatchRegion(name, multiplySizes(outputShape))
    writer.emit({ op: 'tokens', shape, classToken, position, x, y })
    return {
      output: y,
      backward(dy) {
        const dx = writer.needsGradient(x) ? writer.createRegion(`d ${x.name}`, x.size) : null
        writer.emit({ op: 'tokens-gradient', shape, classToken, position, dy, dx })
        if (dx) writer.contribute(x, (addend) => writer.addToSum(dx, addend))
      },
    }
  },

  'first-token': (writer, placedLayer) =>
    writeCopy(writer, placedLayer, [
      createCropBox(placedLayer.inputShape, [1, ...placedLayer.shape], [0, 0]),
    ]),
  crop: (writer, placedLayer) =>
    writeCopy(writer, placedLayer, [
      createCropBox(
        placedLayer.inputShape,
        placedLayer.shape,
        placedLayer.layer.from,
        placedLayer.layer.step,
      ),
    ]),
  transpose: (writer, placedLayer) =>
    writeCopy(writer, placedLayer, [
      createTransposeBox(placedLayer.inputShape, placedLayer.shape, placedLayer.layer.order),
    ]),

  concat(writer, placedLayer) {
    const rows = multiplySizes(placedLayer.shape.slice(0, -1))
    const outputWidth = multiplySizes(placedLayer.shape) / rows
    let filledColumns = 0
    const boxes = placedLayer.inputs.map(({ size }) => {
      const width = size / writer.batch / rows
      // A crop that starts at a negative column moves the input to the right.
      const startColumn = 0 - filledColumns
      filledColumns += width
      return createCropBox([rows, width], [rows, outputWidth], [0, startColumn])
    })
    return writeCopy(writer, placedLayer, boxes)
  },

  attention(
    writer,
    { layer: { heads, temperature, mask }, name, inputs: [x], shape: [tokens, width] },
  ) {
    const y = writer.createBatchRegion(name, tokens * width)
    const logSums = writer.createBatchRegion(`${name} log sums`, heads * tokens)
    const attention = {
      shape: { batch: writer.batch, tokens, width, heads },
      temperature,
      mask,
      x,
      y,
      logSums,
    }
    writer.emit({ op: 'attention', ...attention })
    return {
      output: y,
      backward(dy) {
        // A temperature needs its gradient even if the input needs none.
        const dx = writer.createRegion(`d ${x.name}`, x.size)
        writer.emit({ op: 'attention-gradient', ...attention, dy, dx })
        writer.contribute(x, (addend) => writer.addToSum(dx, addend))
      },
    }
  },

  relu(writer, { name, inputs: [x] }) {
    const y = writer.createRegion(name, x.size)
    writer.emit({ op: 'relu', x, y })
    return {
      output: y,
      backward(dy) {
        writer.contributeOperation(x, (dx) => ({ op: 'relu-gradient', y, dy, dx }))
      },
    }
  },

  activation(writer, { layer, name, inputs: [x] }) {
    const y = writer.createRegion(name, x.size)
    writer.emit({ ...layer, x, y })
    return {
      output: y,
      backward: (dy) =>
        writer.contributeOperation(x, (dx) => ({ ...layer, op: 'activation-gradient', x, dy, dx })),
    }
  },

  dropout(writer, { layer, name, inputs: [x] }) {
    if (writer.mode === 'evaluation' || writer.purpose === 'evaluation')
      return { output: x, backward() {} }
    const y = writer.createRegion(name, x.size)
    writer.emit({ ...layer, batch: writer.batch, x, y })
    return {
      output: y,
      backward: (dy) =>
        writer.contributeOperation(x, (dx) => ({ ...layer, batch: writer.batch, x: dy, y: dx })),
    }
  },

  broadcast(writer, { layer: { kind, parameter }, name, inputs: [a, secondInput] }) {
    const [b, batch] = parameter ? [parameter, 1] : [secondInput, writer.batch]
    const shape = { batch, positions: a.size / b.size, channels: b.size / batch }
    const y = writer.createRegion(name, a.size)
    writer.emit({ op: 'broadcast', kind, shape, a, b, y })
    return {
      output: y,
      backward(dy) {
        const gradientOfB = {
          op: 'broadcast-gradient',
          shape,
          dy,
          a: kind === 'add' ? null : a,
        } as const
        if (parameter) writer.emit({ ...gradientOfB, db: parameter })
        else writer.contributeOperation(secondInput, (db) => ({ ...gradientOfB, db }))
        if (kind === 'add') writer.contribute(a, (addend) => writer.addToSum(dy, addend))
        else
          writer.contributeOperation(a, (da) => ({ op: 'broadcast', kind, shape, a: dy, b, y: da }))
      },
    }
  },

  add(writer, { name, inputs: [a, b] }) {
    const y = writer.createRegion(name, a.size)
    writer.emit({ op: 'add', a, b, y })
    return {
      output: y,
      backward(dy) {
        for (const input of [a, b])
          writer.contribute(input, (addend) => writer.addToSum(dy, addend))
      },
    }
  },

  'add-columns'(writer, { layer: { first, factor }, name, inputs: [a, b], shape }) {
    const outputColumns = shape[shape.length - 1]
    const rows = a.size / outputColumns
    const addedColumns = b.size / rows
    const y = writer.createRegion(name, a.size)
    writer.emit({
      op: 'columns',
      rows,
      from: addedColumns,
      to: outputColumns,
      shift: first,
      factor,
      x: b,
      addend: a,
      y,
    })
    return {
      output: y,
      backward(dy) {
        writer.contribute(a, (addend) => writer.addToSum(dy, addend))
        writer.contributeOperation(b, (db) => ({
          op: 'columns',
          rows,
          from: outputColumns,
          to: addedColumns,
          shift: -first,
          factor,
          x: dy,
          addend: null,
          y: db,
        }))
      },
    }
  },

  resize(writer, { layer, name, inputs: [x], inputShape: [height, width, channels], shape }) {
    const y = writer.markConstant(writer.createBatchRegion(name, multiplySizes(shape)))
    writer.emit({ ...layer, shape: { batch: writer.batch, height, width, channels }, x, y })
    return { output: y, backward() {} }
  },

  pool(writer, placedLayer) {
    const { kind, countsPadding } = placedLayer.layer
    const [x] = placedLayer.inputs
    const y = writer.createBatchRegion(placedLayer.name, multiplySizes(placedLayer.shape))
    const shape = getWindowShape(writer, placedLayer)
    writer.emit(
      kind === 'max'
        ? { op: 'max-pool', shape, x, y }
        : { op: 'average-pool', shape, countsPadding, x, y },
    )
    return {
      output: y,
      backward(dy) {
        writer.contributeOperation(x, (dx) =>
          kind === 'max'
            ? { op: 'max-pool-gradient', shape, x, y, dy, dx }
            : { op: 'average-pool-gradient', shape, countsPadding, dy, dx },
        )
      },
    }
  },

  'mean-pool'(writer, { name, inputs: [x], inputShape, shape: [channels] }) {
    const shape = { batch: writer.batch, positions: multiplySizes(inputShape) / channels, channels }
    const y = writer.createBatchRegion(name, channels)
    writer.emit({ op: 'mean-pool', shape, x, y })
    return {
      output: y,
      backward(dy) {
        writer.contributeOperation(x, (dx) => ({ op: 'mean-pool-gradient', shape, dy, dx }))
      },
    }
  },

  reshape(_writer, { inputs: [x] }) {
    // The data is row-major already. So this is the same region with another shape, and it has the
    // same gradient.
    return { output: x, backward() {} }
  },
}

/**
 * Writes the forward operations of any layer. What depends on no trained tensor is a constant, at
 * which the backward pass stops.
 */
export function writeLayer(writer: PlanWriter, placedLayer: PlacedLayer): WrittenLayer {
  const { layer, inputs, residual } = placedLayer
  const writtenLayer = (layerRules[layer.op] as Rule<Layer>)(writer, placedLayer)
  const needsGradient =
    listLayerParameters({ ...layer, ...placedLayer.fold }).some(isTrained) ||
    [...inputs, residual].some((input) => input && writer.needsGradient(input))
  if (!needsGradient && layer.op !== 'input') writer.markConstant(writtenLayer.output)
  const tiedParameters = listLayerParameters(layer).filter(({ isTied }) => isTied)
  return {
    ...writtenLayer,
    backward: (dOutput) =>
      writer.accumulateTied(tiedParameters, () => writtenLayer.backward(dOutput)),
  }
}

function getWindowShape(
  { batch }: PlanWriter,
  { layer, inputShape, shape }: PlacedLayer<Layer & SlidingWindow>,
): WindowShape {
  const [[height, width, channels], [outHeight, outWidth]] = [inputShape, shape]
  const [down, across] = [0, 1].map((k) => ({
    kernel: layer.kernel[k],
    stride: layer.stride[k],
    pad: layer.pad[k],
  }))
  const isSquare = [layer.kernel, layer.stride, layer.pad].every(
    (sides) => new Set(sides).size === 1,
  )
  return {
    batch,
    height,
    width,
    channels,
    outHeight,
    outWidth,
    ...down,
    ...(!isSquare && { across }),
  }
}

function writeConvolution(
  writer: PlanWriter,
  placedLayer: PlacedLayer<LayerOf<'conv' | 'dense'>>,
  shape: ConvShape,
): WrittenLayer {
  const { layer, name, inputs, residual, relu, fold } = placedLayer
  const [{ weight, bias }, [x]] = [layer, inputs]
  const y = writer.createBatchRegion(name, multiplySizes(placedLayer.shape))
  if (fold) writer.emit({ op: 'fold', ...fold })
  writer.emit({ op: 'conv', shape, x, weight, bias, addend: residual, ...(relu && { relu }), y })
  return {
    output: y,
    backward(dOutput) {
      const dy = relu ? writer.backThroughRelu(y, dOutput) : dOutput
      if (!weight.isBase) writer.emit({ op: 'conv-filter-gradient', shape, x, dy, weight, bias })
      if (fold) writer.emit({ op: 'fold-gradient', ...fold })
      if (residual) writer.contribute(residual, (addend) => writer.addToSum(dy, addend))
      writer.contribute(x, (addend) => {
        const dx = writer.createRegion(`d ${x.name}`, x.size)
        writer.emit({ op: 'conv-input-gradient', shape, dy, weight, addend, dx })
        return dx
      })
    },
  }
}

/**
 * Writes a layer that only moves values, such as a crop, a transpose or a concatenation.
 * @param boxes for each input, the strided block that one example copies to the output. If there
 * are several inputs, their blocks must fill the output.
 */
function writeCopy(
  writer: PlanWriter,
  { name, inputs, shape }: PlacedLayer,
  boxes: Box[],
): WrittenLayer {
  const y = writer.createBatchRegion(name, multiplySizes(shape))
  const copies = inputs.map((x, i) => {
    const batchAxis = {
      count: writer.batch,
      from: x.size / writer.batch,
      to: y.size / writer.batch,
    }
    return { x, box: { ...boxes[i], axes: [batchAxis, ...boxes[i].axes] } }
  })
  for (const { x, box } of copies)
    writer.emit({ op: 'copy', box, clearsRest: inputs.length === 1, x, y })
  return {
    output: y,
    backward(dy) {
      for (const { x, box } of copies)
        writer.contributeOperation(x, (dx) => ({
          op: 'copy',
          box: reverseBox(box),
          clearsRest: true,
          x: dy,
          y: dx,
        }))
    },
  }
}

function writeGroupNorm(
  writer: PlanWriter,
  placedLayer: PlacedLayer<LayerOf<'group-norm' | 'evo-norm'>>,
): WrittenLayer {
  const { op, groups } = placedLayer.layer
  const norm = {
    ...describeNorm(
      writer,
      placedLayer,
      writer.createBatchRegion(`${placedLayer.name} statistics`, 2 * groups),
    ),
    evo: op === 'evo-norm',
  }
  writer.emit({ op: 'group-norm', groups, ...norm })
  return {
    output: norm.y,
    backward: createNormBackward(writer, norm, (gradient) => ({
      op: 'group-norm-gradient',
      groups,
      ...gradient,
    })),
  }
}

/** Returns the part that group and batch normalization have in common. */
function describeNorm(
  writer: PlanWriter,
  placedLayer: PlacedLayer<LayerOf<'group-norm' | 'evo-norm' | 'batch-norm'>>,
  statistics: Region,
): Norm {
  const { layer, name, inputs, inputShape, residual, relu } = placedLayer
  const { epsilon, scale, bias } = layer
  const [x] = inputs
  const shape = {
    batch: writer.batch,
    positions: multiplySizes(inputShape) / scale.size,
    channels: scale.size,
  }
  return {
    shape,
    epsilon,
    scale,
    bias,
    relu,
    x,
    residual,
    y: writer.createRegion(name, x.size),
    statistics,
  }
}

function createNormBackward(
  writer: PlanWriter,
  norm: Norm,
  createOperation: (gradient: Norm & NormGradient) => Operation,
): WrittenLayer['backward'] {
  return (dy) => {
    const { x, y, relu, residual } = norm
    const dz = relu ? writer.createRegion(`d ${y.name} before relu`, x.size) : dy
    const dx = writer.createRegion(`d ${x.name}`, x.size)
    writer.emit(createOperation({ ...norm, dy, dz, dx }))
    writer.contribute(x, (addend) => writer.addToSum(dx, addend))
    if (residual) writer.contribute(residual, (addend) => writer.addToSum(dz, addend))
  }
}

/**
 * Returns the shape of a matrix product as a 1x1 convolution. Its rows form an image whose width
 * suits the kernels.
 */
function shapeAsConvolution(rows: number, channels: number, outChannels: number): ConvShape {
  const width = [16, 8, 4, 2, 1].find((width) => rows % width === 0) as number
  const height = rows / width
  return {
    batch: 1,
    height,
    width,
    channels,
    outHeight: height,
    outWidth: width,
    outChannels,
    kernel: 1,
    stride: 1,
    pad: 0,
  }
}

const multiplySizes = (shape: number[]) => shape.reduce((a, b) => a * b, 1)
