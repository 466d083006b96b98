/*
 * WGSL for GroupNorm on hardware (../../kernel.ts explains the names in shaders). One workgroup
 * normalizes one group of one image. Its lanes read their values once, and hold them in the
 * registers x0, x1, ... for both sums. The workgroup can also compute these values by the
 * convolution before it (image-conv.ts), which is kernel fusion.
 */

import type { Norm, OperationOf } from '../../../../plan/operations.ts'
import { findLargestDivisor } from '../../../parts.ts'
import { arrayType, chooseVectorWidth, type Kernel, repeatLines, vectorType } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import { hardswishSlope, normalizationNumerator } from '../channel-norm.ts'
import { type ConvolvedImage, convolveImage, type ImageConv } from './image-conv.ts'
import { describeWorkgroupSums, REDUCING_LANES, sumStrided } from './reduce.ts'
import type { GradientSlices } from './slices.ts'

const MIN_LANES = 64
/** number of vectors of each input that a lane keeps in registers */
const MAX_HELD_VECTORS = 16

/**
 * How a workgroup divides one group of one image: each lane has the same channels of evenly spaced
 * positions.
 */
interface LaneLayout {
  /** The number of floats in a vector. */
  width: 1 | 4
  /** number of vectors of this width in a position */
  vectors: number
  lanes: number
  /** The number of vectors that each lane holds in registers. */
  held: number
  /** WGSL for the lane's first position. `positionStride` is the distance to its next one. */
  first: string
  positionStride: number
  /** the convolution that computes the lanes' values, if they are not loaded */
  source?: ConvolvedImage
}

/** Returns null if the lanes cannot share the channels evenly, or cannot keep all values. */
function chooseLaneLayout(
  { positions, channels }: Norm['shape'],
  groups: number,
  conv: ImageConv | null,
  maxLanes: number,
): LaneLayout | null {
  const width = chooseVectorWidth(channels / groups)
  const vectors = channels / groups / width
  if (REDUCING_LANES % vectors !== 0) return null
  if (conv) {
    const fusedImageConv =
      width === 4 ? convolveImage(conv, vectors, conv.direction === 1 ? 'x' : 'd', maxLanes) : null
    return fusedImageConv && { width, vectors, ...fusedImageConv, source: fusedImageConv }
  }
  const vectorCount = positions * vectors
  const lanes = Math.max(MIN_LANES, findLargestDivisor(vectorCount, maxLanes, MIN_LANES))
  const held = Math.ceil(vectorCount / lanes)
  return held <= MAX_HELD_VECTORS
    ? { width, vectors, lanes, held, first: `lane / ${vectors}`, positionStride: lanes / vectors }
    : null
}

/**
 * Returns the common parts of both directions: where a lane's vectors are, and the scale of its
 * channels.
 */
function generateSharedCode(
  { shape, scale, bias, evo }: Norm,
  groups: number,
  { width, vectors, lanes, held, first, positionStride }: LaneLayout,
) {
  const { positions, channels } = shape
  const type = vectorType(width)
  const isRagged = (positions * vectors) % lanes !== 0
  const forEachHeld = (line: (k: number) => string) =>
    repeatLines(held, (k) =>
      isRagged && k === held - 1 ? `if (inside) {\n${line(k)}\n}` : line(k),
    )
  const loadParameter = (name: string) =>
    `${type}(${Array.from({ length: width }, (_, k) => `load_parameters(g.${name} + channel + ${k})`).join(', ')})`
  const groupSize = `${(positions * channels) / groups}.0`
  return {
    type,
    forEachHeld,
    groupSize,
    threads: shape.batch * groups * lanes,
    integers: { positions, groups, scale: scale.offset, bias: bias.offset },
    /**
     * What is divided by the deviation, given a held value from which the mean has been subtracted.
     */
    numerator: (k: number) =>
      evo ? normalizationNumerator({ evo }, `(x${k} + mean)`, 'mean', type) : `x${k}`,
    heldIndex: (k: number) => `first + ${k * positionStride * vectors} * g.groups`,
    prologue: `
let n = group / g.groups;
let vector = group % g.groups * ${vectors} + lane % ${vectors};
let channel = vector * ${width};
let position = ${first};
let first = (n * g.positions + position) * g.groups * ${vectors} + vector;
let inside = position + ${(held - 1) * positionStride} < g.positions;
let scale = ${loadParameter('scale')};
let bias = ${loadParameter('bias')};`,
  }
}

/**
 * Each workgroup reads one group of an image once, keeps it in registers, and writes it normalized.
 * @param fusedConv given if the workgroup should also compute x by a convolution. It writes x only if
 * `keepsX`, which an evaluation does not need.
 */
