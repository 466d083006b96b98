/*
 * WGSL for y = a + b or y = a b, where a is [batch, positions, channels], and b has one value for
 * each channel (../kernel.ts explains the names in shaders). b is either a parameter, or a region
 * with a row for each example. Only regions have an `id`.
 */

import type { OperationOf } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'
import { rowSum } from './row-sum.ts'

export function broadcast({
  kind,
  shape: { positions, channels },
  a,
  b,
  y,
}: OperationOf<'broadcast'>): Kernel {
  const [memory, offset] = 'id' in b ? [b, 0] : (['parameters', b.offset] as const)
  const vectorWidth = chooseVectorWidth(channels, offset)
  const type = vectorType(vectorWidth)
  return {
    name: 'broadcast',
    buffers: { a: { memory: a, type }, b: { memory, type }, y: { memory: y, type, writes: true } },
    integers: { positions, channels: channels / vectorWidth, offset: offset / vectorWidth },
    threads: y.size / vectorWidth,
    body: `store_y(i, load_a(i) ${kind === 'add' ? '+' : '*'} load_b(g.offset + i / g.channels / g.positions * g.channels + i % g.channels));`,
  }
}

/**
 * Computes the gradient of b. For a parameter, it is a sum over all rows, which is divided into
 * slices. For a region, each thread sums over the positions of one example.
 */
export function broadcastGradient(
  { shape: { positions, channels }, dy, a, db }: OperationOf<'broadcast-gradient'>,
  rowsPerSlice: number,
): Kernel[] {
  if (!('id' in db)) return rowSum(dy, db, rowsPerSlice, a)
  const vectorWidth = chooseVectorWidth(channels)
  const type = vectorType(vectorWidth)
  return [
    {
      name: 'broadcast gradient',
      buffers: {
        dy: { memory: dy, type },
        ...(a && { a: { memory: a, type } }),
        db: { memory: db, type, writes: true },
      },
      integers: { positions, channels: channels / vectorWidth },
      threads: db.size / vectorWidth,
      loops: [positions],
      body: `
var sum = ${type}();
for (var p = 0; p < g.positions; p++) {
  let at = (i / g.channels * g.positions + p) * g.channels + i % g.channels;
  sum += load_dy(at)${a ? ' * load_a(at)' : ''};
}
store_db(i, sum);`,
    },
  ]
}
