/*
 * Fast group normalization for real GPUs: a group of threads reads its values once and keeps them,
 * instead of reading them again for each sum.
 */

import type { Norm, OperationOf } from '../../../../plan/operations.ts'
import { divisorUpTo } from '../../../parts.ts'
import { arrayOf, type Kernel, lines, typeOf, widthFor } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import { hardswishSlope, numeratorOf } from '../channel-norm.ts'
import { type ConvolvedImage, convolveImage, type ImageConv } from './image-conv.ts'
import { addRows, ROWS, totalsOf } from './reduce.ts'
import type { Slices } from './slices.ts'

const MIN_LANES = 64
/** number of vectors of each input that a lane keeps in registers */
const MAX_HELD = 16

/**
 * How a workgroup divides one group of one image: each lane has the same channels of evenly spaced
 * positions.
 */
interface Lanes {
  width: 1 | 4
  /** number of vectors of this width in a position */
  vectors: number
  lanes: number
  held: number
  /** the lane's first position, and the distance to the next */
  first: string
  apart: number
  /** the convolution that computes the lanes' values, if they are not loaded */
  source?: ConvolvedImage
}

/** Returns null if the lanes cannot share the channels evenly, or cannot keep all values. */
function lanesFor(
  { positions, channels }: Norm['shape'],
  groups: number,
  conv: ImageConv | null,
  mostLanes: number,
): Lanes | null {
  const width = widthFor(channels / groups)
  const vectors = channels / groups / width
  if (ROWS % vectors !== 0) return null
  if (conv) {
    const source =
      width === 4 ? convolveImage(conv, vectors, conv.direction === 1 ? 'x' : 'd', mostLanes) : null
    return source && { width, vectors, ...source, source }
  }
  const all = positions * vectors
  const lanes = Math.max(MIN_LANES, divisorUpTo(all, mostLanes, MIN_LANES))
  const held = Math.ceil(all / lanes)
  return held <= MAX_HELD
    ? { width, vectors, lanes, held, first: `lane / ${vectors}`, apart: lanes / vectors }
    : null
}

/**
 * Returns the common parts of both directions: where a lane's vectors are, and the scale of its
 * channels.
 */
function layOf(
  { shape, scale, bias, evo }: Norm,
  groups: number,
  { width, vectors, lanes, held, first, apart }: Lanes,
) {
  const { positions, channels } = shape
  const as = typeOf(width)
  const ragged = (positions * vectors) % lanes !== 0
  const each = (line: (k: number) => string) =>
    lines(held, (k) => (ragged && k === held - 1 ? `if (inside) {\n${line(k)}\n}` : line(k)))
  const parameter = (name: string) =>
    `${as}(${Array.from({ length: width }, (_, k) => `load_parameters(g.${name} + channel + ${k})`).join(', ')})`
  const count = `${(positions * channels) / groups}.0`
  return {
    as,
    each,
    count,
    threads: shape.batch * groups * lanes,
    integers: { positions, groups, scale: scale.offset, bias: bias.offset },
    /** of a value from which the mean has been subtracted */
    numerator: (k: number) => (evo ? numeratorOf({ evo }, `(x${k} + mean)`, 'mean', as) : `x${k}`),
    at: (k: number) => `first + ${k * apart * vectors} * g.groups`,
    begin: `
let n = group / g.groups;
let vector = group % g.groups * ${vectors} + lane % ${vectors};
let channel = vector * ${width};
let position = ${first};
let first = (n * g.positions + position) * g.groups * ${vectors} + vector;
let inside = position + ${(held - 1) * apart} < g.positions;
let scale = ${parameter('scale')};
let bias = ${parameter('bias')};`,
  }
}

/**
 * Each workgroup reads one group of an image once, keeps it in registers, and writes it normalized.
 * @param pair given if the workgroup should also compute x by a convolution. It writes x only if
 * `keepsX`, which an evaluation does not need.
 */
