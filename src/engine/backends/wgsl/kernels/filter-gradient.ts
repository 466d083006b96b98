import { type ConvShape, convFlops, type OperationOf } from '../../../plan/operations.ts'
import { divisorUpTo } from '../../parts.ts'
import { arrayOf, component, type Kernel, lines, typeOf, widthFor } from '../kernel.ts'
import type { FilterTile } from '../tiles.ts'
import type { Slices } from './workgroups/slices.ts'

/**
 * Computes the gradient of a convolution's weights. Each thread sums one kernel row of a block of
 * channels over a slice of the image rows, in registers. A second dispatch adds up the slices,
 * always in the same order.
 */
export function convFilterGradient(
  operation: OperationOf<'conv-filter-gradient'>,
  wanted: FilterTile,
): Kernel[] {
  const { weight } = operation
  const { common, slices, outputLanes, sums, placeOf, accumulate } = layOf(operation, wanted)
  const { buffers, integers } = common
  const straight = slices === 1
  const partial: Kernel = {
    ...common,
    buffers: {
      ...buffers,
      out: { at: straight ? 'gradient' : 'partial', as: typeOf(outputLanes), writes: true },
    },
    integers: { ...integers, size: weight.size, offset: straight ? weight.offset : 0 },
    partial: straight ? 0 : slices * weight.size,
    body: `${accumulate('0', 1)}
${lines(sums, (s) => `store_out(to + ${placeOf(`${s}`)}, sum${s});`)}`,
  }
  return straight
    ? [partial]
    : [partial, sumSlices('sum of slices', weight.offset, weight.size, slices)]
}

/**
 * On hardware, this many threads share the rows of a slice, and a workgroup computes TEAMS slices.
 */
const PARTS = 8
const TEAMS = 16
const LANES = PARTS * TEAMS
/**
 * Sums that threads exchange at a time, through 4 KiB. Safari and Firefox clear workgroup memory
 * with a single thread, so more costs them time.
 */
const EXCHANGED = 2

/**
 * Threads skip the rows of dy whose taps are outside the image. With this little padding, those of
 * kernel row `pad` skip none, and can sum the bias.
 */
export const sumsBias = ({ kernel, pad }: ConvShape): boolean => 2 * pad < kernel

/**
 * Does the same for hardware. In a workgroup, several threads share the rows of each slice, which
 * leaves fewer slices for the step's last dispatch to add up. It also computes the gradient of a
 * bias.
 */
export function sharedFilterGradient(
  operation: OperationOf<'conv-filter-gradient'>,
  wanted: FilterTile,
  all: Slices,
): Kernel {
  const { shape, weight, bias } = operation
  const { common, slices, outputLanes, sums, biasSums, placeOf, accumulate } = layOf(
    operation,
    wanted,
    PARTS,
  )
  const { buffers, integers, threads, loops } = common
  const as = typeOf(outputLanes)
  const own = all.reserve(weight, slices)
  const ofBias = bias && biasSums > 0 ? all.reserve(bias, slices) : null
  /**
   * Adds up name0, name1, ... over the threads of a slice, which then have one total each to store.
   * `store` gets the number of the sum that is in `total`.
   */
  const exchange = (name: string, count: number, store: (number: string) => string) =>
    lines(Math.ceil(count / PARTS), (round) => {
      const first = round * PARTS
      const many = Math.min(PARTS, count - first)
      const turn = (t: number) => `workgroupBarrier();
${lines(Math.min(EXCHANGED, many - t * EXCHANGED), (s) => `kept[${s}][part][team] = ${name}${first + t * EXCHANGED + s};`)}
workgroupBarrier();
if (part / ${EXCHANGED} == ${t}) { total = ${Array.from({ length: PARTS }, (_, p) => `kept[part % ${EXCHANGED}][${p}][team]`).join(' + ')}; }`
      return `{
var total = ${as}();
${lines(Math.ceil(many / EXCHANGED), turn)}
if (i < g.items && part < ${many}) { ${store(`(part + ${first})`)} }
}`
    })
  return {
    ...common,
    buffers: { ...buffers, out: { at: 'slices', as, writes: true, floats: slices * weight.size } },
    integers: {
      ...integers,
      size: own.stride,
      offset: own.at,
      items: threads,
      ...(ofBias && { biases: ofBias.at / outputLanes, biasStride: ofBias.stride / outputLanes }),
    },
    threads: Math.ceil(threads / TEAMS) * LANES,
    workgroup: { size: LANES, shared: { kept: arrayOf(as, EXCHANGED, PARTS, TEAMS) } },
    loops: [Math.ceil(loops[0] / PARTS), loops[1]],
    body: `
let team = lane % ${TEAMS};
let i = group * ${TEAMS} + team;
let part = lane / ${TEAMS};
${accumulate('part', PARTS)}
${exchange('sum', sums, (number) => `store_out(to + ${placeOf(number)}, total);`)}
${exchange('bias', biasSums, (number) => `if (inBlock == 0 && ky == ${shape.pad}) { store_out(g.biases + slice * g.biasStride + outBlock * ${biasSums} + ${number}, total); }`)}`,
  }
}

/**
 * Returns what both kernels have in common.
 * @param parts number of threads that share the rows of a slice
 */
