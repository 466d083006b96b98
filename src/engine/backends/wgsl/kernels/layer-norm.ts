/*
 * WGSL for LayerNorm and its gradient, without workgroup memory (../kernel.ts explains the names in
 * shaders). x is [rows, columns]. `statistics` has each row's mean and its `inverse`, 1 /
 * sqrt(variance + epsilon).
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'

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
  const vectorWidth = chooseVectorWidth(columns, scale.offset, bias.offset)
  const type = vectorType(vectorWidth)
  return {
    name: 'layer norm',
    buffers: {
      x: { memory: x, type },
      parameters: { memory: 'parameters', type },
      y: { memory: y, type, writes: true },
      statistics: { memory: statistics, type: 'f32', writes: true },
    },
    integers: {
      columns: columns / vectorWidth,
      scale: scale.offset / vectorWidth,
      bias: bias.offset / vectorWidth,
    },
    threads: rows,
    loops: [columns / vectorWidth],
    body: `
let row = i * g.columns;
var sums = ${type}();
for (var c = 0; c < g.columns; c++) { sums = sums + load_x(row + c); }
let mean = ${sumComponents('sums', vectorWidth)} / ${columns}.0;
var squares = ${type}();
for (var c = 0; c < g.columns; c++) { let d = load_x(row + c) - mean; squares = squares + d * d; }
let inverse = 1.0 / sqrt(${sumComponents('squares', vectorWidth)} / ${columns}.0 + ${epsilon});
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
  const vectorWidth = chooseVectorWidth(columns, scale.offset, bias.offset)
  const type = vectorType(vectorWidth)
  const slices = Math.ceil(rows / rowsPerSlice)
  const kernels: Kernel[] = [
    {
      name: 'layer norm gradient',
      buffers: {
        x: { memory: x, type },
        dy: { memory: dy, type },
        parameters: { memory: 'parameters', type },
        statistics: { memory: statistics, type: 'f32' },
        ...(addend && { addend: { memory: addend, type } }),
        dx: { memory: dx, type, writes: true },
      },
      integers: { columns: columns / vectorWidth, scale: scale.offset / vectorWidth },
      threads: rows,
      loops: [columns / vectorWidth],
      body: `
let row = i * g.columns;
let mean = load_statistics(i * 2);
let inverse = load_statistics(i * 2 + 1);
var sums = ${type}();
var products = ${type}();
for (var c = 0; c < g.columns; c++) {
  let d = load_dy(row + c) * load_parameters(g.scale + c);
  sums = sums + d;
  products = products + d * (load_x(row + c) - mean);
}
let a = ${sumComponents('sums', vectorWidth)} / ${columns}.0;
let b = ${sumComponents('products', vectorWidth)} * inverse * inverse / ${columns}.0;
for (var c = 0; c < g.columns; c++) { store_dx(row + c, inverse * (load_dy(row + c) * load_parameters(g.scale + c) - a - (load_x(row + c) - mean) * b)${addend ? ' + load_addend(row + c)' : ''}); }`,
    },
    {
      name: 'layer norm products',
      buffers: {
        x: { memory: x, type },
        dy: { memory: dy, type },
        statistics: { memory: statistics, type: 'f32' },
        partial: { memory: 'partial', type, writes: true },
      },
      integers: { rows, rowsPerSlice, columns: columns / vectorWidth },
      threads: (slices * columns) / vectorWidth,
      loops: [Math.min(rows, rowsPerSlice)],
      partial: slices * 2 * columns,
      body: `
let c = i % g.columns;
let slice = i / g.columns;
var sum = ${type}();
var products = ${type}();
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
      buffers: {
        partial: { memory: 'partial', type },
        gradient: { memory: 'gradient', type, writes: true },
      },
      integers: { slices, scale: scale.offset / vectorWidth, bias: bias.offset / vectorWidth },
      threads: columns / vectorWidth,
      loops: [slices],
      body: `
var sum = ${type}();
var products = ${type}();
for (var k = 0; k < g.slices; k++) {
  sum = sum + load_partial(k * 2 * g.threads + i);
  products = products + load_partial((k * 2 + 1) * g.threads + i);
}
store_gradient(g.scale + i, products);
store_gradient(g.bias + i, sum);`,
    },
  ]
  // The scale and bias of a pretrained model are frozen, and need no gradient.
  return scale.isBase ? kernels.slice(0, 1) : kernels
}

/** Returns WGSL for the sum of a value's components. */
const sumComponents = (value: string, vectorWidth: 1 | 4) =>
  vectorWidth === 4 ? `(${value}.x + ${value}.y + ${value}.z + ${value}.w)` : value
