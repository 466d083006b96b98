/*
 * Fast convolutions for real GPUs: threads work in groups, which load pixels and weights once and
 * share them.
 */

import {
  type ConvShape,
  convFlops,
  isPlain,
  type OperationOf,
  type Region,
} from '../../../../plan/operations.ts'
import { arrayOf, type Kernel, lines, widthFor } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import { geluOf, geluSlope } from '../pointwise.ts'

const LANES = 64
/**
 * number of channels that are summed up in one step, and of the vectors of four that contain them
 */
const DEPTH = 16
const VECTORS = DEPTH / 4
/**
 * Each row of the shared tiles is one vector longer than its content, so that neighboring lanes
 * read from different banks.
 */
const ROW = VECTORS + 1
/** with fewer workgroups, a large GPU is not busy */
const ENOUGH_WORKGROUPS = 512

/**
 * What a workgroup computes: `down` x `across` lanes, each with this many pixels and vectors of
 * output channels.
 */
interface WorkgroupTile {
  down: number
  across: number
  pixels: number
  vectors: number
}

/**
 * A convolution, or the gradient of its input. Output pixel (y, x) takes tap (ky, kx) from input
 * pixel (y stride, x stride) + direction ((ky, kx) - pad).
 */
interface Product {
  name: string
  shape: ConvShape
  input: Region
  output: Region
  /** offsets in the parameter vector */
  weight: number
  bias: number | null
  addend: Region | null
  direction: 1 | -1
  /** where to write the GELU of the output */
  gelu?: Region
  /** the input of a GELU, whose slope there multiplies the output */
  geluAt?: Region
}

/** Computes y = x * weight [+ bias] [+ addend], and the GELU of y if there is one. */
export function conv(
  { shape, x, weight, bias, addend, y }: OperationOf<'conv'>,
  tiles: Tiles,
  gelu?: OperationOf<'gelu'>,
): Kernel[] | null {
  const common = { shape, weight: weight.offset, bias: bias ? bias.offset : null }
  const name = gelu ? 'conv, gelu' : 'conv'
  return product(
    { ...common, name, input: x, output: y, addend, direction: 1, gelu: gelu?.y },
    tiles,
  )
}

/**
 * Computes dx = dy * weight, transposed [+ addend], and the gradient of a GELU if there is one.
 * Returns null with a stride, because most taps of a pixel would then have no input.
 */
export function convInputGradient(
  { shape, dy, weight, addend, dx }: OperationOf<'conv-input-gradient'>,
  tiles: Tiles,
  gelu?: OperationOf<'gelu-gradient'>,
): Kernel[] | null {
  if (shape.stride > 1) return null
  const common = { shape, weight: weight.offset, bias: null }
  const name = gelu ? 'conv input gradient, gelu gradient' : 'conv input gradient'
  return product(
    { ...common, name, input: dy, output: gelu?.dx ?? dx, addend, direction: -1, geluAt: gelu?.x },
    tiles,
  )
}

/**
 * Multiplies the weights with a matrix that has a row for each output pixel, with the channels of
 * all taps. That im2col matrix is never stored (implicit GEMM): a workgroup loads a few channels of
 * one tap at a time into shared memory, and loads the next ones while it computes.
 */
