import type { OperationOf } from '../../../plan/operations.ts'
import { type Kernel, typeOf, widthFor } from '../kernel.ts'

/** Each thread normalizes a row. */
export function layerNorm({
  rows,
  columns,
  epsilon,
  scale,
  bias,
  x,
  y,
  statistics,
}: OperationOf<'layer-norm'>): Kernel {
  const width = widthFor(columns, scale.offset, bias.offset)
  const as = typeOf(width)
  return {
    name: 'layer norm',
    buffers: {
      x: { at: x, as },
      parameters: { at: 'parameters', as },
      y: { at: y, as, writes: true },
      statistics: { at: statistics, as: 'f32', writes: true },
    },
    integers: { columns: columns / width, scale: scale.offset / width, bias: bias.offset / width },
    threads: rows,
    loops: [columns / width],
    body: `
let row = i * g.columns;
var sums = ${as}();
for (var c = 0; c < g.columns; c++) { sums = sums + load_x(row + c); }
let mean = ${total('sums', width)} / ${columns}.0;
var squares = ${as}();
for (var c = 0; c < g.columns; c++) { let d = load_x(row + c) - mean; squares = squares + d * d; }
let inverse = 1.0 / sqrt(${total('squares', width)} / ${columns}.0 + ${epsilon});
store_statistics(i * 2, mean);
store_statistics(i * 2 + 1, inverse);
for (var c = 0; c < g.columns; c++) { store_y(row + c, (load_x(row + c) - mean) * inverse * load_parameters(g.scale + c) + load_parameters(g.bias + c)); }`,
  }
}

/**
 * Computes dx by rows, as in the other normalizations, and then the gradients of scale and bias by
 * columns, over slices of rows.
 */
export function layerNormGradient(
  operation: OperationOf<'layer-norm-gradient'>,
  rowsPerSlice: number,
): Kernel[] {
  const { rows, columns, scale, bias, x, statistics, dy, addend, dx } = operation
  const width = widthFor(columns, scale.offset, bias.offset)
  const as = typeOf(width)
  const slices = Math.ceil(rows / rowsPerSlice)
  const kernels: Kernel[] = [
    {
      name: 'layer norm gradient',
      buffers: {
        x: { at: x, as },
        dy: { at: dy, as },
        parameters: { at: 'parameters', as },
        statistics: { at: statistics, as: 'f32' },
        ...(addend && { addend: { at: addend, as } }),
        dx: { at: dx, as, writes: true },
      },
      integers: { columns: columns / width, scale: scale.offset / width },
      threads: rows,
      loops: [columns / width],
      body: `
let row = i * g.columns;
let mean = load_statistics(i * 2);
let inverse = load_statistics(i * 2 + 1);
var sums = ${as}();
var products = ${as}();
for (var c = 0; c < g.columns; c++) {
  let d = load_dy(row + c) * load_parameters(g.scale + c);
  sums = sums + d;
  products = products + d * (load_x(row + c) - mean);
}
let a = ${total('sums', width)} / ${columns}.0;
let b = ${total('products', width)} * inverse * inverse / ${columns}.0;
for (var c = 0; c < g.columns; c++) { store_dx(row + c, inverse * (load_dy(row + c) * load_parameters(g.scale + c) - a - (load_x(row + c) - mean) * b)${addend ? ' + load_addend(row + c)' : ''}); }`,
    },
    {
      name: 'layer norm products',
      buffers: {
        x: { at: x, as },
        dy: { at: dy, as },
        statistics: { at: statistics, as: 'f32' },
        partial: { at: 'partial', as, writes: true },
      },
      integers: { rows, rowsPerSlice, columns: columns / width },
      threads: (slices * columns) / width,
      loops: [Math.min(rows, rowsPerSlice)],
      partial: slices * 2 * columns,
      body: `
let c = i % g.columns;
let slice = i / g.columns;
var sum = ${as}();
var products = ${as}();
for (var r = slice * g.rowsPerSlice; r < min((slice + 1) * g.rowsPerSlice, g.rows); r++) {
  let d = load_dy(r * g.columns + c);
  sum = sum + d;
  products = products + d * (load_x(r * g.columns + c) - load_statistics(r * 2)) * load_statistics(r * 2 + 1);
}
store_partial(slice * 2 * g.columns + c, sum);
store_partial((slice * 2 + 1) * g.columns + c, products);`,
    },
    {
      name: 'scale and bias gradient of slices',
      buffers: { partial: { at: 'partial', as }, gradient: { at: 'gradient', as, writes: true } },
      integers: { slices, scale: scale.offset / width, bias: bias.offset / width },
      threads: columns / width,
      loops: [slices],
      body: `
var sum = ${as}();
var products = ${as}();
for (var k = 0; k < g.slices; k++) {
  sum = sum + load_partial(k * 2 * g.threads + i);
  products = products + load_partial((k * 2 + 1) * g.threads + i);
}
store_gradient(g.scale + i, products);
store_gradient(g.bias + i, sum);`,
    },
  ]
  return scale.isBase ? kernels.slice(0, 1) : kernels
}

/** Returns WGSL for the sum of a value's components. */
const total = (value: string, width: 1 | 4) =>
  width === 4 ? `(${value}.x + ${value}.y + ${value}.z + ${value}.w)` : value