export function groupNorm(
  operation: OperationOf<'group-norm'>,
  tiles: Tiles,
  pair?: { conv: OperationOf<'conv'>; keepsX: boolean; slices: Slices },
): Kernel[] | null {
  const conv = pair?.conv ?? null
  const { shape, groups, epsilon, relu, x, residual, y, statistics } = operation
  const lay = lanesFor(
    shape,
    groups,
    conv && { shape: conv.shape, input: conv.x, weight: conv.weight.offset, direction: 1 },
    tiles.lanes,
  )
  if (!lay) return null
  const { as, each, count, threads, integers, numerator, at, begin } = layOf(operation, groups, lay)
  const { width, held, lanes, source } = lay
  const { workgroup, total } = totalsOf(['sum', 'deviations'], lanes, tiles)
  const sumOf = (value: string) => (width === 4 ? `dot(${value}, vec4f(1.0))` : value)
  // The gradient needs to know which values have passed the ReLU. A note with one bit for each
  // value is an eighth as large as y.
  const note = pair?.keepsX && relu && residual ? pair.slices.reserveNote(y, threads * 4) : null
  const given = source
    ? source.body
    : `${lines(held, (k) => `var x${k} = ${as}();`)}\n${each((k) => `x${k} = load_x(${at(k)});`)}`
  return [
    {
      name: conv ? 'conv, group norm' : 'group norm',
      buffers: {
        ...(source ? source.buffers : { x: { at: x, as } }),
        ...(pair?.keepsX && { x: { at: x, as, writes: true } }),
        parameters: { at: 'parameters', as: 'f32' },
        ...(residual && { residual: { at: residual, as } }),
        y: { at: y, as, writes: true },
        statistics: { at: statistics, as: 'f32', writes: true },
        ...(note !== null && { slices: { at: 'slices', as, writes: true, floats: threads * 4 } }),
      },
      integers: { ...integers, ...source?.integers, ...(note !== null && { note: note / 4 }) },
      threads,
      workgroup: { ...workgroup, shared: { ...source?.shared, ...workgroup.shared } },
      ...(source && { loops: source.loops, flops: source.flops }),
      body: `${begin}
${given}
${pair?.keepsX ? each((k) => `store_x(${at(k)}, x${k});`) : ''}
var all = ${as}();
${each((k) => `all += x${k};`)}
${total('sum', sumOf('all'))}
let mean = sum / ${count};
var squares = ${as}();
${each((k) => `x${k} -= mean;\nsquares += x${k} * x${k};`)}
${total('deviations', sumOf('squares'))}
let inverse = 1.0 / sqrt(deviations / ${count} + ${epsilon});
if (lane == 0) {
  store_statistics(group * 2, mean);
  store_statistics(group * 2 + 1, inverse);
}
${each(
  (
    k,
  ) => `let z${k} = ${numerator(k)} * inverse * scale + bias${residual ? ` + load_residual(${at(k)})` : ''};
store_y(${at(k)}, ${relu ? `max(z${k}, ${as}())` : `z${k}`});`,
)}
${note === null ? '' : `store_slices(g.note + group * ${lanes} + lane, ${Array.from({ length: held }, (_, k) => `select(vec4f(), vec4f(${2 ** k}), z${k} > vec4f())`).join(' + ')});`}`,
    },
  ]
}

/**
 * Does the same as the kernels for software (../group-norm.ts), but reads each value only once. The
 * sums of each channel in an image become slices of the gradients of scale and bias.
 * @param conv the convolution whose input gradient is dy, if the workgroup should compute that too
 */
