import type { Parameter } from '../../../models/types.ts'
import type { Region } from '../../../plan/operations.ts'
import { type Kernel, typeOf, widthFor } from '../kernel.ts'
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
  const width = widthFor(columns)
  const slices = Math.ceil(rows / rowsPerSlice)
  return [
    {
      name: 'row sum',
      buffers: {
        dy: { at: dy, as: typeOf(width) },
        ...(a && { a: { at: a, as: typeOf(width) } }),
        partial: { at: 'partial', as: typeOf(width), writes: true },
      },
      integers: { rows, rowsPerSlice, columns: columns / width },
      threads: (slices * columns) / width,
      loops: [Math.min(rows, rowsPerSlice)],
      partial: slices * columns,
      body: `
let column = i % g.columns;
let slice = i / g.columns;
var sum = ${typeOf(width)}();
for (var r = slice * g.rowsPerSlice; r < min((slice + 1) * g.rowsPerSlice, g.rows); r++) { sum = sum + load_dy(r * g.columns + column)${a ? ' * load_a(r * g.columns + column)' : ''}; }
store_partial(i, sum);`,
    },
    sumSlices('row sum of slices', bias.offset, columns, slices),
  ]
}