export function groupNorm(
  operation: OperationOf<'group-norm'>,
  tiles: Tiles,
  fusedConv?: { conv: OperationOf<'conv'>; keepsX: boolean; slices: GradientSlices },
): Kernel[] | null {
  const conv = fusedConv?.conv ?? null
  const { shape, groups, epsilon, relu, x, residual, y, statistics } = operation
  const layout = chooseLaneLayout(
    shape,
    groups,
    conv && { shape: conv.shape, input: conv.x, weight: conv.weight.offset, direction: 1 },
    tiles.lanes,
  )
  if (!layout) return null
  const { type, forEachHeld, groupSize, threads, integers, numerator, heldIndex, prologue } =
    generateSharedCode(operation, groups, layout)
  const { width, held, lanes, source: fusedImageConv } = layout
  const { workgroup, sumOverWorkgroup } = describeWorkgroupSums(['sum', 'deviations'], lanes, tiles)
  const sumComponents = (value: string) => (width === 4 ? `dot(${value}, vec4f(1.0))` : value)
  // The gradient needs to know which values have passed the ReLU. A mask with one bit for each
  // value is an eighth as large as y.
  const reluMaskOffset =
    fusedConv?.keepsX && relu && residual ? fusedConv.slices.reserveReluMask(y, threads * 4) : null
  // In the shaders, `g.note` is where that mask begins in the buffer `slices`.
  const loadValues = fusedImageConv
    ? fusedImageConv.body
    : `${repeatLines(held, (k) => `var x${k} = ${type}();`)}\n${forEachHeld((k) => `x${k} = load_x(${heldIndex(k)});`)}`
  return [
    {
      name: conv ? 'conv, group norm' : 'group norm',
      buffers: {
        ...(fusedImageConv ? fusedImageConv.buffers : { x: { memory: x, type } }),
        ...(fusedConv?.keepsX && { x: { memory: x, type, writes: true } }),
        parameters: { memory: 'parameters', type: 'f32' },
        ...(residual && { residual: { memory: residual, type } }),
        y: { memory: y, type, writes: true },
        statistics: { memory: statistics, type: 'f32', writes: true },
        ...(reluMaskOffset !== null && {
          slices: { memory: 'slices', type, writes: true, floats: threads * 4 },
        }),
      },
      integers: {
        ...integers,
        ...fusedImageConv?.integers,
        ...(reluMaskOffset !== null && { note: reluMaskOffset / 4 }),
      },
      threads,
      workgroup: { ...workgroup, shared: { ...fusedImageConv?.shared, ...workgroup.shared } },
      ...(fusedImageConv && { loops: fusedImageConv.loops, flops: fusedImageConv.flops }),
      body: `${prologue}
${loadValues}
${fusedConv?.keepsX ? forEachHeld((k) => `store_x(${heldIndex(k)}, x${k});`) : ''}
var all = ${type}();
${forEachHeld((k) => `all += x${k};`)}
${sumOverWorkgroup('sum', sumComponents('all'))}
let mean = sum / ${groupSize};
var squares = ${type}();
${forEachHeld((k) => `x${k} -= mean;\nsquares += x${k} * x${k};`)}
${sumOverWorkgroup('deviations', sumComponents('squares'))}
let inverse = 1.0 / sqrt(deviations / ${groupSize} + ${epsilon});
if (lane == 0) {
  store_statistics(group * 2, mean);
  store_statistics(group * 2 + 1, inverse);
}
${forEachHeld(
  (
    k,
  ) => `let z${k} = ${numerator(k)} * inverse * scale + bias${residual ? ` + load_residual(${heldIndex(k)})` : ''};
store_y(${heldIndex(k)}, ${relu ? `max(z${k}, ${type}())` : `z${k}`});`,
)}
${reluMaskOffset === null ? '' : `store_slices(g.note + group * ${lanes} + lane, ${Array.from({ length: held }, (_, k) => `select(vec4f(), vec4f(${2 ** k}), z${k} > vec4f())`).join(' + ')});`}`,
    },
  ]
}

/**
 * Does the same as the kernels for software adapters (../group-norm.ts), but reads each value only
 * once. The sums of each channel in an image become slices of the gradients of scale and bias:
 * partial sums that the step's last dispatch adds up.
 * @param conv the convolution whose input gradient is dy, if the workgroup should compute that too
 */