function product(
  { name, shape, input, output, weight, bias, addend, direction, gelu, geluAt }: Product,
  tiles: Tiles,
): Kernel[] | null {
  const { batch, kernel, stride, pad } = shape
  const outside = { height: shape.outHeight, width: shape.outWidth, channels: shape.outChannels }
  const [from, to] = direction === 1 ? [shape, outside] : [outside, shape]
  if (
    !isPlain(shape) ||
    from.channels % DEPTH !== 0 ||
    to.channels % DEPTH !== 0 ||
    widthFor(weight, bias ?? 0) === 1
  )
    return null
  const rows = batch * to.height * to.width
  const tile = tileFor(rows, to.channels, tiles.productPixels)
  const { down, across, pixels, vectors } = tile
  const [high, wide] = [down * pixels, across * vectors]
  const chunks = from.channels / DEPTH
  const steps = kernel * kernel * chunks
  const [loaded, weights] = [(high * VECTORS) / LANES, (wide * DEPTH) / LANES]
  const straight = kernel === 1 && stride === 1 && pad === 0
  const each = (line: (p: number, v: number) => string) =>
    lines(pixels, (p) => lines(vectors, (v) => line(p, v)))

  /**
   * Loads the values of a step into registers. Where the first step's are is computed before the
   * loop, because compilers would compute it each time.
   */
  const fetch = (step: string) => `{
let step = ${step};
${
  straight
    ? `let chunk = step * ${VECTORS};`
    : `let chunk = step % ${chunks} * ${VECTORS};
let tap = step / ${chunks};
let dy = ${direction} * (tap / ${kernel} - ${pad});
let dx = ${direction} * (tap % ${kernel} - ${pad});`
}
${lines(loaded, (j) =>
  straight
    ? `a${j} = load_input(at${j} + chunk);`
    : `{
  let inside = top${j} + dy >= 0 && top${j} + dy < g.height && left${j} + dx >= 0 && left${j} + dx < g.width;
  a${j} = select(vec4f(), load_input(select(0, at${j} + (dy * g.width + dx) * g.channels + chunk, inside)), inside);
}`,
)}
let onward = ${direction === 1 ? `step * ${DEPTH} * g.outChannels` : straight ? 'chunk' : 'tap * g.outChannels * 4 * g.channels + chunk'};
${lines(weights, (j) => `b${j} = load_w(from${j} + onward);`)}
}`
  const firstWeight = (j: number) => {
    const place = `(lane + ${j * LANES})`
    return direction === 1
      ? `let from${j} = g.weight + ${place} / ${wide} * g.outChannels + first + ${place} % ${wide};`
      : `let from${j} = g.weight + (first * 4 + ${place} / ${VECTORS}) * g.channels + ${place} % ${VECTORS};`
  }
  // The four output channels of a lane are in rows that are `wide` apart, so that neighboring lanes
  // read neighboring rows.
  const ownWeights =
    direction === 1
      ? 'lane'
      : `(lane / ${VECTORS} % 4 * ${wide} + lane / ${4 * VECTORS}) * ${ROW} + lane % ${VECTORS}`
  const keepWeights = (j: number) =>
    `weights[ownWeights + ${j * (direction === 1 ? LANES : (LANES / 4 / VECTORS) * ROW)}] = b${j};`
  /**
   * Reads the weights of four input channels for all output vectors of a lane: w<k>_<v> belongs to
   * the k-th channel.
   */
  const readWeights = (q: number, v: number) => {
    const column = `across + ${v * across}`
    if (direction === 1)
      return lines(4, (k) => `let w${k}_${v} = weights[${(q * 4 + k) * wide} + ${column}];`)
    return `${lines(4, (c) => `let t${c}_${v} = weights[(${c * wide} + ${column}) * ${ROW} + ${q}];`)}
${lines(4, (k) => `let w${k}_${v} = vec4f(${[0, 1, 2, 3].map((c) => `t${c}_${v}.${'xyzw'[k]}`).join(', ')});`)}`
  }

  const store = (p: number, v: number) => {
    const at = `to + ${v * across}`
    return `{
let value = sum${p}_${v}${addend ? ` + load_addend(${at})` : ''};
${geluAt ? `let x = load_geluAt(${at});` : ''}
store_output(${at}, value${geluAt ? ` * ${geluSlope('x')}` : ''});
${gelu ? `store_gelu(${at}, ${geluOf('value')});` : ''}
}`
  }

  return [
    {
      name,
      buffers: {
        input: { at: input, as: 'vec4f' },
        w: { at: 'parameters', as: 'vec4f' },
        ...(addend && { addend: { at: addend, as: 'vec4f' as const } }),
        ...(geluAt && { geluAt: { at: geluAt, as: 'vec4f' as const } }),
        output: { at: output, as: 'vec4f', writes: true },
        ...(gelu && { gelu: { at: gelu, as: 'vec4f' as const, writes: true as const } }),
      },
      integers: {
        height: from.height,
        width: from.width,
        channels: from.channels / 4,
        outHeight: to.height,
        outWidth: to.width,
        outChannels: to.channels / 4,
        rows,
        steps,
        weight: weight / 4,
        bias: (bias ?? 0) / 4,
      },
      threads: Math.ceil(rows / high) * (to.channels / 4 / wide) * LANES,
      workgroup: {
        size: LANES,
        shared: {
          inputs: arrayOf('vec4f', high * ROW),
          weights: arrayOf('vec4f', direction === 1 ? DEPTH * wide : 4 * wide * ROW),
        },
      },
      loops: [steps],
      flops: convFlops(shape),
      body: `
let blocks = g.outChannels / ${wide};
let first = group % blocks * ${wide};
let begin = group / blocks * ${high};
let across = lane % ${across};
let down = lane / ${across};
${lines(loaded, (j) => {
  const pixel = `let pixel${j} = min(begin + (lane + ${j * LANES}) / ${VECTORS}, g.rows - 1);`
  if (straight) return `${pixel}\nlet at${j} = pixel${j} * g.channels + lane % ${VECTORS};`
  return `${pixel}
let top${j} = pixel${j} / g.outWidth % g.outHeight * ${stride};
let left${j} = pixel${j} % g.outWidth * ${stride};
let at${j} = ((pixel${j} / g.outWidth / g.outHeight * g.height + top${j}) * g.width + left${j}) * g.channels + lane % ${VECTORS};`
})}
${lines(loaded, (j) => `var a${j}: vec4f;`)}
${lines(weights, (j) => `var b${j}: vec4f;\n${firstWeight(j)}`)}
let ownInput = lane / ${VECTORS} * ${ROW} + lane % ${VECTORS};
let ownWeights = ${ownWeights};
${each((p, v) => `var sum${p}_${v} = ${bias === null ? 'vec4f()' : `load_w(g.bias + first + across + ${v * across})`};`)}
${fetch('0')}
for (var done = 0; done < g.steps; done++) {
workgroupBarrier();
${lines(loaded, (j) => `inputs[ownInput + ${j * (LANES / VECTORS) * ROW}] = a${j};`)}
${lines(weights, keepWeights)}
workgroupBarrier();
${fetch('min(done + 1, g.steps - 1)')}
${lines(
  VECTORS,
  (q) => `{
${lines(vectors, (v) => readWeights(q, v))}
${lines(
  pixels,
  (p) => `let x${p} = inputs[(down + ${p * down}) * ${ROW} + ${q}];
${lines(vectors, (v) => lines(4, (k) => `sum${p}_${v} += x${p}.${'xyzw'[k]} * w${k}_${v};`))}`,
)}
}`,
)}
}
${lines(
  pixels,
  (p) => `if (begin + down + ${p * down} < g.rows) {
let to = (begin + down + ${p * down}) * g.outChannels + first + across;
${lines(vectors, (v) => store(p, v))}
}`,
)}`,
    },
  ]
}

/**
 * Large tiles need fewer loads for the same product. Small ones keep a GPU busy if there is little
 * to compute.
 */
function tileFor(rows: number, channels: number, mostPixels: number): WorkgroupTile {
  const wide = [16, 8, 4].find((vectors) => (channels / 4) % vectors === 0) as number
  const vectors = wide === 16 ? 2 : 1
  const across = wide / vectors
  const down = LANES / across
  const pixels =
    [mostPixels, 4].find(
      (pixels) => Math.ceil(rows / down / pixels) * (channels / 4 / wide) >= ENOUGH_WORKGROUPS,
    ) ?? 2
  return { down, across, pixels, vectors }
}
