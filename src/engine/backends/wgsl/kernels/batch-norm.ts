/*
 * WGSL for BatchNorm and its gradient (../kernel.ts explains the names in shaders). Activations are
 * a matrix with a row for each pixel of the batch, which is divided into *slabs* of rows.
 *
 * Each direction has two dispatches. The first leaves two sums for each slab and channel in
 * `partial` [slabs, 2, channels]; on hardware, a convolution can do that while it stores its result
 * (workgroups/conv.ts). In the second, every *team* combines these sums for itself, which costs
 * less than a dispatch that would do it once, and then computes its own rows. A team is a
 * workgroup, or a single thread where workgroup memory is not used.
 *
 * `statistics` keeps each channel's mean and `inverse`, which is 1 / sqrt(variance + epsilon). dz
 * is the gradient before the ReLU.
 */

import type { ChannelShape, OperationOf } from '../../../plan/operations.ts'
import {
  chooseVectorWidth,
  type Kernel,
  repeatLines,
  selectComponent,
  vectorType,
} from '../kernel.ts'
import type { Tiles } from '../tiles.ts'
import { describeColumnSums } from './workgroups/reduce.ts'

type BatchNorm = OperationOf<'batch-norm'>
type BatchNormGradient = OperationOf<'batch-norm-gradient'>

/** Every team reads the sums of all slabs, so their number is limited. */
export const MAX_SLABS = 512
/** A lane computes at least this many rows, over which it spreads the cost of combining sums. */
const MIN_ROWS_PER_LANE = 4

/** A division of the rows into `count` slabs, of which the last may have fewer than `rows`. */
export interface Slabs {
  count: number
  rows: number
}

/** @param summedSlabs the slabs whose moments a convolution has already left in `partial` */
export function batchNorm(operation: BatchNorm, tiles: Tiles, summedSlabs?: Slabs): Kernel[] {
  const teams = describeTeams(operation.shape, tiles)
  return [
    ...(operation.from === 'batch' && !summedSlabs ? [sumMoments(operation, teams)] : []),
    normalize(operation, teams, summedSlabs ?? teams.slabs),
  ]
}

/** @param summedSlabs the slabs whose products a convolution has already left, together with dz */
export function batchNormGradient(
  operation: BatchNormGradient,
  tiles: Tiles,
  summedSlabs?: Slabs,
): Kernel[] {
  const teams = describeTeams(operation.shape, tiles)
  return [
    ...(summedSlabs ? [] : [sumProducts(operation, teams)]),
    normalizeGradient(operation, teams, summedSlabs ?? teams.slabs),
  ]
}

/** Returns WGSL for the vector `column` of channels, of which `load` gives a single one. */
export const gatherChannels = (width: 1 | 4, column: string, load: (channel: string) => string) =>
  `${vectorType(width)}(${Array.from({ length: width }, (_, k) => load(`((${column}) * ${width} + ${k})`)).join(', ')})`

/**
 * Divides the matrix among teams, each with one slab and a few columns. In the shader, a thread has
 * the vector of channels `c`, and is number `down` among the `depth` threads that share it.
 */
function describeTeams({ batch, positions, channels }: ChannelShape, tiles: Tiles) {
  const rows = batch * positions
  const width = chooseVectorWidth(channels)
  const type = vectorType(width)
  const vectors = channels / width
  const isWorkgroup = tiles.usesWorkgroupMemory
  const across = isWorkgroup ? ([4, 2].find((count) => vectors % count === 0) ?? 1) : 1
  const depth = isWorkgroup ? tiles.lanes / across : 1
  // A single thread reads the sums of all slabs alone, so it needs several times as many rows.
  const rowsPerLane = isWorkgroup ? MIN_ROWS_PER_LANE : 2 * Math.ceil(Math.sqrt(rows))
  const slabRows = depth * Math.max(rowsPerLane, Math.ceil(rows / MAX_SLABS / depth))
  const slabs = { count: Math.ceil(rows / slabRows), rows: slabRows }
  const columnSums = isWorkgroup ? describeColumnSums(type, across, depth) : null
  const locateThread = isWorkgroup
    ? `let c = group % (g.channels / ${across}) * ${across} + lane % ${across};
let slab = group / (g.channels / ${across});
let down = lane / ${across};`
    : 'let c = i % g.channels;\nlet slab = i / g.channels;\nlet down = 0;'
  return {
    type,
    slabs,
    depth,
    /** The fields that the kernels have in common. */
    kernel: {
      integers: { rows, slabRows, channels: vectors },
      threads: slabs.count * vectors * depth,
      ...(columnSums && { workgroup: { size: tiles.lanes, shared: columnSums.shared } }),
      loops: [Math.ceil(Math.min(rows, slabRows) / depth)],
    },
    begin: `${locateThread}
let start = slab * g.slabRows;
let end = min(start + g.slabRows, g.rows);`,
    /** Repeats a statement for the thread's elements `at`. */
    forEachRow: (statement: string) => `for (var row = start + down; row < end; row += ${depth}) {
let at = row * g.channels + c;
${statement}
}`,
    /** Replaces each of these variables by its sum over the threads that share `c`. */
    sumOverTeam: (...names: string[]) => names.map((name) => columnSums?.sum(name) ?? '').join(''),
    gather: (load: (channel: string) => string) => gatherChannels(width, 'c', load),
    /** Lets one thread of the dispatch store results for each channel. `pick` selects its value. */
    storeOnce: (store: (channel: string, pick: (value: string) => string) => string) =>
      `if (slab == 0 && down == 0) {
${repeatLines(width, (k) => store(`(c * ${width} + ${k})`, (value) => selectComponent(value, width, k)))}
}`,
  }
}

