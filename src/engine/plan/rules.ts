/*
 * How each layer of a model becomes operations: those that compute its output, and those that
 * compute its gradients.
 */

import { isTrained, parametersIn } from '../models/groups.ts'
import type { Layer, SlidingWindow } from '../models/types.ts'
import { type Box, cropped, reversed, transposed } from './boxes.ts'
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
   * Merged into a normalization or a dense layer: this is added to the result, and after
   * normalizations a ReLU can follow.
   */
  residual: Region | null
  relu: boolean
  /**
   * The BatchNorm that is folded into a convolution, which then takes over its residual and its
   * ReLU.
   */
  fold?: Fold
}

/** What remains to be known of a layer after its forward operations are written. */
export interface WrittenLayer {
  output: Region
  /** Writes the operations for the gradients of the parameters and inputs. */
  backward(dOutput: Region): void
}

/** Writes the forward operations of a layer. */
export type Rule<L extends Layer> = (p: PlanWriter, placed: PlacedLayer<L>) => WrittenLayer

type LayerOf<K extends Layer['op']> = Extract<Layer, { op: K }>

/** The rule for each type of layer. */
const rules: { [K in Layer['op']]: Rule<LayerOf<K>> } = {
  input(p, { shape: image }) {
    const [height, width, channels] = image
    const x = p.perImage('images', product(image))
    if (p.purpose !== 'image-gradient') p.constant(x)
    p.emit({ op: 'images', shape: { batch: p.batch, height, width, channels }, x })
    return { output: x, backward() {} }
  },

  conv: (p, placed) =>
    convolve(p, placed, {
      ...windowOf(p, placed),
      outChannels: placed.shape[2],
      groups: placed.layer.groups,
    }),

  dense(p, placed) {
    const [channels, outChannels] = placed.layer.weight.shape
    return convolve(p, placed, rowsShape(placed.inputs[0].size / channels, channels, outChannels))
  },

  whiten(
    p,
    { layer: { filters }, name, inputs: [x], inputShape: [height, width, channels], shape },
  ) {
    // Only images are whitened, by filters that are not trained. So there is no gradient to
    // compute.
    const y = p.constant(p.perImage(name, product(shape)))
    p.emit({ op: 'whiten', shape: { batch: p.batch, height, width, channels }, filters, x, y })
    return { output: y, backward() {} }
  },

  'group-norm': groupNorm,
  'evo-norm': groupNorm,

  'batch-norm'(p, placed) {
    const { layer, name } = placed
    const norm = normOf(p, placed, p.region(`${name} statistics`, 2 * layer.scale.size))
    const from = p.mode === 'training' && layer.follow > 0 ? 'batch' : 'running'
    const batchNorm = {
      op: 'batch-norm',
      mean: layer.mean,
      variance: layer.variance,
      ...norm,
    } as const
    if (p.purpose === 'calibration') p.emit({ ...batchNorm, from: 'batch', update: 0 })
    const update = p.purpose === 'gradient' && from === 'batch' ? layer.follow : 0
    p.emit({ ...batchNorm, from, update })
    return {
      output: norm.y,
      backward: normBackward(p, norm, (gradient) => ({
        op: 'batch-norm-gradient',
        from,
        ...gradient,
      })),
    }
  },

  'layer-norm'(p, { layer: { epsilon, scale, bias }, name, inputs: [x] }) {
    const columns = scale.size
    const rows = x.size / columns
    const y = p.region(name, x.size)
    const norm = {
      rows,
      columns,
      epsilon,
      scale,
      bias,
      x,
      y,
      statistics: p.region(`${name} statistics`, 2 * rows),
    }
    p.emit({ op: 'layer-norm', ...norm })
    return {
      output: y,
      backward(dy) {
        // Scale and bias need their gradients even if the input needs none.
        const dx = p.region(`d ${x.name}`, x.size)
        p.emit({ op: 'layer-norm-gradient', ...norm, dy, addend: p.gradientOf(x), dx })
        p.contribute(x, () => dx)
      },
    }
  },

  gelu(p, { name, inputs: [x] }) {
    const y = p.region(name, x.size)
    p.emit({ op: 'gelu', x, y })
    return {
      output: y,
      backward(dy) {
        p.contributeBy(x, (dx) => ({ op: 'gelu-gradient', x, dy, dx }))
      },
    }
  },

  patches(
    p,
    { layer: { size, shift }, name, inputs: [x], inputShape: [height, width, channels], shape },
  ) {
    // Only images are cut into patches, and they need no gradient.
    const y = p.constant(p.perImage(name, product(shape)))
    p.emit({ op: 'patches', shape: { batch: p.batch, height, width, channels, size }, shift, x, y })
    return { output: y, backward() {} }
  },

  embedding(p, { layer: { token, position }, name, inputs: [x], shape: [rows, columns] }) {
    const shape = { batch: p.batch, rows, columns }
    const y = p.perImage(name, rows * columns)
    p.emit({ op: 'embedding', shape, token, position, x, y })
    return {
      output: y,
      // Tokens are no quantities, so they have no gradient.
      backward: (dy) => p.emit({ op: 'embedding-gradient', shape, token, position, x, dy }),
    }
  },

  tokens(
    p,
    { layer: { classToken, position }, name, inputs: [x], inputShape: [rows, columns], shape: out },
  ) {
    const shape = { batch: p.batch, rows, columns }
    const y = p.perImage(name, product(out))
    p.emit({ op: 'tokens', shape, classToken, position, x, y })
    return {
      output: y,
      backward(dy) {
        const dx = p.needsGradient(x) ? p.region(`d ${x.name}`, x.size) : null
        p.emit({ op: 'tokens-gradient', shape, classToken, position, dy, dx })
        if (dx) p.contribute(x, (addend) => p.sum(dx, addend))
      },
    }
  },

  'first-token': (p, placed) =>
    copy(p, placed, [cropped(placed.inputShape, [1, ...placed.shape], [0, 0])]),
  crop: (p, placed) =>
    copy(p, placed, [
      cropped(placed.inputShape, placed.shape, placed.layer.from, placed.layer.step),
    ]),
  transpose: (p, placed) =>
    copy(p, placed, [transposed(placed.inputShape, placed.shape, placed.layer.order)]),

  concat(p, placed) {
    const rows = product(placed.shape.slice(0, -1))
    let first = 0
    const boxes = placed.inputs.map(({ size }) => {
      const width = size / p.batch / rows
      first += width
      return cropped([rows, width], [rows, product(placed.shape) / rows], [0, width - first])
    })
    return copy(p, placed, boxes)
  },

  attention(p, { layer: { heads, temperature, mask }, name, inputs: [x], shape: [tokens, width] }) {
    const y = p.perImage(name, tokens * width)
    const logSums = p.perImage(`${name} log sums`, heads * tokens)
    const attention = {
      shape: { batch: p.batch, tokens, width, heads },
      temperature,
      mask,
      x,
      y,
      logSums,
    }
    p.emit({ op: 'attention', ...attention })
    return {
      output: y,
      backward(dy) {
        // A temperature needs its gradient even if the input needs none.
        const dx = p.region(`d ${x.name}`, x.size)
        p.emit({ op: 'attention-gradient', ...attention, dy, dx })
        p.contribute(x, (addend) => p.sum(dx, addend))
      },
    }
  },

  relu(p, { name, inputs: [x] }) {
    const y = p.region(name, x.size)
    p.emit({ op: 'relu', x, y })
    return {
      output: y,
      backward(dy) {
        p.contributeBy(x, (dx) => ({ op: 'relu-gradient', y, dy, dx }))
      },
    }
  },

  activation(p, { layer, name, inputs: [x] }) {
    const y = p.region(name, x.size)
    p.emit({ ...layer, x, y })
    return {
      output: y,
      backward: (dy) =>
        p.contributeBy(x, (dx) => ({ ...layer, op: 'activation-gradient', x, dy, dx })),
    }
  },

  dropout(p, { layer, name, inputs: [x] }) {
    if (p.mode === 'evaluation' || p.purpose === 'evaluation') return { output: x, backward() {} }
    const y = p.region(name, x.size)
    p.emit({ ...layer, batch: p.batch, x, y })
    return {
      output: y,
      backward: (dy) => p.contributeBy(x, (dx) => ({ ...layer, batch: p.batch, x: dy, y: dx })),
    }
  },

  broadcast(p, { layer: { kind, parameter }, name, inputs: [a, other] }) {
    const [b, batch] = parameter ? [parameter, 1] : [other, p.batch]
    const shape = { batch, positions: a.size / b.size, channels: b.size / batch }
    const y = p.region(name, a.size)
    p.emit({ op: 'broadcast', kind, shape, a, b, y })
    return {
      output: y,
      backward(dy) {
        const sum = { op: 'broadcast-gradient', shape, dy, a: kind === 'add' ? null : a } as const
        if (parameter) p.emit({ ...sum, db: parameter })
        else p.contributeBy(other, (db) => ({ ...sum, db }))
        if (kind === 'add') p.contribute(a, (addend) => p.sum(dy, addend))
        else p.contributeBy(a, (da) => ({ op: 'broadcast', kind, shape, a: dy, b, y: da }))
      },
    }
  },

  add(p, { name, inputs: [a, b] }) {
    const y = p.region(name, a.size)
    p.emit({ op: 'add', a, b, y })
    return {
      output: y,
      backward(dy) {
        for (const input of [a, b]) p.contribute(input, (addend) => p.sum(dy, addend))
      },
    }
  },

  'add-columns'(p, { layer: { first, factor }, name, inputs: [a, b], shape }) {
    const wide = shape[shape.length - 1]
    const rows = a.size / wide
    const narrow = b.size / rows
    const y = p.region(name, a.size)
    p.emit({
      op: 'columns',
      rows,
      from: narrow,
      to: wide,
      shift: first,
      factor,
      x: b,
      addend: a,
      y,
    })
    return {
      output: y,
      backward(dy) {
        p.contribute(a, (addend) => p.sum(dy, addend))
        p.contributeBy(b, (db) => ({
          op: 'columns',
          rows,
          from: wide,
          to: narrow,
          shift: -first,
          factor,
          x: dy,
          addend: null,
          y: db,
        }))
      },
    }
  },

  resize(p, { layer, name, inputs: [x], inputShape: [height, width, channels], shape }) {
    const y = p.constant(p.perImage(name, product(shape)))
    p.emit({ ...layer, shape: { batch: p.batch, height, width, channels }, x, y })
    return { output: y, backward() {} }
  },

  pool(p, placed) {
    const { kind, countsPadding } = placed.layer
    const [x] = placed.inputs
    const y = p.perImage(placed.name, product(placed.shape))
    const shape = windowOf(p, placed)
    p.emit(
      kind === 'max'
        ? { op: 'max-pool', shape, x, y }
        : { op: 'average-pool', shape, countsPadding, x, y },
    )
    return {
      output: y,
      backward(dy) {
        p.contributeBy(x, (dx) =>
          kind === 'max'
            ? { op: 'max-pool-gradient', shape, x, y, dy, dx }
            : { op: 'average-pool-gradient', shape, countsPadding, dy, dx },
        )
      },
    }
  },

  'mean-pool'(p, { name, inputs: [x], inputShape, shape: [channels] }) {
    const shape = { batch: p.batch, positions: product(inputShape) / channels, channels }
    const y = p.perImage(name, channels)
    p.emit({ op: 'mean-pool', shape, x, y })
    return {
      output: y,
      backward(dy) {
        p.contributeBy(x, (dx) => ({ op: 'mean-pool-gradient', shape, dy, dx }))
      },
    }
  },

  reshape(_p, { inputs: [x] }) {
    // The data is row-major already. So this is the same region with another shape, and it has the
    // same gradient.
    return { output: x, backward() {} }
  },
}

