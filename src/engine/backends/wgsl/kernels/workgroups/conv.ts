/*
 * WGSL for convolutions on real GPUs, as an implicit GEMM (../../kernel.ts explains the names in
 * shaders). The result is a matrix with a row for each pixel and a column for each vector of four
 * channels. A workgroup computes one tile of it, and its lanes form a grid of `down` x `across`.
 * The sum over taps and input channels has *steps* of 16 channels of one tap.
 *
 * In the shader, a0, a1, ... and b0, b1, ... are the inputs and weights that a lane prefetches for
 * the next step, and sum2_1 is the accumulator of its pixel 2 and vector 1.
 */

import {
  type ChannelShape,
  type ConvShape,
  countConvFlops,
  isPlainConv,
  type OperationOf,
  type Region,
} from '../../../../plan/operations.ts'
import { arrayType, chooseVectorWidth, type Kernel, repeatLines } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import { gatherChannels, type Slabs } from '../batch-norm.ts'
import { geluExpression, geluSlopeExpression } from '../pointwise.ts'
import { describeColumnSums } from './reduce.ts'

/** The number of lanes (threads) in a workgroup. */
const LANES = 64
/**
 * The number of input channels that are summed up in one step, and the number of vectors of four
 * that hold them.
 */
const STEP_CHANNELS = 16
const STEP_VECTORS = STEP_CHANNELS / 4
/**
 * Each row of the shared tiles is one vector longer than its content, so that neighboring lanes
 * read from different banks.
 */
const PADDED_ROW_VECTORS = STEP_VECTORS + 1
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

type FusedNorm = OperationOf<'batch-norm' | 'batch-norm-gradient'>

/**
 * A convolution, or the gradient of its input. Output pixel (y, x) takes tap (ky, kx) from input
 * pixel (y stride, x stride) + direction ((ky, kx) - pad).
 */
interface GemmOperands {
  name: string
  shape: ConvShape
  input: Region
  output: Region
  /** offsets in the parameter vector */
  weight: number
  bias: number | null
  addend: Region | null
  /** 1 for the forward pass, and -1 for the gradient of the input. */
  direction: 1 | -1
  /** where to write the GELU of the output */
  gelu?: Region
  /** The input of a GELU. The output is multiplied by the GELU's derivative at that input. */
  geluInput?: Region
  /** The BatchNorm, or its gradient, that takes the output. Each tile is one of its slabs. */
  norm?: FusedNorm
}

/**
 * Computes y = x * weight [+ bias] [+ addend]. If `next` is given, it also computes the GELU of y,
 * or the moments of y for a BatchNorm.
 */
export function conv(
  { shape, x, weight, bias, addend, y }: OperationOf<'conv'>,
  tiles: Tiles,
  next?: OperationOf<'gelu' | 'batch-norm'>,
): Kernel[] | null {
  return generateImplicitGemm(
    {
      name: 'conv',
      shape,
      weight: weight.offset,
      bias: bias ? bias.offset : null,
      input: x,
      output: y,
      addend,
      direction: 1,
      ...(next?.op === 'gelu' && { name: 'conv, gelu', gelu: next.y }),
      ...(next?.op === 'batch-norm' && { name: 'conv, batch moments', norm: next }),
    },
    tiles,
  )
}

/**
 * Computes dx = dy * weight, transposed [+ addend]. If `next` is given, it goes on to the gradient
 * of a GELU, or to the dz of a BatchNorm and its sums, and does not store dx itself. Returns null
 * with a stride, because most taps of a pixel would then have no input.
 */
export function convInputGradient(
  { shape, dy, weight, addend, dx }: OperationOf<'conv-input-gradient'>,
  tiles: Tiles,
  next?: OperationOf<'gelu-gradient' | 'batch-norm-gradient'>,
): Kernel[] | null {
  if (shape.stride > 1) return null
  return generateImplicitGemm(
    {
      name: 'conv input gradient',
      shape,
      weight: weight.offset,
      bias: null,
      input: dy,
      output: dx,
      addend,
      direction: -1,
      ...(next?.op === 'gelu-gradient' && {
        name: 'conv input gradient, gelu gradient',
        output: next.dx,
        geluInput: next.x,
      }),
      ...(next?.op === 'batch-norm-gradient' && {
        name: 'conv input gradient, batch products',
        output: next.dz,
        norm: next,
      }),
    },
    tiles,
  )
}

/** Returns how the workgroups of a convolution divide the rows of the BatchNorm that follows it. */
export function findSlabs({ batch, positions, channels }: ChannelShape, tiles: Tiles): Slabs {
  const { down, pixels } = chooseTile(batch * positions, channels, tiles.maxGemmPixels)
  return { count: Math.ceil((batch * positions) / (down * pixels)), rows: down * pixels }
}