function layOf(
  { shape, x, dy, weight, bias }: OperationOf<'conv-filter-gradient'>,
  wanted: FilterTile,
  parts = 1,
) {
  const { batch, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, pad } =
    shape
  const inWidth = widthFor(channels)
  const outputLanes = widthFor(outChannels, weight.offset)
  const block = divisorUpTo(
    channels,
    kernel === 1 ? wanted.denseChannels : wanted.channels,
    inWidth,
  )
  const co = divisorUpTo(outChannels, wanted.outChannels, outputLanes)
  const groups = co / outputLanes
  const pixels = Math.min(wanted.pixels, outWidth)
  const ragged = outWidth % pixels !== 0
  const columns = (pixels - 1) * stride + kernel
  const guarded = (q: number) => ragged || q < pad || q >= columns - pad

  const tiles = kernel * (channels / block) * (outChannels / co)
  const rows = batch * outHeight
  const rowsPerSlice = Math.ceil(
    rows / Math.max(1, Math.min(Math.ceil(rows / parts), Math.floor(wanted.threads / tiles))),
  )
  const slices = Math.ceil(rows / rowsPerSlice)
  const sums = kernel * block * groups
  const biasSums = parts > 1 && bias && sumsBias(shape) ? groups : 0
  return {
    common: {
      name: 'conv filter gradient',
      buffers: { x: { at: x, as: typeOf(inWidth) }, dy: { at: dy, as: typeOf(outputLanes) } },
      integers: { height, width, channels, outHeight, outWidth, outChannels, rows, rowsPerSlice },
      flops: convFlops(shape),
      threads: tiles * slices,
      loops: [rowsPerSlice, outWidth / pixels],
    },
    slices,
    outputLanes,
    sums,
    biasSums,
    /** Returns where the sum with this number goes, relative to the thread's first one. */
    placeOf: (sum: string) =>
      `(${sum} / ${groups * block} * g.channels + ${sum} / ${groups} % ${block}) * (g.outChannels / ${outputLanes}) + ${sum} % ${groups}`,
    /** Sums every `step`-th row in the slice of item i, from `first` on. */
    accumulate: (first: string, step: number) => `
let outBlocks = g.outChannels / ${co};
let inBlocks = g.channels / ${block};
let outBlock = i % outBlocks;
let inBlock = (i / outBlocks) % inBlocks;
let ky = (i / outBlocks / inBlocks) % ${kernel};
let slice = i / outBlocks / inBlocks / ${kernel};
let to = (g.offset + slice * g.size + (ky * ${kernel} * g.channels + inBlock * ${block}) * g.outChannels) / ${outputLanes} + outBlock * ${groups};
${lines(sums, (s) => `var sum${s} = ${typeOf(outputLanes)}();`)}
${lines(biasSums, (c) => `var bias${c} = ${typeOf(outputLanes)}();`)}
for (var r = slice * g.rowsPerSlice + ${first}; r < min((slice + 1) * g.rowsPerSlice, g.rows); r += ${step}) {
  let n = r / g.outHeight;
  let iy = (r % g.outHeight) * ${stride} + ky - ${pad};
  if (iy < 0 || iy >= g.height) { continue; }
  let line = (n * g.height + iy) * g.width;
  for (var ox = 0; ox < g.outWidth; ox += ${pixels}) {
    let left = ox * ${stride} - ${pad};
${lines(columns, (q) => {
  const from = guarded(q) ? `clamp(left + ${q}, 0, g.width - 1)` : `(left + ${q})`
  const factor = guarded(q) ? `select(0.0, 1.0, ${from} == left + ${q}) * ` : ''
  return lines(
    block / inWidth,
    (k) =>
      `let x${q}_${k} = ${factor}load_x((line + ${from}) * (g.channels / ${inWidth}) + inBlock * ${block / inWidth} + ${k});`,
  )
})}
${lines(pixels, (p) => {
  const at = ragged ? `min(ox + ${p}, g.outWidth - 1)` : `(ox + ${p})`
  const factor = ragged ? `select(0.0, 1.0, ox + ${p} < g.outWidth) * ` : ''
  return `{
${lines(groups, (c) => `let d${c} = ${factor}load_dy((r * g.outWidth + ${at}) * (g.outChannels / ${outputLanes}) + outBlock * ${groups} + ${c});`)}
${lines(biasSums, (c) => `bias${c} = bias${c} + d${c};`)}
${lines(sums, (s) => {
  const [kx, k, c] = [Math.floor(s / groups / block), Math.floor(s / groups) % block, s % groups]
  const value = component(`x${p * stride + kx}_${Math.floor(k / inWidth)}`, inWidth, k % inWidth)
  return `sum${s} = sum${s} + ${value} * d${c};`
})}
}`
})}
  }
}`,
  }
}

/** Computes gradient[offset + j] = sum over slices of partial[slice * size + j]. */
export function sumSlices(name: string, offset: number, size: number, slices: number): Kernel {
  const width = widthFor(offset, size)
  return {
    name,
    buffers: {
      partial: { at: 'partial', as: typeOf(width) },
      gradient: { at: 'gradient', as: typeOf(width), writes: true },
    },
    integers: { offset: offset / width, slices },
    threads: size / width,
    loops: [slices],
    body: `
var sum = ${typeOf(width)}();
for (var slice = 0; slice < g.slices; slice++) { sum = sum + load_partial(slice * g.threads + i); }
store_gradient(g.offset + i, sum);`,
  }
}
