/*
 * WGSL for the gradient of a convolution's filter (../kernel.ts explains the names in shaders). It
 * is a sum over all pixels of the batch, so the image rows are divided into *slices*, whose sums a
 * later dispatch adds up in a fixed order (split-K). An *item* is one row of the filter, for a
 * block of input channels and a block of output channels, over one slice. Its accumulators are
 * sum0, sum1, ..., in the order [kernelX, input channel, output vector].
 */

import { type ConvShape, countConvFlops, type OperationOf } from '../../../plan/operations.ts'
import { findLargestDivisor } from '../../parts.ts'
import {
  arrayType,
  chooseVectorWidth,
  type Kernel,
  repeatLines,
  selectComponent,
  vectorType,
} from '../kernel.ts'
import type { FilterTile, Tiles } from '../tiles.ts'
import type { GradientSlices } from './workgroups/slices.ts'

/**
 * On hardware, a *team* of threads shares the rows of one item, and a workgroup has several teams.
 */
const THREADS_PER_TEAM = 8
const TEAMS_PER_WORKGROUP = 16
const LANES = THREADS_PER_TEAM * TEAMS_PER_WORKGROUP
/**
 * The number of sums that threads exchange at a time, through 4 KiB of workgroup memory. Safari and
 * Firefox clear that memory with a single thread, so more of it costs them time.
 */
const SUMS_PER_EXCHANGE = 2

/**
 * Whether the filter gradient's kernel can also sum the bias gradient. Threads skip the rows of dy
 * whose taps are outside the image. If the padding is less than half the kernel, the threads of
 * kernel row `pad` skip none.
 */
export const canSumBias = ({ kernel, pad }: ConvShape): boolean => 2 * pad < kernel

/**
 * Computes the slices of the gradients of a convolution's weights and, if `canSumBias`, of its bias.
 * Each thread sums one kernel row of a block of channels over a slice of the image rows, in
 * registers. On hardware, a team shares the rows of each slice, which leaves fewer slices for the
 * step's last dispatch to add up.
 */
export function convFilterGradient(
  operation: OperationOf<'conv-filter-gradient'>,
  { filterGradient: preferredTile, usesWorkgroupMemory }: Tiles,
  allSlices: GradientSlices,
): Kernel {
  const { shape, weight, bias } = operation
  const {
    commonFields,
    slices,
    outputLanes: outputVectorWidth,
    accumulatorCount,
    biasAccumulatorCount,
    locateSum,
    accumulate,
  } = describeItems(operation, preferredTile, usesWorkgroupMemory ? THREADS_PER_TEAM : 1)
  const { buffers, integers, threads, loops } = commonFields
  const type = vectorType(outputVectorWidth)
  const weightSlices = allSlices.reserve(weight, slices)
  const biasSlices = bias && biasAccumulatorCount > 0 ? allSlices.reserve(bias, slices) : null
  /**
   * Adds up name0, name1, ... over the threads of a slice, which then have one total each to store.
   * `store` gets the number of the sum that is in `total`.
   */
  const reduceOverTeam = (name: string, count: number, store: (sumIndex: string) => string) =>
    repeatLines(Math.ceil(count / THREADS_PER_TEAM), (round) => {
      const first = round * THREADS_PER_TEAM
      const sumCount = Math.min(THREADS_PER_TEAM, count - first)
      const exchangeSums = (exchangeIndex: number) => `workgroupBarrier();
${repeatLines(Math.min(SUMS_PER_EXCHANGE, sumCount - exchangeIndex * SUMS_PER_EXCHANGE), (s) => `kept[${s}][part][team] = ${name}${first + exchangeIndex * SUMS_PER_EXCHANGE + s};`)}
workgroupBarrier();
if (part / ${SUMS_PER_EXCHANGE} == ${exchangeIndex}) { total = ${Array.from({ length: THREADS_PER_TEAM }, (_, p) => `kept[part % ${SUMS_PER_EXCHANGE}][${p}][team]`).join(' + ')}; }`
      return `{
var total = ${type}();
${repeatLines(Math.ceil(sumCount / SUMS_PER_EXCHANGE), exchangeSums)}
if (i < g.items && part < ${sumCount}) { ${store(`(part + ${first})`)} }
}`
    })
  const storeWeightSum = (sumIndex: string, total = 'total') =>
    `store_out(to + ${locateSum(sumIndex)}, ${total});`
  const storeBiasSum = (sumIndex: string, total = 'total') =>
    `if (inBlock == 0 && ky == ${shape.pad}) { store_out(g.biases + slice * g.biasStride + outBlock * ${biasAccumulatorCount} + ${sumIndex}, ${total}); }`
  const kernel = {
    ...commonFields,
    buffers: {
      ...buffers,
      out: { memory: 'slices', type, writes: true, floats: slices * weight.size },
    },
    integers: {
      ...integers,
      size: weightSlices.stride,
      offset: weightSlices.start,
      items: threads,
      ...(biasSlices && {
        biases: biasSlices.start / outputVectorWidth,
        biasStride: biasSlices.stride / outputVectorWidth,
      }),
    },
  } satisfies Partial<Kernel>
  if (!usesWorkgroupMemory)
    return {
      ...kernel,
      body: `${accumulate('0', 1)}
${repeatLines(accumulatorCount, (s) => storeWeightSum(`${s}`, `sum${s}`))}
${repeatLines(biasAccumulatorCount, (s) => storeBiasSum(`${s}`, `bias${s}`))}`,
    }
  return {
    ...kernel,
    threads: Math.ceil(threads / TEAMS_PER_WORKGROUP) * LANES,
    workgroup: {
      size: LANES,
      shared: { kept: arrayType(type, SUMS_PER_EXCHANGE, THREADS_PER_TEAM, TEAMS_PER_WORKGROUP) },
    },
    loops: [Math.ceil(loops[0] / THREADS_PER_TEAM), loops[1]],
    body: `
let team = lane % ${TEAMS_PER_WORKGROUP};
let i = group * ${TEAMS_PER_WORKGROUP} + team;
let part = lane / ${TEAMS_PER_WORKGROUP};
${accumulate('part', THREADS_PER_TEAM)}
${reduceOverTeam('sum', accumulatorCount, storeWeightSum)}
${reduceOverTeam('bias', biasAccumulatorCount, storeBiasSum)}`,
  }
}

