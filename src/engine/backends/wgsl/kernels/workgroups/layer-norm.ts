/*
 * WGSL for LayerNorm on hardware GPUs (../../kernel.ts explains the names in shaders). x is [rows,
 * columns]. 16 lanes (threads of a workgroup) share a row, and each holds its vectors of that row
 * in the registers x0, x1, ... In the shaders, `own` is the first lane of a row. A slice is one
 * workgroup's partial sum of a gradient (slices.ts). Parameters with `isBase` are frozen, and get
 * no gradient.
 */

import type { OperationOf } from '../../../../plan/operations.ts'
import { arrayType, chooseVectorWidth, type Kernel, repeatLines, vectorType } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import { REDUCING_LANES, sumStrided } from './reduce.ts'
import type { GradientSlices } from './slices.ts'

/** Number of lanes that share a row, so that each can add up the results of all others. */
const LANES_PER_ROW = REDUCING_LANES
/** number of vectors of a row that a lane keeps in registers */
const MAX_VECTORS_PER_LANE = 8
/**
 * A workgroup takes several rounds of rows if enough workgroups remain, because each leaves a slice
 * of the gradients of scale and bias.
 */
const MAX_ROUNDS = 8
const ENOUGH_WORKGROUPS = 96

type LayerNormOperation = OperationOf<'layer-norm'> | OperationOf<'layer-norm-gradient'>

/** Returns null if the lanes cannot share the columns evenly. */
function chooseRowLayout(
  { rows, columns, scale, bias }: LayerNormOperation,
  maxRounds: number,
  lanes: number,
) {
  const rowsPerRound = lanes / LANES_PER_ROW
  const vectorsPerLane = columns / 4 / LANES_PER_ROW
  if (
    chooseVectorWidth(columns, scale.offset, bias.offset) === 1 ||
    !Number.isInteger(vectorsPerLane) ||
    vectorsPerLane > MAX_VECTORS_PER_LANE
  )
    return null
  const rounds = Math.max(
    1,
    Math.min(maxRounds, Math.floor(rows / rowsPerRound / ENOUGH_WORKGROUPS)),
  )
  const workgroupCount = Math.ceil(rows / rowsPerRound / rounds)
  return {
    held: vectorsPerLane,
    /** number of rows that a workgroup takes at a time */
    rowsPerRound,
    rounds,
    groups: workgroupCount,
    threads: workgroupCount * lanes,
    integers: { rows, columns: columns / 4, scale: scale.offset / 4, bias: bias.offset / 4 },
    forEachHeld: (line: (k: number) => string) => repeatLines(vectorsPerLane, line),
    column: (k: number) => `lane % ${LANES_PER_ROW} + ${k * LANES_PER_ROW}`,
    /** Returns WGSL for the sum of an array's elements over all lanes of the same row. */
    sumOverRow: (array: string) =>
      Array.from({ length: LANES_PER_ROW }, (_, k) => `${array}[own + ${k}]`).join(' + '),
  }
}

/**
 * Returns the forward kernel, which reads each row only once, or null if the shape does not suit
 * it.
 */
export function layerNorm(operation: OperationOf<'layer-norm'>, { lanes }: Tiles): Kernel[] | null {
  const { columns, epsilon, x, y, statistics } = operation
  const layout = chooseRowLayout(operation, 1, lanes)
  if (!layout) return null
  const { threads, integers, forEachHeld: forEachLaneVector, column, sumOverRow } = layout
  const type = vectorType(4)
  return [
    {
      name: 'layer norm',
      buffers: {
        x: { memory: x, type },
        parameters: { memory: 'parameters', type },
        y: { memory: y, type, writes: true },
        statistics: { memory: statistics, type: 'f32', writes: true },
      },
      integers,
      threads,
      workgroup: {
        size: lanes,
        shared: { sums: arrayType('f32', lanes), squares: arrayType('f32', lanes) },
      },
      body: `
let own = lane - lane % ${LANES_PER_ROW};
let row = group * ${layout.rowsPerRound} + lane / ${LANES_PER_ROW};
let first = min(row, g.rows - 1) * g.columns;
${forEachLaneVector((k) => `var x${k} = load_x(first + ${column(k)});`)}
sums[lane] = dot(${sumTerms(layout.held, (k) => `x${k}`)}, vec4f(1.0));
workgroupBarrier();
let mean = (${sumOverRow('sums')}) / ${columns}.0;
${forEachLaneVector((k) => `x${k} -= mean;`)}
squares[lane] = ${sumTerms(layout.held, (k) => `dot(x${k}, x${k})`)};
workgroupBarrier();
let inverse = 1.0 / sqrt((${sumOverRow('squares')}) / ${columns}.0 + ${epsilon});
if (row < g.rows) {
  if (lane == own) {
    store_statistics(row * 2, mean);
    store_statistics(row * 2 + 1, inverse);
  }
${forEachLaneVector((k) => `store_y(first + ${column(k)}, x${k} * inverse * load_parameters(g.scale + ${column(k)}) + load_parameters(g.bias + ${column(k)}));`)}
}`,
    },
  ]
}