type Teams = ReturnType<typeof describeTeams>

/** Computes the mean and the sum of squared deviations for each slab and channel. */
function sumMoments({ shape, x }: BatchNorm, teams: Teams): Kernel {
  const { type } = teams
  return {
    ...teams.kernel,
    name: 'batch moments',
    buffers: { x: { memory: x, type }, partial: { memory: 'partial', type, writes: true } },
    partial: teams.slabs.count * 2 * shape.channels,
    // Values are shifted by one of them, so that the variance is no difference of large numbers.
    body: `${teams.begin}
let shift = load_x(start * g.channels + c);
var sum = ${type}();
var squares = ${type}();
${teams.forEachRow('let d = load_x(at) - shift;\nsum += d;\nsquares += d * d;')}
${teams.sumOverTeam('sum', 'squares')}
if (down == 0) {
  let mean = sum / f32(end - start);
  store_partial(slab * 2 * g.channels + c, shift + mean);
  store_partial((slab * 2 + 1) * g.channels + c, squares - sum * mean);
}`,
  }
}

/** Computes y, keeps the statistics for the gradient, and updates the running ones. */
function normalize(operation: BatchNorm, teams: Teams, summedSlabs: Slabs): Kernel {
  const { epsilon, scale, bias, mean, variance, relu, x, residual, y, statistics } = operation
  const { update: momentum } = operation
  const { type, gather } = teams
  const usesBatch = operation.from === 'batch'
  const combineSlabs = `
let shift = load_partial(c);
var sum = ${type}();
var squares = ${type}();
for (var k = down; k < g.summedSlabs; k += ${teams.depth}) {
  let count = f32(min(g.summedRows, g.rows - k * g.summedRows));
  let d = load_partial(k * 2 * g.channels + c) - shift;
  sum += count * d;
  squares += load_partial((k * 2 + 1) * g.channels + c) + count * d * d;
}
${teams.sumOverTeam('sum', 'squares')}
let total = f32(g.rows);
let mean = shift + sum / total;
let variance = max(squares - sum * (sum / total), ${type}()) / total;`
  const loadRunning = `
let mean = ${gather((channel) => `load_state(g.mean + ${channel})`)};
let variance = ${gather((channel) => `load_state(g.variance + ${channel})`)};`
  const updateRunning = (at: string, batchValue: string) =>
    momentum
      ? `store_state(${at}, ${1 - momentum} * load_state(${at}) + ${momentum} * ${batchValue});`
      : ''
  return {
    ...teams.kernel,
    name: 'normalize',
    buffers: {
      x: { memory: x, type },
      ...(usesBatch && { partial: { memory: 'partial', type } }),
      parameters: { memory: 'parameters', type: 'f32' },
      state: { memory: 'state', type: 'f32', ...(momentum && { writes: true }) },
      ...(residual && { residual: { memory: residual, type } }),
      statistics: { memory: statistics, type: 'f32', writes: true },
      y: { memory: y, type, writes: true },
    },
    integers: {
      ...teams.kernel.integers,
      summedSlabs: summedSlabs.count,
      summedRows: summedSlabs.rows,
      scale: scale.offset,
      bias: bias.offset,
      mean: mean.offset,
      variance: variance.offset,
    },
    body: `${teams.begin}
${usesBatch ? combineSlabs : loadRunning}
let inverse = 1.0 / sqrt(variance + ${epsilon});
let factor = inverse * ${gather((channel) => `load_parameters(g.scale + ${channel})`)};
let bias = ${gather((channel) => `load_parameters(g.bias + ${channel})`)};
${teams.forEachRow(`let z = (load_x(at) - mean) * factor + bias${residual ? ' + load_residual(at)' : ''};
store_y(at, ${relu ? `max(z, ${type}())` : 'z'});`)}
${teams.storeOnce(
  (channel, pick) => `store_statistics(${channel} * 2, ${pick('mean')});
store_statistics(${channel} * 2 + 1, ${pick('inverse')});
${updateRunning(`g.mean + ${channel}`, pick('mean'))}
${updateRunning(`g.variance + ${channel}`, `${pick('variance')} * total / (total - 1.0)`)}`,
)}`,
  }
}