export function groupNormGradient(
  operation: OperationOf<'group-norm-gradient'>,
  tiles: Tiles,
  slices: GradientSlices,
  conv: OperationOf<'conv-input-gradient'> | null = null,
): Kernel[] | null {
  const { shape, groups, scale, bias, relu, residual, x, y, statistics, dy, dz, dx } = operation
  const layout = chooseLaneLayout(
    shape,
    groups,
    conv && { shape: conv.shape, input: conv.dy, weight: conv.weight.offset, direction: -1 },
    tiles.lanes,
  )
  if (!layout) return null
  const reluMaskOffset = conv && slices.findReluMask(y)
  // With a convolution, y would be one buffer more than every device can bind.
  if (conv && relu && residual && reluMaskOffset === null) return null
  const { type, forEachHeld, groupSize, threads, integers, numerator, heldIndex, prologue } =
    generateSharedCode(operation, groups, layout)
  const { width, vectors, lanes, held, source: fusedImageConv } = layout
  const addend = conv?.addend
  const [scaleSlices, biasSlices] = [
    slices.reserve(scale, shape.batch),
    slices.reserve(bias, shape.batch),
  ]
  const weightByScale = (value: string) =>
    width === 4 ? `dot(scale, ${value})` : `scale * ${value}`
  const hasPassedRelu = (k: number) => {
    if (reluMaskOffset !== null) return `(bits & vec4u(${2 ** k})) != vec4u()`
    // Without a residual, the input of the ReLU follows from x, which is already loaded.
    return `${residual ? `load_y(${heldIndex(k)})` : `x${k} * inverse * scale + bias`} > ${type}()`
  }
  // The variant without fusion is for devices with few registers: the lanes keep only the gradient,
  // and load x again. Adding `g.zero` to the index keeps compilers from reusing the first load.
  const reloadsX = !tiles.fusesNormalization
  const incomingGradient = (k: number) =>
    fusedImageConv
      ? `d${k}${addend ? ` + load_addend(${heldIndex(k)})` : ''}`
      : `load_dy(${heldIndex(k)})`
  return [
    {
      name: conv ? 'conv input gradient, group norm gradient' : 'group norm gradient',
      buffers: {
        ...(fusedImageConv ? fusedImageConv.buffers : { dy: { memory: dy, type } }),
        ...(addend && { addend: { memory: addend, type } }),
        x: { memory: x, type },
        parameters: { memory: 'parameters', type: 'f32' },
        statistics: { memory: statistics, type: 'f32' },
        ...(relu &&
          residual && {
            ...(!fusedImageConv && { y: { memory: y, type } }),
            dz: { memory: dz, type, writes: true as const },
          }),
        dx: { memory: dx, type, writes: true },
        slices: {
          memory: 'slices',
          type,
          writes: true,
          floats: 2 * shape.batch * shape.channels + (reluMaskOffset === null ? 0 : threads * 4),
        },
      },
      integers: {
        ...integers,
        ...fusedImageConv?.integers,
        scales: scaleSlices.start / width,
        biases: biasSlices.start / width,
        stride: scaleSlices.stride / width,
        ...(reloadsX && { zero: 0 }),
        ...(reluMaskOffset !== null && { note: reluMaskOffset / 4 }),
      },
      threads,
      workgroup: {
        size: lanes,
        shared: {
          ...fusedImageConv?.shared,
          kept: arrayType(type, lanes),
          weighted: arrayType('vec2f', REDUCING_LANES),
        },
      },
      ...(fusedImageConv && { loops: fusedImageConv.loops, flops: fusedImageConv.flops }),
      body: `${prologue}
${fusedImageConv ? fusedImageConv.body : repeatLines(held, (k) => `var d${k} = ${type}();`)}
${repeatLines(held, (k) => `var x${k} = ${type}();`)}
let mean = load_statistics(group * 2);
let inverse = load_statistics(group * 2 + 1);
${reloadsX ? '' : forEachHeld((k) => `x${k} = load_x(${heldIndex(k)}) - mean;`)}
${reluMaskOffset === null ? '' : `let bits = vec4u(load_slices(g.note + group * ${lanes} + lane));`}
var dBias = ${type}();
var dScale = ${type}();
${forEachHeld(
  (
    k,
  ) => `${reloadsX ? `x${k} = load_x(${heldIndex(k)}) - mean;\n` : ''}d${k} = ${relu ? `select(${type}(), ${incomingGradient(k)}, ${hasPassedRelu(k)})` : incomingGradient(k)};
${relu && residual ? `store_dz(${heldIndex(k)}, d${k});` : ''}
dBias += d${k};
dScale += d${k} * ${numerator(k)};`,
)}
dScale *= inverse;
${['dBias', 'dScale']
  .map(
    (name) => `workgroupBarrier();
kept[lane] = ${name};
workgroupBarrier();
if (lane < ${REDUCING_LANES}) { ${name} = ${sumStrided('kept', lanes)}; }`,
  )
  .join('\n')}
workgroupBarrier();
if (lane < ${REDUCING_LANES}) {
  weighted[lane] = vec2f(${weightByScale('dBias')}, ${weightByScale('dScale')});
  kept[lane] = dBias;
  kept[lane + ${REDUCING_LANES}] = dScale;
}
workgroupBarrier();
let means = (${Array.from({ length: REDUCING_LANES }, (_, r) => `weighted[${r}]`).join(' + ')}) / ${groupSize};
let slope = means.y * inverse;
${forEachHeld((k) => `${reloadsX ? `x${k} = load_x(${heldIndex(k)} + g.zero) - mean;\n` : ''}store_dx(${heldIndex(k)}, inverse * (scale * d${k} ${operation.evo ? `* ${hardswishSlope(`(x${k} + mean)`, type)}` : '- means.x'} - x${k} * slope));`)}
if (lane < ${vectors}) {
  let to = n * g.stride + vector;
  store_slices(g.biases + to, ${Array.from({ length: REDUCING_LANES / vectors }, (_, r) => `kept[lane + ${r * vectors}]`).join(' + ')});
  store_slices(g.scales + to, ${Array.from({ length: REDUCING_LANES / vectors }, (_, r) => `kept[lane + ${REDUCING_LANES + r * vectors}]`).join(' + ')});
}`,
    },
  ]
}