/**
 * Computes dx [+ addend] by rows, as the kernel for software adapters does (../layer-norm.ts), and
 * at the same time slices of the gradients of scale and bias.
 */
export function layerNormGradient(
  operation: OperationOf<'layer-norm-gradient'>,
  { lanes }: Tiles,
  slices: GradientSlices,
): Kernel[] | null {
  const { columns, scale, bias, x, statistics, dy, addend, dx } = operation
  const layout = chooseRowLayout(operation, scale.isBase ? 1 : MAX_ROUNDS, lanes)
  if (!layout) return null
  const {
    rounds,
    groups: workgroupCount,
    threads,
    integers,
    forEachHeld: forEachLaneVector,
    column,
    sumOverRow,
  } = layout
  const [scaleSlices, biasSlices] = [scale, bias].map((tensor) =>
    tensor.isBase ? { start: 0 } : slices.reserve(tensor, workgroupCount),
  )
  const type = vectorType(4)
  return [
    {
      name: 'layer norm gradient',
      buffers: {
        x: { memory: x, type },
        dy: { memory: dy, type },
        parameters: { memory: 'parameters', type },
        statistics: { memory: statistics, type: 'f32' },
        ...(addend && { addend: { memory: addend, type } }),
        dx: { memory: dx, type, writes: true },
        ...(!scale.isBase && {
          slices: { memory: 'slices', type, writes: true, floats: 2 * workgroupCount * columns },
        }),
      },
      integers: {
        ...integers,
        rounds,
        scales: scaleSlices.start / 4,
        biases: biasSlices.start / 4,
      },
      threads,
      workgroup: {
        size: lanes,
        shared: { sums: arrayType('vec2f', lanes), kept: arrayType('vec4f', lanes) },
      },
      loops: [rounds],
      body: `
let own = lane - lane % ${LANES_PER_ROW};
${forEachLaneVector((k) => `let scale${k} = load_parameters(g.scale + ${column(k)});\nvar sum${k} = vec4f();\nvar product${k} = vec4f();`)}
for (var round = 0; round < g.rounds; round++) {
  let row = (group * g.rounds + round) * ${layout.rowsPerRound} + lane / ${LANES_PER_ROW};
  let inside = row < g.rows;
  let first = min(row, g.rows - 1) * g.columns;
  let mean = load_statistics(min(row, g.rows - 1) * 2);
  let inverse = load_statistics(min(row, g.rows - 1) * 2 + 1);
${forEachLaneVector(
  (k) => `let x${k} = (load_x(first + ${column(k)}) - mean) * inverse;
let d${k} = select(vec4f(), load_dy(first + ${column(k)}), inside);
sum${k} += d${k};
product${k} += d${k} * x${k};
let scaled${k} = d${k} * scale${k};`,
)}
  workgroupBarrier();
  sums[lane] = vec2f(dot(${sumTerms(layout.held, (k) => `scaled${k}`)}, vec4f(1.0)), ${sumTerms(layout.held, (k) => `dot(scaled${k}, x${k})`)});
  workgroupBarrier();
  let means = (${sumOverRow('sums')}) / ${columns}.0;
  if (inside) {
${forEachLaneVector((k) => `store_dx(first + ${column(k)}, inverse * (scaled${k} - means.x - x${k} * means.y)${addend ? ` + load_addend(first + ${column(k)})` : ''});`)}
  }
}
${repeatLines(scale.isBase ? 0 : layout.held, (k) =>
  [
    ['sum', 'biases'],
    ['product', 'scales'],
  ]
    .map(
      ([name, sliceField]) => `workgroupBarrier();
kept[lane] = ${name}${k};
workgroupBarrier();
if (lane < ${LANES_PER_ROW}) { store_slices(g.${sliceField} + group * g.columns + ${column(k)}, ${sumStrided('kept', lanes)}); }`,
    )
    .join('\n'),
)}`,
    },
  ]
}

const sumTerms = (count: number, term: (k: number) => string) =>
  Array.from({ length: count }, (_, k) => term(k)).join(' + ')