export function groupNormGradient(
  operation: OperationOf<'group-norm-gradient'>,
  tiles: Tiles,
  slices: Slices,
  conv: OperationOf<'conv-input-gradient'> | null = null,
): Kernel[] | null {
  const { shape, groups, scale, bias, relu, residual, x, y, statistics, dy, dz, dx } = operation
  const lay = lanesFor(
    shape,
    groups,
    conv && { shape: conv.shape, input: conv.dy, weight: conv.weight.offset, direction: -1 },
    tiles.lanes,
  )
  if (!lay) return null
  const note = conv && slices.noteAbout(y)
  // With a convolution, y would be one buffer more than every device can bind.
  if (conv && relu && residual && note === null) return null
  const { as, each, count, threads, integers, numerator, at, begin } = layOf(operation, groups, lay)
  const { width, vectors, lanes, held, source } = lay
  const addend = conv?.addend
  const [ofScale, ofBias] = [slices.reserve(scale, shape.batch), slices.reserve(bias, shape.batch)]
  const weighted = (value: string) => (width === 4 ? `dot(scale, ${value})` : `scale * ${value}`)
  const passed = (k: number) => {
    if (note !== null) return `(bits & vec4u(${2 ** k})) != vec4u()`
    // Without a residual, the input of the ReLU follows from x, which is already loaded.
    return `${residual ? `load_y(${at(k)})` : `x${k} * inverse * scale + bias`} > ${as}()`
  }
  // Without fusion, registers are scarce: the lanes keep only the gradient, and load x again.
  // `g.zero` hides from compilers that it is the same.
  const reloads = !tiles.fusesNormalization
  const given = (k: number) =>
    source ? `d${k}${addend ? ` + load_addend(${at(k)})` : ''}` : `load_dy(${at(k)})`
  return [
    {
      name: conv ? 'conv input gradient, group norm gradient' : 'group norm gradient',
      buffers: {
        ...(source ? source.buffers : { dy: { at: dy, as } }),
        ...(addend && { addend: { at: addend, as } }),
        x: { at: x, as },
        parameters: { at: 'parameters', as: 'f32' },
        statistics: { at: statistics, as: 'f32' },
        ...(relu &&
          residual && {
            ...(!source && { y: { at: y, as } }),
            dz: { at: dz, as, writes: true as const },
          }),
        dx: { at: dx, as, writes: true },
        slices: {
          at: 'slices',
          as,
          writes: true,
          floats: 2 * shape.batch * shape.channels + (note === null ? 0 : threads * 4),
        },
      },
      integers: {
        ...integers,
        ...source?.integers,
        scales: ofScale.at / width,
        biases: ofBias.at / width,
        stride: ofScale.stride / width,
        ...(reloads && { zero: 0 }),
        ...(note !== null && { note: note / 4 }),
      },
      threads,
      workgroup: {
        size: lanes,
        shared: { ...source?.shared, kept: arrayOf(as, lanes), weighted: arrayOf('vec2f', ROWS) },
      },
      ...(source && { loops: source.loops, flops: source.flops }),
      body: `${begin}
${source ? source.body : lines(held, (k) => `var d${k} = ${as}();`)}
${lines(held, (k) => `var x${k} = ${as}();`)}
let mean = load_statistics(group * 2);
let inverse = load_statistics(group * 2 + 1);
${reloads ? '' : each((k) => `x${k} = load_x(${at(k)}) - mean;`)}
${note === null ? '' : `let bits = vec4u(load_slices(g.note + group * ${lanes} + lane));`}
var dBias = ${as}();
var dScale = ${as}();
${each(
  (
    k,
  ) => `${reloads ? `x${k} = load_x(${at(k)}) - mean;\n` : ''}d${k} = ${relu ? `select(${as}(), ${given(k)}, ${passed(k)})` : given(k)};
${relu && residual ? `store_dz(${at(k)}, d${k});` : ''}
dBias += d${k};
dScale += d${k} * ${numerator(k)};`,
)}
dScale *= inverse;
${['dBias', 'dScale']
  .map(
    (name) => `workgroupBarrier();
kept[lane] = ${name};
workgroupBarrier();
if (lane < ${ROWS}) { ${name} = ${addRows('kept', lanes)}; }`,
  )
  .join('\n')}
workgroupBarrier();
if (lane < ${ROWS}) {
  weighted[lane] = vec2f(${weighted('dBias')}, ${weighted('dScale')});
  kept[lane] = dBias;
  kept[lane + ${ROWS}] = dScale;
}
workgroupBarrier();
let means = (${Array.from({ length: ROWS }, (_, r) => `weighted[${r}]`).join(' + ')}) / ${count};
let slope = means.y * inverse;
${each((k) => `${reloads ? `x${k} = load_x(${at(k)} + g.zero) - mean;\n` : ''}store_dx(${at(k)}, inverse * (scale * d${k} ${operation.evo ? `* ${hardswishSlope(`(x${k} + mean)`, as)}` : '- means.x'} - x${k} * slope));`)}
if (lane < ${vectors}) {
  let to = n * g.stride + vector;
  store_slices(g.biases + to, ${Array.from({ length: ROWS / vectors }, (_, r) => `kept[lane + ${r * vectors}]`).join(' + ')});
  store_slices(g.scales + to, ${Array.from({ length: ROWS / vectors }, (_, r) => `kept[lane + ${ROWS + r * vectors}]`).join(' + ')});
}`,
    },
  ]
}