/**
 * Multiplies the weights with a matrix that has a row for each output pixel, with the channels of
 * all taps. That im2col matrix is never stored (implicit GEMM): a workgroup loads a few channels of
 * one tap at a time into shared memory, and loads the next ones while it computes.
 */
function generateImplicitGemm(operands: GemmOperands, tiles: Tiles): Kernel[] | null {
  const { name, shape, input, output, weight, bias, addend, direction } = operands
  const { gelu, geluInput, norm } = operands
  const { batch, kernel, stride, pad } = shape
  const outputSize = { height: shape.outHeight, width: shape.outWidth, channels: shape.outChannels }
  const [source, target] = direction === 1 ? [shape, outputSize] : [outputSize, shape]
  if (
    !isPlainConv(shape) ||
    source.channels % STEP_CHANNELS !== 0 ||
    target.channels % STEP_CHANNELS !== 0 ||
    chooseVectorWidth(weight, bias ?? 0) === 1
  )
    return null
  const rows = batch * target.height * target.width
  const tile = chooseTile(rows, target.channels, tiles.maxGemmPixels)
  const {
    down: lanesDown,
    across: lanesAcross,
    pixels: pixelsPerLane,
    vectors: vectorsPerLane,
  } = tile
  const [tileRows, tileVectors] = [lanesDown * pixelsPerLane, lanesAcross * vectorsPerLane]
  const stepsPerTap = source.channels / STEP_CHANNELS
  const steps = kernel * kernel * stepsPerTap
  const [inputsPerLane, weightsPerLane] = [
    (tileRows * STEP_VECTORS) / LANES,
    (tileVectors * STEP_CHANNELS) / LANES,
  ]
  const isPointwise = kernel === 1 && stride === 1 && pad === 0
  const forEachAccumulator = (line: (p: number, v: number) => string) =>
    repeatLines(pixelsPerLane, (p) => repeatLines(vectorsPerLane, (v) => line(p, v)))

  let weightStep = `step * ${STEP_CHANNELS} * g.outChannels`
  if (direction === -1)
    weightStep = isPointwise ? 'chunk' : 'tap * g.outChannels * 4 * g.channels + chunk'
  /**
   * Returns WGSL that loads the values of a step into registers. Their addresses in the first step
   * are computed before the loop, because compilers would compute them in every round.
   */
  const prefetch = (step: string) => `{
let step = ${step};
${
  isPointwise
    ? `let chunk = step * ${STEP_VECTORS};`
    : `let chunk = step % ${stepsPerTap} * ${STEP_VECTORS};
let tap = step / ${stepsPerTap};
let dy = ${direction} * (tap / ${kernel} - ${pad});
let dx = ${direction} * (tap % ${kernel} - ${pad});`
}
${repeatLines(inputsPerLane, (j) =>
  isPointwise
    ? `a${j} = load_input(at${j} + chunk);`
    : `{
  let inside = top${j} + dy >= 0 && top${j} + dy < g.height && left${j} + dx >= 0 && left${j} + dx < g.width;
  a${j} = select(vec4f(), load_input(select(0, at${j} + (dy * g.width + dx) * g.channels + chunk, inside)), inside);
}`,
)}
let weightStep = ${weightStep};
${repeatLines(weightsPerLane, (j) => `b${j} = load_w(from${j} + weightStep);`)}
}`
  const locateFirstWeight = (j: number) => {
    const loadIndex = `(lane + ${j * LANES})`
    return direction === 1
      ? `let from${j} = g.weight + ${loadIndex} / ${tileVectors} * g.outChannels + first + ${loadIndex} % ${tileVectors};`
      : `let from${j} = g.weight + (first * 4 + ${loadIndex} / ${STEP_VECTORS}) * g.channels + ${loadIndex} % ${STEP_VECTORS};`
  }
  // The four output channels of a lane are in rows that are `tileVectors` apart, so that neighboring lanes
  // read neighboring rows.
  const sharedWeightIndex =
    direction === 1
      ? 'lane'
      : `(lane / ${STEP_VECTORS} % 4 * ${tileVectors} + lane / ${4 * STEP_VECTORS}) * ${PADDED_ROW_VECTORS} + lane % ${STEP_VECTORS}`
  const storeSharedWeights = (j: number) =>
    `weights[ownWeights + ${j * (direction === 1 ? LANES : (LANES / 4 / STEP_VECTORS) * PADDED_ROW_VECTORS)}] = b${j};`
  /**
   * Reads the weights of four input channels for all output vectors of a lane: w<k>_<v> belongs to
   * the k-th channel.
   */
  const readWeights = (inputVector: number, v: number) => {
    const column = `across + ${v * lanesAcross}`
    if (direction === 1)
      return repeatLines(
        4,
        (k) => `let w${k}_${v} = weights[${(inputVector * 4 + k) * tileVectors} + ${column}];`,
      )
    return `${repeatLines(4, (c) => `let t${c}_${v} = weights[(${c * tileVectors} + ${column}) * ${PADDED_ROW_VECTORS} + ${inputVector}];`)}
${repeatLines(4, (k) => `let w${k}_${v} = vec4f(${[0, 1, 2, 3].map((c) => `t${c}_${v}.${'xyzw'[k]}`).join(', ')});`)}`
  }

  const normSums = norm && describeNormSums(norm, tile)
  const storeOutput = (p: number, v: number) => {
    const at = `to + ${v * lanesAcross}`
    return `{
var value = sum${p}_${v}${addend ? ` + load_addend(${at})` : ''};
${normSums?.addValue(p, v, at) ?? ''}
${geluInput ? `let x = load_geluInput(${at});` : ''}
store_output(${at}, value${geluInput ? ` * ${geluSlopeExpression('x')}` : ''});
${gelu ? `store_gelu(${at}, ${geluExpression('value')});` : ''}
}`
  }

  return [
    {
      name,
      buffers: {
        input: { memory: input, type: 'vec4f' },
        w: { memory: 'parameters', type: 'vec4f' },
        ...(addend && { addend: { memory: addend, type: 'vec4f' as const } }),
        ...(geluInput && { geluInput: { memory: geluInput, type: 'vec4f' as const } }),
        output: { memory: output, type: 'vec4f', writes: true },
        ...(gelu && { gelu: { memory: gelu, type: 'vec4f' as const, writes: true as const } }),
        ...normSums?.buffers,
      },
      partial: norm && Math.ceil(rows / tileRows) * 2 * target.channels,
      integers: {
        height: source.height,
        width: source.width,
        channels: source.channels / 4,
        outHeight: target.height,
        outWidth: target.width,
        outChannels: target.channels / 4,
        rows,
        steps,
        weight: weight / 4,
        bias: (bias ?? 0) / 4,
      },
      threads: Math.ceil(rows / tileRows) * (target.channels / 4 / tileVectors) * LANES,
      workgroup: {
        size: LANES,
        shared: {
          inputs: arrayType('vec4f', tileRows * PADDED_ROW_VECTORS),
          weights: arrayType(
            'vec4f',
            direction === 1 ? STEP_CHANNELS * tileVectors : 4 * tileVectors * PADDED_ROW_VECTORS,
          ),
          ...normSums?.shared,
        },
      },
      loops: [steps],
      flops: countConvFlops(shape),
      body: `
let blocks = g.outChannels / ${tileVectors};
let first = group % blocks * ${tileVectors};
let begin = group / blocks * ${tileRows};
let across = lane % ${lanesAcross};
let down = lane / ${lanesAcross};
${repeatLines(inputsPerLane, (j) => {
  const pixel = `let pixel${j} = min(begin + (lane + ${j * LANES}) / ${STEP_VECTORS}, g.rows - 1);`
  if (isPointwise) return `${pixel}\nlet at${j} = pixel${j} * g.channels + lane % ${STEP_VECTORS};`
  return `${pixel}
let top${j} = pixel${j} / g.outWidth % g.outHeight * ${stride};
let left${j} = pixel${j} % g.outWidth * ${stride};
let at${j} = ((pixel${j} / g.outWidth / g.outHeight * g.height + top${j}) * g.width + left${j}) * g.channels + lane % ${STEP_VECTORS};`
})}
${repeatLines(inputsPerLane, (j) => `var a${j}: vec4f;`)}
${repeatLines(weightsPerLane, (j) => `var b${j}: vec4f;\n${locateFirstWeight(j)}`)}
let ownInput = lane / ${STEP_VECTORS} * ${PADDED_ROW_VECTORS} + lane % ${STEP_VECTORS};
let ownWeights = ${sharedWeightIndex};
${forEachAccumulator((p, v) => `var sum${p}_${v} = ${bias === null ? 'vec4f()' : `load_w(g.bias + first + across + ${v * lanesAcross})`};`)}
${prefetch('0')}
for (var done = 0; done < g.steps; done++) {
workgroupBarrier();
${repeatLines(inputsPerLane, (j) => `inputs[ownInput + ${j * (LANES / STEP_VECTORS) * PADDED_ROW_VECTORS}] = a${j};`)}
${repeatLines(weightsPerLane, storeSharedWeights)}
workgroupBarrier();
${prefetch('min(done + 1, g.steps - 1)')}
${repeatLines(
  STEP_VECTORS,
  (inputVector) => `{
${repeatLines(vectorsPerLane, (v) => readWeights(inputVector, v))}
${repeatLines(
  pixelsPerLane,
  (p) => `let x${p} = inputs[(down + ${p * lanesDown}) * ${PADDED_ROW_VECTORS} + ${inputVector}];
${repeatLines(vectorsPerLane, (v) => repeatLines(4, (k) => `sum${p}_${v} += x${p}.${'xyzw'[k]} * w${k}_${v};`))}`,
)}
}`,
)}
}
${normSums?.begin ?? ''}
${repeatLines(
  pixelsPerLane,
  (p) => `if (begin + down + ${p * lanesDown} < g.rows) {
let to = (begin + down + ${p * lanesDown}) * g.outChannels + first + across;
${repeatLines(vectorsPerLane, (v) => storeOutput(p, v))}
}`,
)}
${normSums?.end ?? ''}`,
    },
  ]
}