/**
 * Divides the gradient into items, and returns the WGSL that sums one.
 * @param threadsPerSlice number of threads that share the rows of a slice
 */
function describeItems(
  { shape, x, dy, weight, bias }: OperationOf<'conv-filter-gradient'>,
  preferredTile: FilterTile,
  threadsPerSlice: number,
) {
  const { batch, height, width, channels, outHeight, outWidth, outChannels, kernel, stride, pad } =
    shape
  const inputVectorWidth = chooseVectorWidth(channels)
  const outputVectorWidth = chooseVectorWidth(outChannels, weight.offset)
  const inBlockSize = findLargestDivisor(
    channels,
    kernel === 1 ? preferredTile.denseChannels : preferredTile.channels,
    inputVectorWidth,
  )
  const outBlockSize = findLargestDivisor(outChannels, preferredTile.outChannels, outputVectorWidth)
  const outVectors = outBlockSize / outputVectorWidth
  const pixels = Math.min(preferredTile.pixels, outWidth)
  const hasPartialLastTile = outWidth % pixels !== 0
  const inputColumnCount = (pixels - 1) * stride + kernel
  const needsBoundsCheck = (inputColumn: number) =>
    hasPartialLastTile || inputColumn < pad || inputColumn >= inputColumnCount - pad

  const itemsPerSlice = kernel * (channels / inBlockSize) * (outChannels / outBlockSize)
  const rows = batch * outHeight
  const maxSlices = Math.min(
    Math.ceil(rows / threadsPerSlice),
    Math.floor(preferredTile.threads / itemsPerSlice),
  )
  const rowsPerSlice = Math.ceil(rows / Math.max(1, maxSlices))
  const slices = Math.ceil(rows / rowsPerSlice)
  const accumulatorCount = kernel * inBlockSize * outVectors
  const biasAccumulatorCount = bias && canSumBias(shape) ? outVectors : 0
  return {
    commonFields: {
      name: 'conv filter gradient',
      buffers: {
        x: { memory: x, type: vectorType(inputVectorWidth) },
        dy: { memory: dy, type: vectorType(outputVectorWidth) },
      },
      integers: { height, width, channels, outHeight, outWidth, outChannels, rows, rowsPerSlice },
      flops: countConvFlops(shape),
      threads: itemsPerSlice * slices,
      loops: [rowsPerSlice, outWidth / pixels],
    },
    slices,
    outputLanes: outputVectorWidth,
    accumulatorCount,
    biasAccumulatorCount,
    /** Returns where the sum with this number goes, relative to the thread's first one. */
    locateSum: (sum: string) =>
      `(${sum} / ${outVectors * inBlockSize} * g.channels + ${sum} / ${outVectors} % ${inBlockSize}) * (g.outChannels / ${outputVectorWidth}) + ${sum} % ${outVectors}`,
    /** Sums every `step`-th row in the slice of item i, from `first` on. */
    accumulate: (first: string, step: number) => `
let outBlocks = g.outChannels / ${outBlockSize};
let inBlocks = g.channels / ${inBlockSize};
let outBlock = i % outBlocks;
let inBlock = (i / outBlocks) % inBlocks;
let ky = (i / outBlocks / inBlocks) % ${kernel};
let slice = i / outBlocks / inBlocks / ${kernel};
let to = (g.offset + slice * g.size + (ky * ${kernel} * g.channels + inBlock * ${inBlockSize}) * g.outChannels) / ${outputVectorWidth} + outBlock * ${outVectors};
${repeatLines(accumulatorCount, (s) => `var sum${s} = ${vectorType(outputVectorWidth)}();`)}
${repeatLines(biasAccumulatorCount, (c) => `var bias${c} = ${vectorType(outputVectorWidth)}();`)}
for (var r = slice * g.rowsPerSlice + ${first}; r < min((slice + 1) * g.rowsPerSlice, g.rows); r += ${step}) {
  let n = r / g.outHeight;
  let iy = (r % g.outHeight) * ${stride} + ky - ${pad};
  if (iy < 0 || iy >= g.height) { continue; }
  let line = (n * g.height + iy) * g.width;
  for (var ox = 0; ox < g.outWidth; ox += ${pixels}) {
    let left = ox * ${stride} - ${pad};
${repeatLines(inputColumnCount, (inputColumn) => {
  const from = needsBoundsCheck(inputColumn)
    ? `clamp(left + ${inputColumn}, 0, g.width - 1)`
    : `(left + ${inputColumn})`
  const factor = needsBoundsCheck(inputColumn)
    ? `select(0.0, 1.0, ${from} == left + ${inputColumn}) * `
    : ''
  return repeatLines(
    inBlockSize / inputVectorWidth,
    (k) =>
      `let x${inputColumn}_${k} = ${factor}load_x((line + ${from}) * (g.channels / ${inputVectorWidth}) + inBlock * ${inBlockSize / inputVectorWidth} + ${k});`,
  )
})}
${repeatLines(pixels, (p) => {
  const at = hasPartialLastTile ? `min(ox + ${p}, g.outWidth - 1)` : `(ox + ${p})`
  const factor = hasPartialLastTile ? `select(0.0, 1.0, ox + ${p} < g.outWidth) * ` : ''
  return `{
${repeatLines(outVectors, (c) => `let d${c} = ${factor}load_dy((r * g.outWidth + ${at}) * (g.outChannels / ${outputVectorWidth}) + outBlock * ${outVectors} + ${c});`)}
${repeatLines(biasAccumulatorCount, (c) => `bias${c} = bias${c} + d${c};`)}
${repeatLines(accumulatorCount, (s) => {
  const [kx, k, c] = [
    Math.floor(s / outVectors / inBlockSize),
    Math.floor(s / outVectors) % inBlockSize,
    s % outVectors,
  ]
  const value = selectComponent(
    `x${p * stride + kx}_${Math.floor(k / inputVectorWidth)}`,
    inputVectorWidth,
    k % inputVectorWidth,
  )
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
  const vectorWidth = chooseVectorWidth(offset, size)
  return {
    name,
    buffers: {
      partial: { memory: 'partial', type: vectorType(vectorWidth) },
      gradient: { memory: 'gradient', type: vectorType(vectorWidth), writes: true },
    },
    integers: { offset: offset / vectorWidth, slices },
    threads: size / vectorWidth,
    loops: [slices],
    body: `
var sum = ${vectorType(vectorWidth)}();
for (var slice = 0; slice < g.slices; slice++) { sum = sum + load_partial(slice * g.threads + i); }
store_gradient(g.offset + i, sum);`,
  }
}