/** Sums dz and dz (x - mean) for each slab and channel. With a ReLU, it also writes dz. */
function sumProducts(operation: BatchNormGradient, teams: Teams): Kernel {
  const { shape, relu, x, y, statistics, dy, dz } = operation
  const { type } = teams
  const loadDz = relu
    ? `let d = select(${type}(), load_dy(at), load_y(at) > ${type}());\nstore_dz(at, d);`
    : 'let d = load_dy(at);'
  return {
    ...teams.kernel,
    name: 'batch products',
    buffers: {
      x: { memory: x, type },
      ...(relu && { y: { memory: y, type }, dz: { memory: dz, type, writes: true as const } }),
      dy: { memory: dy, type },
      statistics: { memory: statistics, type: 'f32' },
      partial: { memory: 'partial', type, writes: true },
    },
    partial: teams.slabs.count * 2 * shape.channels,
    body: `${teams.begin}
let mean = ${teams.gather((channel) => `load_statistics(${channel} * 2)`)};
var sum = ${type}();
var products = ${type}();
${teams.forEachRow(`${loadDz}\nsum += d;\nproducts += d * (load_x(at) - mean);`)}
${teams.sumOverTeam('sum', 'products')}
if (down == 0) {
  store_partial(slab * 2 * g.channels + c, sum);
  store_partial((slab * 2 + 1) * g.channels + c, products);
}`,
  }
}

/** Computes dx and the gradients of scale and bias. */
function normalizeGradient(operation: BatchNormGradient, teams: Teams, summedSlabs: Slabs): Kernel {
  const { scale, bias, x, statistics, dz, dx } = operation
  const { type, gather } = teams
  // Running statistics are constants, so no gradient flows through them.
  const throughStatistics =
    operation.from === 'batch' ? ' - meanDz - (load_x(at) - mean) * slope' : ''
  return {
    ...teams.kernel,
    name: 'normalization gradient',
    buffers: {
      ...(throughStatistics && { x: { memory: x, type } }),
      dz: { memory: dz, type },
      partial: { memory: 'partial', type },
      parameters: { memory: 'parameters', type: 'f32' },
      statistics: { memory: statistics, type: 'f32' },
      gradient: { memory: 'gradient', type: 'f32', writes: true },
      dx: { memory: dx, type, writes: true },
    },
    integers: {
      ...teams.kernel.integers,
      summedSlabs: summedSlabs.count,
      scale: scale.offset,
      bias: bias.offset,
    },
    body: `${teams.begin}
var sum = ${type}();
var products = ${type}();
for (var k = down; k < g.summedSlabs; k += ${teams.depth}) {
  sum += load_partial(k * 2 * g.channels + c);
  products += load_partial((k * 2 + 1) * g.channels + c);
}
${teams.sumOverTeam('sum', 'products')}
let mean = ${gather((channel) => `load_statistics(${channel} * 2)`)};
let inverse = ${gather((channel) => `load_statistics(${channel} * 2 + 1)`)};
let factor = inverse * ${gather((channel) => `load_parameters(g.scale + ${channel})`)};
let dScale = products * inverse;
let meanDz = sum / f32(g.rows);
let slope = dScale * inverse / f32(g.rows);
${teams.forEachRow(`store_dx(at, factor * (load_dz(at)${throughStatistics}));`)}
${teams.storeOnce(
  (channel, pick) => `store_gradient(g.scale + ${channel}, ${pick('dScale')});
store_gradient(g.bias + ${channel}, ${pick('sum')});`,
)}`,
  }
}
