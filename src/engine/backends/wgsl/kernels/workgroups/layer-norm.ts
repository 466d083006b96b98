/* Fast layer normalization for real GPUs, in which a group of threads shares the sums of a row. */

import type { OperationOf } from '../../../../plan/operations.ts'
import { arrayOf, type Kernel, lines, typeOf, widthFor } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'
import { addRows, ROWS } from './reduce.ts'
import type { Slices } from './slices.ts'

/** Number of lanes that share a row, so that each can add up the results of all others. */
const PER_ROW = ROWS
/** number of vectors of a row that a lane keeps in registers */
const MAX_HELD = 8
/**
 * A workgroup takes several rounds of rows if enough workgroups remain, because each leaves a slice
 * of the gradients of scale and bias.
 */
const MAX_ROUNDS = 8
const ENOUGH_WORKGROUPS = 96

type LayerNormOperation = OperationOf<'layer-norm'> | OperationOf<'layer-norm-gradient'>

/** Returns null if the lanes cannot share the columns evenly. */
function layOf({ rows, columns, scale, bias }: LayerNormOperation, most: number, lanes: number) {
  const atOnce = lanes / PER_ROW
  const held = columns / 4 / PER_ROW
  if (
    widthFor(columns, scale.offset, bias.offset) === 1 ||
    !Number.isInteger(held) ||
    held > MAX_HELD
  )
    return null
  const rounds = Math.max(1, Math.min(most, Math.floor(rows / atOnce / ENOUGH_WORKGROUPS)))
  const groups = Math.ceil(rows / atOnce / rounds)
  return {
    held,
    /** number of rows that a workgroup takes at a time */
    atOnce,
    rounds,
    groups,
    threads: groups * lanes,
    integers: { rows, columns: columns / 4, scale: scale.offset / 4, bias: bias.offset / 4 },
    each: (line: (k: number) => string) => lines(held, line),
    column: (k: number) => `lane % ${PER_ROW} + ${k * PER_ROW}`,
    /** Returns WGSL for the sum of an array's elements over all lanes of the same row. */
    overRow: (array: string) =>
      Array.from({ length: PER_ROW }, (_, k) => `${array}[own + ${k}]`).join(' + '),
  }
}

/** Reads each row only once. */
export function layerNorm(operation: OperationOf<'layer-norm'>, { lanes }: Tiles): Kernel[] | null {
  const { columns, epsilon, x, y, statistics } = operation
  const lay = layOf(operation, 1, lanes)
  if (!lay) return null
  const { threads, integers, each, column, overRow } = lay
  const as = typeOf(4)
  return [
    {
      name: 'layer norm',
      buffers: {
        x: { at: x, as },
        parameters: { at: 'parameters', as },
        y: { at: y, as, writes: true },
        statistics: { at: statistics, as: 'f32', writes: true },
      },
      integers,
      threads,
      workgroup: {
        size: lanes,
        shared: { sums: arrayOf('f32', lanes), squares: arrayOf('f32', lanes) },
      },
      body: `
let own = lane - lane % ${PER_ROW};
let row = group * ${lay.atOnce} + lane / ${PER_ROW};
let first = min(row, g.rows - 1) * g.columns;
${each((k) => `var x${k} = load_x(first + ${column(k)});`)}
sums[lane] = dot(${sumOf(lay.held, (k) => `x${k}`)}, vec4f(1.0));
workgroupBarrier();
let mean = (${overRow('sums')}) / ${columns}.0;
${each((k) => `x${k} -= mean;`)}
squares[lane] = ${sumOf(lay.held, (k) => `dot(x${k}, x${k})`)};
workgroupBarrier();
let inverse = 1.0 / sqrt((${overRow('squares')}) / ${columns}.0 + ${epsilon});
if (row < g.rows) {
  if (lane == own) {
    store_statistics(row * 2, mean);
    store_statistics(row * 2 + 1, inverse);
  }
${each((k) => `store_y(first + ${column(k)}, x${k} * inverse * load_parameters(g.scale + ${column(k)}) + load_parameters(g.bias + ${column(k)}));`)}
}`,
    },
  ]
}