/**
 * Writes the forward operations of any layer. What depends on no trained tensor is a constant, at
 * which the backward pass stops.
 */
export function writeLayer(p: PlanWriter, placed: PlacedLayer): WrittenLayer {
  const { layer, inputs, residual } = placed
  const written = (rules[layer.op] as Rule<Layer>)(p, placed)
  const learns =
    parametersIn({ ...layer, ...placed.fold }).some(isTrained) ||
    [...inputs, residual].some((input) => input && p.needsGradient(input))
  if (!learns && layer.op !== 'input') p.constant(written.output)
  const tied = parametersIn(layer).filter(({ isTied }) => isTied)
  return {
    ...written,
    backward: (dOutput) => p.accumulating(tied, () => written.backward(dOutput)),
  }
}

function windowOf(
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

function convolve(
  p: PlanWriter,
  placed: PlacedLayer<LayerOf<'conv' | 'dense'>>,
  shape: ConvShape,
): WrittenLayer {
  const { layer, name, inputs, residual, relu, fold } = placed
  const [{ weight, bias }, [x]] = [layer, inputs]
  const y = p.perImage(name, product(placed.shape))
  if (fold) p.emit({ op: 'fold', ...fold })
  p.emit({ op: 'conv', shape, x, weight, bias, addend: residual, ...(relu && { relu }), y })
  return {
    output: y,
    backward(dOutput) {
      const dy = relu ? p.beforeRelu(y, dOutput) : dOutput
      if (!weight.isBase) p.emit({ op: 'conv-filter-gradient', shape, x, dy, weight, bias })
      if (fold) p.emit({ op: 'fold-gradient', ...fold })
      if (residual) p.contribute(residual, (addend) => p.sum(dy, addend))
      p.contribute(x, (addend) => {
        const dx = p.region(`d ${x.name}`, x.size)
        p.emit({ op: 'conv-input-gradient', shape, dy, weight, addend, dx })
        return dx
      })
    },
  }
}

/**
 * @param boxes for each input, what one example gives to the output. Several of them must fill it.
 */
function copy(p: PlanWriter, { name, inputs, shape }: PlacedLayer, boxes: Box[]): WrittenLayer {
  const y = p.perImage(name, product(shape))
  const copies = inputs.map((x, i) => {
    const examples = { count: p.batch, from: x.size / p.batch, to: y.size / p.batch }
    return { x, box: { ...boxes[i], axes: [examples, ...boxes[i].axes] } }
  })
  for (const { x, box } of copies) p.emit({ op: 'copy', box, clears: inputs.length === 1, x, y })
  return {
    output: y,
    backward(dy) {
      for (const { x, box } of copies)
        p.contributeBy(x, (dx) => ({ op: 'copy', box: reversed(box), clears: true, x: dy, y: dx }))
    },
  }
}

function groupNorm(
  p: PlanWriter,
  placed: PlacedLayer<LayerOf<'group-norm' | 'evo-norm'>>,
): WrittenLayer {
  const { op, groups } = placed.layer
  const norm = {
    ...normOf(p, placed, p.perImage(`${placed.name} statistics`, 2 * groups)),
    evo: op === 'evo-norm',
  }
  p.emit({ op: 'group-norm', groups, ...norm })
  return {
    output: norm.y,
    backward: normBackward(p, norm, (gradient) => ({
      op: 'group-norm-gradient',
      groups,
      ...gradient,
    })),
  }
}

/** Returns the part that group and batch normalization have in common. */
function normOf(
  p: PlanWriter,
  placed: PlacedLayer<LayerOf<'group-norm' | 'evo-norm' | 'batch-norm'>>,
  statistics: Region,
): Norm {
  const { layer, name, inputs, inputShape, residual, relu } = placed
  const { epsilon, scale, bias } = layer
  const [x] = inputs
  const shape = {
    batch: p.batch,
    positions: product(inputShape) / scale.size,
    channels: scale.size,
  }
  return { shape, epsilon, scale, bias, relu, x, residual, y: p.region(name, x.size), statistics }
}

function normBackward(
  p: PlanWriter,
  norm: Norm,
  operation: (gradient: Norm & NormGradient) => Operation,
): WrittenLayer['backward'] {
  return (dy) => {
    const { x, y, relu, residual } = norm
    const dz = relu ? p.region(`d ${y.name} before relu`, x.size) : dy
    const dx = p.region(`d ${x.name}`, x.size)
    p.emit(operation({ ...norm, dy, dz, dx }))
    p.contribute(x, (addend) => p.sum(dx, addend))
    if (residual) p.contribute(residual, (addend) => p.sum(dz, addend))
  }
}

/**
 * Returns the shape of a matrix product as a 1x1 convolution. Its rows form an image whose width
 * suits the kernels.
 */
function rowsShape(rows: number, channels: number, outChannels: number): ConvShape {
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

const product = (shape: number[]) => shape.reduce((a, b) => a * b, 1)