/**
 * Returns the WGSL with which a workgroup does the first stage of a BatchNorm (../batch-norm.ts) for
 * its tile, while the values are still in registers. `begin` and `end` surround the stores, and
 * `addValue` comes before each of them.
 */
function describeNormSums(norm: FusedNorm, { down, across, pixels, vectors }: WorkgroupTile) {
  const { shared, sum: sumOverTile } = describeColumnSums('vec4f', across, down)
  const column = (v: number) => `first + across + ${v * across}`
  const partial = { memory: 'partial', type: 'vec4f', writes: true } as const
  const declareSums = repeatLines(
    vectors,
    (v) => `var total${v} = vec4f();\nvar products${v} = vec4f();`,
  )
  const storeSums = `if (down == 0) {
${repeatLines(
  vectors,
  (v) => `store_partial(group / blocks * 2 * g.outChannels + ${column(v)}, total${v});
store_partial((group / blocks * 2 + 1) * g.outChannels + ${column(v)}, products${v});`,
)}
}`
  if (norm.op === 'batch-norm') {
    const addSquare = (p: number, v: number) =>
      `if (begin + down + ${p * down} < g.rows) { let d = sum${p}_${v} - total${v}; products${v} += d * d; }`
    return {
      shared,
      buffers: { partial },
      begin: declareSums,
      addValue: (p: number, v: number) => `sum${p}_${v} = value;\ntotal${v} += value;`,
      end: `${repeatLines(
        vectors,
        (v) => `${sumOverTile(`total${v}`)}
total${v} /= f32(min(${down * pixels}, g.rows - begin));
${repeatLines(pixels, (p) => addSquare(p, v))}
${sumOverTile(`products${v}`)}`,
      )}
${storeSums}`,
    }
  }
  const loadMean = (channel: string) => `load_statistics(${channel} * 2)`
  return {
    shared,
    buffers: {
      x: { memory: norm.x, type: 'vec4f' },
      ...(norm.relu && { y: { memory: norm.y, type: 'vec4f' } }),
      statistics: { memory: norm.statistics, type: 'f32' },
      partial,
    } satisfies Kernel['buffers'],
    begin: `${declareSums}
${repeatLines(vectors, (v) => `let mean${v} = ${gatherChannels(4, column(v), loadMean)};`)}`,
    addValue: (
      _: number,
      v: number,
      at: string,
    ) => `${norm.relu ? `value = select(vec4f(), value, load_y(${at}) > vec4f());` : ''}
total${v} += value;
products${v} += value * (load_x(${at}) - mean${v});`,
    end: `${repeatLines(vectors, (v) => sumOverTile(`total${v}`) + sumOverTile(`products${v}`))}
${storeSums}`,
  }
}

/**
 * Large tiles need fewer loads for the same product. Small ones keep a GPU busy if there is little
 * to compute.
 */
function chooseTile(rows: number, channels: number, maxPixels: number): WorkgroupTile {
  const tileVectors = [16, 8, 4].find((vectors) => (channels / 4) % vectors === 0) as number
  const vectors = tileVectors === 16 ? 2 : 1
  const across = tileVectors / vectors
  const down = LANES / across
  const pixels =
    [maxPixels, 4].find(
      (pixels) =>
        Math.ceil(rows / down / pixels) * (channels / 4 / tileVectors) >= ENOUGH_WORKGROUPS,
    ) ?? 2
  return { down, across, pixels, vectors }
}