/**
 * Computes dx [+ addend] by rows, as for software (../layer-norm.ts), and at the same time slices
 * of the gradients of scale and bias.
 */
export function layerNormGradient(
  operation: OperationOf<'layer-norm-gradient'>,
  { lanes }: Tiles,
  slices: Slices,
): Kernel[] | null {
  const { columns, scale, bias, x, statistics, dy, addend, dx } = operation
  const lay = layOf(operation, scale.isBase ? 1 : MAX_ROUNDS, lanes)
  if (!lay) return null
  const { rounds, groups, threads, integers, each, column, overRow } = lay
  const [ofScale, ofBias] = [scale, bias].map((tensor) =>
    tensor.isBase ? { at: 0 } : slices.reserve(tensor, groups),
  )
  const as = typeOf(4)
  return [
    {
      name: 'layer norm gradient',
      buffers: {
        x: { at: x, as },
        dy: { at: dy, as },
        parameters: { at: 'parameters', as },
        statistics: { at: statistics, as: 'f32' },
        ...(addend && { addend: { at: addend, as } }),
        dx: { at: dx, as, writes: true },
        ...(!scale.isBase && {
          slices: { at: 'slices', as, writes: true, floats: 2 * groups * columns },
        }),
      },
      integers: { ...integers, rounds, scales: ofScale.at / 4, biases: ofBias.at / 4 },
      threads,
      workgroup: {
        size: lanes,
        shared: { sums: arrayOf('vec2f', lanes), kept: arrayOf('vec4f', lanes) },
      },
      loops: [rounds],
      body: `
let own = lane - lane % ${PER_ROW};
${each((k) => `let scale${k} = load_parameters(g.scale + ${column(k)});\nvar sum${k} = vec4f();\nvar product${k} = vec4f();`)}
for (var round = 0; round < g.rounds; round++) {
  let row = (group * g.rounds + round) * ${lay.atOnce} + lane / ${PER_ROW};
  let inside = row < g.rows;
  let first = min(row, g.rows - 1) * g.columns;
  let mean = load_statistics(min(row, g.rows - 1) * 2);
  let inverse = load_statistics(min(row, g.rows - 1) * 2 + 1);
${each(
  (k) => `let x${k} = (load_x(first + ${column(k)}) - mean) * inverse;
let d${k} = select(vec4f(), load_dy(first + ${column(k)}), inside);
sum${k} += d${k};
product${k} += d${k} * x${k};
let scaled${k} = d${k} * scale${k};`,
)}
  workgroupBarrier();
  sums[lane] = vec2f(dot(${sumOf(lay.held, (k) => `scaled${k}`)}, vec4f(1.0)), ${sumOf(lay.held, (k) => `dot(scaled${k}, x${k})`)});
  workgroupBarrier();
  let means = (${overRow('sums')}) / ${columns}.0;
  if (inside) {
${each((k) => `store_dx(first + ${column(k)}, inverse * (scaled${k} - means.x - x${k} * means.y)${addend ? ` + load_addend(first + ${column(k)})` : ''});`)}
  }
}
${lines(scale.isBase ? 0 : lay.held, (k) =>
  [
    ['sum', 'biases'],
    ['product', 'scales'],
  ]
    .map(
      ([name, place]) => `workgroupBarrier();
kept[lane] = ${name}${k};
workgroupBarrier();
if (lane < ${PER_ROW}) { store_slices(g.${place} + group * g.columns + ${column(k)}, ${addRows('kept', lanes)}); }`,
    )
    .join('\n'),
)}`,
    },
  ]
}

const sumOf = (count: number, term: (k: number) => string) =>
  Array.from({ length: count }, (_, k) => term(k)).join(' + ')
