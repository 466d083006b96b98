/*
 * WGSL for the sum of a matrix's rows (../kernel.ts explains the names in shaders).
 */

import type { Parameter } from '../../../models/types.ts'
import type { Region } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'
import { sumSlices } from './filter-gradient.ts'

/**
 * Computes the gradient of a bias, which is the sum of the rows of dy: first in slices of rows,
 * then over the slices. With `a`, it sums dy a, for a scale.
 */
export function rowSum(
  dy: Region,
  bias: Parameter,
  rowsPerSlice: number,
  a: Region | null = null,
): Kernel[] {
  const columns = bias.size
  const rows = dy.size / columns
  const width = chooseVectorWidth(columns)
  const slices = Math.ceil(rows / rowsPerSlice)
  return [
    {
      name: 'row sum',
      buffers: {
        dy: { memory: dy, type: vectorType(width) },
        ...(a && { a: { memory: a, type: vectorType(width) } }),
        partial: { memory: 'partial', type: vectorType(width), writes: true },
      },
      integers: { rows, rowsPerSlice, columns: columns / width },
      threads: (slices * columns) / width,
      loops: [Math.min(rows, rowsPerSlice)],
      partial: slices * columns,
      body: `
let column = i % g.columns;
let slice = i / g.columns;
var sum = ${vectorType(width)}();
for (var r = slice * g.rowsPerSlice; r < min((slice + 1) * g.rowsPerSlice, g.rows); r++) { sum = sum + load_dy(r * g.columns + column)${a ? ' * load_a(r * g.columns + column)' : ''}; }
store_partial(i, sum);`,
    },
    sumSlices('row sum of slices', bias.offset, columns, slices),
  ]
}
